/** A final model's quality in words: each measure beside its baseline, what the intervals cover, and warnings. */

import { MAX_RANKED_CLASSES } from "#src/learning/measures/quality/qualityTally.ts";
import type { Interval } from "#src/statistics/presentation/digits.ts";
import {
	accuracyText,
	basicIntervalNote,
	capText,
	describeCaps,
	errorText,
	estimateText,
	formatAuc,
	formatBaseline,
	formatRange,
	hasInterval,
	hasRareOutcome,
	informative,
	lossText,
	percentText,
	type ShownMetrics,
	threeDigits,
} from "./metricText.ts";

/** The part of a schema's label that the words depend on. */
export interface ShownLabel {
	readonly kind: string;
	readonly column?: string | undefined;
	readonly classes?: readonly string[] | undefined;
}

export interface QualityRow {
	readonly measure: string;
	/** The value with its interval. */
	readonly model: string;
	readonly baseline: string | undefined;
}

/** Returns the label of a model, as `model.show` describes it. */
export function labelIn({
	records,
}: {
	readonly records?: { readonly label?: unknown } | undefined;
}): ShownLabel | undefined {
	return records?.label as ShownLabel | undefined;
}

/** Returns the label of a job, as `job.show` describes it. */
export function labelOfJob({ spec }: { readonly spec: { readonly data?: unknown } }): ShownLabel | undefined {
	return labelIn({ records: (spec.data as { description?: { label?: unknown } } | undefined)?.description });
}

/** Returns one row for each measure that is known and not mostly noise. */
export function qualityRows(given: ShownMetrics, label?: ShownLabel): QualityRow[] {
	const metrics = informative(given);
	const { auc, aucInterval, r2, r2Interval, majorityAccuracy, baselineLoss, baselineError } = metrics;
	const row = (
		measure: string,
		model: string | undefined,
		baseline?: string,
		source?: string,
	): QualityRow[] =>
		model === undefined ? [] : [{ measure, model, baseline: baseline && `${baseline}, ${source}` }];
	const rounded = (value: number | undefined) => (value === undefined ? undefined : formatBaseline(value));
	if (metrics.meanError !== undefined)
		return [
			...row(`R²${capText(metrics)}`, estimateText(r2, r2Interval), "0", "the mean label"),
			...row(
				`mean absolute error${capText(metrics)}`,
				errorText(metrics),
				rounded(baselineError),
				"predicting a typical label",
			),
			...(metrics.meanLabel === undefined
				? row(
						`mean of prediction minus label${capText(metrics)}`,
						estimateText(metrics.bias, metrics.biasInterval),
						"0",
						"no bias",
					)
				: row(
						"mean prediction",
						formatMean(metrics.meanPrediction, metrics.meanPredictionInterval),
						formatMean(metrics.meanLabel, metrics.meanLabelInterval),
						"the mean label",
					)),
		];
	const isRare = hasRareOutcome(metrics);
	const errors = [
		...row("log loss", lossText(metrics), rounded(baselineLoss), "predicting the base rate"),
		...row(
			"accuracy",
			accuracyText(metrics),
			percentText(majorityAccuracy),
			isRare ? "the majority class; misleading for imbalanced classes" : "the majority class",
		),
	];
	const calibration = [
		...row(
			predictedName(label, metrics),
			percentText(metrics.meanPredicted, metrics.meanPredictedInterval),
			percentText(metrics.observedRate, metrics.observedRateInterval),
			observedName(label),
		),
		...listCalibrationRows(metrics),
	];
	return [
		...row("concordance", formatAuc(metrics.concordance, metrics.concordanceInterval), "0.5", "chance"),
		...row(
			hasManyClasses(label) ? "AUC, mean of the classes" : "AUC",
			formatAuc(auc, aucInterval),
			"0.5",
			"chance",
		),
		...(isRare ? [...calibration, ...errors] : [...errors, ...calibration]),
	];
}

