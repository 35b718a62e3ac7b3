/** The query `columns`: its cells, its sensitivity and its errors. */
import { describe, expect, it } from "vitest";
import { BUCKETS, bucketOfText, unlistedCode } from "#src/data/features/buckets.ts";
import { dayOf, type FeatureColumn } from "#src/data/features/featureColumns.ts";
import { VALUE_STEPS } from "#src/privacy/kernel/cells.ts";
import { cellsText, columnsAnswer } from "#src/techniques/queries/columnGrids.ts";
import { queryResult } from "#src/techniques/queries/presentation.ts";
import { type GriddedColumn, parseQuerySpec } from "#src/techniques/queries/spec.ts";
import { sumRecords } from "#src/techniques/queries/streamedSums.ts";

const features: FeatureColumn[] = [
	{ name: "dose", kind: "number", bounds: [0, 1] },
	{ name: "seen", kind: "date", bounds: ["2000-01-01", "2030-01-01"] },
	{ name: "ward", kind: "category", values: ["east"], codes: true },
];
const COLUMNS: GriddedColumn[] = [
	{ column: "dose", grid: "magnitudes" },
	{ column: "seen", grid: "years" },
	{ column: "ward", grid: "buckets" },
];

function countsOf(rows: readonly (readonly number[])[], columns = COLUMNS): Float64Array {
	const query = parseQuerySpec({ kind: "columns", columns, privacy: { epsilon: 1 } });
	const dataset = {
		features: Float64Array.from(rows.flat()),
		labels: new Float64Array(rows.length),
		rows: rows.length,
		columns: features.map(({ name }) => name),
		labelNames: [],
	};
	const sums = sumRecords({ dataset, label: { kind: "none" }, features }, query).totals;
	return sums.map((sum) => sum / VALUE_STEPS);
}

describe("the query columns", () => {
	it.each([
		[0, "0"],
		[1, "0.5 to 1"],
		[1.5, "1 to 2"],
		[-1, "-1 to -0.5"],
		[1e-30, "9.5e-7 to 0.0000019"],
		[1e300, "549755813888 to 1099511627776"],
	])("counts %d in the cell %s", (value, text) => {
		const cell = countsOf([[value, 0, 0]]).indexOf(1);
		expect(cellsText("magnitudes", cell, cell)).toBe(text);
	});

	it("adds exactly one to each column, whatever a record holds", () => {
		for (const code of [Number.NaN, Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, -1, 0, 1e9]) {
			const counts = countsOf([[code, code, Number.isFinite(code) ? code : Number.NaN]]);
			expect(counts.filter((count) => count !== 0)).toEqual(Float64Array.of(1, 1, 1));
		}
		expect(countsOf([[0, 0, unlistedCode(BUCKETS - 1)]]).at(-2)).toBe(1);
	});

	it("lists the years and buckets that stand out, and the missing values", () => {
		const row = (ward: number) => [Number.NaN, dayOf("2024-12-31"), ward];
		const west = unlistedCode(bucketOfText("west"));
		const rows = [...Array(9).fill(row(0)), ...Array(5).fill(row(west)), ...Array(4).fill(row(west - 1))];
		const answer = columnsAnswer(COLUMNS, 1, countsOf(rows));

		expect(answer.columns[2]).toMatchObject({
			buckets: [
				{ bucket: bucketOfText("east"), count: 9 },
				{ bucket: bucketOfText("west"), count: 5 },
			],
		});
		expect(queryResult(answer).tables?.[0]?.rows.slice(0, 2)).toEqual([
			["dose", "missing", 18],
			["seen", "2024", 18],
		]);
	});

	it("refuses a grid that does not suit a column", () => {
		expect(() => countsOf([], [{ column: "dose", grid: "buckets" }])).toThrow("no buckets");
		expect(() => countsOf([], [{ column: "ward", grid: "years" }])).toThrow("not numbers");
	});
});
