/** A model's metrics as text. The CLI, model cards and the dashboard share this file, so it imports little. */

import { isRareOutcome } from "#src/learning/performance/rareOutcome.ts";
import {
	chooseDecimals,
	formatFixed,
	type Interval,
	intervalText,
	roundedInterval,
	roundedValue,
} from "#src/statistics/presentation/digits.ts";
import type { HeldOutMetrics } from "./heldOutMetrics.ts";

/** The metrics of a round or a model, as the RPC returns them. */
export type ShownMetrics = DeepReadonly<Omit<HeldOutMetrics, "thresholds" | "stoppedEarly">>;
type DeepReadonly<T> = { readonly [Key in keyof T]: DeepReadonly<T[Key]> };

const LOSS_FIELDS = /^evaluationLoss/;
const SCORE_FIELDS =
	/^(accuracy|mean|auc|majorityAccuracy|baseline|observedRate|roc|calibration|r2|bias|extremeError|namedMetrics)/;

/** The intervals that version 0.4.0 gave these do not allow for the records beyond its caps. */
const DISTORTED_FIELDS = /^(r2|bias|meanPrediction|meanLabel|baselineError|extremeError)/;
const RANKING_FIELDS = /^(auc|roc)/;
/** An AUC whose interval reaches beyond both of these says nothing. */
const EMPTY_AUC = { low: 0.2, high: 0.9 };

/**
 * Removes the metrics that are mostly noise, or that do not estimate what their names say. The RPC returns them, because
 * programs rely on the fields.
 */
export function informative<Metrics extends ShownMetrics>(metrics: Metrics): Metrics {
	const { tooNoisy, lossTooNoisy, errorCap, coversSampling, aucInterval } = metrics;
	const hidden = [
		(tooNoisy || lossTooNoisy || errorCap !== undefined) && LOSS_FIELDS,
		tooNoisy && SCORE_FIELDS,
		errorCap !== undefined && !coversSampling && DISTORTED_FIELDS,
		aucInterval && aucInterval[0] < EMPTY_AUC.low && aucInterval[1] > EMPTY_AUC.high && RANKING_FIELDS,
	].filter((fields) => fields instanceof RegExp);
	if (hidden.length === 0) return metrics;

	const isHidden = (name: string) => hidden.some((fields) => fields.test(name));
	return Object.fromEntries(Object.entries(metrics).filter(([name]) => !isHidden(name))) as Metrics;
}

/** Whether one class is so common that accuracy misleads. Only full metrics can tell. */
export function hasRareOutcome({ majorityAccuracy = 0 }: ShownMetrics): boolean {
	return majorityAccuracy > 0.5 && isRareOutcome(majorityAccuracy);
}

export const TOO_NOISY = "too noisy to show";
export const NOT_FINITE = "not finite";
/** The label for jobs that were started before intervals were recorded. */
export const NO_INTERVAL = "noisy, interval unknown";

/** `77 % (70 to 84 %)`, or `77.3 %` without an interval. */
export function accuracyText(metrics: ShownMetrics): string | undefined {
	const { accuracy, accuracyInterval } = informative(metrics);
	return percentText(accuracy, accuracyInterval);
}

export function percentText(share: number | undefined, bounds?: Interval): string | undefined {
	if (share === undefined) return undefined;
	if (bounds === undefined) return `${barePercent(100 * share)} %`;
	const interval = [100 * bounds[0], 100 * bounds[1]] as const;
	return withInterval(roundedValue({ value: 100 * share, interval }), interval, " %");
}

/** One decimal, or two digits of a small distance from 0 or 100: `0.014`, `99.986`. */
function barePercent(percent: number): string {
	const distance = Math.min(percent, 100 - percent);
	if (distance >= 0.5 || distance < 1e-9) return percent.toFixed(1);
	return String(Number(percent.toFixed(1 - Math.floor(Math.log10(distance)))));
}

/** `, errors capped at 64`, to follow a regression's measure. Empty if nothing is capped. */
export function capText({ errorCap }: Pick<ShownMetrics, "errorCap">): string {
	return errorCap === undefined ? "" : `, errors capped at ${threeDigits(errorCap)}`;
}

/** Says what a regression's metrics with noise measure. */
export function describeCaps(errorCap: number, gainCap: number): string {
	return `The noise can hide a few records with errors of any size, so each error counts as at most ${threeDigits(errorCap)}. In R², the squared error that a record saves over a typical label counts as at most ${threeDigits(gainCap)}². The metrics without these caps can be very different.`;
}

export function threeDigits(value: number): string {
	return String(Number(value.toPrecision(3)));
}