/** Returns the rows of the calibration intercept and slope, if the evaluation has them. */
export function listCalibrationRows(metrics: ShownMetrics): QualityRow[] {
	const risk = informative(metrics);
	const rows = [
		["calibration intercept", estimateText(risk.calibrationIntercept, risk.calibrationInterceptInterval), 0],
		["calibration slope", estimateText(risk.calibrationSlope, risk.calibrationSlopeInterval), 1],
	] as const;
	return rows.flatMap(([measure, model, ideal]) =>
		model === undefined ? [] : [{ measure, model, baseline: `${ideal}, a calibrated model` }],
	);
}

/** A mean whose interval reaches this many times further one way than the other is mostly a guess about the tail. */
const MAX_LOPSIDEDNESS = 3;

function formatMean(value: number | undefined, interval: Interval | undefined): string | undefined {
	if (value === undefined || interval === undefined) return estimateText(value, interval);
	const reaches = [value - interval[0], interval[1] - value];
	const isGuess = Math.max(...reaches) > MAX_LOPSIDEDNESS * Math.min(...reaches);
	return isGuess ? formatRange(interval) : estimateText(value, interval);
}

export function hasManyClasses(label: ShownLabel | undefined): boolean {
	return (label?.classes?.length ?? 0) > 2;
}

/** With two classes, returns the one whose risk the model predicts. */
export function findPositiveClass(label: ShownLabel | undefined): string | undefined {
	return label?.classes?.length === 2 ? label.classes[1] : undefined;
}

function predictedName(label: ShownLabel | undefined, { riskHorizon }: ShownMetrics): string {
	const className = findPositiveClass(label);
	if (riskHorizon !== undefined) return `mean predicted risk by ${label?.column ?? "time"}=${riskHorizon}`;
	if (hasManyClasses(label)) return "mean confidence";
	return className === undefined ? "mean predicted risk" : `mean predicted risk of "${className}"`;
}

function observedName(label: ShownLabel | undefined): string {
	if (label?.kind === "survival") return "the observed risk";
	return hasManyClasses(label) ? "the accuracy" : "the observed rate";
}

interface NoteSetting {
	readonly hasNoise: boolean;
	readonly unit?: string | undefined;
	readonly label?: ShownLabel | undefined;
}

/** Says what the intervals of a final evaluation cover, and which metrics the noise hides. Empty if it has no intervals. */
export function intervalNote(
	metrics: ShownMetrics,
	{ hasNoise, unit = "record", label }: NoteSetting,
): string {
	const { testRecords, accuracyInterval, meanErrorInterval, meanError, countsPersons, coversSampling } =
		informative(metrics);
	if (testRecords === undefined) return basicIntervalNote(metrics, hasNoise);
	const ofSurvival = metrics.concordanceInterval ?? metrics.riskHorizon;
	if (!hasNoise && !hasInterval(metrics))
		return `Every row counts equally, as in the fit. There are no intervals, because a person's rows are not independent. ${EVALUATE}`;
	if ((accuracyInterval ?? meanErrorInterval ?? ofSurvival) === undefined) return "";

	const tested = `test ${countsPersons || unit === "person" ? "persons" : "records"}`;
	const once = countsPersons ? "Each person counts once, using the mean over their rows. " : "";
	const isLossCapped = (meanError ?? ofSurvival) === undefined && (hasNoise || !coversSampling);
	const cap = isLossCapped && !metrics.lossTooNoisy ? " Each record's log loss is capped at 8." : "";
	if (!hasNoise)
		return `${once}The 95 % intervals cover the sampling error of ${testRecords.toLocaleString("en")} ${tested}.${cap}`;
	const count = Number(testRecords.toPrecision(2)).toLocaleString("en");
	return `${once}The 95 % intervals cover the privacy noise and the sampling error of about ${count} ${tested}.${cap}${describeTail(metrics)}${explainHidden(metrics, label)}`;
}

