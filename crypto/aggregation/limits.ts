/** Limits that secure aggregation enforces, and that a job's plan must therefore respect. */

/** The size of a sum from which each contributor can work out the other's contribution. */
export const PAIR = 2;

/**
 * The minimum number of honest vectors in a revealed sum. The corrupt participants would learn a single one.
 */
export const MIN_HONEST = 2;

/**
 * Returns the fewest survivors whose sum may be revealed if f participants are corrupt. All f are assumed to
 * be among the survivors and on every roster, which the coordinator picks, so the beacon need not be perfect.
 * There are two bounds:
 * - f + 2, because the corrupt could subtract their inputs from a sum with one honest input;
 * - 2 f, because with fewer they would hold enough shares to reconstruct every secret.
 */
export function minSafeSurvivors(corruption: number): number {
	return Math.max(2 * corruption, corruption + MIN_HONEST);
}

/**
 * A coordinator keeps the inputs of a round until validation has decided which ones count, as long as they fit in this
 * many bytes together. Memory estimates use the same limit.
 */
export const KEPT_INPUT_BYTES = 128 * 2 ** 20;
