/** Limits on the number of parties in multi-party PSI, and on its threshold `results.atLeast`. */
import { isBearable } from "../../../crypto/psi/thresholdShares.ts";

/** Organizations whose keys can be compared at once. */
export const MAX_COMPARED = 100;

/** Whether keys can be told apart that so many of the organizations have, or more. */
export function canBeEnough(atLeast: number, organizations: number): boolean {
	return atLeast === organizations || isBearable({ holders: organizations - 1, fewest: atLeast - 1 });
}

/** What is asked of so many, in the words of a refusal. */
export const ENOUGH =
	"at most the number of organizations compared. A lower threshold can be any value for up to 13 organizations, 2 or 3 for up to 64, and 2 for more";
