/** The states of a job, and which of them end it. This file imports no schema, so any client can use it. */

const ENDS = [
	"completed",
	"failed",
	"aborted",
	"rejected",
	/** The proposal's time ran out before the job started. */
	"expired",
	/** The others ran the job without this organization, which can no longer join. */
	"missed",
] as const;

export const JOB_STATES = [
	"proposed",
	/** Agreed, but this node is at its limit of running jobs. It starts automatically. */
	"queued",
	"running",
	/** Too few participants, or no quorum is reachable. It resumes automatically. */
	"waiting",
	...ENDS,
] as const;

/** Whether a job computes nothing unless it is resumed. */
export function isEnd(state: (typeof JOB_STATES)[number]): state is (typeof ENDS)[number] {
	return ENDS.some((end) => end === state);
}

/** Whether a job cannot be resumed or aborted. A `missed` one may still run, and its submitter can abort it. */
export function isFinal(state: (typeof JOB_STATES)[number]): boolean {
	return isEnd(state) && state !== "failed" && state !== "missed";
}

/** Whether this organization can take no further part in a job. A `failed` one can still be resumed. */
export function isOverHere(state: (typeof JOB_STATES)[number]): boolean {
	return isEnd(state) && state !== "failed";
}
