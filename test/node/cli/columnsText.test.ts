import { expect, it } from "vitest";
import { columnsText } from "../../../node/cli/data/columnsText.ts";

function cellsOf(detail: Parameters<typeof columnsText>[0]): string[][] {
	const [, ...lines] = columnsText(detail).split("\n");
	return lines.map((line) => line.split(/ {2,}/));
}

it("lists the schema's bounds and categories", () => {
	const named = [
		{ name: "age", kind: "number", bounds: [0, 110], unit: "years" },
		{ name: "ward", kind: "category", values: ["a", "b"] },
	];
	const label = { kind: "class", column: "readmitted", classes: ["no", "yes"] };
	const columns = [
		...named.map(({ name }) => ({ name, kind: "feature" })),
		{ name: "readmitted", kind: "label (class)" },
		{ name: "patient", kind: "person" },
	];
	expect(cellsOf({ columns, records: { label, features: { columns: named } } })).toEqual([
		["age", "feature (number)", "0 to 110 years"],
		["ward", "feature (category)", "a, b"],
		["readmitted", "label (class)", "no, yes"],
		["patient", "person", "-"],
	]);
});

it("names positional features after the file's header", () => {
	const records = { label: { kind: "none" }, features: { count: 1, bounds: [0, 16] } };
	expect(cellsOf({ columns: [{ name: "pixel", kind: "feature" }], records })).toEqual([
		["pixel", "feature (number)", "0 to 16"],
	]);
});
