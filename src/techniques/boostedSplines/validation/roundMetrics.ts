/** Restates the performance on the test set as the metrics that every kind of model has. They have the same values. */
import type { GuardedPerformance } from "#src/learning/performance/pooled/result.ts";
import type { Estimate, Measures } from "#src/learning/performance/report.ts";
import { log } from "#src/statistics/elementary.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { flattenDecisions, keepFinite, withBounds } from "../../training/evaluation/qualityMetrics.ts";
import type { SplineAnswer } from "./answer.ts";
import type { TestSetting } from "./measuring.ts";

type Metrics = Record<string, number | undefined>;
type Bounded = Pick<Estimate, "value" | "interval">;

export function deriveRoundMetrics(
	test: SplineAnswer["test"],
	{ label }: Pick<TestSetting, "label">,
): Readonly<Record<string, number>> {
	if ("refused" in test) return {};
	const metrics: Metrics = { records: test.records, coversSampling: 1 };
	if (label.kind === "class") Object.assign(metrics, restateClassifier(test));
	else if (label.kind === "survival") Object.assign(metrics, restateSurvivalModel(test));
	else Object.assign(metrics, restateRegression(test.measures));
	return { ...keepFinite(metrics) };
}

function restateRisks({ meanPredicted, meanObserved }: Measures): Metrics {
	return {
		...withBounds("predicted", limitToShare(meanPredicted)),
		...withBounds("rate", limitToShare(meanObserved)),
	};
}

/** These metrics are declared as shares, and the normal interval of a mean probability can pass 0 or 1. */
function limitToShare(estimate: Bounded | undefined): Bounded | undefined {
	return transform(estimate, (value) => Math.min(1, Math.max(0, value)));
}

function restateClassifier(performance: GuardedPerformance): Metrics {
	const { measures, classes, calibration = [], thresholds, decisionCurve } = performance;
	const rate = measures.meanObserved?.value;
	const shares =
		rate === undefined ? classes?.map((one) => one.measures.meanObserved?.value ?? 0) : [1 - rate, rate];
	const points = calibration.filter(({ observed }) => observed !== undefined);
	return {
		...withBounds("auc", measures.auc),
		...withBounds("loss", measures.logLoss),
		...withBounds("accuracy", measures.accuracy),
		...restateRisks(measures),
		...flattenDecisions({ ...measures, thresholds, decisionCurve }),
		baselineAccuracy: shares && Math.max(...shares),
		baselineLoss: shares && -sumOf(shares.map((share) => (share > 0 ? share * log(share) : 0))),
		...Object.assign(
			{},
			...points.map(({ predicted, observed }, point) => ({
				[`bin${point}Predicted`]: Math.min(1, Math.max(0, predicted)),
				...withBounds(`bin${point}Rate`, limitToShare(observed)),
			})),
		),
	};
}

/** The mean risks are those at the middle horizon. */
function restateSurvivalModel({ measures, horizons = [] }: GuardedPerformance): Metrics {
	const measured = horizons.filter((one) => one.measures.meanObserved !== undefined);
	const middle = measured[measured.length >> 1];
	return {
		...withBounds("concordance", measures.concordance),
		...(middle && { riskHorizon: middle.time, ...restateRisks(middle.measures) }),
	};
}

/** The loss is the mean squared error, and the bias is the prediction less the label. */
function restateRegression(measures: Measures): Metrics {
	return {
		...withBounds("error", measures.meanAbsoluteError),
		...withBounds(
			"loss",
			transform(measures.rootMeanSquaredError, (root) => root * root),
		),
		...withBounds("r2", measures.r2),
		...withBounds(
			"bias",
			transform(measures.calibrationIntercept, (intercept) => -intercept),
		),
		...withBounds("meanPrediction", measures.meanPredicted),
		...withBounds("meanLabel", measures.meanObserved),
	};
}

/** @param map monotonic */
function transform(estimate: Bounded | undefined, map: (value: number) => number): Bounded | undefined {
	if (estimate === undefined) return undefined;
	const ends = estimate.interval.map(map);
	return { value: map(estimate.value), interval: [Math.min(...ends), Math.max(...ends)] };
}
