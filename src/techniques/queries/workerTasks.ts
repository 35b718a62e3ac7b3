/** What a worker thread does for a query job. */
import {
	type AppliedSum,
	type ApplyTask,
	type ContributeTask,
	passedFor,
	type SiteContribution,
	type SumTasks,
} from "../../jobs/sumRounds.ts";
import type { SiteJob, SiteOutcome } from "../../jobs/technique.ts";
import type { QueryPlan } from "./plan.ts";
import { answerState, contributeToQuery } from "./queryRound.ts";
import type { ResolvedQueryJob } from "./technique.ts";

type Job = SiteJob<ResolvedQueryJob, QueryPlan>;

export const querySiteTasks: SumTasks = {
	async contribute(job: Job, { streamed }: ContributeTask): Promise<SiteOutcome<SiteContribution>> {
		const { spec, plan } = job;
		const contribution = contributeToQuery(passedFor(job, streamed, "sums")!, spec.query, plan);
		return {
			result: { ...contribution, level: 0, participations: [] },
			transfer: [contribution.vector.buffer as ArrayBuffer],
		};
	},
	async apply({ spec, plan }: Job, { sum, survivors }: ApplyTask): Promise<SiteOutcome<AppliedSum>> {
		return { result: { state: answerState(spec.query, plan, sum, survivors), metrics: {} } };
	},
};
