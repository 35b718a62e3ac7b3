/** Says that a job waits for the process that this node starts for its trainer. */
import { minuteText } from "../../../src/compliance/sentences.ts";
import type { AttachedJobs } from "../../trainers/attachedJobs.ts";
import { USUAL_START_MS } from "../../trainers/processStart.ts";
import type { JobRuntime } from "../runtime/jobRuntime.ts";

/** Returns the job's status text while its trainer loads for long, or fails to. */
export function trainerDelayText(
	trainers: Pick<AttachedJobs, "delayOf">,
	job: JobRuntime,
): string | undefined {
	if (job.run === undefined) return undefined;
	const { name, loadingSince, failure } = trainers.delayOf(job);
	if (loadingSince === undefined || Date.now() - loadingSince.getTime() < USUAL_START_MS)
		return failure?.message;

	const loading = `has been loading here since ${minuteText(loadingSince.toISOString())}`;
	return failure === undefined
		? `The code of trainer ${name} ${loading}.`
		: `${failure.message}. Its next process ${loading}.`;
}
