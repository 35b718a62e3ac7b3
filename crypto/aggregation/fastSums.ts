/** What a job's plan and its noise need to know about fast sessions (protocols/aggregation/fast/README.md). */

/** The members of a sum that opens for all of them or not at all. */
export interface FastSet {
	readonly members: number;
	/** The most cheaters that cannot open both this sum and another one of its round. */
	readonly tolerated: number;
}

/** A vector whose noise suffices only in the sum of one fast session. */
export interface FastInput {
	readonly set: FastSet;
	readonly vector: Uint32Array;
}

/** Every member of a fast session sends its statements to every other. */
export const MAX_FAST_MEMBERS = 32;

/** From this many coordinates on, a fast session's second delay costs less than sending every vector through the leader. */
export const MIN_SCATTERED_LENGTH = 2 ** 20;
