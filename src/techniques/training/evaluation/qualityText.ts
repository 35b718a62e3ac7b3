/** A final model's quality in words: each measure beside its baseline, what the intervals cover, and warnings. */
import type { Interval } from "../../../jobs/results/digits.ts";
import {
	accuracyText,
	errorText,
	estimateText,
	informative,
	lossText,
	omitsExtremes,
	percentText,
	type ShownMetrics,
	WITHOUT_EXTREMES,
} from "./metricText.ts";

/** The part of a schema's label that the words depend on. */
export interface ShownLabel {
	readonly kind: string;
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
	const rounded = (value: number | undefined) =>
		value === undefined ? undefined : String(Number(value.toPrecision(3)));
	const scope = omitsExtremes(metrics) ? `, ${WITHOUT_EXTREMES}` : "";
	if (metrics.meanError !== undefined)
		return [
			...row(`R²${scope}`, estimateText(r2, r2Interval), "0", "the mean label"),
			...row(`mean error${scope}`, errorText(metrics), rounded(baselineError), "a typical label"),
		];
	return [
		...row(
			hasManyClasses(label) ? "AUC, mean of the classes" : "AUC",
			estimateText(auc, aucInterval),
			"0.5",
			"chance",
		),
		...row("log loss", lossText(metrics), rounded(baselineLoss), "the classes' shares"),
		...row("accuracy", accuracyText(metrics), percentText(majorityAccuracy), "the majority class"),
		...row(
			predictedName(label),
			percentText(metrics.meanPredicted, metrics.meanPredictedInterval),
			percentText(metrics.observedRate, metrics.observedRateInterval),
			observedName(label),
		),
	];
}

export function hasManyClasses(label: ShownLabel | undefined): boolean {
	return (label?.classes?.length ?? 0) > 2;
}

function predictedName(label: ShownLabel | undefined): string {
	if (hasManyClasses(label)) return "mean confidence";
	const second = label?.classes?.[1];
	return second === undefined ? "mean predicted risk" : `mean predicted risk of "${second}"`;
}

function observedName(label: ShownLabel | undefined): string {
	return hasManyClasses(label) ? "the accuracy" : "the true rate";
}

/** Says what the intervals of a final evaluation cover. Empty if it has none. */
export function intervalNote(
	metrics: ShownMetrics,
	{ hasNoise, unit = "record" }: { readonly hasNoise: boolean; readonly unit?: string | undefined },
): string {
	const { testRecords, accuracyInterval, meanErrorInterval, meanError } = informative(metrics);
	if ((accuracyInterval ?? meanErrorInterval) === undefined) return "";
	if (testRecords === undefined)
		return "The intervals cover the noise in the metrics. The sampling error of the test set is not included.";
	const tested = `test ${unit === "person" ? "persons" : "records"}`;
	const cap = meanError === undefined ? " A record adds at most 8 to the log loss." : "";
	if (!hasNoise)
		return `The 95 % intervals cover the sampling error of ${testRecords.toLocaleString("en")} ${tested}.${cap}`;
	const count = Number(testRecords.toPrecision(2)).toLocaleString("en");
	const tails =
		meanError === undefined
			? ""
			: " Extreme labels and wild predictions that are too rare to show in the noise are left out. With them, R² could be much lower or higher.";
	return `The 95 % intervals cover the privacy noise and the sampling error of about ${count} ${tested}.${cap}${tails}`;
}

const ADVICE = "More records, fewer columns, tighter bounds or a larger epsilon may help.";
/** A model whose interval ends below this lead over its baseline is of no use. */
const USEFUL_LEAD = { auc: 0.1, r2: 0.05, accuracy: 0.05 };
/**
 * The majority's share is uncertain too, by up to this many half widths of the accuracy's interval: a class's count has
 * twice the noise of the correct predictions' (qualityTally.ts).
 */
const MAJORITY_REACH = 1.5;
/** The mean predicted risk may be off by this factor before a warning. */
const MAX_RISK_FACTOR = 1.15;

/** Returns warnings unless the model clearly beats its baseline, and if its probabilities are clearly off. */
export function verdictsOn(given: ShownMetrics, label?: ShownLabel): string[] {
	const metrics = informative(given);
	if (metrics.testRecords === undefined || metrics.tooNoisy) return [];
	return [skillVerdict(metrics, label), calibrationVerdict(metrics, label)].filter(
		(one) => one !== undefined,
	);
}

function skillVerdict(metrics: ShownMetrics, label: ShownLabel | undefined): string | undefined {
	if (metrics.meanError !== undefined) return regressionVerdict(metrics);

	// A model may rank well and never predict a rare class. But one that clearly beats the majority class has learned something.
	const { auc, aucInterval, accuracyInterval, majorityAccuracy = 1 } = metrics;
	const byAccuracy =
		accuracyInterval && standingOf(widened(accuracyInterval), majorityAccuracy, USEFUL_LEAD.accuracy);
	if (byAccuracy === "better") return undefined;
	if (aucInterval !== undefined)
		return verdict(
			standingOf(aucInterval, 0.5, USEFUL_LEAD.auc),
			"chance",
			`AUC ${estimateText(auc, aucInterval)}`,
		);
	if (!hasManyClasses(label) || byAccuracy === undefined)
		return "The AUC is unknown, because the test set has too few records of one class. More records or a larger epsilon would tell.";
	const figure = `accuracy ${accuracyText(metrics)} against ${percentText(majorityAccuracy)}`;
	return verdict(byAccuracy, "predicting the majority class", figure);
}

function widened([low, high]: Interval): Interval {
	const reach = (MAJORITY_REACH * (high - low)) / 2;
	return [low - reach, high + reach];
}

function regressionVerdict(metrics: ShownMetrics): string | undefined {
	const { r2, r2Interval } = metrics;
	if (r2Interval === undefined)
		return "R² is unknown: the test set is too small for the noise, a few extreme labels or predictions may outweigh all others, or the label is constant.";
	const standing = standingOf(r2Interval, 0, USEFUL_LEAD.r2);
	const [rival, figure] = ["predicting the mean label", `R² ${estimateText(r2, r2Interval)}`];
	if (omitsExtremes(metrics) && (standing === "no better" || standing === "barely better"))
		return `On ordinary records, the model gains little or nothing over ${rival}: ${figure}. The noise hides whether it predicts rare extreme labels. ${ADVICE}`;
	return verdict(standing, rival, figure);
}

type Standing = "better" | "barely better" | "no better" | "unknown";

function standingOf([low, high]: Interval, baseline: number, usefulLead: number): Standing {
	if (high < baseline + usefulLead) return low > baseline ? "barely better" : "no better";
	return low > baseline ? "better" : "unknown";
}

function verdict(standing: Standing, rival: string, figure: string): string | undefined {
	if (standing === "better") return undefined;
	if (standing !== "unknown") return `The model is ${standing} than ${rival}: ${figure}. ${ADVICE}`;
	return `The test set cannot tell whether the model beats ${rival}: ${figure}. More records or a larger epsilon would tell.`;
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
	const predicted = `the ${predictedName(label)} is ${percentText(meanPredicted)}`;
	const observed = `${observedName(label)} is ${percentText(observedRate, observedRateInterval)}`;
	return `The model's probabilities are too ${isLow ? "low" : "high"}: ${predicted}, but ${observed}. Recalibrate them before you read them as ${hasManyClasses(label) ? "probabilities" : "risks"}.`;
}