/** Names the metrics of a classifier with noise that its table lacks. The verdicts explain those of other models. */
function explainHidden(metrics: ShownMetrics, label: ShownLabel | undefined): string {
	if (metrics.accuracyInterval === undefined) return "";

	const { auc, lossTooNoisy, coversSampling, calibrationIntercept, calibrationSlope } = informative(metrics);
	const classes = label?.classes?.length ?? 0;
	// Stored metrics of version 0.4.0 have no calibration.
	const hasCalibration = classes === 2 && coversSampling;
	const hidden = [
		classes >= 2 && classes <= MAX_RANKED_CLASSES && auc === undefined && "the AUC",
		lossTooNoisy && "the log loss",
		hasCalibration && calibrationIntercept === undefined && "the calibration intercept",
		hasCalibration && calibrationSlope === undefined && "the calibration slope",
	].filter((name) => typeof name === "string");
	if (hidden.length === 0) return "";
	return ` Not shown, because the test set is too small for this much noise: ${hidden.join(", ")}.`;
}

/** Says how the metrics of a regression with noise treat its largest errors. */
function describeTail({ meanError, errorCap, gainCap, coversSampling }: ShownMetrics): string {
	if (meanError === undefined) return "";
	// Version 0.5.0 did not cap the errors.
	if (errorCap === undefined)
		return " The noise hides the few largest errors, so they are estimated from the remaining errors. A few outliers far beyond all other errors can go unnoticed.";
	if (!coversSampling) return ` Each error is capped at ${threeDigits(errorCap)}.`;
	return ` ${describeCaps(errorCap, gainCap!)}`;
}

const EVALUATE =
	"An organization that has records can measure the model on its own test set, without noise or privacy budget, by running `althing model evaluate JOB` with this job's ID.";
const ADVICE = {
	noisy: "More records, fewer columns, tighter bounds or a larger epsilon may help.",
	exact: "More records, fewer columns or tighter bounds may help.",
};
/** A model whose interval ends below this lead over its baseline is of no use. */
const USEFUL_LEAD = { auc: 0.1, concordance: 0.05, r2: 0.05, accuracy: 0.05 };
/**
 * The majority's share is uncertain too, by up to this many half widths of the accuracy's interval: a class's count has
 * twice the noise of the correct predictions' (qualityTally.ts).
 */
const MAJORITY_REACH = 1.5;
/** The log loss must differ from its baseline, which is noisy too, by this factor to count. */
const MAX_LOSS_FACTOR = 1.1;
/** The mean predicted risk may be off by this factor before a warning. */
const MAX_RISK_FACTOR = 1.15;
/** A regression may be off in one direction by this share of its mean error. */
const MAX_BIAS = 0.25;

/** Returns warnings unless the model clearly beats its baseline, and if its predictions are clearly off. */
export function verdictsOn(given: ShownMetrics, label?: ShownLabel, hasNoise = true): string[] {
	const metrics = informative(given);
	if (metrics.testRecords === undefined || metrics.tooNoisy) return [];
	if (!hasNoise && !hasInterval(metrics)) return [];
	const advice = hasNoise ? ADVICE.noisy : ADVICE.exact;
	const verdicts =
		metrics.meanError === undefined
			? [skillVerdict(metrics, label, advice), lossVerdict(metrics), calibrationVerdict(metrics, label)]
			: [regressionVerdict(metrics, advice), biasVerdict(metrics)];
	return verdicts.filter((one) => one !== undefined);
}

