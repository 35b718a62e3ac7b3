/** Size limits that the message schemas enforce. */
import { MAX_ELECTORATE } from "../../decision/index.ts";

/** The maximum size of one session's cohort. */
export const MAX_COHORT = MAX_ELECTORATE;
/** Up to this size the graph is complete, so its guarantees are not probabilistic. */
export const MAX_COMPLETE_COHORT = 128;
/** The maximum number of share holders or masked mates of one member. */
export const MAX_NEIGHBOURS = 512;
/**
 * The number of bounds that a norm proof can be for: the round's bound and seven tighter ones, down to about half of it.
 * The next round's bound is derived from them (src/techniques/training/robustness/runningBound.ts).
 */
export const LENGTH_CLASSES = 8;
