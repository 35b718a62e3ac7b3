/** Counts the keys that a job lets other organizations test against one organization's records. */
import type { Specification } from "../jobs/specification.ts";
import { traitsOf } from "./techniques.ts";

/**
 * The job's upper bound on keys that are tested with an exact answer; 0 for a job that matches no keys exactly.
 * @param peer id of the organization that answers
 */
export function keysQueriedOf(spec: Specification, peer: string): number {
	const { keysQueried, alignment, bringsRecords } = traitsOf(spec);
	if (bringsRecords?.(peer) === false) return 0;
	return keysQueried?.(peer) ?? alignment?.maximumRecords ?? 0;
}
