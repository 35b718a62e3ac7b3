/**
 * Weighting by record count under a norm bound. An unchecked count would let an attacker amplify its update,
 * so the weight is one more coordinate of the vector whose norm is enforced. Update and weight are clipped
 * together, so a long update keeps its direction and loses weight.
 *
 * A participant sends (s u, s b / 2) within the round's bound b, where s in (0, 1] is its record count over
 * `largestWeight`. Lying about s or u moves the sum of updates by at most b, as with equal weights, and the
 * sum of weights by at most 2. The divisor is at least an eighth of the survivors, so canceling weights
 * cannot blow up the step.
 */
import { normOf, scaled, type Values, withLast } from "#src/privacy/values.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";

/** The fraction of the bound that a full weight takes up. */
const WEIGHT_PART = 0.5;
/** The minimum divisor, as a fraction of the survivors. */
const MIN_SHARE = 0.125;

/**
 * Returns the record count at which a weight is capped; undefined for equal weights or without a norm bound.
 */
export function boundedWeightOf({ robustness }: Pick<ResolvedJobSpec, "robustness">): number | undefined {
	return robustness?.mode === "norm_bound" ? robustness.largestWeight : undefined;
}

/**
 * @param share s, in [0, 1]
 * @param bound b, the round's norm bound
 * @returns the weighted update followed by the weight, with a norm of at most `bound`
 */
export function weightedWithin(update: Values, share: number, bound: number): Values {
	const vector = withLast(scaled(update, share), share * bound * WEIGHT_PART);
	return scaled(vector, Math.min(1, bound / normOf(vector)));
}

/**
 * Returns the divisor of the sum of weighted updates.
 * @param weight the sum of the last coordinates
 */
export function weightedDivisor(weight: number, bound: number, survivors: number): number {
	return Math.max(weight / (bound * WEIGHT_PART), MIN_SHARE * survivors);
}
