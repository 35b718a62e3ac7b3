/**
 * Estimates the sums of sizes and of their squares from a histogram over {@link SIZE_KNOTS}, in widths of the label's bounds.
 * Noise can hide a few records of any size, so with noise, only sums of capped sizes have useful intervals.
 */

import { sumOf } from "#src/statistics/sumOf.ts";
import { inQuadrature, squared } from "../arithmetic.ts";
import { Z_95 } from "../shares.ts";
import { SIZE_KNOTS } from "./knots.ts";
import type { NoisySums } from "./scoreHistogram.ts";
import { sumOverTails, type TailLimits, weighTails } from "./sizeTail.ts";

/** A sum over the test records, and the sources of its error as an estimate for the population. */
export interface SizeSum {
	readonly value: number;
	readonly noiseVariance: number;
	/** The sum of the squared terms, which gives the sampling error. */
	readonly squares: number;
	/** How far the sparse tail may lower and raise the sum. */
	readonly tailBelow: number;
	readonly tailAbove: number;
}

export type Sides<Value> = readonly [below: Value, above: Value];

export interface SizeSums {
	readonly first: SizeSum;
	readonly second: SizeSum;
	/** The last knot that has enough records to be measured or, with noise, the cap. */
	readonly lastKnot: number;
}

/** In standard deviations of the noise. A false knot far above the records would ruin the sums, so this is strict. */
const CERTAIN = 4.5;
const LIKELY = 2;
const WINDOW_KNOTS = 3;
/** A knot with fewer records says too little about the tail's slope. */
const MIN_MEASURED_RECORDS = 8;
/** In a falling tail, the squares of the records are about this share of the squares of their knots. */
const TAIL_SQUARES = 0.85;
/** The heaviest tails of skewed data need a higher quantile for their intervals to cover 95%. Set by simulation. */
const HIGH_QUANTILES = { usual: 0.975, skewed: 0.985 };
/** The noise that a cap may add to the sum of n squares, as a multiple of that sum over sqrt(n). Its sampling error is 1.4 or more. */
const MAX_CAP_NOISE = 5;

/**
 * Returns the highest knot that likely holds records, within a run of knots that certainly does.
 * @returns undefined if no run stands out from the noise
 */
export function findHighestKnot({ sums, noiseVariance }: NoisySums): number | undefined {
	const counts = sums.slice(0, SIZE_KNOTS.length);
	const deviation = Math.sqrt(noiseVariance);
	const knot = counts.findLastIndex((count, knot) => {
		const run = counts.slice(Math.max(0, knot + 1 - WINDOW_KNOTS), knot + 1);
		const isCertain = count > CERTAIN * deviation || sumOf(run) > CERTAIN * deviation * Math.sqrt(run.length);
		return isCertain && count > LIKELY * deviation;
	});
	return knot < 0 ? undefined : knot;
}

/**
 * Returns the knot at which noisy histograms are capped. It lies at or above `highestKnot`, as far as the noise allows, so
 * it rises with the number of records.
 */
export function chooseCap(histograms: readonly NoisySums[], highestKnot: number, records: number): number {
	const squares = sumOf(histograms.map((one) => sumPowers(one, highestKnot, 2).value));
	const findNoise = (knot: number) =>
		squared(SIZE_KNOTS[knot]!) * Math.sqrt(sumOf(histograms.map((one) => findCapVariance(one, knot))));
	const affordable = SIZE_KNOTS.findLastIndex(
		(_, knot) => findNoise(knot) * Math.sqrt(records) <= MAX_CAP_NOISE * squares,
	);
	return Math.max(1, highestKnot, affordable);
}

/** The count at a cap has the noise of all knots from there on. However slight that is, the test set may lack one such record. */
function findCapVariance({ noiseVariance }: NoisySums, cap: number): number {
	return Math.max(1, noiseVariance * (SIZE_KNOTS.length - cap));
}

/**
 * Returns the sums of a noisy histogram in which every size beyond the knot `cap` counts as that knot.
 * @param isSigned whether records count as 1 or -1. Otherwise, the noise is kept from making the count at the cap negative
 */
export function sumCappedSizes(histogram: NoisySums, cap: number, isSigned = false): SizeSums {
	const { sums, noiseVariance } = histogram;
	const atCap = sumOf(sums.slice(cap, SIZE_KNOTS.length));
	const capped = { noiseVariance, sums: sums.with(cap, isSigned ? atCap : Math.max(0, atCap)) };
	const estimate = (power: 1 | 2, term: number): SizeSum => {
		const total = sumPowers(capped, cap, power);
		const ofBeyond = (findCapVariance(histogram, cap) - noiseVariance) * squared(term);
		return { ...total, noiseVariance: total.noiseVariance + ofBeyond, tailBelow: 0, tailAbove: 0 };
	};
	const size = SIZE_KNOTS[cap]!;
	return { first: estimate(1, size), second: estimate(2, squared(size)), lastKnot: cap };
}

