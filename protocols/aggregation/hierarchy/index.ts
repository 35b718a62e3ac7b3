/**
 * Hierarchical secure aggregation: one sum per cohort, added along a tree that every included cohort
 * verifies. See README.md.
 */

export { assignCohorts } from "./cohortAssignment.ts";
export { decodeTreeMessage, encodeTreeMessage, type TreeMessage } from "./messages.ts";

export { cohortTrees, TreeSum } from "./treeSum.ts";
