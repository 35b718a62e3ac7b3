/** Limits on the number of parties in multi-party PSI, and on its threshold `results.atLeast`. */
import { isBearable } from "#crypto/psi/thresholdShares.ts";

/** The maximum number of parties in one comparison. */
export const MAX_COMPARED = 100;

/** Whether the threshold `atLeast` is feasible for this many organizations. */
export function canBeEnough(atLeast: number, organizations: number): boolean {
	return atLeast === organizations || isBearable({ holders: organizations - 1, fewest: atLeast - 1 });
}

/** The allowed thresholds, worded for an error message. */
export const ENOUGH =
	"at most the number of organizations compared. A lower threshold can be any value for up to 13 organizations, 2 or 3 for up to 64, and 2 for more";