function skillVerdict(
	metrics: ShownMetrics,
	label: ShownLabel | undefined,
	advice: string,
): string | undefined {
	if (label?.kind === "survival" || metrics.concordance !== undefined)
		return judgeConcordance(metrics, advice);
	// A model may rank well and never predict a rare class. Accuracy therefore decides only what the AUC leaves open.
	const { auc, aucInterval, accuracyInterval, majorityAccuracy = 1 } = metrics;
	const byAccuracy =
		accuracyInterval && standingOf(widened(accuracyInterval), majorityAccuracy, USEFUL_LEAD.accuracy);
	if (aucInterval !== undefined) {
		const standing = standingOf(aucInterval, 0.5, USEFUL_LEAD.auc);
		// Few distinct scores leave the AUC wide open, but not the log loss.
		if (standing === "unknown" && (byAccuracy === "better" || hasLowerLoss(metrics))) return undefined;
		return verdict(standing, "chance", `AUC ${formatAuc(auc, aucInterval)}`, advice);
	}
	if (byAccuracy === "better" || (hasManyClasses(label) && hasLowerLoss(metrics))) return undefined;
	if (!hasManyClasses(label) || byAccuracy === undefined)
		return `The AUC is unknown, because the test set has too few records of one class. ${EVALUATE}`;
	const figure = `accuracy ${accuracyText(metrics)} against ${percentText(majorityAccuracy)}`;
	return verdict(byAccuracy, "predicting the majority class", figure, advice);
}

function judgeConcordance(
	{ concordance, concordanceInterval: interval }: ShownMetrics,
	advice: string,
): string | undefined {
	if (interval === undefined)
		return `The concordance is unknown, because the test set has too few events. ${EVALUATE}`;
	const standing = standingOf(interval, 0.5, USEFUL_LEAD.concordance);
	return verdict(standing, "chance", `concordance ${formatAuc(concordance, interval)}`, advice);
}

function hasLowerLoss({ evaluationLossInterval, baselineLoss = 0 }: ShownMetrics): boolean {
	return evaluationLossInterval !== undefined && MAX_LOSS_FACTOR * evaluationLossInterval[1] < baselineLoss;
}

/**
 * Returns about two standard errors of a classifier's lead over the majority class, or undefined if either accuracy is
 * unknown. Their sampling errors are taken as independent, which overstates it for a model that favors that class.
 */
export function leadMargin(given: ShownMetrics): number | undefined {
	const { accuracy, accuracyInterval, majorityAccuracy: majority, testRecords } = informative(given);
	if (accuracyInterval === undefined || majority === undefined || !testRecords) return undefined;
	const sampling = (share: number) => (4 * share * (1 - share)) / testRecords;
	const ofAccuracy = ((accuracyInterval[1] - accuracyInterval[0]) / 2) ** 2;
	const noise = Math.max(0, ofAccuracy - sampling(accuracy!));
	return Math.min(1, Math.sqrt(ofAccuracy + sampling(majority) + MAJORITY_REACH ** 2 * noise));
}

function widened([low, high]: Interval): Interval {
	const reach = (MAJORITY_REACH * (high - low)) / 2;
	return [low - reach, high + reach];
}

function regressionVerdict(metrics: ShownMetrics, advice: string): string | undefined {
	const { r2, r2Interval, errorCap, extremeError } = metrics;
	if (r2Interval !== undefined) {
		const standing = standingOf(r2Interval, 0, USEFUL_LEAD.r2);
		const [rival, figure] = [
			"predicting the mean label",
			`R² ${estimateText(r2, r2Interval)}${capText(metrics)}`,
		];
		if (metrics.meanErrorMargin !== undefined && (standing === "no better" || standing === "barely better"))
			return `On typical records, the model gains little or nothing over ${rival}: ${figure}. Because of the privacy noise, it is not known how well the model predicts rare extreme labels. ${advice}`;
		return verdict(standing, rival, figure, advice);
	}

	const comparison = (errorCap ?? extremeError) === undefined ? compareErrors(metrics) : "";
	return `R² is not shown, because ${explainMissingR2(metrics)}.${comparison} ${EVALUATE}`;
}

function explainMissingR2({ errorCap, coversSampling, extremeError, lossTooNoisy }: ShownMetrics): string {
	if (errorCap !== undefined && !coversSampling)
		return "this job measured it as version 0.4.0 does, which overstates it for a skewed label";
	if (extremeError !== undefined)
		return `a few predictions seem to be off by about ${Number(extremeError.toPrecision(1))}, although noise can also look like this`;
	if (errorCap !== undefined || lossTooNoisy)
		return "the noise, or a few very large labels or errors, make it too uncertain";
	return "the labels cannot be distinguished from a constant";
}

