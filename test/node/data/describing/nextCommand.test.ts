import { mkdtempSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { expect, it } from "vitest";
import { describeFile } from "../../../../node/cli/data/describeFile.ts";
import { scratch } from "../files/tables.ts";

const { folder, saved } = scratch();
const out = { json: true, note() {} } as never;
const table = (city: string) => `city\tvotes\n${`${city}\t32.924\n`.repeat(12)}`;

it("passes the flags for reading on to data add", { tags: "slow" }, async () => {
	const flags = { decimal: ["comma"], layout: ["literal-quotes", "trailing-separator"] } as const;
	const { addFlags } = await describeFile(saved(table("Rome")), { ...flags, layout: [...flags.layout] }, out);
	expect(addFlags).toBe(" --decimal comma --layout literal-quotes --layout trailing-separator");
});

it("copies categories from a folder with a relative path", { tags: "slow" }, async () => {
	const path = mkdtempSync(join(folder, "months-"));
	for (const city of ["Oslo", "Rome"]) writeFileSync(join(path, `${city}.tsv`), table(city));
	const { text } = await describeFile(relative(".", path), { copyCategories: ["city"] }, out);
	expect(text).toContain("values: [ Oslo, Rome ]");
});
