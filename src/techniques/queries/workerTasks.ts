/** The worker tasks of a query job. */

import type { LocalJob, LocalOutcome } from "../../jobs/localJob.ts";
import { passedFor } from "../../jobs/passes.ts";
import type {
	AppliedSum,
	ApplyTask,
	ContributeTask,
	LocalContribution,
	SumTasks,
} from "../../jobs/sumRounds.ts";
import type { QueryPlan } from "./plan.ts";
import type { ResolvedQueryJob } from "./queryJob.ts";
import { answerState, contributeToQuery } from "./queryRound.ts";

type Job = LocalJob<ResolvedQueryJob, QueryPlan>;

export const queryWorkerTasks: SumTasks = {
	async contribute(job: Job, { streamed }: ContributeTask): Promise<LocalOutcome<LocalContribution>> {
		const { spec, plan } = job;
		const contribution = contributeToQuery(passedFor(job, streamed, "sums")!, spec.query, plan);
		return {
			result: { ...contribution, level: 0, participations: [] },
			transfer: [contribution.vector.buffer as ArrayBuffer],
		};
	},
	async apply({ spec, plan }: Job, { sum, survivors }: ApplyTask): Promise<LocalOutcome<AppliedSum>> {
		return { result: { state: answerState(spec.query, plan, sum, survivors), metrics: {} } };
	},
};
