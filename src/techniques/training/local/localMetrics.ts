/** The metrics of an evaluation that stays at one organization: of its model in gossip, or of its personal model. */
import { NO_LOSS_CAP } from "#src/learning/loss.ts";
import type { NamedEvaluation } from "../evaluation/finalEvaluation.ts";
import type { RoundMetrics } from "../evaluation/metrics.ts";
import { collectSums, uncappedMetrics } from "../evaluation/uncappedEvaluation.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import { errorOf, maxErrorOf } from "../release/labelUnit.ts";

/** Returns no metrics for an empty test set. */
export function computeLocalMetrics(
	{ data }: ResolvedJobSpec,
	{ model, lossBound }: TrainingPlan,
	evaluation: NamedEvaluation,
): RoundMetrics & Record<string, number> {
	if (lossBound === NO_LOSS_CAP)
		return uncappedMetrics(collectSums(evaluation), [], maxErrorOf(model.task, data.description));

	const { lossSum, correct, examples } = evaluation;
	if (examples === 0) return {};
	const [loss, score] = [lossSum / examples, correct / examples];
	return model.task === "regression"
		? { loss, error: errorOf(data.description, score) }
		: { loss, accuracy: score };
}
