/**
 * Limits the proposals that each member can have pending at this node. Proposing costs nothing, so jobs that
 * never start must not fill memory or the journal. Jobs that started without this node must not block later
 * ones.
 */

/** A job that has not started, as far as this node knows. */
export interface UnstartedJob {
	readonly jobId: string;
	/**
	 * When the job was refused or aborted; `atMs` is undefined if that was before this process started. Absent
	 * while the job is undecided. An expired job counts from its arrival, since its wait already slowed the submitter.
	 */
	readonly ended?: { readonly atMs: number | undefined };
}

/** The maximum per member of jobs that are undecided or ended within {@link WINDOW_MS}. */
export const MAX_AT_ONCE = 32;
const WINDOW_MS = 3_600_000;
/** The number of ended jobs that are kept per member. */
const MAX_ENDED = 32;

/**
 * Whether a member may propose another job. A dropped proposal is resent by its submitter.
 * @param unstarted the member's jobs
 */
export function hasRoom(unstarted: readonly UnstartedJob[], nowMs: number): boolean {
	const counted = unstarted.filter(
		({ ended }) => ended === undefined || (ended.atMs !== undefined && nowMs - ended.atMs < WINDOW_MS),
	);
	return counted.length < MAX_AT_ONCE;
}

/**
 * Returns the ids of the ended jobs to forget.
 * @param unstarted the member's jobs, oldest first
 */
export function outdated(unstarted: readonly UnstartedJob[]): readonly string[] {
	const ended = unstarted.filter((job) => job.ended !== undefined);
	return ended.slice(0, Math.max(0, ended.length - MAX_ENDED)).map(({ jobId }) => jobId);
}
