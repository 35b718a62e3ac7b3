/** A training's test metrics in the form that the tables and figures of a model's performance take. */
import type { ShownEstimate, ShownPerformance } from "../../src/jobs/results/performance/shown.ts";
import { Z_95 } from "../../src/learning/measures/shares.ts";
import { informative } from "../../src/techniques/training/evaluation/metricText.ts";
import { hasManyClasses, type ShownLabel } from "../../src/techniques/training/evaluation/qualityText.ts";
import type { HeldOutMetrics } from "../api/jobs/metrics.ts";

/**
 * Repeats the values and intervals of the job's own metrics, without those that are mostly noise.
 * @returns undefined for basic metrics
 */
export function deriveTestPerformance(
	given: HeldOutMetrics,
	label: ShownLabel,
	isNoised: boolean,
): ShownPerformance | undefined {
	if (given.testRecords === undefined || given.tooNoisy) return undefined;

	const metrics: HeldOutMetrics = informative(given);
	const common = { records: given.testRecords, isNoised };
	if (label.kind === "number") return { ...common, measures: listRegressionMeasures(metrics) };

	const means = {
		meanPredicted: toEstimate(metrics.meanPredicted, metrics.meanPredictedInterval),
		meanObserved: toEstimate(metrics.observedRate, metrics.observedRateInterval),
	};
	if (label.kind === "survival") {
		const { concordance, concordanceInterval, riskHorizon: time } = metrics;
		const horizons = time === undefined ? [] : [{ time, measures: means }];
		return { ...common, measures: { concordance: toEstimate(concordance, concordanceInterval) }, horizons };
	}

	const overall = {
		auc: toEstimate(metrics.auc, metrics.aucInterval),
		logLoss: toEstimate(metrics.evaluationLoss, metrics.evaluationLossInterval),
		accuracy: toEstimate(metrics.accuracy, metrics.accuracyInterval),
	};
	// With more classes, the means and the curve are about the confidence in the predicted class.
	if (hasManyClasses(label)) return { ...common, measures: overall };
	return {
		...common,
		measures: {
			...overall,
			...means,
			calibrationIntercept: toEstimate(metrics.calibrationIntercept, metrics.calibrationInterceptInterval),
			calibrationSlope: toEstimate(metrics.calibrationSlope, metrics.calibrationSlopeInterval),
		},
		calibration: metrics.calibration?.map(({ predicted, observed, interval }) => ({
			predicted,
			observed: toEstimate(observed, interval),
		})),
		...listDecisions(metrics),
	};
}

function listRegressionMeasures(metrics: HeldOutMetrics): ShownPerformance["measures"] {
	const { bias, biasInterval } = metrics;
	return {
		r2: toEstimate(metrics.r2, metrics.r2Interval),
		calibrationIntercept: biasInterval && toEstimate(-bias!, [-biasInterval[1], -biasInterval[0]]),
		meanPredicted: toEstimate(metrics.meanPrediction, metrics.meanPredictionInterval),
		meanObserved: toEstimate(metrics.meanLabel, metrics.meanLabelInterval),
		// These tables cannot say that the errors were capped.
		meanAbsoluteError:
			metrics.errorCap === undefined ? toEstimate(metrics.meanError, metrics.meanErrorInterval) : undefined,
	};
}

function listDecisions({
	thresholds = [],
}: HeldOutMetrics): Pick<ShownPerformance, "thresholds" | "decisionCurve"> {
	const convert = (one: { value: number; interval: readonly number[] } | undefined) =>
		toEstimate(one?.value, one?.interval);
	return {
		thresholds: thresholds.map((row) => ({
			threshold: row.threshold,
			sensitivity: convert(row.sensitivity),
			specificity: convert(row.specificity),
			positivePredictiveValue: convert(row.positivePredictiveValue),
			negativePredictiveValue: convert(row.negativePredictiveValue),
		})),
		decisionCurve: thresholds.map(({ threshold, netBenefit, treatAll }) => ({
			threshold,
			netBenefit: convert(netBenefit)!,
			treatAll,
		})),
	};
}

function toEstimate(
	value: number | undefined,
	interval: readonly number[] | undefined,
): ShownEstimate | undefined {
	if (value === undefined || interval === undefined) return undefined;
	return { value, interval, standardError: (interval[1]! - interval[0]!) / (2 * Z_95) };
}
