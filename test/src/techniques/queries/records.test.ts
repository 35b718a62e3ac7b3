/** How queries name columns and categories. */
import { expect, it } from "vitest";
import { cellOf, type QueryRecords, rowFilter } from "#src/techniques/queries/records.ts";

const records: QueryRecords = {
	dataset: {
		features: Float64Array.of(0, 250.1, 1, 4),
		labels: new Float64Array(2),
		rows: 2,
		columns: ["ward", "code"],
		labelNames: [],
	},
	label: { kind: "none" },
	features: [
		{ name: "ward", kind: "category", values: ["East", "4"] },
		{ name: "code", kind: "number", bounds: [0, 999] },
	],
};

it("matches columns and categories as files do", () => {
	expect([0, 1].map(cellOf(records, { column: "WARD", categories: ["4.0", "east"] }))).toEqual([1, 0]);
	expect([0, 1].map(rowFilter(records, [{ column: "code", equals: "250.10" }]))).toEqual([true, false]);
});

it("refuses a category that is not listed, and one that is named twice", () => {
	expect(() => cellOf(records, { column: "ward", categories: ["East", "04"] })).toThrow(/no "04"/);
	expect(() => cellOf(records, { column: "ward", categories: ["East", "east"] })).toThrow(/same value/);
	expect(() => rowFilter(records, [{ column: "code", equals: "0x4" }])).toThrow(/holds numbers/);
});
