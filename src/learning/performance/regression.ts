/** The performance of a regression. The means take one pass, so that the other sums can be centered on them. */
import { exp, log } from "../../statistics/elementary.ts";
import { buildLogInterval } from "./intervals.ts";
import { combineStatistics, type Statistic, sumRows } from "./passes.ts";
import type { RegressionPlan } from "./plan.ts";
import { addToMean, estimateCalibrationCurve, estimateRatios, type Ratio, toMean } from "./ratios.ts";
import type { Estimate, Measures, Performance } from "./report.ts";

/** A standard deviation below this share of the mean is rounding error. */
export const MIN_RELATIVE_SPREAD = 1e-9;

const NORMAL_KURTOSIS = 3;
const TAIL_FACTOR = 2;

export function* measureRegression({ curve, isCalibrationOnly }: RegressionPlan): Statistic<Performance> {
	const [measures, calibration] = yield* combineStatistics([
		measureRegressionErrors(isCalibrationOnly),
		estimateCalibrationCurve(curve, 0, (row) => row.outcome, toMeanOfSeveral),
	]);
	return { measures, calibration };
}

/** One row has no spread from which an interval could follow. */
function toMeanOfSeveral(ratio: Ratio | undefined): Estimate | undefined {
	return ratio && ratio.denominator > 1 ? toMean(ratio) : undefined;
}

export function* measureRegressionErrors(isCalibrationOnly = false): Statistic<Measures> {
	const [weight = 0, predictedSum = 0, observedSum = 0] = yield* sumRows(3, (sums, row) => {
		sums[0]! += row.weight;
		sums[1]! += row.weight * row.predictions[0]!;
		sums[2]! += row.weight * row.outcome;
	});
	if (!(weight > 1)) return {};
	const [predictedMean, observedMean] = [predictedSum / weight, observedSum / weight];

	const ratios = yield* estimateRatios(7, (sums, { predictions, outcome, weight: own }) => {
		const prediction = predictions[0]!;
		const error = outcome - prediction;
		const x = prediction - predictedMean;
		const y = outcome - observedMean;
		addToMean(sums, 0, prediction, own);
		addToMean(sums, 1, outcome, own);
		addToMean(sums, 2, error, own);
		// The last ratio is the least-squares slope.
		sums[12]! += own * x * y;
		sums[13]! += own * x * x;
		if (isCalibrationOnly) return;

		addToMean(sums, 3, Math.abs(error), own);
		addToMean(sums, 4, error * error, own);
		// The share of the variance that is not explained.
		sums[10]! += own * error * error;
		sums[11]! += own * y * y;
	});
	const [predicted, observed, bias, absolute, squared, unexplained, slope] = ratios;
	const varies = (ratio: Ratio | undefined, mean: number): ratio is Ratio =>
		ratio !== undefined && Math.sqrt(ratio.denominator / weight) > MIN_RELATIVE_SPREAD * Math.abs(mean);
	return {
		r2: varies(unexplained, observedMean) ? subtractFromOne(allowForTail(unexplained, squared!)) : undefined,
		calibrationIntercept: toMean(bias),
		calibrationSlope: varies(slope, predictedMean) ? toMean(slope) : undefined,
		meanPredicted: toMean(predicted),
		meanObserved: toMean(observed),
		meanAbsoluteError: absolute && buildLogInterval(absolute),
		rootMeanSquaredError: squared && takeRoot(allowForTail(squared, squared)),
	};
}

/**
 * Returns the interval of a ratio whose numerator is the squared error. If the errors have a heavy tail, a sample usually
 * lacks the largest ones, so that both the estimate and its variance are too low. The upper end therefore reaches further,
 * by a second-order term in the errors' excess kurtosis. Its factor was chosen by simulation.
 */
function allowForTail(ratio: Ratio, squared: Ratio): Estimate {
	const estimate = buildLogInterval(ratio);
	const { value, interval } = estimate;
	const { denominator: units } = squared;
	const kurtosis = 1 + (units * squared.variance) / (squared.value * squared.value);
	if (!(kurtosis > NORMAL_KURTOSIS && value > 0)) return estimate;

	const stretch = 1 + (TAIL_FACTOR * (kurtosis - NORMAL_KURTOSIS)) / Math.sqrt(units);
	// One row that dominates the sum would otherwise make the upper end overflow.
	const reach = Math.min(stretch * log(interval[1] / value), log(units));
	return { ...estimate, interval: [interval[0], Math.max(interval[1], value * exp(reach))] };
}

function subtractFromOne({ value, interval: [low, high], standardError }: Estimate): Estimate {
	return { value: 1 - value, interval: [1 - high, 1 - low], standardError };
}

function takeRoot({ value, interval: [low, high], standardError }: Estimate): Estimate {
	const root = Math.sqrt(value);
	return {
		value: root,
		interval: [Math.sqrt(low), Math.sqrt(high)],
		standardError: root > 0 ? standardError / (2 * root) : 0,
	};
}
