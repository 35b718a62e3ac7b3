/** Says that a job waits for its trainer's process, which this node starts or which runs on another machine. */
import { minuteText } from "#src/compliance/sentences.ts";
import type { AttachedJobs } from "../../trainers/attachedJobs.ts";
import { USUAL_START_MS } from "../../trainers/processStart.ts";
import type { JobRuntime } from "../runtime/jobRuntime.ts";

/** Returns the job's status text while its trainer loads for long, fails to, or is queued elsewhere. */
export function trainerDelayText(
	trainers: Pick<AttachedJobs, "delayOf">,
	job: JobRuntime,
): string | undefined {
	if (job.run === undefined) return undefined;
	const { name, loadingSince, failure, isRemote } = trainers.delayOf(job);
	if (isRemote)
		return `This node is waiting for trainer ${name} to attach from another machine, where it may be queued or preempted. Until then, this organization contributes to no round. If no process is queued, start one.`;
	if (loadingSince === undefined || Date.now() - loadingSince.getTime() < USUAL_START_MS)
		return failure?.message;

	const loading = `has been loading here since ${minuteText(loadingSince.toISOString())}`;
	return failure === undefined
		? `The code of trainer ${name} ${loading}.`
		: `${failure.message}. Its next process ${loading}.`;
}
