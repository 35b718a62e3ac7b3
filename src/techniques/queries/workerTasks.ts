/** What a worker thread does for a query job. */
import {
	type AppliedSum,
	type ApplyTask,
	type ContributeTask,
	type LocalContribution,
	passedFor,
	type SumTasks,
} from "../../jobs/sumRounds.ts";
import type { LocalJob, LocalOutcome } from "../../jobs/technique.ts";
import type { QueryPlan } from "./plan.ts";
import { answerState, contributeToQuery } from "./queryRound.ts";
import type { ResolvedQueryJob } from "./technique.ts";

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
