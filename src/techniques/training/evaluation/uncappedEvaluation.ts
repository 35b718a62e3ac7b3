/**
 * The evaluation of a job without noise. For each metric, the participants add up the number of records
 * that were measured, their values and, for the final model, the squares of their values. Nothing is clamped.
 *
 * The metrics are certified, so only +, -, *, / and square roots are used.
 */
import { NOT_FINITE_FROM } from "#src/learning/loss.ts";
import { Z_95 } from "#src/learning/measures/shares.ts";
import type { Evaluation } from "#src/learning/trainer.ts";
import { estimateShare, type RoundMetrics } from "./metrics.ts";
import { metricEntries, type NamedMetric, notFiniteKey, notMeasuredKey } from "./namedMetrics.ts";
import { countCoordinates, decodeRealSums, encodeRealSums, type RealSum } from "./realSums.ts";

/** One metric's sums over some records. For an app's own metric, `count` is the weight of its reply. */
export interface Moments {
	readonly count: number;
	readonly sum: RealSum;
	readonly squares?: RealSum;
}

export interface UncappedSums {
	readonly loss: Moments;
	/** The accuracies or, for a regression, 1 minus each absolute error over the largest error. */
	readonly score: Moments;
	/** In the order of `namedMetricsOf`. */
	readonly named: readonly Moments[];
}

/** The layout of the sums in a vector: [ loss | score | each named metric ]. */
export interface UncappedLayout {
	readonly limbBits: number;
	readonly named: readonly NamedMetric[];
	/** Whether the sums include squares, from which the final model's sampling error is estimated. */
	readonly hasSquares: boolean;
}

export const NO_RECORDS: Moments = { count: 0, sum: 0, squares: 0 };

/** Fewer records give no usable estimate of a variance. */
const MIN_INTERVAL_RECORDS = 5;
/**
 * Losses and errors are skewed, so the normal interval of their mean covers too rarely. The first term of the Edgeworth
 * expansion moves its quantile by about 1.45 x skewness / sqrt(n). This allows for a skewness of 4 in either direction.
 */
const SKEW_ALLOWANCE = 6;

/** Returns the number of coordinates of the sums. */
export function uncappedLength({ limbBits, named, hasSquares }: UncappedLayout): number {
	return (2 + named.length) * (hasSquares ? 3 : 2) * countCoordinates(limbBits);
}

/** Returns NaN for a sum with a term that was not finite. Such a term counts as `NO_LOSS_CAP`, because JSON has no NaN. */
export function markNotFinite(sum: number): number {
	return Math.abs(sum) < NOT_FINITE_FROM ? sum : Number.NaN;
}

/** Returns the sums of an evaluation with the bound `NO_LOSS_CAP`. A trainer's evaluation brings its own. */
export function collectSums(evaluation: Evaluation & { readonly uncapped?: UncappedSums }): UncappedSums {
	const { lossSum, correct, examples: count, squares, uncapped } = evaluation;
	if (uncapped !== undefined) return uncapped;
	if (count === 0) return { loss: NO_RECORDS, score: NO_RECORDS, named: [] };
	return {
		loss: { count, sum: markNotFinite(lossSum), squares: squares?.loss },
		score: { count, sum: markNotFinite(correct), squares: squares?.score },
		named: [],
	};
}

/** Returns one participant's coordinates. */
export function encodeUncapped(
	sums: UncappedSums,
	{ limbBits, named, hasSquares }: UncappedLayout,
): Float64Array {
	const all = [sums.loss, sums.score, ...named.map((_, i) => sums.named[i] ?? NO_RECORDS)];
	const values = all.flatMap(({ count, sum, squares }) =>
		hasSquares ? [count, sum, squares] : [count, sum],
	);
	return encodeRealSums(values, limbBits);
}

