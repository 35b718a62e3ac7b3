/** The exact alignment, which the protocol estimates from projections. */
import { dot } from "#src/statistics/matrices.ts";
import { norm } from "#src/techniques/training/robustness/vectors.ts";

/**
 * Returns an update's alignment with the last certified aggregate m: <x, m> / (|m| bound), or 0 if there is
 * no m yet.
 * @param update has an L2 norm of at most `bound`, which is positive
 */
export function alignment(update: Float64Array, aggregate: Float64Array, bound: number): number {
	const length = norm(aggregate);
	return length > 0 ? dot(update, aggregate) / (length * bound) : 0;
}
