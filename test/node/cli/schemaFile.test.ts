/** Reading a schema from a file. */
import { expect, it } from "vitest";
import { readSchemaFile } from "#node/cli/data/schemaFile.ts";
import { scratch } from "../data/files/tables.ts";

const { saved } = scratch();
const REST =
	"name: visits\nfeatures: { scale: none, columns: { age: { kind: number, bounds: [0, 110] } } }\n";

it.each([
	["false", undefined, false],
	["False", undefined, false],
	['"false"', "false", "false"],
	["patient", "patient", "patient"],
])("reads person: %s", async (text, column, choice) => {
	const { description, written } = await readSchemaFile(saved(`person: ${text}\n${REST}`));
	expect([description.person, written.person]).toEqual([column, choice]);
});