/** `0.52 (0.31 to 0.73)`, or four significant digits without an interval. */
export function estimateText(value: number | undefined, interval: Interval | undefined): string | undefined {
	if (value === undefined) return undefined;
	if (interval === undefined) return String(Number(value.toPrecision(4)));
	return withInterval(roundedEstimate(value, interval), interval);
}

/** Readers remember an estimate and forget its interval, so beside a wider one than this, the estimate is left out. */
const MAX_AUC_WIDTH = 0.45;

export function formatAuc(auc: number | undefined, interval: Interval | undefined): string | undefined {
	const isVague = auc !== undefined && interval !== undefined && interval[1] - interval[0] > MAX_AUC_WIDTH;
	return isVague ? formatRange(interval) : estimateText(auc, interval);
}

/**
 * An estimate that noise pushed out of its range is clamped, and then lies at an end of its interval. An AUC of 1 would read
 * as a perfect model, so only the interval is shown.
 */
function withInterval(rounded: number, interval: Interval, unit = ""): string {
	const [low, high] = roundedInterval(interval);
	const range = `${formatRange(interval)}${unit}`;
	const isAtEnd = low < high && (rounded === low || rounded === high);
	return isAtEnd ? range : `${padDecimals(rounded, interval)}${unit} (${range})`;
}

export function formatRange(interval: Interval): string {
	return intervalText(interval, (end) => padDecimals(end, interval));
}

/** Adds trailing zeros up to the decimals that the interval supports. A value that has more digits keeps them. */
function padDecimals(rounded: number, interval: Interval): string {
	const padded = formatFixed(rounded, chooseDecimals([interval]));
	return Number(padded) === rounded ? padded : String(rounded);
}

/** Returns three significant digits with their trailing zeros, such as `0.330`. */
export function formatBaseline(value: number): string {
	return padDecimals(Number(value.toPrecision(3)), [value, value]);
}

/** A value to the digits that its interval supports. A small loss keeps one digit, because 0 would read as perfect. */
export function roundedEstimate(value: number, interval: Interval): number {
	return roundedValue({ value, interval }) || Number(value.toPrecision(1));
}

export function lossText(metrics: ShownMetrics): string | undefined {
	const { evaluationLoss, evaluationLossInterval, lossAtCap, notFinite } = informative(metrics);
	if (evaluationLoss === undefined && notFinite?.includes("loss")) return NOT_FINITE;
	const estimate = estimateText(evaluationLoss, evaluationLossInterval);
	if (!lossAtCap) return estimate;
	return estimate === undefined ? "at its cap" : `${estimate}, capped`;
}

export function errorText(metrics: ShownMetrics): string | undefined {
	const { meanError, meanErrorInterval } = informative(metrics);
	return estimateText(meanError, meanErrorInterval);
}

/** A model's leading metrics with their names, or why there are none. For a rare outcome, calibration replaces accuracy. */
export function scoreText(metrics: ShownMetrics): string | undefined {
	if (metrics.tooNoisy) return TOO_NOISY;
	if (metrics.concordance !== undefined)
		return `concordance ${formatAuc(metrics.concordance, metrics.concordanceInterval)}`;
	const { auc, aucInterval, r2, r2Interval, meanError } = informative(metrics);
	if (meanError !== undefined)
		return `off by ${errorText(metrics)}${r2 === undefined ? "" : `  R² ${estimateText(r2, r2Interval)}`}${capText(metrics)}`;

	const accuracy = accuracyText(metrics);
	const parts = [
		auc !== undefined && `AUC ${formatAuc(auc, aucInterval)}`,
		hasRareOutcome(metrics) ? formatMeanCalibration(metrics) : accuracy && `accuracy ${accuracy}`,
	];
	return parts.filter(Boolean).join("  ") || undefined;
}

/** Returns a text such as `predicted 4.3 %, observed 4.1 %`. */
export function formatMeanCalibration(metrics: ShownMetrics): string | undefined {
	const { meanPredicted, observedRate } = informative(metrics);
	if (meanPredicted === undefined || observedRate === undefined) return undefined;
	return `predicted ${percentText(meanPredicted)}, observed ${percentText(observedRate)}`;
}

/** All metrics on one line; undefined where there are none. */
export function metricsText(metrics: ShownMetrics): string | undefined {
	if (metrics.tooNoisy) return `metrics ${TOO_NOISY}`;
	return [lossAndScoreText(metrics), namedText(metrics)].filter(Boolean).join("  ") || undefined;
}

/** A trainer's own metrics on one line; undefined where there are none. */
export function namedText(metrics: ShownMetrics): string | undefined {
	const { namedMetrics = [], notFinite = [] } = informative(metrics);
	const texts = [
		...namedMetrics.map(({ name, value, interval }) => `${name} ${estimateText(value, interval)}`),
		...notFinite.filter((name) => name !== "loss").map((name) => `${name} ${NOT_FINITE}`),
	];
	return texts.join("  ") || undefined;
}

