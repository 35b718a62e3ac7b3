/** The worker thread's tasks before and after the computations of a round under MPC. */
import type { LocalJob, LocalOutcome } from "#src/jobs/localJob.ts";
import type { AppliedSum } from "#src/jobs/sumRounds.ts";
import { readResult } from "../../mpc/result.ts";
import { isFinalEvaluation } from "../evaluation/evaluationBudget.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { globalParameterCount } from "../plan/plan.ts";
import type {
	ApplySharedTask,
	SharedTasks,
	SharedTrainingPlan,
	ShareUpdateTask,
} from "../plan/sharedRounds.ts";
import { decodeGlobalState, encodeGlobalState } from "../release/globalState.ts";
import { applyRelease } from "../release/release.ts";
import { sharedInputs, sharedResult } from "../release/sharedUpdate.ts";
import type { LocalVectors } from "../robustness/shares/sharedRule.ts";
import { evaluated } from "../workerTasks.ts";

type Job = LocalJob<ResolvedJobSpec, SharedTrainingPlan>;

export const sharedTasks: SharedTasks = {
	async shareUpdate(
		{ spec, plan }: Job,
		{ state, opened, ...sent }: ShareUpdateTask,
	): Promise<LocalOutcome<LocalVectors>> {
		const common = decodeGlobalState(state, globalParameterCount(plan));
		return { result: sharedInputs(spec, plan.onShares, common, sent, opened.map(readResult)) };
	},

	async applyShared(
		job: Job,
		{ round, state: before, opened }: ApplySharedTask,
	): Promise<LocalOutcome<AppliedSum>> {
		const { spec, plan } = job;
		const state = decodeGlobalState(before, globalParameterCount(plan));
		const result = sharedResult(spec, plan.onShares, state, opened.map(readResult));
		const survivors = plan.participants;
		if (isFinalEvaluation(spec.training, round)) return evaluated(job, before, { ...result, survivors });
		const applied = applyRelease({ spec, plan, state, round, survivors, ...result });
		return { result: { state: encodeGlobalState(applied.state), metrics: { ...applied.metrics } } };
	},
};
