/** The parameters and the result of `job.list`. */
import { z } from "zod";
import { count } from "../common.ts";
import { isEnd } from "./jobEnds.ts";
import { type JobSummary, jobSummary } from "./jobs.ts";

export const jobListRequest = z.strictObject({
	endedLimit: count
		.optional()
		.describe("The maximum number of ended jobs to list, newest first. Unfinished jobs are always listed."),
});

export const jobList = z.object({
	jobs: z.array(jobSummary),
	omitted: z
		.object({
			completed: count,
			stopped: count.describe("The number of omitted jobs that ended without completing"),
		})
		.optional()
		.describe("The numbers of older jobs that `endedLimit` left out, if it left out any."),
});
export type JobList = z.infer<typeof jobList>;

/** @param all newest first */
export function newestOf(all: readonly JobSummary[], endedLimit = Number.POSITIVE_INFINITY): JobList {
	const jobs: JobSummary[] = [];
	const omitted = { completed: 0, stopped: 0 };
	let ended = 0;
	for (const job of all) {
		if (!isEnd(job.state) || ended++ < endedLimit) jobs.push(job);
		else omitted[job.state === "completed" ? "completed" : "stopped"]++;
	}
	return jobs.length === all.length ? { jobs } : { jobs, omitted };
}