function lossAndScoreText(metrics: ShownMetrics): string | undefined {
	if ((metrics.meanError ?? metrics.concordance) !== undefined) return scoreText(metrics);
	const loss = lossText(metrics);
	const parts = [loss && `loss ${loss}`, scoreText(metrics)];
	// A model's discrimination comes first, where it was measured.
	if (informative(metrics).auc !== undefined || hasRareOutcome(metrics)) parts.reverse();
	return parts.filter(Boolean).join("  ") || undefined;
}

/** Whether any metric is shown with an interval. */
export function hasInterval(metrics: ShownMetrics): boolean {
	const { accuracyInterval, meanErrorInterval, evaluationLossInterval, namedMetrics } = informative(metrics);
	const named = namedMetrics?.find(({ interval }) => interval !== undefined);
	return (
		(accuracyInterval ??
			meanErrorInterval ??
			evaluationLossInterval ??
			metrics.concordanceInterval ??
			named) !== undefined
	);
}

/** Whether the intervals are for the metrics on new records, and not only for those on the test set. */
export function includesSampling({ testRecords, coversSampling }: ShownMetrics): boolean {
	return testRecords !== undefined || coversSampling === true;
}

export function intervalLabel(metrics: ShownMetrics): string {
	return includesSampling(metrics) ? "95 % interval" : "95 % interval of the noise";
}

/** Says what the intervals of a final evaluation without full metrics cover. Empty if it has none. */
export function basicIntervalNote(metrics: ShownMetrics, hasNoise: boolean): string {
	if (!hasInterval(metrics)) return "";
	if (!metrics.coversSampling)
		return "The intervals cover the noise in the metrics. The sampling error of the test set is not included.";
	return `The 95 % intervals cover ${hasNoise ? "the privacy noise and " : ""}the sampling error of the test set.`;
}

/** Explains the losses and metrics of some evaluations that are capped, not finite or left out. */
export function listMetricCaveats(evaluations: readonly ShownMetrics[], hasNoise: boolean): string[] {
	const list = (key: "notFinite" | "notMeasured") =>
		[...new Set(evaluations.flatMap((metrics) => metrics[key] ?? []))].join(", ");
	const [notFinite, notMeasured] = [list("notFinite"), list("notMeasured")];
	return [
		describeLossCap(evaluations, hasNoise),
		notFinite &&
			`These metrics are not finite for at least one test record: ${notFinite}. The training may have diverged.`,
		notMeasured &&
			`These metrics are omitted where a trainer reported no value, or may have clamped a value: ${notMeasured}. Earlier versions of the node and of its Python and R packages clamp values.`,
	].filter((note) => note !== "");
}

function describeLossCap(evaluations: readonly ShownMetrics[], hasNoise: boolean): string {
	const cap = evaluations.find(({ lossCap }) => lossCap !== undefined)?.lossCap;
	if (cap === undefined) return "";
	const reason = hasNoise
		? "Differential privacy requires bounded values"
		: "An earlier version computed these metrics";
	const rule = `${reason}, so each test record's loss is clamped to between 0 and ${cap}, and each named metric is clamped to its bounds.`;
	if (!evaluations.some(({ lossAtCap }) => lossAtCap)) return rule;

	const remedy = hasNoise
		? "Scale the labels or the loss so that a record's loss is about 1."
		: "This loss is unreliable for selecting the best model or for early stopping. Submit the job again.";
	return `Warning: the loss is at or near its cap, and the true loss may be far higher. ${rule} ${remedy}`;
}

/** Whether a score is shown without an interval, which is right only if it has no noise. */
export function lacksInterval(metrics: ShownMetrics): boolean {
	const hasScore = (metrics.accuracy ?? metrics.meanError) !== undefined;
	return hasScore && (metrics.accuracyInterval ?? metrics.meanErrorInterval) === undefined;
}

/** Returns the caveat, if any, on the metrics of a model that an older version stored. */
export function modelCaveat(
	model: ShownMetrics & {
		readonly round: number;
		readonly evaluatedRounds?: number | undefined;
		readonly epsilon?: number | undefined;
	},
): string | undefined {
	const { round, evaluatedRounds = round, epsilon } = model;
	const caveats = [
		evaluatedRounds !== round && `of the model after round ${evaluatedRounds}`,
		epsilon !== undefined && lacksInterval(model) && NO_INTERVAL,
	];
	return caveats.filter(Boolean).join(", ") || undefined;
}
