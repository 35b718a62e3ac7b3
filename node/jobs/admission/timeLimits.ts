/** How long a task may hold a worker thread (`jobs.taskSeconds`). */

const DEFAULT_TASK_SECONDS = 300;
/** Local epochs can take hours, and an operator has accepted the job. It is the longest that a round waits. */
const DEFAULT_TRAINING_SECONDS = 86_400;

export interface TimeLimits {
	readonly taskTimeoutMs: number;
	/** For an accepted job's work on the records. */
	readonly trainingTimeoutMs: number;
}

export function timeLimitsOf({ taskSeconds }: { readonly taskSeconds?: number | undefined }): TimeLimits {
	return {
		taskTimeoutMs: 1000 * (taskSeconds ?? DEFAULT_TASK_SECONDS),
		trainingTimeoutMs: 1000 * (taskSeconds ?? DEFAULT_TRAINING_SECONDS),
	};
}
