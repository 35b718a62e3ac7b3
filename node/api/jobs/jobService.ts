/** The services behind the `job.*` methods. */

import type { KeyReport } from "../../../src/techniques/psi/report/schema.ts";
import type { CallContext } from "../call.ts";
import type { JsonObject } from "../common.ts";
import type { JobCheck, JobStatus } from "./jobStatus.ts";
import type { JobDetail, JobPlan, JobPlanRequest, JobSummary, RoundView } from "./jobs.ts";

export interface JobService {
	/** Throws `job.invalid` naming the key for a spec that does not validate; unknown keys are refused. */
	submit(params: { spec: JsonObject }, context: CallContext): Promise<JobSummary>;
	/** What `submit` would throw for the text of a job file is among its problems. */
	check(params: { file: string }): Promise<JobCheck>;
	/** How a job reads this organization's keys; undefined if it compares none, or the caller's role may not see that. */
	keys(params: { job: string } | { spec: JsonObject }, context: CallContext): Promise<KeyReport | undefined>;
	/** What the job would take under each protocol that can carry it out. Throws as `submit` does; proposes nothing. */
	plan(params: JobPlanRequest, context: CallContext): Promise<JobPlan>;
	list(context: CallContext): Promise<JobSummary[]>;
	/** Throws `job.not_found`, as every method below does. `job` is the id or an unambiguous prefix. */
	show(params: { job: string }, context: CallContext): Promise<JobDetail>;
	status(params: { job: string }): Promise<JobStatus>;
	rounds(params: { job: string; first: number }): Promise<{ history: RoundView[]; ownFigures: boolean }>;
	approve(params: { job: string }, context: CallContext): Promise<JobSummary>;
	reject(params: { job: string; reason?: string | undefined }, context: CallContext): Promise<JobSummary>;
	abort(params: { job: string; reason?: string | undefined }, context: CallContext): Promise<JobSummary>;
	resume(params: { job: string }, context: CallContext): Promise<JobSummary>;
	/** Throws `job.not_waiting` when the job does not wait for people's agreement. */
	continue(params: { job: string }, context: CallContext): Promise<JobSummary>;
}

export interface ForecastService {
	/** Neither for a job that is no training. Reads no registered records, and charges nothing. */
	make(params: JobPlanRequest, context: CallContext): Promise<Pick<JobPlan, "forecast" | "noForecast">>;
	/** The last one made before a completed job was proposed, beside what was released of its model. */
	checked(job: JobDetail): Promise<JobDetail["forecast"]>;
}
