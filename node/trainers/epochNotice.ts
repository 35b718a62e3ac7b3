/** Tells a submitter when a job does not run a trainer's `epoch=` loop as plain FedAvg. */
import type { ResolvedJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import { loopOf } from "../../src/techniques/training/job/loopChoice.ts";
import { clipsExamples } from "../../src/techniques/training/job/privacyChoice.ts";
import { weighsAlike } from "../../src/techniques/training/robustness/robustnessChoice.ts";

const SKIPS = "The trainer's `epoch=` loop does not train the global model in this job";
const REMEDY = "add `loop: epoch` to `model`";

/** @returns undefined if the job has `model.loop` */
export function epochNotice(spec: ResolvedJobSpec): string | undefined {
	if (loopOf(spec) !== undefined) return undefined;
	const { privacy, training, aggregation, personalization } = spec;
	if (clipsExamples(privacy))
		return `${SKIPS}, because DP-SGD clips each record's gradient. The node runs the training steps itself, with the job's optimizer.`;

	const isExact = privacy.mechanism === "none";
	// As `plainSteps` and `epochsFrom` in src/techniques/training/local/localSteps.ts decide.
	const runs = training.algorithm === "fedavg" && training.localMomentum === 0;
	if (!runs) {
		const cause =
			training.localMomentum > 0 ? "training.localMomentum" : `training.algorithm ${training.algorithm}`;
		const remedy = isExact ? REMEDY : "use training.algorithm fedavg";
		return `${SKIPS}, because with ${cause} the node runs the training steps itself. To run the loop, ${remedy}.`;
	}
	if (personalization !== undefined)
		return "With personalization, the node itself runs any step that trains only some layers or regularizes toward the global model. The trainer's `epoch=` loop runs the other steps.";
	if (!isExact) return undefined;

	const weights = weighsAlike(spec) ? " and weights the organizations equally" : "";
	return `This job runs the trainer's \`epoch=\` loop, but clips each update to a norm of at most ${aggregation.updateNormBound}${weights}. For plain FedAvg, as in Flower and FLARE, ${REMEDY}.`;
}
