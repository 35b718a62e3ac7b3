/** Converts a round's metrics to their RPC field names. */
import { MAX_CALIBRATION_POINTS, ROC_RATES } from "../../src/learning/measures/quality/scoreCurves.ts";
import type { HeldOutMetrics } from "../../src/techniques/training/evaluation/heldOutMetrics.ts";
import { listMarkedMetrics, namedMetricsIn } from "../../src/techniques/training/evaluation/namedMetrics.ts";

/** `RoundMetrics`, as they are certified and stored. */
type Metrics = Readonly<Record<string, number | undefined>>;

/** Matches the metrics that are points of the ROC, calibration or decision curve. */
export const CURVE_POINT = /^(roc|bin|cut)\d/;

export function evaluationView(metrics: Metrics): HeldOutMetrics {
	const named = namedMetricsIn(metrics);
	const { notFinite, notMeasured } = listMarkedMetrics(metrics);
	const view: HeldOutMetrics = {
		evaluationLoss: metrics.loss,
		evaluationLossInterval: intervalOf(metrics.lossLow, metrics.lossHigh),
		accuracy: metrics.accuracy,
		accuracyInterval: intervalOf(metrics.accuracyLow, metrics.accuracyHigh),
		meanError: metrics.error,
		meanErrorInterval: intervalOf(metrics.errorLow, metrics.errorHigh),
		meanErrorMargin: metrics.errorMargin,
		tooNoisy: metrics.tooNoisy === undefined ? undefined : true,
		lossTooNoisy: metrics.lossTooNoisy === undefined ? undefined : true,
		lossCap: metrics.lossCap,
		lossAtCap: metrics.lossAtCap === undefined ? undefined : true,
		notFinite: notFinite.length === 0 ? undefined : notFinite,
		notMeasured: notMeasured.length === 0 ? undefined : notMeasured,
		coversSampling: metrics.coversSampling === undefined ? undefined : true,
		stoppedEarly: metrics.stoppedEarly === undefined ? undefined : true,
		testRecords: metrics.records,
		countsPersons: metrics.countsPersons === undefined ? undefined : true,
		auc: metrics.auc,
		aucInterval: intervalOf(metrics.aucLow, metrics.aucHigh),
		concordance: metrics.concordance,
		concordanceInterval: intervalOf(metrics.concordanceLow, metrics.concordanceHigh),
		riskHorizon: metrics.riskHorizon,
		majorityAccuracy: metrics.baselineAccuracy,
		baselineLoss: metrics.baselineLoss,
		meanPredicted: metrics.predicted,
		meanPredictedInterval: intervalOf(metrics.predictedLow, metrics.predictedHigh),
		observedRate: metrics.rate,
		observedRateInterval: intervalOf(metrics.rateLow, metrics.rateHigh),
		roc: rocOf(metrics),
		calibration: calibrationOf(metrics),
		calibrationIntercept: metrics.intercept,
		calibrationInterceptInterval: intervalOf(metrics.interceptLow, metrics.interceptHigh),
		calibrationSlope: metrics.slope,
		calibrationSlopeInterval: intervalOf(metrics.slopeLow, metrics.slopeHigh),
		thresholds: listThresholds(metrics),
		r2: metrics.r2,
		r2Interval: intervalOf(metrics.r2Low, metrics.r2High),
		baselineError: metrics.baselineError,
		errorCap: metrics.errorCap,
		gainCap: metrics.gainCap,
		extremeError: metrics.extremeError,
		bias: metrics.bias,
		biasInterval: intervalOf(metrics.biasLow, metrics.biasHigh),
		meanPrediction: metrics.meanPrediction,
		meanPredictionInterval: intervalOf(metrics.meanPredictionLow, metrics.meanPredictionHigh),
		meanLabel: metrics.meanLabel,
		meanLabelInterval: intervalOf(metrics.meanLabelLow, metrics.meanLabelHigh),
		namedMetrics: named.length === 0 ? undefined : named,
	};
	return Object.fromEntries(Object.entries(view).filter(([, value]) => value !== undefined));
}

function rocOf(metrics: Metrics): HeldOutMetrics["roc"] {
	if (metrics.roc0 === undefined) return undefined;
	return [[0, 0], ...ROC_RATES.map((rate, i): [number, number] => [rate, metrics[`roc${i}`]!]), [1, 1]];
}

function calibrationOf(metrics: Metrics): HeldOutMetrics["calibration"] {
	const points = Array.from({ length: MAX_CALIBRATION_POINTS }).flatMap((_, i) => {
		const [predicted, observed] = [metrics[`bin${i}Predicted`], metrics[`bin${i}Rate`]];
		const interval = intervalOf(metrics[`bin${i}RateLow`], metrics[`bin${i}RateHigh`]);
		if (predicted === undefined || observed === undefined || interval === undefined) return [];
		return [{ predicted, observed, interval }];
	});
	return points.length === 0 ? undefined : points;
}

function listThresholds(metrics: Metrics): HeldOutMetrics["thresholds"] {
	const rows: NonNullable<HeldOutMetrics["thresholds"]> = [];
	for (let i = 0; metrics[`cut${i}`] !== undefined; i++) {
		const read = (name: string) => {
			const interval = intervalOf(metrics[`cut${i}${name}Low`], metrics[`cut${i}${name}High`]);
			return interval && { value: metrics[`cut${i}${name}`]!, interval };
		};
		const [sensitivity, specificity, positive, negative] = ["Sensitivity", "Specificity", "Ppv", "Npv"].map(
			read,
		);
		rows.push({
			threshold: metrics[`cut${i}`]!,
			positiveRate: read("Positive")!,
			...(sensitivity && { sensitivity }),
			...(specificity && { specificity }),
			...(positive && { positivePredictiveValue: positive }),
			...(negative && { negativePredictiveValue: negative }),
			netBenefit: read("Benefit")!,
			treatAll: metrics[`cut${i}TreatAll`]!,
		});
	}
	return rows.length === 0 ? undefined : rows;
}

function intervalOf(low: number | undefined, high: number | undefined): [number, number] | undefined {
	return low === undefined || high === undefined ? undefined : [low, high];
}
