/** The worker tasks of a query job. */

import { passedFor } from "../../jobs/kernel/records.ts";
import type { LocalJob, LocalOutcome } from "../../jobs/localJob.ts";
import type {
	AppliedSum,
	ApplyTask,
	ContributeTask,
	LocalContribution,
	SumTasks,
} from "../../jobs/sumRounds.ts";
import { queryLocalVector } from "./localVector.ts";
import type { QueryPlan } from "./plan.ts";
import type { ResolvedQueryJob } from "./queryJob.ts";
import { answerState, withNoiseShare } from "./queryRound.ts";

type Job = LocalJob<ResolvedQueryJob, QueryPlan>;

export const queryWorkerTasks: SumTasks = {
	async contribute(job: Job, { streamed }: ContributeTask): Promise<LocalOutcome<LocalContribution>> {
		const { spec, plan } = job;
		return withNoiseShare(queryLocalVector(passedFor(job, streamed, "sums")!, spec.query, plan), plan);
	},
	async apply({ spec, plan }: Job, { sum, survivors }: ApplyTask): Promise<LocalOutcome<AppliedSum>> {
		return { result: { state: answerState(spec.query, plan, sum, survivors), metrics: {} } };
	},
};