/**
 * Returns the sums of an exact histogram. The tail that the test set may lack widens their intervals.
 * @param usualKnot the last knot to count as measured if none has enough records
 */
export function sumExactSizes(histogram: NoisySums, usualKnot: number, limits: TailLimits = {}): SizeSums {
	const counts = histogram.sums.slice(0, SIZE_KNOTS.length);
	const measuredKnot = counts.findLastIndex((count) => count >= MIN_MEASURED_RECORDS);
	const lastKnot = measuredKnot < 0 ? usualKnot : measuredKnot;
	const tails = measuredKnot > 0 ? weighTails(counts, measuredKnot, limits) : undefined;

	const estimate = (power: 1 | 2): SizeSum => {
		const seen = sumPowers(histogram, SIZE_KNOTS.length - 1, power);
		if (tails === undefined) return { ...seen, tailBelow: 0, tailAbove: 0 };

		const head = sumPowers(histogram, lastKnot, power);
		const terms = SIZE_KNOTS.slice(lastKnot + 1).map((size) =>
			power === 1 ? size : TAIL_SQUARES * squared(size),
		);
		const { median, high } = sumOverTails(
			tails,
			terms,
			limits.isSkewed ? HIGH_QUANTILES.skewed : HIGH_QUANTILES.usual,
		);
		// A test set that lacks its tail has both too low a sum and too low a variance, so that shortfall counts twice.
		const findShortfall = (tail: number) => Math.max(0, head.value + tail - seen.value);
		return { ...seen, tailBelow: 0, tailAbove: findShortfall(high) + findShortfall(median) };
	};
	return { first: estimate(1), second: estimate(2), lastKnot };
}

/** Sums a power of the sizes over the knots up to `last`. */
function sumPowers({ sums, noiseVariance }: NoisySums, last: number, power: 1 | 2) {
	const terms = SIZE_KNOTS.slice(0, last + 1).map((size) => (power === 1 ? size : squared(size)));
	// The sums of v (1 - v) give back what linear binning adds to a square.
	const gaps = SIZE_KNOTS.slice(1, last + 1).map((knot, below) => ({
		excess: (sums[SIZE_KNOTS.length + below] ?? 0) * squared(knot - SIZE_KNOTS[below]!),
		width: knot - SIZE_KNOTS[below]!,
		middle: (knot + SIZE_KNOTS[below]!) / 2,
	}));
	const binned = sumOf(terms.map((term, knot) => term * sums[knot]!));
	const binnedSquares = sumOf(terms.map((term, knot) => squared(term) * sums[knot]!));
	const excess = sumOf(gaps.map((gap) => gap.excess));
	const noise = noiseVariance * sumOf(terms.map(squared));
	if (power === 1)
		return { value: binned, noiseVariance: noise, squares: Math.max(0, binnedSquares - excess) };

	return {
		value: binned - excess,
		noiseVariance: noise + noiseVariance * sumOf(gaps.map(({ width }) => squared(squared(width)))),
		squares: Math.max(0, binnedSquares - sumOf(gaps.map((gap) => 6 * gap.excess * squared(gap.middle)))),
	};
}

/** Returns the sum over two disjoint sets of records. */
export function addSums(one: SizeSum, other: SizeSum): SizeSum {
	return {
		value: one.value + other.value,
		noiseVariance: one.noiseVariance + other.noiseVariance,
		squares: one.squares + other.squares,
		tailBelow: inQuadrature(one.tailBelow, other.tailBelow),
		tailAbove: inQuadrature(one.tailAbove, other.tailAbove),
	};
}

export function subtractSums(one: SizeSum, other: SizeSum): SizeSum {
	const { value, tailBelow, tailAbove } = other;
	return addSums(one, { ...other, value: -value, tailBelow: tailAbove, tailAbove: tailBelow });
}

export function findSamplingVariance({ value, squares }: SizeSum, records: number): number {
	return Math.max(0, squares - squared(value) / records);
}

/** Returns how far the 95% interval of a sum reaches below and above it. */
export function findReaches(total: SizeSum, records: number): [below: number, above: number] {
	const random = Z_95 * Math.sqrt(total.noiseVariance + findSamplingVariance(total, records));
	return [inQuadrature(random, total.tailBelow), inQuadrature(random, total.tailAbove)];
}
