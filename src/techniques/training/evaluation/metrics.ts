/**
 * Converts an evaluation's sums to metrics with 95% intervals. Unless the number of records is given, the intervals cover
 * only the noise, so they are for the true value on the held-out records, not for the population. Only +, -, *, / and square roots are used: the metrics are part
 * of a round's certified result, and every node must compute the same bits.
 */

import { LOSS_BOUND } from "#src/learning/measures/quality/qualityTally.ts";
import { Z_95 } from "#src/learning/measures/shares.ts";
import { clamp } from "#src/statistics/clamp.ts";
import { metricEntries, type NamedMetric } from "./namedMetrics.ts";

/**
 * The evaluation metrics in a round's result. A curve's points have intervals only with noise. A final evaluation with
 * `training.finalMetrics: full` adds the measures of qualityMetrics.ts, and its intervals also cover sampling error.
 */
export type RoundMetrics = {
	readonly loss?: number;
	readonly lossLow?: number;
	readonly lossHigh?: number;
	/** In [0, 1]; absent for regression. */
	readonly accuracy?: number;
	readonly accuracyLow?: number;
	readonly accuracyHigh?: number;
	/** Regression: the mean absolute error, in the label's unit. */
	readonly error?: number;
	readonly errorLow?: number;
	readonly errorHigh?: number;
	/** The standard error of `error` that is due to noise. */
	readonly errorMargin?: number;
	/**
	 * 1 if all of these metrics are mostly noise. Programs still receive them, but they are not displayed
	 * (metricText.ts).
	 */
	readonly tooNoisy?: number;
	/** 1 if the loss is mostly noise. */
	readonly lossTooNoisy?: number;
	/** The noisy number of test records or persons. Present exactly if the metrics are full. */
	readonly records?: number;
	/** 1 if `training.patience` ends the job with the model that these metrics describe. */
	readonly stoppedEarly?: number;
	/** 1 if the intervals of basic metrics include sampling error. */
	readonly coversSampling?: number;
	/** 1 if no record's value was capped (uncappedEvaluation.ts). */
	readonly uncapped?: number;
	/** 1 in place of a loss that is not finite. */
	readonly lossNotFinite?: number;
	/** 1 in place of a loss that a trainer did not report, or may have clamped. */
	readonly lossNotMeasured?: number;
};

export { LOSS_BOUND };

/** Sums over the held-out records, in any one unit. A record adds from 0 to 1 to the first two, and 1 to the count. */
export interface EvaluationSums {
	/** The sum of losses, each divided by {@link LOSS_BOUND}. */
	readonly loss: number;
	/**
	 * The number of correct predictions. For regression, the sum of 1 minus the absolute error over the largest
	 * error.
	 */
	readonly score: number;
	readonly count: number;
	/** Variance of the independent noise in each released sum; 0 without noise. */
	readonly noiseVariance: number;
	/** Whether the count was not released itself but is the score plus the sum of 1 - score. */
	readonly isCountDerived?: boolean;
	/** Added to each side of an interval, as a share of the metric's range. */
	readonly margin?: number;
	/** What one record or person adds to the count. If it is given, the intervals include sampling error. */
	readonly recordUnit?: number;
}

/** A score is too noisy if its interval could be wider than this share of its range, whatever its value. */
export const MAX_SCORE_WIDTH = 0.5;
/** A loss is too noisy if its interval is wider than this. Guessing between two classes has a loss of 0.69. */
export const MAX_LOSS_WIDTH = 1;

type Estimate = readonly [value: number, low: number, high: number];
type Variances = readonly [numerator: number, covariance: number, denominator: number];

/**
 * The metrics of an evaluation, with marks on those that are mostly noise. There are none without a positive count.
 * @param largestError for regression, the error of a record that scores 0; undefined for classification
 */
export function metricsOf(sums: EvaluationSums, largestError: number | undefined): RoundMetrics {
	const metrics = measureTestSet(sums, largestError);
	const { count, recordUnit, margin = 0 } = sums;
	if (recordUnit === undefined || count <= 0) return metrics;

	const records = count / recordUnit;
	const [lossVariances, scoreVariances] = listVariances(sums);
	const [, lossLow, lossHigh] = estimateShare(sums.loss, count, lossVariances, margin, records);
	const [, low, high] = estimateShare(sums.score, count, scoreVariances, margin, records);
	return {
		...metrics,
		lossLow: LOSS_BOUND * lossLow,
		lossHigh: LOSS_BOUND * lossHigh,
		...(largestError === undefined
			? { accuracyLow: low, accuracyHigh: high }
			: { errorLow: (1 - high) * largestError, errorHigh: (1 - low) * largestError }),
		coversSampling: 1,
	};
}

/** Returns the noise in the ratios of the loss and of the score to the count. */
function listVariances({ noiseVariance, isCountDerived }: EvaluationSums): [Variances, Variances] {
	const countVariance = (isCountDerived ? 2 : 1) * noiseVariance;
	return [
		[noiseVariance, 0, countVariance],
		[noiseVariance, isCountDerived ? noiseVariance : 0, countVariance],
	];
}

