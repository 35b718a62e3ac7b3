/** How many organizations can compare their keys, and how many of them can be enough. */
import { isBearable } from "../../../crypto/psi/thresholdShares.ts";

/** Organizations whose keys can be compared at once. */
export const MAX_COMPARED = 100;

/** Whether keys can be told apart that so many of the organizations have, or more. */
export function canBeEnough(atLeast: number, organizations: number): boolean {
	return atLeast === organizations || isBearable({ holders: organizations - 1, fewest: atLeast - 1 });
}

/** What is asked of so many, in the words of a refusal. */
export const ENOUGH =
	"so many of the organizations that are compared, or fewer: any number of up to 13, 3 of up to 64, or 2";
