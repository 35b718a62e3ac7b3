/** `training.metrics`: the metrics that a trainer defines, and their keys among a round's metrics. */

import { z } from "zod";
import { releasesEvaluations } from "./evaluationBudget.ts";
import { NAMED_PREFIX, namedMetricKey } from "./namedMetricKey.ts";

const MAX_NAMED_METRICS = 16;
const MAX_METRIC_BOUND = 1e12;

/** With its prefix, a name fits the 32 characters of a key in a round's result. */
export const metricName = z
	.string()
	.regex(/^[A-Za-z][\w./-]{0,26}$/, "1 to 27 letters, digits and _ . / -, starting with a letter");
const bound = z.number().min(-MAX_METRIC_BOUND).max(MAX_METRIC_BOUND);

export const namedMetrics = z
	.record(
		metricName,
		z
			.tuple([bound, bound])
			.refine(([low, high]) => low < high, "the lower bound must be less than the upper"),
	)
	.refine(
		(metrics) => Object.keys(metrics).length <= MAX_NAMED_METRICS,
		`name at most ${MAX_NAMED_METRICS} metrics`,
	)
	.optional()
	.describe(
		`Up to ${MAX_NAMED_METRICS} metrics that the trainer defines, each with public bounds, such as \`{brier: [0, 1]}\`. With noise, values are clamped to the bounds. The final evaluation reports their means over the test set.`,
	);

export interface NamedMetric {
	readonly name: string;
	readonly low: number;
	readonly high: number;
}

type Training = { readonly metrics?: z.infer<typeof namedMetrics> };

/** Returns a job's metrics in the order of their sums: by name, since a signed mapping has no order. */
export function namedMetricsOf({ metrics = {} }: Training): NamedMetric[] {
	return Object.keys(metrics)
		.sort()
		.map((name) => ({ name, low: metrics[name]![0], high: metrics[name]![1] }));
}

/** Returns the conflict between `training.metrics` and a job's other keys, and how to resolve it. */
export function metricsContradiction(spec: {
	readonly model: { readonly kind: string };
	readonly training: Training & Parameters<typeof releasesEvaluations>[0];
	readonly robustness?: { readonly mode: string } | undefined;
}): string | undefined {
	const { model, training, robustness } = spec;
	if (training.metrics === undefined) return undefined;
	if (model.kind !== "trainer") return "training.metrics needs model.kind trainer. Remove it.";
	if (!releasesEvaluations(training) || robustness?.mode === "secret_sharing")
		return "training.metrics needs a final evaluation with 64-bit sums, which gossip, training.records all and robustness.mode secret_sharing lack. Remove one of them.";
	return undefined;
}

/** Returns the key that marks a metric whose mean is not finite. */
export function notFiniteKey(name: string): string {
	return `nan:${name}`;
}

/** Returns the key that marks a metric that a trainer could not report unclamped. */
export function notMeasuredKey(name: string): string {
	return `none:${name}`;
}

/** Returns the names of the loss and the named metrics that have a mark in place of a value. */
export function listMarkedMetrics(metrics: Readonly<Record<string, number | undefined>>): {
	notFinite: string[];
	notMeasured: string[];
} {
	const list = (lossKey: string, prefix: string) => {
		const keys = Object.keys(metrics).filter((key) => key.startsWith(prefix));
		return [...(lossKey in metrics ? ["loss"] : []), ...keys.sort().map((key) => key.slice(prefix.length))];
	};
	return {
		notFinite: list("lossNotFinite", notFiniteKey("")),
		notMeasured: list("lossNotMeasured", notMeasuredKey("")),
	};
}

/** Returns the keys of one metric among a round's metrics. */
export function metricEntries(name: string, value: number, interval?: readonly [number, number]) {
	const entries: [string, number][] = [[namedMetricKey(name), value]];
	if (interval) entries.push([`low:${name}`, interval[0]], [`high:${name}`, interval[1]]);
	return entries;
}

/** Reads what {@link metricEntries} wrote. */
export function namedMetricsIn(
	metrics: Readonly<Record<string, number | undefined>>,
): { name: string; value: number; interval?: [number, number] }[] {
	const keys = Object.keys(metrics).filter((key) => key.startsWith(NAMED_PREFIX));
	return keys.sort().map((key) => {
		const name = key.slice(NAMED_PREFIX.length);
		const [low, high] = [metrics[`low:${name}`], metrics[`high:${name}`]];
		const interval = low === undefined || high === undefined ? undefined : ([low, high] as [number, number]);
		return { name, value: metrics[key]!, ...(interval && { interval }) };
	});
}
