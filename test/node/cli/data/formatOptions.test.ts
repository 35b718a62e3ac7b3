import { Command } from "commander";
import { expect, it } from "vitest";
import { layoutOption } from "#node/cli/data/formatOptions.ts";

const parse = (line: string) =>
	new Command()
		.exitOverride()
		.configureOutput({ writeErr: () => {} })
		.argument("<file>")
		.addOption(layoutOption())
		.parse(line.split(" "), { from: "user" });

it("repeats --layout, and leaves the file that follows it", () => {
	const command = parse("--layout row-names --layout literal-quotes --layout row-names visits.tsv");
	expect([command.opts().layout, command.args]).toEqual([["row-names", "literal-quotes"], ["visits.tsv"]]);
});

it("refuses an unknown --layout", () => {
	expect(() => parse("--layout rownames visits.tsv")).toThrow(
		"row-names, trailing-separator, literal-quotes",
	);
});
