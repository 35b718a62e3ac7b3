/** Follows the best model of a job through its evaluations, and decides when the job stops early. */
import { listMarkedMetrics } from "../evaluation/namedMetrics.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { improvesOn, monitoredMetric } from "../job/monitoredMetric.ts";
import type { BestModel } from "../release/bestModel.ts";
import type { GlobalState } from "../release/globalState.ts";

/**
 * Returns the best model once a round has evaluated the model that it started from. The initial model does not compete,
 * because Flower does not evaluate it. A metric that is not finite is no improvement, and one that is missing is no evaluation.
 * @param round from 0, which is also the number of rounds that trained the model in `state`
 */
export function bestAfter(
	spec: ResolvedJobSpec,
	{ best, parameters }: GlobalState,
	round: number,
	metrics: Readonly<Record<string, number>>,
): BestModel | undefined {
	const monitored = monitoredMetric(spec);
	const value = monitored && metrics[monitored.key];
	const isEvaluated = round > 0 && round % spec.training.evaluateEveryRounds === 0;
	if (monitored === undefined || !isEvaluated) return best;
	if (value === undefined) {
		const { notFinite } = listMarkedMetrics(metrics);
		const hasDiverged = notFinite.includes(monitored.key === "error" ? "loss" : monitored.name);
		return best && hasDiverged ? { ...best, evaluationsSince: best.evaluationsSince + 1 } : best;
	}

	const record = best?.metrics[monitored.key];
	if (best === undefined || record === undefined || improvesOn(monitored, value, record))
		return { rounds: round, metrics, evaluationsSince: 0, parameters: parameters.slice() };
	return { ...best, evaluationsSince: best.evaluationsSince + 1 };
}

export function stopsEarly(
	{ training: { patience } }: ResolvedJobSpec,
	best: BestModel | undefined,
): boolean {
	return patience !== undefined && best !== undefined && best.evaluationsSince >= patience;
}
