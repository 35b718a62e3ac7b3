/** The services behind the `job.*` methods. */

import type { KeyReport } from "#src/techniques/psi/report/schema.ts";
import type { CallContext } from "../call.ts";
import type { JsonObject } from "../common.ts";
import type { JobCheck, JobStatus } from "./jobStatus.ts";
import type { JobDetail, JobPlan, JobPlanRequest, JobSummary, RoundView } from "./jobs.ts";

/** Checks, submits, approves, shows and ends jobs. */
export interface JobService {
	/** Throws `job.invalid`, naming the key, if the spec is invalid or has an unknown key. */
	submit(params: { spec: JsonObject }, context: CallContext): Promise<JobSummary>;
	/** Checks the text of a job file. Errors that `submit` would throw are returned as problems. */
	check(params: { file: string }, context?: CallContext): Promise<JobCheck>;
	/**
	 * Reports how a job parses this organization's keys. Returns undefined if the job matches no keys or the
	 * caller may not see the report.
	 */
	keys(params: { job: string } | { spec: JsonObject }, context: CallContext): Promise<KeyReport | undefined>;
	/**
	 * Estimates the job's cost under each supported protocol, without proposing it. Throws as `submit` does.
	 */
	plan(params: JobPlanRequest, context: CallContext): Promise<JobPlan>;
	list(context: CallContext): Promise<JobSummary[]>;
	/** Throws `job.not_found`, as every method below does. `job` is the id or an unambiguous prefix. */
	show(params: { job: string }, context: CallContext): Promise<JobDetail>;
	status(params: { job: string }, context?: CallContext): Promise<JobStatus>;
	rounds(params: { job: string; first: number }): Promise<{ history: RoundView[]; ownFigures: boolean }>;
	/** Whether the caller may see the metrics of the job's rounds, which in gossip are exact and local. */
	showsMetrics(params: { job: string }, context: Pick<CallContext, "caller">): Promise<boolean>;
	approve(params: { job: string; without?: number[] | undefined }, context: CallContext): Promise<JobSummary>;
	reject(params: { job: string; reason?: string | undefined }, context: CallContext): Promise<JobSummary>;
	abort(params: { job: string; reason?: string | undefined }, context: CallContext): Promise<JobSummary>;
	resume(params: { job: string }, context: CallContext): Promise<JobSummary>;
	/** Throws `job.not_waiting` unless the job is waiting for approval to continue. */
	continue(params: { job: string }, context: CallContext): Promise<JobSummary>;
}

/** Forecasts a training job's accuracy, and compares the forecast with the result. */
export interface ForecastService {
	/**
	 * Forecasts a training job, and returns neither field for other jobs. It reads no registered records and
	 * charges nothing.
	 * @param options.isForApprover leaves out the advice that only the job's author can follow
	 */
	make(
		params: JobPlanRequest,
		context: CallContext,
		options?: { isForApprover?: boolean },
	): Promise<Pick<JobPlan, "forecast" | "noForecast">>;
	/**
	 * Compares the last forecast made before a completed job was proposed with the model's released metrics.
	 */
	checked(job: JobDetail): Promise<JobDetail["forecast"]>;
}
