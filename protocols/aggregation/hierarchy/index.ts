/**
 * Secure sums of more members than one session holds: cohorts dealt by a beacon, each with a sum of its own, added
 * along a tree that every member checks and every included cohort attests to. README.md.
 */

export {
	type AssignedCohort,
	assignCohorts,
	cohortShapes,
} from "./cohortAssignment.ts";
export { decodeTreeMessage, encodeTreeMessage, MAX_COHORTS, type TreeMessage } from "./messages.ts";
export { type OwnSum, RootSum } from "./rootSum.ts";
export { TreeSum, type TreeSumOptions } from "./treeSum.ts";
