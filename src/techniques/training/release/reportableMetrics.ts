/**
 * Decides which of a round's certified metrics a node reports. With noise, each record's values
 * are clamped before they are summed, and a trainer without a score sums zeros. The certified means of such sums are
 * not always what their names say.
 */

import type { DatasetSchema } from "#src/data/schema.ts";
import { LOSS_BOUND } from "../evaluation/metrics.ts";
import { namedMetricKey } from "../evaluation/namedMetricKey.ts";
import { namedMetricsOf, notMeasuredKey } from "../evaluation/namedMetrics.ts";
import { measuresQuality, type ScoreKind } from "../evaluation/scoreKind.ts";
import { maxErrorOf } from "./labelUnit.ts";

type Metrics = Readonly<Record<string, number>>;

/** The keys of a job that matter here. Jobs that train no model lack some. */
export interface ReportingJob {
	readonly model?: { readonly kind?: unknown } | undefined;
	readonly data?: { readonly description?: Pick<DatasetSchema, "features" | "label"> | undefined };
	readonly training?: Parameters<typeof namedMetricsOf>[0];
}

/**
 * A mean of this share of its cap or more is taken to be distorted by the cap. A trainer's loss may have any scale: squared
 * errors with a capped mean of 4 have a true mean of about 7. A built-in model reaches its caps only if it diverges.
 */
const DISTORTED_FROM = { trainer: 0.5, builtIn: 0.9 };
/** An unmeasured score has pure noise, which exceeds twice the reach of its 95% interval once in 20,000 evaluations. */
const NOISE_REACHES = 2;

/**
 * Returns the metrics without those that were not measured or that a cap has made false, and with marks on a capped loss.
 * @param scoreKind what this node's own trainer has stated, if anything
 */
export function selectReportable(job: ReportingJob, metrics: Metrics, scoreKind?: ScoreKind): Metrics {
	const description = job.data?.description;
	if (metrics.uncapped !== undefined || metrics.records !== undefined || !description?.label) return metrics;

	const isTrainer = job.model?.kind === "trainer";
	const distorted = isTrainer ? DISTORTED_FROM.trainer : DISTORTED_FROM.builtIn;
	const isExact = metrics.lossLow === undefined;
	const largestError = maxErrorOf("regression", description)!;
	const { loss, error } = metrics;
	const reported: Record<string, number> = { ...metrics };
	const omit = (key: string) => {
		for (const ending of ["", "Low", "High", "Margin"]) delete reported[key + ending];
	};

	const isErrorCapped = isExact && error !== undefined && error >= distorted * largestError;
	if (isErrorCapped || (isTrainer && !hasMeasuredScore(metrics, largestError, scoreKind)))
		for (const key of ["accuracy", "error"]) omit(key);

	if (loss !== undefined) {
		const least = (metrics.tooNoisy ?? metrics.lossTooNoisy) ? (metrics.lossLow ?? 0) : loss;
		const isAtCap = least >= distorted * LOSS_BOUND;
		if (isAtCap) reported.lossAtCap = 1;
		if (isAtCap || isTrainer) reported.lossCap = LOSS_BOUND;
		// Losses that are all negative, or that the trainer does not compute, add up to exactly 0.
		const isAbsent = isTrainer && isExact && loss === 0;
		if (isAbsent) reported.lossNotMeasured = 1;
		if (isAbsent || (isExact && isAtCap)) omit("loss");
	}

	for (const name of isTrainer ? findClampedNames(job, metrics) : []) {
		delete reported[namedMetricKey(name)];
		reported[notMeasuredKey(name)] = 1;
	}
	return reported;
}

/** Without a statement of the trainer, a score counts as measured if noise alone does not explain it. */
function hasMeasuredScore(metrics: Metrics, largestError: number, kind: ScoreKind | undefined): boolean {
	const { accuracy, accuracyHigh, error, errorLow, tooNoisy } = metrics;
	if (kind !== undefined) return measuresQuality(kind, error !== undefined);
	// These are flagged and never displayed, and programs rely on the fields.
	if (tooNoisy !== undefined) return true;

	const toScore = (value: number | undefined) => (value === undefined ? undefined : 1 - value / largestError);
	const score = accuracy ?? toScore(error) ?? 0;
	const high = accuracyHigh ?? toScore(errorLow) ?? score;
	return score > NOISE_REACHES * (high - score);
}

/** Returns the named metrics whose exact mean lies on a bound. A share can truly be 0 or 1. */
function findClampedNames({ training = {} }: ReportingJob, metrics: Metrics): string[] {
	const clamped = namedMetricsOf(training).filter(({ name, low, high }) => {
		const value = metrics[namedMetricKey(name)];
		const isExact = metrics[`low:${name}`] === undefined;
		return isExact && (value === low || value === high) && !(low === 0 && high === 1);
	});
	return clamped.map(({ name }) => name);
}
