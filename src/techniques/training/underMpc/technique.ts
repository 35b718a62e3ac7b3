/** Extends training with `robustness.mode: secret_sharing`, whose rounds run under MPC. */
import type { Participation } from "#src/jobs/participation.ts";
import { FINAL_RING, finalRing } from "../evaluation/finalEvaluation.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { planSharedRounds, type SharedPlan, type SharedTrainingPlan } from "../plan/sharedRounds.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import { type SharedChoice, sharedChoiceOf } from "../robustness/robustnessChoice.ts";
import { commonPlan, type TrainingTechnique } from "../technique.ts";

/** Returns a technique that also runs jobs under MPC, and leaves all others to `base`. */
export function withMpcRounds(base: TrainingTechnique): TrainingTechnique {
	return {
		...base,
		plan(spec, who) {
			const [plan, choice] = [base.plan(spec, who), sharedChoiceOf(spec)];
			return choice === undefined ? plan : withCircuits(plan, choice, who);
		},
		jobPlan: (spec, who, plan) =>
			hasCircuits(plan) ? sharedPlan(spec, who, plan) : base.jobPlan(spec, who, plan),
		workerTasks: async (cache) => ({
			...(await base.workerTasks(cache)),
			...(await import("./workerTasks.ts")).sharedTasks,
		}),
	};
}

/** Circuits are slow to build, so they are kept as long as training keeps the plan of that job and those participants. */
const extendedPlans = new WeakMap<TrainingPlan, SharedTrainingPlan>();

function withCircuits(plan: TrainingPlan, choice: SharedChoice, who: Participation): SharedTrainingPlan {
	const known = extendedPlans.get(plan);
	if (known !== undefined) return known;

	// One circuit serves all rounds, so it needs room for the final evaluation's vector too.
	const ring = plan.final?.uncapped ? finalRing(plan.final) : FINAL_RING;
	const figures = Math.max(plan.length, plan.final === undefined ? 0 : ring.length);
	const extended = { ...plan, onShares: planSharedRounds(choice, plan.whole.length, figures, who) };
	extendedPlans.set(plan, extended);
	return extended;
}

function hasCircuits(plan: TrainingPlan): plan is SharedTrainingPlan {
	return plan.onShares !== undefined;
}

function sharedPlan(spec: ResolvedJobSpec, who: Participation, plan: SharedTrainingPlan): SharedPlan {
	const { onShares } = plan;
	const common = commonPlan(spec, who, plan);
	return { ...common, messageBytes: Math.max(common.messageBytes, onShares.bytesSent), onShares };
}
