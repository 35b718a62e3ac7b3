/** Explains why a job that has not completed has no model. */

import { AlthingError } from "../../crypto/error.ts";
import { isEnd } from "../api/jobs/jobEnds.ts";
import type { JobSummary } from "../api/jobs/jobs.ts";

export type UnfinishedJob = Pick<JobSummary, "id" | "name" | "state">;

/** @param name by which the caller asked for the model */
export function createUnfinishedError(name: string, job: UnfinishedJob): AlthingError {
	return new AlthingError("model.not_found", explainAbsence(job), { model: name, job: job.id });
}

function explainAbsence(job: UnfinishedJob): string {
	const id = job.id.slice(0, 12);
	if (job.state === "missed")
		return `This node missed job ${id}, so it does not have the job's model. \`althing job show ${id}\` says why, and who took part. Ask a participant to run \`althing model export ${id}\`.`;
	if (isEnd(job.state))
		return `Job ${id} has no model, because it ended before it produced one (state: ${job.state}). \`althing job show ${id}\` says why.`;
	return `Job ${id} is ${job.state}, and has no model yet. The default training without noise produces a model only when it completes. Other kinds of training produce one after their first round. Follow the job with \`althing job watch ${id}\`.`;
}
