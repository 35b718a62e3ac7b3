/**
 * A search for the distribution of a number that needs no bounds. The first sum counts its orders of magnitude, and each
 * later one finds another decimal digit where many values lie. Every limit is a round number, and not a record's value.
 */
import { sumOf } from "#src/statistics/sumOf.ts";
import { edgesUpTo } from "#src/techniques/trees/model/treeModel.ts";
import { snapWeight } from "../stage.ts";
import type { Range } from "../state.ts";

/** The magnitudes, and then the digits that a float32 holds. */
export const MAX_RANGE_PASSES = 9;
/** A range is divided only if it holds this many times the smallest cell. */
const DIVIDED_CELLS = 3;
/** A divided range has ten steps, and its lowest value apart. */
export const MAX_PARTS = 11;
const MIN_EXPONENT = -30;
const MAX_EXPONENT = 36;
export const MAGNITUDES = 2 * (MAX_EXPONENT - MIN_EXPONENT + 1) + 1;
const MIN_MAGNITUDE = Math.fround(1e-30);
const MAX_MAGNITUDE = 9e36;

export function findLow({ digits, exponent }: Range): number {
	return Math.fround(Number(`${digits}e${exponent}`));
}

export function findHigh({ digits, steps, exponent }: Range): number {
	return Math.fround(Number(`${digits + steps}e${exponent}`));
}

export function sumWeights(ranges: readonly Range[]): number {
	return sumOf(ranges.map(({ weight }) => weight));
}

/** Returns zero and the decades on both sides of it, which together hold all values. */
export function listMagnitudes(): Range[] {
	const exponents = Array.from({ length: MAX_EXPONENT - MIN_EXPONENT + 1 }, (_, i) => MIN_EXPONENT + i);
	return [
		...exponents.toReversed().map((exponent) => ({ digits: -10, exponent, steps: 9, weight: 0 })),
		{ digits: 0, exponent: 0, steps: 0, weight: 0 },
		...exponents.map((exponent) => ({ digits: 1, exponent, steps: 9, weight: 0 })),
	];
}

/**
 * Returns each range's size on a scale from 0 to 1 that stretches both tails. Even steps on it give narrower bins to
 * extreme values, where a label changes most.
 */
export function measureSizes(ranges: readonly Range[]): number[] {
	const total = sumWeights(ranges);
	const stretch = (share: number) => share / 2 + (Math.sqrt(share) - Math.sqrt(1 - share)) / 4;
	let below = 0;
	return ranges.map(({ weight }) => {
		const start = stretch(Math.min(1, below / total));
		below += weight;
		return stretch(Math.min(1, below / total)) - start;
	});
}

/** Returns the ranges that are too full for `bins` bins, which are at most that many. */
export function chooseOpen(ranges: readonly Range[], bins: number, smallestCell: number): Range[] {
	const sizes = measureSizes(ranges);
	const isOpen = ({ steps, weight }: Range, i: number) =>
		steps > 0 && weight >= DIVIDED_CELLS * smallestCell && sizes[i]! > 1 / bins;
	return ranges.filter(isOpen).slice(0, bins);
}

/** Divides a range into its lowest value and its steps. A value that many records share is thus found exactly. */
export function divideRange(range: Range): Range[] {
	const { digits, exponent, steps } =
		range.steps === 1 ? { digits: 10 * range.digits, exponent: range.exponent - 1, steps: 10 } : range;
	const parts = Array.from({ length: steps }, (_, i) => ({
		digits: digits + i,
		exponent,
		steps: 1,
		weight: 0,
	}));
	return [{ digits, exponent, steps: 0, weight: 0 }, ...parts];
}

/** Returns the parts that hold values, with their totals as weights. */
export function fillRanges(parts: readonly Range[], totals: Float64Array): Range[] {
	return parts
		.map((part, i) => ({ ...part, weight: snapWeight(totals[i]!) }))
		.filter(({ weight }) => weight > 0);
}

/** Returns a function that finds the index of a value's range among ascending ones, or -1. */
export function createLocator(ranges: readonly Range[]): (value: number) => number {
	const lows = Float64Array.from(ranges, findLow);
	const highs = Float64Array.from(ranges, findHigh);
	return (code) => {
		let value = Math.fround(Math.max(-MAX_MAGNITUDE, Math.min(MAX_MAGNITUDE, code)));
		if (value >= -MIN_MAGNITUDE && value < MIN_MAGNITUDE) value = 0;
		let index = edgesUpTo(lows, value) - 1;
		// An exact value precedes the step that starts with it.
		while (index > 0 && lows[index - 1] === value) index--;
		return index >= 0 && (value < highs[index]! || value === lows[index]) ? index : -1;
	};
}
