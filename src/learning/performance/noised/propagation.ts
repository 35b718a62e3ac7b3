/**
 * Runs the estimators of the parent folder on a noisy table. Its cells become weighted rows, and the estimators' own
 * influence functions give the variance that is due to sampling and the variance that is due to noise (the delta method).
 */

import { clamp } from "#src/statistics/clamp.ts";
import { Z_95 } from "../../measures/shares.ts";
import { runOnRows, runPass, type ScoredRows, selectRows } from "../localRows.ts";
import type { Pass, Statistic } from "../passes.ts";
import type { Estimate } from "../report.ts";

/** How one standard deviation of an independent error changes the weights of some points. */
export type NoiseSource = readonly (readonly [point: number, change: number])[];

export interface NoisyTable {
	/** The rows that stand for the cells, with their estimated weights. Noise can make a weight negative. */
	readonly points: ScoredRows & { readonly weights: Float64Array };
	/** For each point, the sum of the squared weights of the rows that it stands for. By default, these weights are 1. */
	readonly squaredWeights?: Float64Array;
	readonly noise: readonly NoiseSource[];
}

/** What a figure can be, and how uncertain it may be. */
export interface FigureLimits {
	readonly range: readonly [low: number, high: number];
	/** The figure is left out if noise alone moves it further than this, at 95%. The delta method fails beyond it. */
	maxNoiseReach(value: number): number;
	/** Corrects that distance for a figure that is far from linear in the sums. */
	widen?(noiseReach: number): number;
}

/** By the name of the field that holds the estimate. */
export type Limits = Readonly<Record<string, FigureLimits>>;

/** An estimator's own interval may be lopsided, but reaches at most this many times as far as a Wald interval. */
const MAX_SKEW = 2;

/**
 * Returns the statistic's result, in which each estimate's interval covers sampling, noise and binning. An estimate is
 * undefined if it has no limits or exceeds them. Counts of rows in the result count points, and must be replaced.
 * @param variants other tables that the same totals could have come from. The intervals extend toward their values.
 */
export function estimateFromTable<Result>(
	table: NoisyTable,
	variants: readonly NoisyTable[],
	createStatistic: (points: ScoredRows) => Statistic<Result>,
	limits: Limits,
): Result {
	const { points, squaredWeights = points.weights, noise } = table;
	const withSign = (sign: number) => ({
		...points,
		weights: squaredWeights.map((square) => Math.sqrt(Math.max(0, sign * square))),
	});
	const [positive, negative] = [withSign(1), withSign(-1)];
	const sampled = runWithVariances(points, createStatistic(points), (pass) => {
		const less = splitByDegree(pass, negative).quadratic;
		return splitByDegree(pass, positive).quadratic.map((sum, i) => sum - less[i]!);
	});

	const changes = noise.flat();
	const sources = {
		...selectRows(
			points,
			Uint32Array.from(changes, ([point]) => point),
		),
		weights: Float64Array.from(changes, ([, change]) => change),
		units: Float64Array.from(noise.flatMap((source, unit) => source.map(() => unit))),
	};
	const noised = runWithVariances(
		points,
		createStatistic(points),
		(pass) => splitByDegree(pass, sources).quadratic,
	);
	const others = variants.map((variant) => runOnRows(variant.points, createStatistic(variant.points)));
	return mergeResults("", sampled, noised, others, limits) as Result;
}

/** Runs a statistic with the totals of the points, but takes its sums of squared influences from `sumSquares`. */
function runWithVariances<Result>(
	points: NoisyTable["points"],
	statistic: Statistic<Result>,
	sumSquares: (pass: Pass) => Float64Array,
): Result {
	let step = statistic.next();
	while (!step.done) {
		const { constant, linear } = splitByDegree(step.value, points);
		step = statistic.next(sumSquares(step.value).map((sum, i) => sum + linear[i]! + constant[i]!));
	}
	return step.value;
}

/** Each sum of a pass is a count, a weighted total or a sum of squared influences. Negating the weights tells them apart. */
function splitByDegree(pass: Pass, rows: NoisyTable["points"]) {
	const sumAt = (factor: number) =>
		runPass({ ...rows, weights: rows.weights.map((weight) => factor * weight) }, pass);
	const [constant, plus, minus] = [sumAt(0), sumAt(1), sumAt(-1)];
	return {
		constant,
		linear: plus.map((sum, i) => (sum - minus[i]!) / 2),
		quadratic: plus.map((sum, i) => (sum + minus[i]!) / 2 - constant[i]!),
	};
}

/** Walks results of the same shape, and combines the estimates that they have in the same place. */
function mergeResults(
	name: string,
	sampled: unknown,
	noised: unknown,
	others: unknown[],
	limits: Limits,
): unknown {
	if (typeof sampled !== "object" || sampled === null) return sampled;
	if ("standardError" in sampled) {
		const values = others.flatMap((other) => (other as Estimate | undefined)?.value ?? []);
		const own = limits[name];
		return own && combineErrors(sampled as Estimate, (noised as Estimate).standardError, values, own);
	}

	const read = (from: unknown, key: string | number) => (from as Record<string, unknown> | undefined)?.[key];
	const merge = (key: string | number, value: unknown) => {
		const within = others.map((other) => read(other, key));
		return mergeResults(String(key), value, read(noised, key), within, limits);
	};
	if (Array.isArray(sampled)) return sampled.map((value, index) => merge(index, value));
	return Object.fromEntries(Object.entries(sampled).map(([key, value]) => [key, merge(key, value)]));
}

/** Adds the noise to each side of the sampling interval in quadrature (Zou and Donner 2008), and then the possible bias. */
function combineErrors(
	sampled: Estimate,
	noise: number,
	otherValues: readonly number[],
	{ range, maxNoiseReach, widen }: FigureLimits,
): Estimate | undefined {
	const value = clamp(sampled.value, ...range);
	if (!(Z_95 * noise <= maxNoiseReach(value))) return undefined;
	const noiseReach = widen?.(Z_95 * noise) ?? Z_95 * noise;

	// Noise can make the estimate of a small variance negative, and its root NaN.
	const sampling = sampled.standardError || 0;
	const standardError = Math.sqrt(sampling * sampling + noise * noise);
	const findReach = (end: number, side: number) => {
		const own = Math.min(Math.abs(end - sampled.value) || 0, MAX_SKEW * Z_95 * standardError);
		const bias = Math.max(0, ...otherValues.map((other) => side * (other - sampled.value)));
		return Math.sqrt(own * own + noiseReach * noiseReach) + bias;
	};
	const low = clamp(value - findReach(sampled.interval[0], -1), ...range);
	const high = clamp(value + findReach(sampled.interval[1], 1), ...range);
	return Number.isFinite(high - low) ? { value, interval: [low, high], standardError } : undefined;
}
