/** Summarizes a column's numbers as a proposal does, so that the two can be compared. */
import { normalText } from "#src/data/features/text.ts";
import { readerOf } from "../../data/describing/columnLook.ts";
import { type Cells, countCells, type Range } from "./findings.ts";

export type Numbers = readonly (readonly [value: number, count: number])[];

/** A unit cannot be inferred from fewer numbers than this. */
const MIN_NUMBERS = 20;
const SHARES = { low: 0.1, median: 0.5, high: 0.9 } as const;

/** Returns the cells that are numbers, or none if they are too few to compare. */
export function readNumbers(cells: Cells): Numbers {
	const read = readerOf({ name: "", kind: "number" }, [...cells.keys()].map(normalText));
	const numbers = [...cells]
		.map(([text, count]) => [read(text), count] as const)
		.filter(([value]) => Number.isFinite(value));
	return countCells(numbers) < MIN_NUMBERS ? [] : numbers;
}

/** Returns the percentiles of some numbers, to two digits. */
export function findPercentiles(numbers: Numbers): Range {
	return findRange(numbers, (value) => Number(value.toPrecision(2)));
}

/**
 * Returns the percentiles as a histogram with edges at the powers of two shows them. They can be off by half a cell, so a
 * proposal's range must only be compared with one that has the same error.
 */
export function findCoarseRange(numbers: Numbers): Range {
	const counts = new Map<number, number>();
	for (const [value, count] of numbers) {
		const outerEdge = Math.sign(value) * 2 ** Math.ceil(Math.log2(Math.abs(value)));
		counts.set(outerEdge, count + (counts.get(outerEdge) ?? 0));
	}
	return findRange([...counts], (edge, within) => edge * 2 ** (edge > 0 ? within - 1 : -within));
}

/** Returns the powers of two that enclose a coarse range. Unlike its interpolated ends, they hold four fifths of the values. */
export function describeCoarseRange({ low, high }: Range): string {
	const findEdge = (value: number, round: (exponent: number) => number) =>
		Number((Math.sign(value) * 2 ** round(Math.log2(Math.abs(value)))).toPrecision(12));
	const lowEdge = findEdge(low, low > 0 ? Math.floor : Math.ceil);
	const highEdge = findEdge(high, high > 0 ? Math.ceil : Math.floor);
	return lowEdge === highEdge ? `mostly ${lowEdge}` : `mostly between ${lowEdge} and ${highEdge}`;
}

/** @param interpolate gets the value that holds a percentile, and how far into its count that lies, from 0 to 1 */
function findRange(numbers: Numbers, interpolate: (value: number, within: number) => number): Range {
	const sorted = numbers.toSorted(([one], [other]) => one - other);
	const total = countCells(sorted);
	const findPercentile = (share: number) => {
		let left = share * total;
		for (const [value, count] of sorted) {
			if (count > left) return interpolate(value, left / count);
			left -= count;
		}
		return Number.NaN;
	};
	return {
		low: findPercentile(SHARES.low),
		median: findPercentile(SHARES.median),
		high: findPercentile(SHARES.high),
	};
}

/**
 * Returns the mean distance between the percentiles of two ranges, in octaves, which are factors of two. Zeros and
 * opposite signs say nothing about a unit, so it is undefined unless two percentiles can be compared.
 */
export function measureDistance(one: Range, other: Range): number | undefined {
	const distances = listDistances(one, other);
	return distances.length < 2 ? undefined : distances.reduce((sum, one) => sum + one) / distances.length;
}

function listDistances(one: Range, other: Range): number[] {
	return (["low", "median", "high"] as const)
		.filter((key) => one[key] * other[key] > 0)
		.map((key) => Math.abs(Math.log2(one[key] / other[key])));
}

/** Populations often differ by less than this many octaves. A unit moves every percentile, and not only one tail. */
const FAR_OCTAVES = { mean: 2, each: 1.5 };

/** Whether two coarse ranges do not overlap, or lie a factor of four apart. */
export function areFarApart(one: Range, other: Range): boolean {
	const isConstant = one.low === one.high || other.low === other.high;
	const isDisjoint = !isConstant && (one.high < other.low || other.high < one.low);
	const isShifted = listDistances(one, other).every((distance) => distance >= FAR_OCTAVES.each);
	return isDisjoint || (isShifted && (measureDistance(one, other) ?? 0) >= FAR_OCTAVES.mean);
}
