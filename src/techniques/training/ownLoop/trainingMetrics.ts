/**
 * A round of a Flower app or a FLARE script reports two kinds of metrics: the evaluation of the model that it starts from, and those of
 * its training, which describe the participants' local models. Only the first kind may be shown as that model's.
 */
import { namedMetricKey } from "../evaluation/namedMetricKey.ts";
import { notFiniteKey } from "../evaluation/namedMetrics.ts";

const MARK = "fit:";

/** Returns the key that marks a metric of a round's training. */
export function markTrainingMetric(name: string): string {
	return MARK + name;
}

/**
 * Returns those of a round's metrics that describe the model that it started from.
 * @param monitored the metric that the job itself has named for comparing models, which is kept with its mark
 */
export function selectModelMetrics<Value>(
	metrics: Readonly<Record<string, Value>>,
	monitored?: string,
): Record<string, Value> {
	const marks = Object.keys(metrics).filter((key) => key.startsWith(MARK));
	const names = marks.map((key) => key.slice(MARK.length)).filter((name) => name !== monitored);
	const dropped = new Set(
		names.flatMap((name) => [markTrainingMetric(name), namedMetricKey(name), notFiniteKey(name)]),
	);
	return Object.fromEntries(Object.entries(metrics).filter(([key]) => !dropped.has(key)));
}

/** Like {@link selectModelMetrics}, but keeps the marks, which say what has been left out. */
export function omitTrainingValues(metrics: Readonly<Record<string, number>>): Record<string, number> {
	const marks = Object.entries(metrics).filter(([key]) => key.startsWith(MARK));
	return { ...selectModelMetrics(metrics), ...Object.fromEntries(marks) };
}
