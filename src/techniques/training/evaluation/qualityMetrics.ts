/** Converts the summed quality tally of a final evaluation to a round's metrics, which the participants certify. */
import { classQualityOf, outcomesOf } from "#src/learning/measures/quality/classQuality.ts";
import type { QualityTally } from "#src/learning/measures/quality/qualityTally.ts";
import type { ScoreCurves } from "#src/learning/measures/quality/scoreCurves.ts";
import { countValueRecords, estimateValueQuality } from "#src/learning/measures/quality/valueQuality.ts";
import { type Estimated, mapped, Z_95 } from "#src/learning/measures/shares.ts";
import { measureKnotHistograms } from "#src/learning/performance/noised/releasedTallies.ts";
import type { DecisionPoint, Measures, ThresholdRow } from "#src/learning/performance/report.ts";
import { clamp } from "#src/statistics/clamp.ts";
import { MAX_LOSS_WIDTH, MAX_SCORE_WIDTH, type RoundMetrics } from "./metrics.ts";

type Metrics = Record<string, number | undefined>;

/**
 * @param noiseVariance the variance of the noise in each released sum, in records squared
 * @param labelUnit for a regression, the distance between labels that the model's loss counts as 1
 * @param centre for a regression, the tally's centre, if it follows from the public state by arithmetic alone
 */
export function qualityMetrics(
	tally: QualityTally,
	noiseVariance: number,
	labelUnit: number,
	centre?: number,
): RoundMetrics {
	const metrics =
		tally.shape.classes === 0
			? valueMetrics(tally, noiseVariance, labelUnit, centre)
			: classMetrics(tally, noiseVariance);
	if (metrics === undefined) return noiseVariance > 0 ? { tooNoisy: 1 } : {};
	metrics.coversSampling = 1;
	if (tally.shape.isByPerson) metrics.countsPersons = 1;
	return keepFinite(metrics);
}

/** Returns the metrics that have a finite value. */
export function keepFinite(metrics: Metrics): RoundMetrics {
	// Adding 0 turns -0 into 0, which has one encoding.
	return Object.fromEntries(
		Object.entries(metrics).flatMap(([name, value]) => (Number.isFinite(value) ? [[name, value! + 0]] : [])),
	);
}

function classMetrics(tally: QualityTally, noiseVariance: number): Metrics | undefined {
	const quality = classQualityOf(tally, noiseVariance);
	if (quality === undefined) return undefined;

	const [wrong, correct] = outcomesOf(tally, noiseVariance);
	const records = wrong.value + correct.value;
	const { roc = [], calibration } = quality;
	const hasDecisions = tally.shape.classes === 2 && noiseVariance > 0;
	return {
		records: Math.round(records),
		...withBounds("accuracy", quality.accuracy),
		...lossMetrics(quality.logLoss, noiseVariance > 0),
		...withBounds("auc", quality.auc),
		...withBounds("predicted", quality.meanPredicted),
		...withBounds("rate", quality.observedRate),
		baselineAccuracy: quality.majorityAccuracy,
		baselineLoss: quality.baselineLoss,
		...Object.fromEntries(roc.map((rate, point) => [`roc${point}`, rate])),
		...Object.assign(
			{},
			...calibration.map(({ predicted, observed }, point) => ({
				[`bin${point}Predicted`]: predicted,
				...withBounds(`bin${point}Rate`, observed),
			})),
		),
		...(hasDecisions && listDecisionMetrics(quality.scores)),
		// The rule depends only on the count. A rule that used the score would show only the luckier draws.
		...(2 * Z_95 * Math.sqrt(correct.variance) > MAX_SCORE_WIDTH * records && { tooNoisy: 1 }),
	};
}

/** The calibration intercept and slope, and for each threshold `cutN` the figures whose names begin with it. */
function listDecisionMetrics(scores: ScoreCurves): Metrics {
	const found = measureKnotHistograms(scores);
	return found === undefined ? {} : flattenDecisions(found);
}

interface Decisions extends Pick<Measures, "calibrationIntercept" | "calibrationSlope"> {
	readonly thresholds?: readonly ThresholdRow[] | undefined;
	readonly decisionCurve?: readonly DecisionPoint[] | undefined;
}

/** Returns a classifier's calibration, and its thresholds that are points of the decision curve, as a round's metrics. */
export function flattenDecisions({ thresholds = [], decisionCurve = [], ...measures }: Decisions): Metrics {
	const rows = thresholds.flatMap((row) => {
		const point = decisionCurve.find(({ threshold }) => threshold === row.threshold);
		return point === undefined ? [] : { ...row, ...point };
	});
	return Object.assign(
		{
			...withBounds("intercept", measures.calibrationIntercept),
			...withBounds("slope", measures.calibrationSlope),
		},
		...rows.map((row, i) => ({
			[`cut${i}`]: row.threshold,
			...withBounds(`cut${i}Positive`, row.positiveRate),
			...withBounds(`cut${i}Sensitivity`, row.sensitivity),
			...withBounds(`cut${i}Specificity`, row.specificity),
			...withBounds(`cut${i}Ppv`, row.positivePredictiveValue),
			...withBounds(`cut${i}Npv`, row.negativePredictiveValue),
			...withBounds(`cut${i}Benefit`, row.netBenefit),
			[`cut${i}TreatAll`]: row.treatAll,
		})),
	);
}

function valueMetrics(
	tally: QualityTally,
	noiseVariance: number,
	labelUnit: number,
	centre: number | undefined,
): Metrics | undefined {
	const quality = estimateValueQuality(tally, noiseVariance);
	if (quality === undefined) return undefined;

	const { meanSquaredError, baselineError } = quality;
	const loss = mapped(meanSquaredError, (error) => error / (labelUnit * labelUnit));
	const { lowestLabel, width } = tally.shape;
	const toLabel = (offset: number) =>
		lowestLabel === undefined ? centre! + offset : clamp(centre! + offset, lowestLabel, lowestLabel + width);
	return {
		records: Math.round(countValueRecords(tally, noiseVariance).value),
		...withBounds("error", quality.meanAbsoluteError),
		...(noiseVariance > 0 && { errorMargin: quality.errorNoise }),
		...lossMetrics(loss, noiseVariance > 0),
		...withBounds("r2", quality.r2),
		baselineError,
		errorCap: quality.errorCap,
		gainCap: quality.gainCap,
		extremeError: quality.extremeError,
		...withBounds("bias", quality.bias),
		...(centre !== undefined && {
			...withBounds("meanPrediction", mapped(quality.predictionOffset, toLabel)),
			...withBounds("meanLabel", mapped(quality.labelOffset, toLabel)),
		}),
	};
}

/** An estimate of 0 would read as a perfect model, so with noise it is marked and replaced by the middle of its interval. */
function lossMetrics(loss: Estimated | undefined, isNoised: boolean): Metrics {
	if (loss === undefined || !isNoised) return withBounds("loss", loss);
	const [low, high] = loss.interval;
	return {
		...withBounds("loss", { ...loss, value: loss.value > 0 ? loss.value : high / 2 }),
		...((loss.value <= 0 || high - low > MAX_LOSS_WIDTH) && { lossTooNoisy: 1 }),
	};
}

export function withBounds(name: string, estimate: Estimated | undefined): Metrics {
	const [low, high] = estimate?.interval ?? [];
	return { [name]: estimate?.value, [`${name}Low`]: low, [`${name}High`]: high };
}
