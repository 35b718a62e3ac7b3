/** One column within one group, from noised totals. */

import { clamp } from "#src/statistics/clamp.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { LevelSummary, NumberSummary } from "../../contract/answer.ts";
import {
	CLEAR,
	histogramOf,
	shareInterval,
	shownCount,
	shownIfClear,
	Z_95,
} from "../../noisyCounts/estimates.ts";
import type { Noisy } from "../../noisyCounts/rowSums.ts";
import type { Location } from "./location.ts";

export interface NoisyMoments {
	readonly count: number;
	readonly mean: number;
	/** Positive even where the noise hides it, for the mean's interval. */
	readonly variance: number;
	readonly isVarianceClear: boolean;
	/** The variance of the mean's noise. */
	readonly noiseVariance: number;
}

export interface NoisyShares {
	readonly count: number;
	/** Unbiased, so possibly negative. They add up to 1. */
	readonly shares: readonly number[];
	/** The variance of each level's noise, in units of the count. */
	readonly noiseVariance: number;
}

/**
 * Returns undefined if the noise hides the number of values.
 * @param squares undefined if they left out too many values
 */
export function momentsOf(
	{ center, radius, window: [low, high] }: Location,
	records: number,
	{ totals, noise }: Noisy,
	squares: Noisy | undefined,
): NoisyMoments | undefined {
	const count = records - totals[1]!;
	if (count < Math.max(2, CLEAR * Math.SQRT2 * noise)) return undefined;
	const [half, position] = [(high - low) / 2, totals[0]! / count];
	const mean = low + half * (1 + position);
	const noiseVariance = ((half * noise) / count) ** 2 * (1 + 2 * Math.min(1, position ** 2));
	// Bhatia and Davis's inequality, with room for the mean's noise.
	const largest = Math.max(0, (high - mean) * (mean - low)) + half * Math.sqrt(noiseVariance);
	if (squares === undefined) return { count, mean, variance: largest, isVarianceClear: false, noiseVariance };
	const square = (squares.totals[0]! * radius ** 2) / count;
	const variance = square - (mean - center) ** 2 + noiseVariance;
	const error = Math.sqrt(
		((squares.noise * radius ** 2) ** 2 + 2 * (square * noise) ** 2) / count ** 2 +
			noiseVariance * (4 * (mean - center) ** 2 + 2 * noiseVariance),
	);
	return {
		count,
		mean,
		variance: Math.min(largest, Math.max(variance, error)),
		isVarianceClear: variance > 2 * error,
		noiseVariance,
	};
}

/** @param effect the design effect */
export function varianceOfMean({ variance, count, noiseVariance }: NoisyMoments, effect: number): number {
	return (effect * variance) / count + noiseVariance;
}

/** Returns the counts to show, which add up to the group's. */
function countsOf(records: number, missing: number, noise: number): { count: number; missing: number } {
	const shown = Math.min(shownCount(records), shownIfClear(missing, noise));
	return { count: shownCount(records) - shown, missing: shown };
}

/** Interpolates the quartiles. One is null if the noise could move it by half a quarter, or its cell is too wide. */
export function quartilesOf(
	cuts: readonly number[],
	[low, high]: readonly [number, number],
	{ totals, noise }: Noisy,
): (number | null)[] {
	const { total, valueAt } = histogramOf([low, ...cuts, high], totals);
	const [first, last] = [cuts[0]!, cuts.at(-1)!];
	const isWide = (width: number) => width > (last - first) / 2;
	return [0.25, 0.5, 0.75].map((share) => {
		const value = valueAt(share * total);
		const isVague = (value < first && isWide(first - low)) || (value > last && isWide(high - last));
		return isVague || total < CLEAR * noise * Math.sqrt(totals.length) ? null : value;
	});
}

export function numberSummary(
	bounds: readonly [number, number],
	{ records, main, quartiles }: { records: number; main: Noisy; quartiles: readonly (number | null)[] },
	moments: NoisyMoments | undefined,
	effect: number,
): NumberSummary {
	const [lowerQuartile = null, median = null, upperQuartile = null] = quartiles;
	const common = { ...countsOf(records, main.totals[1]!, main.noise), lowerQuartile, median, upperQuartile };
	if (moments === undefined) return { ...common, mean: null, standardDeviation: null };
	const error = Math.sqrt(varianceOfMean(moments, effect));
	// An estimate far outside the bounds would leave no interval within them.
	const center = clamp(moments.mean, bounds[0] - error, bounds[1] + error);
	return {
		...common,
		mean: clamp(center, ...bounds),
		standardDeviation: moments.isVarianceClear ? Math.sqrt(moments.variance) : null,
		meanInterval: [clamp(center - Z_95 * error, ...bounds), clamp(center + Z_95 * error, ...bounds)],
	};
}

/** Returns undefined if the noise hides the number of values. */
export function sharesOf({ totals, noise }: Noisy): NoisyShares | undefined {
	const levels = [...totals.subarray(0, -1)];
	const count = sumOf(levels);
	if (count < Math.max(1, CLEAR * noise * Math.sqrt(levels.length))) return undefined;
	return { count, shares: levels.map((level) => level / count), noiseVariance: (noise / count) ** 2 };
}

/** Returns the nearest proportions that are not negative and add up to 1. */
export function proportionsOf(shares: readonly number[]): number[] {
	let [sum, shift] = [0, 0];
	for (const [index, share] of shares.toSorted((a, b) => b - a).entries()) {
		sum += share;
		if (share > (sum - 1) / (index + 1)) shift = (sum - 1) / (index + 1);
	}
	return shares.map((share) => clamp(share - shift, 0, 1));
}

export function levelSummary(
	levels: readonly string[],
	records: number,
	main: Noisy,
	effect: number,
): LevelSummary {
	const counts = countsOf(records, main.totals.at(-1)!, main.noise);
	const noisy = sharesOf(main);
	if (noisy === undefined) {
		const shown = (index: number) => Math.min(counts.count, shownCount(main.totals[index]!));
		return {
			...counts,
			levels: levels.map((level, index) => ({ level, count: shown(index), proportion: null })),
		};
	}
	const own = noisy.noiseVariance;
	const variance = { sampling: effect / noisy.count, own, rest: own * (levels.length - 1) };
	const proportions = proportionsOf(noisy.shares);
	// Rounding the running total makes the levels' counts add up.
	const upTo = (end: number) => shownCount(counts.count * sumOf(proportions.slice(0, end)));
	return {
		...counts,
		levels: levels.map((level, index) => {
			const proportion = proportions[index]!;
			const [lower, upper] = shareInterval(noisy.shares[index]!, variance);
			const interval = [Math.min(lower, proportion), Math.max(upper, proportion)] as const;
			return { level, count: upTo(index + 1) - upTo(index), proportion, interval };
		}),
	};
}
