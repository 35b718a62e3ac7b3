import { expect, it } from "vitest";
import { columnsText, explainMissingLabel } from "#node/cli/data/columnsText.ts";

function cellsOf(detail: Parameters<typeof columnsText>[0]): string[][] {
	const [, ...lines] = columnsText(detail).split("\n\n")[0]!.split("\n");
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

it("says which bounds are noisy estimates", () => {
	const age = { name: "age", kind: "number", bounds: [-512, 512] };
	const findNote = (column: { name: string }, kind?: string) =>
		columnsText({
			columns: [{ name: column.name, kind: "feature" }],
			records: { label: { kind: "none" }, features: { columns: [column] } },
			sources: kind && [{ source: { kind }, field: "bounds", columns: [column.name] }],
		} as never).split("\n\n")[1];
	expect(findNote(age, "measured")).toMatch(
		/^The bounds of age are noisy estimates .* clipping bounds, and are not the data's minimum and maximum/,
	);
	expect(findNote(age, "declared")).toBeUndefined();
	expect(findNote(age, "exact")).toBeUndefined();

	// A published schema does not include its sources.
	expect(findNote(age)).toMatch(/^Any bounds that were measured with differential privacy are noisy/);
	const ward = { name: "ward", kind: "category", values: ["a"] };
	expect(findNote(ward)).toBeUndefined();
});

it("says that a job chooses its label among the features, unless the schema has one", () => {
	const explain = (kind: string) => explainMissingLabel({ records: { label: { kind } } });
	expect(explain("none")).toEqual([expect.stringContaining("no fixed label")]);
	expect(explain("class")).toEqual([]);
});
