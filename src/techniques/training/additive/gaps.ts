/**
 * Gaps: missing values, and categories that the schema does not list. Each has a weight. If few records have the gap, no
 * gradient corrects the noise in that weight, so the network gives the gap its column's mean effect instead.
 */
import { type AdditiveState, pooledNoise } from "./additiveState.ts";
import type { Gap, Terms } from "./terms.ts";

/** A gap keeps its weight if its measured share exceeds this many standard deviations of the noise. */
export const SEEN_SIGMAS = 3;

/**
 * Returns the state's `rareGaps`: the places in `terms.gaps` of those that do not stand out from the noise.
 * @param pooledAt the place in `state.pooled` of a term's mean or mean square, which is only noise for an absent gap
 */
export function measuredGaps(
	{ gaps }: Terms,
	state: AdditiveState,
	pooledAt: (term: number) => number,
): Pick<AdditiveState, "rareGaps"> {
	if (gaps.length === 0 || state.sums === 0 || state.rareGaps !== undefined) return {};

	const least = SEEN_SIGMAS * pooledNoise(state);
	return { rareGaps: [...gaps.keys()].filter((place) => state.pooled[pooledAt(gaps[place]!.term)]! < least) };
}

export function rareGapsOf({ gaps }: Terms, { rareGaps = [] }: AdditiveState): Gap[] {
	return rareGaps.map((place) => gaps[place]!);
}

/**
 * Returns what a column adds to a signal in a row that has its gap.
 * @param weights the signal's, on the centered terms
 */
export function gapEffect({ firstTerm, values }: Gap, means: Float64Array, weights: Float64Array): number {
	return values.reduce((sum, value, i) => sum + weights[firstTerm + i]! * (value - means[firstTerm + i]!), 0);
}

/** Returns what a number's codes add to an output in a row with its gap, which lies in the cell of all other values. */
export function codeEffect(
	{ codeColumns, outputs }: Terms,
	{ cells }: AdditiveState,
	{ inputRange: [first, end] }: Gap,
	output: number,
): number {
	const column = codeColumns.find(
		({ firstBit, isNumber }) => isNumber && first <= firstBit && firstBit < end,
	);
	const codes = cells?.kept.find(
		({ axes: [axis, other] }) =>
			other === undefined && axis!.kind === "buckets" && axis!.firstBit === column?.firstBit,
	);
	return codes?.weights.at(output - outputs) ?? 0;
}