/** The baseline has no interval, but it shares most of the error's uncertainty. */
function compareErrors({ meanError = 0, baselineError }: ShownMetrics): string {
	if (baselineError === undefined) return "";
	if (meanError < baselineError) return " Compare the mean absolute error with its baseline instead.";
	return " The mean absolute error is not below its baseline. That does not rule out a useful model, because this model predicts the mean and the baseline predicts the median.";
}

/** The errors beyond a cap may offset any bias of the others, as they do for a label that is usually zero. */
function biasVerdict({ bias, biasInterval, meanError, errorCap }: ShownMetrics): string | undefined {
	if (biasInterval === undefined || errorCap !== undefined) return undefined;
	if (Math.max(biasInterval[0], -biasInterval[1]) <= MAX_BIAS * meanError!) return undefined;
	const size: Interval = bias! > 0 ? biasInterval : [-biasInterval[1], -biasInterval[0]];
	return `The model's predictions are too ${bias! > 0 ? "high" : "low"}, by ${estimateText(Math.abs(bias!), size)} on average.`;
}

type Standing = "better" | "barely better" | "no better" | "unknown";

function standingOf([low, high]: Interval, baseline: number, usefulLead: number): Standing {
	if (high < baseline + usefulLead) return low > baseline ? "barely better" : "no better";
	return low > baseline ? "better" : "unknown";
}

function verdict(standing: Standing, rival: string, figure: string, advice: string): string | undefined {
	if (standing === "better") return undefined;
	if (standing !== "unknown") return `The model is ${standing} than ${rival}: ${figure}. ${advice}`;
	return `The test results do not show whether the model is better than ${rival}: ${figure}. ${EVALUATE}`;
}

/** An overconfident model can rank well and be right on average, so that no other verdict applies. */
function lossVerdict(metrics: ShownMetrics): string | undefined {
	const { evaluationLoss, evaluationLossInterval, baselineLoss } = metrics;
	// A baseline of 0 means that the noise hides all classes but one.
	if (evaluationLossInterval === undefined || !baselineLoss) return undefined;
	if (evaluationLossInterval[0] <= baselineLoss || evaluationLoss! <= MAX_LOSS_FACTOR * baselineLoss)
		return undefined;

	const figure = `log loss ${lossText(metrics)} against ${formatBaseline(baselineLoss)}`;
	return `The model's probabilities are worse than a constant prediction of the base rate: ${figure}. Recalibrate them before you rely on them.`;
}

/** Compares odds, so that it makes no difference which class is the rare one. */
function calibrationVerdict(metrics: ShownMetrics, label: ShownLabel | undefined): string | undefined {
	const { meanPredicted, meanPredictedInterval, observedRate, observedRateInterval } = metrics;
	if (meanPredictedInterval === undefined || observedRateInterval === undefined) return undefined;
	const odds = (share: number) => share / (1 - share);
	const isBelow = (a: Interval, b: Interval, [less, more]: readonly number[]) =>
		a[1] < b[0] && MAX_RISK_FACTOR * odds(less!) < odds(more!);
	const isLow = isBelow(meanPredictedInterval, observedRateInterval, [meanPredicted!, observedRate!]);
	const isHigh = isBelow(observedRateInterval, meanPredictedInterval, [observedRate!, meanPredicted!]);
	if (!isLow && !isHigh) return undefined;
	const predicted = `the ${predictedName(label, metrics)} is ${percentText(meanPredicted)}`;
	const observed = `${observedName(label)} is ${percentText(observedRate, observedRateInterval)}`;
	return `The model's probabilities are too ${isLow ? "low" : "high"}: ${predicted}, but ${observed}. Recalibrate them before you read them as ${hasManyClasses(label) ? "probabilities" : "risks"}.`;
}
