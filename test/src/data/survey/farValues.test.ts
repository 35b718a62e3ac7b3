import { expect, it } from "vitest";
import { numberBounds, numberBulk, typicalNumber } from "#node/data/measuring/ranges.ts";
import type { FeatureColumn } from "#src/data/features/featureColumns.ts";
import { FarValues } from "#src/data/survey/farValues.ts";
import { NUMBER_EDGES } from "#src/techniques/queries/measuredBounds.ts";

function judge(
	bounds: [number, number],
	values: readonly number[],
	isTime = false,
	missing?: number,
): string {
	const column: FeatureColumn = { name: "x", kind: "number", bounds, missing };
	const far = isTime ? new FarValues([], [column], true) : new FarValues([column]);
	far.add(new Map([["x", Float64Array.from(values)]]), Uint32Array.from(values.keys()));
	const [doubt] = far.listDoubts();
	if (doubt === undefined) return "passes";
	return doubt.stops ? "stops" : "warns";
}

const mix = (far: number, all: number, rest = 50) => [
	...Array(far).fill(998),
	...Array(all - far).fill(rest),
];

it.each<[[number, number], number, string]>([
	[[0, 100], 125, "passes"],
	[[0, 100], 125.1, "stops"],
	[[0, 100], -25, "passes"],
	[[0, 100], -25.1, "stops"],
	[[140, 200], 125, "passes"],
	[[140, 200], 1.7, "stops"],
	[[30, 1000], 15, "passes"],
	[[30, 1000], 14.9, "stops"],
])("with the bounds %j, a column of %d %s", (bounds, value, verdict) => {
	expect(judge(bounds, Array(20).fill(value))).toBe(verdict);
});

it.each([
	[9, 100, "passes"],
	[10, 100, "stops"],
	[4, 40, "warns"],
	[5, 50, "stops"],
	[1, 1, "warns"],
	[2, 2, "stops"],
])("%d far values among %d: it %s", (far, all, verdict) => {
	expect(judge([0, 100], mix(far, all))).toBe(verdict);
});

it.each<[[number, number], number, number | undefined, string]>([
	[[0, 120], 999, undefined, "stops"],
	[[0, 120], -9, undefined, "stops"],
	[[0, 998], 999, undefined, "stops"],
	[[0, 999], 999, undefined, "passes"],
	[[0, 120], 99, undefined, "passes"],
	[[0, 1024], 999, 48, "stops"],
	[[0, 4096], 999, 384, "passes"],
])("with the bounds %j, a single %d (typically %s) %s", (bounds, code, typical, verdict) => {
	const others = Array.from({ length: 99 }, (_, at) => (typical ?? 50) + at / 10);
	expect(judge(bounds, [code, ...others], false, typical)).toBe(verdict);
});

it.each<[[number, number], number[], string]>([
	[[18, 90], [99, 94], "passes"],
	[[18, 90], [99, 102], "passes"],
	[[18, 90], [99, 90], "stops"],
	[[0, 800], [999, 1400], "passes"],
	[[0, 120], [999, 130], "stops"],
	[[0, 120], [999, 9999], "stops"],
	[[-5, 100], [-9, -8], "passes"],
	[[-5, 100], [-99, -8], "stops"],
])(
	"with the bounds %j, a number of nines is no code if the column's tail reaches it: %j %s",
	(bounds, tail, verdict) => {
		expect(judge(bounds, [...tail, ...spread(40, 60)])).toBe(verdict);
	},
);

it("does not count missing values as ordinary ones", () => {
	expect(judge([0, 100], mix(5, 1000, Number.NaN))).toBe("stops");
});

it("allows longer follow-up, but not another unit of time", () => {
	expect([89, 90].map((far) => judge([0, 100], mix(far, 100), true))).toEqual(["passes", "stops"]);
});

/** Evenly spaced values, or evenly spaced logarithms. */
const spread = (from: number, to: number, isSkewed = false) =>
	Array.from({ length: 1000 }, (_, i) =>
		isSkewed ? from * (to / from) ** (i / 999) : from + ((to - from) * i) / 999,
	);

it.each<[string, number[], number[]]>([
	["heights", spread(150, 195), [1 / 100, 1 / 2.54, 10]],
	["weights", spread(50, 115), [2.2, 1000]],
	["ages", spread(18, 90), [12, 365, 1 / 365]],
	["glucose values", spread(4, 11), [18, 1 / 18]],
	["costs", spread(10, 50_000, true), [1000, 1 / 100]],
	["counts with zeros", [...Array(400).fill(0), ...spread(1, 20)], [100]],
])("%s with estimated bounds stop in another unit, but not in another population", (_, values, factors) => {
	const counts = NUMBER_EDGES.slice(1).map(
		(edge, cell) =>
			values.filter((value) =>
				value === 0
					? NUMBER_EDGES[cell] === 0
					: NUMBER_EDGES[cell] !== 0 && value > NUMBER_EDGES[cell]! && value <= edge,
			).length,
	);
	const cells = { counts, sigma: 2 };
	const bulk = numberBulk(cells)!;
	const judgeFile = (file: number[]) => judge(numberBounds(bulk, cells), file, false, typicalNumber(bulk));

	const half = values.length / 2;
	expect([values, values.slice(0, half), values.slice(half)].map(judgeFile)).toEqual(Array(3).fill("passes"));
	for (const factor of factors)
		expect(judgeFile(values.map((value) => value * factor)), String(factor)).toBe("stops");
});
