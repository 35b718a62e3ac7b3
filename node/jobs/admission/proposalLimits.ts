/**
 * Limits the proposals that each member can have pending at this node. Proposing costs nothing, so jobs that
 * never start must not fill memory or the journal. Jobs that started without this node must not block later
 * ones.
 */

/** A job that has not started, as far as this node knows. */
export interface UnstartedJob {
	readonly jobId: string;
	/** When it was refused, rejected or aborted; before this process where undefined. Absent while it is undecided. */
	readonly ended?: { readonly atMs: number | undefined };
}

/** Of one member: those that are undecided, and those that ended within {@link WINDOW_MS}. */
const MAX_AT_ONCE = 32;
const WINDOW_MS = 3_600_000;
/** Of one member: ended jobs that are kept, the newest. */
const MAX_ENDED = 32;

/**
 * Whether there is room for another proposal of a member. One that finds none is repeated, and taken later.
 * @param unstarted the member's jobs
 */
export function hasRoom(unstarted: readonly UnstartedJob[], nowMs: number): boolean {
	const counted = unstarted.filter(
		({ ended }) => ended === undefined || (ended.atMs !== undefined && nowMs - ended.atMs < WINDOW_MS),
	);
	return counted.length < MAX_AT_ONCE;
}

/** @param unstarted the member's jobs, from the oldest to the newest; @returns ids of those that are not kept */
export function outdated(unstarted: readonly UnstartedJob[]): readonly string[] {
	const ended = unstarted.filter((job) => job.ended !== undefined);
	return ended.slice(0, Math.max(0, ended.length - MAX_ENDED)).map(({ jobId }) => jobId);
}
