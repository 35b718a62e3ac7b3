/**
 * Hierarchical secure aggregation: one sum per cohort, added along a tree that every included cohort
 * verifies. See README.md.
 */

export {
	type AssignedCohort,
	assignCohorts,
	cohortShapes,
} from "./cohortAssignment.ts";
export { decodeTreeMessage, encodeTreeMessage, MAX_COHORTS, type TreeMessage } from "./messages.ts";
export { type OwnSum, RootSum } from "./rootSum.ts";
export { TreeSum, type TreeSumOptions } from "./treeSum.ts";
