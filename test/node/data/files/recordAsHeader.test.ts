/** The first record of a file without a header must not become public column names. */
import { expect, it } from "vitest";
import { createOutput } from "#node/cli/common/output.ts";
import { describeFile } from "#node/cli/data/describeFile.ts";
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

it.each([
	["warns if only text stands above text", {}, 1],
	["does not warn if the operator names a column", { label: "diagnosis" }, 0],
])("%s", async (_, options, warnings) => {
	const rows = Array.from(
		{ length: 60 },
		(_, row) => `${["flu", "gout"][row % 2]},${["Bonn", "Ulm", "Kiel"][row % 3]}`,
	);
	const notes: string[] = [];
	const out = { ...createOutput(true, process), note: (text: string) => notes.push(text) };

	await describeFile(files.saved(["diagnosis,town", ...rows].join("\n")), options, out);

	expect(notes.filter((note) => note.includes("treated as the header"))).toHaveLength(warnings);
});
