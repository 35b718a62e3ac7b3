/** Tells a member what it can still do about its file, given the state of a job. The command line and the node share it. */
import { isEnd } from "../../api/jobs/jobEnds.ts";
import type { JobStatus } from "../../api/jobs/jobStatus.ts";
import type { JobSummary } from "../../api/jobs/jobs.ts";

type Standing = Pick<JobStatus, "id" | "state" | "decision">;
type Listed = Pick<JobSummary, "id" | "name" | "dataset" | "technique" | "state">;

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
	const job = (pending?.id ?? latest).slice(0, 12);
	const correction = `run \`althing job file ${job} FILE --accept-mapping\`, or pass your own mapping with --mapping. If a column's values are right as they are, add \`--answer values:COLUMN=\`, and if its unit is right, add \`--answer unit:COLUMN=\`. The command prints any question that is still open.`;
	if (pending === undefined) return `To correct this for later jobs, ${correction}`;
	// `job approve` prints this too, and without a terminal it then approves at once.
	return `${describeLateRemedy(job)} If you have not approved it yet, ${correction} In the dashboard, name the file again on the request's page.`;
}

/** Returns the remedy for a warning that may be read only after the approval. */
export function describeLateRemedy(job: string): string {
	return `Once you have approved the job, its file and mapping cannot change. If they are wrong, run \`althing job abort ${job}\`, and have it proposed again.`;
}

/**
 * Explains what to abort instead of a proposal whose measurement has completed. Returns undefined if its training is over.
 * @param jobs all of the node's jobs
 */
export function explainCompletedMeasurement(
	measurement: Listed,
	jobs: readonly Listed[],
): string | undefined {
	const trainings = jobs.filter(
		({ technique, name, dataset }) =>
			technique === "federated_learning" && name === measurement.name && dataset === measurement.dataset,
	);
	const lead = `Job ${measurement.id.slice(0, 12)} only measured the columns, and has completed.`;
	if (trainings.length === 0)
		return `${lead} Its training is a separate job, which has not reached this node. Repeat this command later to get its ID.`;
	// A failed job can be resumed, so it can also be aborted.
	const open = trainings.filter(({ state }) => !isEnd(state) || state === "failed");
	const commands = open.map(({ id }) => `\`althing job abort ${id.slice(0, 12)}\``);
	return open.length === 0
		? undefined
		: `${lead} The training is a separate job. To stop it, run ${commands.join(" and ")}.`;
}
