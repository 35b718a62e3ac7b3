/** The first record of a file without a header must not become public column names. */
import { expect, it } from "vitest";
import { createOutput } from "../../../../node/cli/common/output.ts";
import { describeFile } from "../../../../node/cli/data/describeFile.ts";
import { scratch } from "./tables.ts";

const files = scratch();

it.each<[string, (row: number) => string]>([
	["a date", (row) => `${1950 + row}-03-01`],
	["a weight", (row) => `${50 + row} kg`],
	["a missing age", (row) => (row === 0 ? "NA" : String(20 + row))],
])("keeps a name beside %s out of the draft", async (_, cell) => {
	const record = (row: number) => `${row === 0 ? "Ann Smith" : `Person ${row}`},${cell(row)}`;
	const path = files.saved(Array.from({ length: 60 }, (_, row) => record(row)).join("\n"));
	const draft = await describeFile(path, {}, createOutput(true, process)).then(
		({ text }) => text,
		() => "",
	);
	expect(draft).not.toContain("Ann Smith");
});