/** Returns the totals of all participants. @param sum starts with the sum of their coordinates */
export function decodeUncapped(sum: Uint32Array | Float64Array, layout: UncappedLayout): UncappedSums {
	const values = decodeRealSums(sum.subarray(0, uncappedLength(layout)), layout.limbBits);
	const width = layout.hasSquares ? 3 : 2;
	const momentsAt = (index: number): Moments => {
		const [count = 0, total, squares] = values.slice(index * width, (index + 1) * width);
		return { count: count || 0, sum: total, squares };
	};
	return { loss: momentsAt(0), score: momentsAt(1), named: layout.named.map((_, i) => momentsAt(2 + i)) };
}

/**
 * Returns the means. A metric that is not finite or was not measured has a mark in place of its value.
 * @param largestError as for `metricsOf`
 * @param isFinal whether to add 95% intervals for the values on new records
 */
export function uncappedMetrics(
	{ loss, score, named }: UncappedSums,
	names: readonly NamedMetric[],
	largestError: number | undefined,
	isFinal = false,
): RoundMetrics & Record<string, number> {
	// A record whose prediction is not finite has no error either.
	const hasScore = largestError === undefined || !Number.isNaN(loss.sum);
	const entries = [
		...lossEntries(loss, isFinal),
		...(hasScore ? scoreEntries(score, largestError, isFinal) : []),
		...names.flatMap(({ name }, i) => namedEntries(name, named[i] ?? NO_RECORDS, isFinal)),
	];
	if (entries.length === 0) return {};

	const hasInterval = entries.some(([key]) => key.endsWith("Low") || key.startsWith("low:"));
	return {
		...Object.fromEntries(entries),
		uncapped: 1,
		...(isFinal && hasInterval && { coversSampling: 1 }),
	};
}

type Entries = [string, number][];
type Interval = readonly [number, number];

function lossEntries(moments: Moments, isFinal: boolean): Entries {
	const { count, sum } = moments;
	if (count <= 0) return [];
	if (sum === undefined) return [["lossNotMeasured", 1]];
	if (Number.isNaN(sum)) return [["lossNotFinite", 1]];
	return withInterval("loss", sum / count, isFinal ? estimateMeanInterval(moments) : undefined);
}

function scoreEntries(moments: Moments, largestError: number | undefined, isFinal: boolean): Entries {
	const { count, sum } = moments;
	if (count <= 0 || sum === undefined || Number.isNaN(sum)) return [];
	if (largestError === undefined) {
		const [accuracy, low, high] = estimateShare(sum, count, [0, 0, 0], 0, count);
		return withInterval("accuracy", accuracy, isFinal ? [low, high] : undefined);
	}

	const toError = (score: number) => Math.max(0, 1 - score) * largestError;
	const scores = isFinal ? estimateMeanInterval(moments) : undefined;
	return withInterval("error", toError(sum / count), scores && [toError(scores[1]), toError(scores[0])]);
}

function namedEntries(name: string, moments: Moments, isFinal: boolean): Entries {
	const { count, sum } = moments;
	if (count <= 0) return [];
	if (sum === undefined) return [[notMeasuredKey(name), 1]];
	if (Number.isNaN(sum)) return [[notFiniteKey(name), 1]];
	return metricEntries(name, sum / count, isFinal ? estimateMeanInterval(moments) : undefined);
}

function withInterval(key: string, value: number, interval: Interval | undefined): Entries {
	const entries: Entries = [[key, value]];
	if (interval) entries.push([`${key}Low`, interval[0]], [`${key}High`, interval[1]]);
	return entries;
}

/** Returns undefined if the variance is unknown, or if all records have the same value, which shows none. */
function estimateMeanInterval({ count, sum = 0, squares }: Moments): Interval | undefined {
	if (squares === undefined || count < MIN_INTERVAL_RECORDS) return undefined;
	const mean = sum / count;
	const variance = (squares - sum * mean) / (count - 1);
	if (!(variance > 0)) return undefined;

	const reach = (Z_95 + SKEW_ALLOWANCE / Math.sqrt(count)) * Math.sqrt(variance / count);
	return [mean - reach, mean + reach];
}
