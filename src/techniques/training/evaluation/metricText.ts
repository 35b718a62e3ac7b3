/** A model's metrics as text. The CLI, model cards and the dashboard share this file, so it imports only the rounding. */
import {
	type Interval,
	intervalText,
	roundedInterval,
	roundedValue,
} from "../../../statistics/presentation/digits.ts";

/** The metrics of a round or a model, as the RPC returns them. */
export interface ShownMetrics {
	readonly accuracy?: number | undefined;
	readonly accuracyInterval?: Interval | undefined;
	readonly meanError?: number | undefined;
	readonly meanErrorInterval?: Interval | undefined;
	/** Present if the mean error has noise. */
	readonly meanErrorMargin?: number | undefined;
	readonly evaluationLoss?: number | undefined;
	readonly evaluationLossInterval?: Interval | undefined;
	readonly tooNoisy?: boolean | undefined;
	readonly lossTooNoisy?: boolean | undefined;
	/** Present if the metrics are full, and their intervals include sampling error. */
	readonly testRecords?: number | undefined;
	readonly auc?: number | undefined;
	readonly aucInterval?: Interval | undefined;
	readonly majorityAccuracy?: number | undefined;
	readonly baselineLoss?: number | undefined;
	readonly meanPredicted?: number | undefined;
	readonly meanPredictedInterval?: Interval | undefined;
	readonly observedRate?: number | undefined;
	readonly observedRateInterval?: Interval | undefined;
	readonly roc?: readonly Interval[] | undefined;
	readonly calibration?:
		| readonly { readonly predicted: number; readonly observed: number; readonly interval: Interval }[]
		| undefined;
	readonly r2?: number | undefined;
	readonly r2Interval?: Interval | undefined;
	readonly baselineError?: number | undefined;
	/** Present if a regression's full metrics have noise, and so are those of capped records. */
	readonly errorCap?: number | undefined;
	readonly gainCap?: number | undefined;
	readonly extremeError?: number | undefined;
	readonly bias?: number | undefined;
	readonly biasInterval?: Interval | undefined;
	readonly meanPrediction?: number | undefined;
	readonly meanPredictionInterval?: Interval | undefined;
	readonly meanLabel?: number | undefined;
	readonly meanLabelInterval?: Interval | undefined;
	readonly namedMetrics?:
		| readonly { readonly name: string; readonly value: number; readonly interval?: Interval | undefined }[]
		| undefined;
}

const LOSS_FIELDS = ["evaluationLoss", "evaluationLossInterval"];
const SCORE_FIELDS =
	/^(accuracy|mean|auc|majorityAccuracy|baseline|observedRate|roc|calibration|r2|bias|extremeError|namedMetrics)/;

/** Removes the metrics that are marked as mostly noise. The RPC returns them, because programs rely on the fields. */
export function informative<Metrics extends ShownMetrics>(metrics: Metrics): Metrics {
	const { tooNoisy, lossTooNoisy } = metrics;
	if (!tooNoisy && !lossTooNoisy) return metrics;
	const isHidden = (name: string) => LOSS_FIELDS.includes(name) || (tooNoisy && SCORE_FIELDS.test(name));
	return Object.fromEntries(Object.entries(metrics).filter(([name]) => !isHidden(name))) as Metrics;
}

export const TOO_NOISY = "too noisy to show";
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
export function capText({ errorCap }: ShownMetrics): string {
	return errorCap === undefined ? "" : `, errors capped at ${threeDigits(errorCap)}`;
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

/**
 * An estimate that noise pushed out of its range is clamped, and then lies at an end of its interval. An AUC of 1 would read
 * as a perfect model, so only the interval is shown.
 */
function withInterval(rounded: number, interval: Interval, unit = ""): string {
	const [low, high] = roundedInterval(interval);
	const range = `${intervalText(interval)}${unit}`;
	return low < high && (rounded === low || rounded === high) ? range : `${rounded}${unit} (${range})`;
}

/** A value to the digits that its interval supports. A small loss keeps one digit, because 0 would read as perfect. */
export function roundedEstimate(value: number, interval: Interval): number {
	return roundedValue({ value, interval }) || Number(value.toPrecision(1));
}

export function lossText(metrics: ShownMetrics): string | undefined {
	const { evaluationLoss, evaluationLossInterval } = informative(metrics);
	return estimateText(evaluationLoss, evaluationLossInterval);
}

export function errorText(metrics: ShownMetrics): string | undefined {
	const { meanError, meanErrorInterval } = informative(metrics);
	return estimateText(meanError, meanErrorInterval);
}

/** The accuracy, the mean error of a regression, or why there is neither. */
export function scoreText(metrics: ShownMetrics): string | undefined {
	if (metrics.tooNoisy) return TOO_NOISY;
	const score = metrics.meanError === undefined ? accuracyText(metrics) : `off by ${errorText(metrics)}`;
	return score && `${score}${skillText(metrics)}`;
}

/** The AUC or R² of a final evaluation, to follow its score. */
function skillText(metrics: ShownMetrics): string {
	const { auc, aucInterval, r2, r2Interval } = metrics;
	if (auc !== undefined) return `  AUC ${estimateText(auc, aucInterval)}`;
	const scope = capText(metrics);
	return r2 === undefined ? scope : `  R² ${estimateText(r2, r2Interval)}${scope}`;
}

/** All metrics on one line; undefined where there are none. */
export function metricsText(metrics: ShownMetrics): string | undefined {
	if (metrics.tooNoisy) return `metrics ${TOO_NOISY}`;
	return [lossAndScoreText(metrics), namedText(metrics)].filter(Boolean).join("  ") || undefined;
}

/** A trainer's own metrics on one line; undefined where there are none. */
export function namedText(metrics: ShownMetrics): string | undefined {
	return informative(metrics)
		.namedMetrics?.map(({ name, value, interval }) => `${name} ${estimateText(value, interval)}`)
		.join("  ");
}

function lossAndScoreText(metrics: ShownMetrics): string | undefined {
	if (metrics.meanError !== undefined) return scoreText(metrics);
	if (metrics.accuracy === undefined) return undefined;
	const loss = lossText(metrics);
	return `${loss === undefined ? "" : `loss ${loss}  `}accuracy ${scoreText(metrics)}`;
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
