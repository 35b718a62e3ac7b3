/** The states in which a job computes nothing unless it is resumed. This file imports no schema, so any client can use it. */
import type { JobState } from "./jobs.ts";

const ENDS = [
	"completed",
	"failed",
	"aborted",
	"rejected",
	"expired",
	"missed",
] as const satisfies JobState[];

export function isEnd(state: JobState): state is (typeof ENDS)[number] {
	return ENDS.some((end) => end === state);
}
