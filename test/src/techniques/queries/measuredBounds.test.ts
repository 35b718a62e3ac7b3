import { expect, test } from "vitest";
import { boundsFrom, DATE_EDGES, NUMBER_EDGES } from "#src/techniques/queries/measuredBounds.ts";

const cells = NUMBER_EDGES.length - 1;

/** Exact counts of values, with `noise` added to every cell. */
function counted(values: readonly number[], noise: (cell: number) => number = () => 0): number[] {
	const counts = Array.from({ length: cells }, (_, cell) => noise(cell));
	for (const value of values) counts[NUMBER_EDGES.findLastIndex((edge) => edge <= value)]!++;
	return counts;
}

const ages = Array.from({ length: 900 }, (_, i) => 18 + (i % 73));

test("bounds are the powers of two around the values that many records have", () => {
	expect(boundsFrom(NUMBER_EDGES, counted(ages), 1)).toEqual([16, 128]);
	expect(boundsFrom(NUMBER_EDGES, counted(ages.map((age) => -age)), 1)).toEqual([-128, -16]);
	expect(boundsFrom(NUMBER_EDGES, counted([...ages, ...ages.map(() => -0.3)]), 1)).toEqual([-0.5, 128]);
	expect(boundsFrom(NUMBER_EDGES, counted(ages.map(() => 0)), 1)).toEqual([0, 1]);
});

test("one record beyond the others moves no bound, and noise makes none", () => {
	expect(boundsFrom(NUMBER_EDGES, counted([...ages, 1e6, -3]), 1)).toEqual([16, 128]);
	const noise = (cell: number) => 10 * Math.sin(7 * cell);
	expect(boundsFrom(NUMBER_EDGES, counted(ages, noise), 10)).toEqual([16, 128]);
	expect(boundsFrom(NUMBER_EDGES, counted([], noise), 10)).toBeUndefined();
	expect(boundsFrom(NUMBER_EDGES, counted(ages.slice(0, 20)), 10)).toBeUndefined();
});

test("dates are bounded by years", () => {
	const counts = DATE_EDGES.slice(1).map((_, year) => (year >= 85 && year < 124 ? 40 : 0));
	const days = boundsFrom(DATE_EDGES, counts, 1) ?? [];
	expect(days.map((day) => new Date(day * 86_400_000).toISOString().slice(0, 10))).toEqual([
		"1985-01-01",
		"2024-01-01",
	]);
});