/** The metrics with intervals for the noise alone, which also decides whether they are mostly noise. */
function measureTestSet(sums: EvaluationSums, largestError: number | undefined): RoundMetrics {
	const { count, noiseVariance, isCountDerived, margin = 0 } = sums;
	if (noiseVariance === 0) return count > 0 ? exactMetrics(sums, largestError) : {};
	if (count <= 0) return { tooNoisy: 1 };
	const [lossVariances, scoreVariances] = listVariances(sums);
	// The rule depends only on the count. A rule that used the score would show only the luckier draws.
	const widestWidth = 2 * Z_95 * Math.sqrt((isCountDerived ? 1 : 2) * noiseVariance);
	const score = estimateShare(sums.score, count, scoreVariances, margin);
	return {
		...noisyLoss(estimateShare(sums.loss, count, lossVariances, margin)),
		...(largestError === undefined
			? { accuracy: score[0], accuracyLow: score[1], accuracyHigh: score[2] }
			: noisyError(score, largestError)),
		...(widestWidth > MAX_SCORE_WIDTH * count && { tooNoisy: 1 }),
	};
}

/**
 * Returns the entries of a trainer's own metric; none without a positive count.
 * @param centered the sum of the records' places between the bounds, each from -1/2 to 1/2
 * @param sums whose count is derived, so that it has the noise of two sums
 */
export function namedMean(
	{ name, low, high }: NamedMetric,
	centered: number,
	{ count, noiseVariance: variance, margin = 0, recordUnit }: EvaluationSums,
): [string, number][] {
	if (count <= 0) return [];
	const variances: Variances = [1.5 * variance, variance, 2 * variance];
	const places = estimateShare(
		centered + count / 2,
		count,
		variances,
		margin,
		recordUnit && count / recordUnit,
	);
	const [value, from, to] = places.map((place) => low + place * (high - low)) as unknown as Estimate;
	return metricEntries(name, value, variance === 0 ? undefined : [from, to]);
}

function exactMetrics(
	{ loss, score, count }: EvaluationSums,
	largestError: number | undefined,
): RoundMetrics {
	const mean = clamp(score / count, 0, 1);
	return {
		loss: LOSS_BOUND * clamp(loss / count, 0, 1),
		...(largestError === undefined ? { accuracy: mean } : { error: (1 - mean) * largestError }),
	};
}

/** An estimate of 0 would read as a perfect model, so it is marked and replaced by the middle of its interval. */
function noisyLoss(estimate: Estimate): RoundMetrics {
	const [loss, lossLow, lossHigh] = estimate.map((value) => LOSS_BOUND * value) as unknown as Estimate;
	const isTooNoisy = loss === 0 || lossHigh - lossLow > MAX_LOSS_WIDTH;
	return { loss: loss || lossHigh / 2, lossLow, lossHigh, ...(isTooNoisy && { lossTooNoisy: 1 }) };
}

/** Treats an estimate of 0 as {@link noisyLoss} does. */
function noisyError([score, low, high]: Estimate, largestError: number): RoundMetrics {
	const [errorLow, errorHigh] = [(1 - high) * largestError, (1 - low) * largestError];
	const error = (1 - score) * largestError || errorHigh / 2;
	const errorMargin = Math.max(error - errorLow, errorHigh - error) / Z_95;
	return { error, errorLow, errorHigh, errorMargin, ...(score === 1 && { tooNoisy: 1 }) };
}

/**
 * A ratio in [0, 1] of two sums with Gaussian noise, and Fieller's (1954) interval: all p for which
 * `numerator - p * denominator` is within 1.96 of its standard deviations of 0. A numerator outside its range is clamped
 * first, which keeps the interval from shrinking to a point at 0 or 1.
 * @param denominator positive; within 1.96 of its standard deviations of 0, the interval is the whole range
 * @param records adds the sampling error of this many. Values in [0, 1] with mean p have a variance of at most p (1 - p), so
 *   the interval is Wilson's for values of 0 and 1, and wider than necessary for others.
 */
export function estimateShare(
	numerator: number,
	denominator: number,
	[numeratorVariance, covariance, denominatorVariance]: Variances,
	margin: number,
	records = Number.POSITIVE_INFINITY,
): Estimate {
	const value = clamp(numerator / denominator, 0, 1);
	const scale = (Z_95 * Z_95) / (denominator * denominator);
	// a p^2 - 2 b p + c <= 0
	if (scale * denominatorVariance >= 1) return [value, 0, 1];
	const sampling = (Z_95 * Z_95) / records;
	const a = 1 - scale * denominatorVariance + sampling;
	const b = value - scale * covariance + sampling / 2;
	const c = value * value - scale * numeratorVariance;
	const reach = Math.sqrt(Math.max(0, b * b - a * c));
	return [value, clamp((b - reach) / a - margin, 0, 1), clamp((b + reach) / a + margin, 0, 1)];
}
