/** The grey bars and the cells' shares, for bins and knots that the fit itself derives from known values. */
import { expect, test } from "vitest";
import type { FeatureColumn } from "#src/data/features/featureColumns.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { splitIntoParts } from "#src/techniques/boostedSplines/explanation/parts.ts";
import type { FitSetting } from "#src/techniques/boostedSplines/fit/contract.ts";
import type { Size } from "#src/techniques/boostedSplines/fit/state.ts";
import { buildDesign } from "#src/techniques/boostedSplines/fit/survey/design.ts";

/** Whole numbers in ascending order, each with its number of records. */
type Counts = readonly (readonly [value: number, records: number])[];

const COLUMN: FeatureColumn = { name: "x", kind: "number", bounds: [0, 1e6] };
const SETTING = { columns: [COLUMN], task: "binary", outputs: 1, smallestCell: 10 } as unknown as FitSetting;

function explain(counts: Counts) {
	const persons = sumOf(counts.map(([, records]) => records));
	const ranges = counts.map(([digits, weight]) => ({ digits, exponent: 0, steps: 0, weight }));
	const { curves, inputs, bins } = buildDesign(SETTING, { persons } as Size, [ranges], []);
	const fitted = curves.map((curve) => ({ ...curve, scores: curve.knots, missing: [0] }));
	const model = { columns: 1, intercept: [0], curves: fitted, tables: [], inputs, bins, trees: [] };
	return { persons, part: splitIntoParts({ ...model, task: "binary" }, [COLUMN])[0]! };
}

const spread = (from: number, to: number, records: number): Counts =>
	Array.from({ length: to - from + 1 }, (_, i) => [from + i, records]);
const MASS_AT_TOP: Counts = [
	[0, 5400],
	[1, 110],
	[12, 180],
	[19, 4],
	[100, 834],
];

test.each<[string, Counts]>([
	["at the top, with a few records in its bin", MASS_AT_TOP],
	[
		"at the top, with a few records above it",
		[
			[0, 900],
			[10, 300],
			[100, 800],
			[900, 3],
		],
	],
	[
		"at the bottom, with a few records below it",
		[
			[0, 3],
			[60, 900],
			[90, 300],
			[100, 800],
		],
	],
	[
		"in the middle, with a few records in its bin",
		[
			[0, 600],
			[3, 2],
			[50, 600],
			[100, 800],
		],
	],
	["far above many other values", [...spread(0, 199, 10), [205, 3], [1000, 700]]],
	["far below many other values", [[0, 700], ...spread(800, 999, 10)]],
	["nowhere", spread(0, 199, 10)],
])("the density follows the records, with a frequent value %s", (_, counts) => {
	const { persons, part } = explain(counts);
	const [low, high] = part.range!;
	for (let eighth = 0; eighth < 8; eighth++) {
		const x = low + ((eighth + 0.5) / 8) * (high - low);
		const drawn = part.density!.map(({ from, to, share }) =>
			x >= to ? share : share * Math.max(0, (x - from) / (to - from)),
		);
		const below = sumOf(counts.map(([value, records]) => (value <= x ? records : 0)));
		expect(Math.abs(sumOf(drawn) - below / persons)).toBeLessThan(0.01);
	}
});

test("a frequent value keeps its share beside a rare one in the same bin", () => {
	const { persons, part } = explain(MASS_AT_TOP);
	expect(part.points).toEqual([0, 1, 12, 19, 100]);
	for (const [cell, [, records]] of MASS_AT_TOP.entries())
		expect(part.shares[cell]).toBeCloseTo(records / persons, 2);
});
