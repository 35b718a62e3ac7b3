/** Tells a member what it can still do about its file, given the state of a job. The command line and the node share it. */
import { isEnd } from "../../api/jobs/jobEnds.ts";
import type { JobStatus } from "../../api/jobs/jobStatus.ts";

type Standing = Pick<JobStatus, "id" | "state" | "decision">;

/** Explains why a job that has ended, or that this organization has decided on, takes no file. */
export function explainClosedJob({ id, state, decision }: Standing): string {
	const job = id.slice(0, 12);
	if (decision === "accepted" && !isEnd(state))
		return `This organization has approved job ${job}, so its file and mapping cannot change until the job ends. If the job must not use them, run \`althing job abort ${job}\`, and have it proposed again.`;
	const why = isEnd(state) ? `has ended as ${state}` : "has been decided on here";
	return `Job ${job} ${why}, so you can no longer name a file for it. Name the file when you approve the next proposal, which \`althing inbox\` will list.`;
}

/**
 * Returns the remedy for the warnings about a dataset's file.
 * @param jobs those on the dataset
 * @param latest the id of the job for which the file was named
 */
export function describeFileRemedy(jobs: readonly Standing[], latest: string, isExact: boolean): string {
	const open = jobs.filter(({ state }) => !isEnd(state));
	const approved = open.find(({ decision }) => decision === "accepted");
	if (approved !== undefined)
		return `${explainClosedJob(approved)}${isExact ? "" : " That saves the epsilon of its remaining rounds."}`;

	const pending = open.findLast(({ decision }) => decision === "pending");
	const command = `althing job file ${(pending?.id ?? latest).slice(0, 12)} FILE`;
	const when = pending === undefined ? "for later jobs" : "before you approve";
	return `To correct this ${when}, run \`${command} --accept-mapping\`, or pass your own mapping with --mapping. If a column's unit is right, add \`--answer unit:COLUMN=\`.${pending === undefined ? "" : " In the dashboard, name the file again on the request's page."}`;
}
