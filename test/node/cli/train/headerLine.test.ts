/** What later runs of `althing train` make of `--header-line`. */
import { expect, it } from "vitest";
import { commandWith } from "#node/cli/train/declaring.ts";

it("is left out of a suggested command with a schema", () => {
	const command = commandWith(["train", "table.csv", "--header-line", "1", "--label", "y"], "schema.yaml");
	expect(command).toContain("train table.csv --label y --description schema.yaml");
});
