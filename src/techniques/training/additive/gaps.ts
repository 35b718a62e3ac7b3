/**
 * Gaps: missing values, and categories that the schema does not list. Each has a weight. If few records have the gap, no
 * gradient corrects the noise in that weight, so the network gives the gap its column's mean effect instead.
 */
import type { AdditiveState } from "./additiveState.ts";
import type { Gap, Terms } from "./terms.ts";

/** A gap keeps its weight if its measured share exceeds this many standard deviations of the noise. */
const SEEN_SIGMAS = 3;

/**
 * Returns the places in `terms.gaps` of those whose share of the records does not stand out from the noise.
 * @param noise the standard deviation of each mean
 */
export function findRareGaps({ gaps }: Terms, means: Float64Array, noise: number): number[] {
	return [...gaps.keys()].filter((place) => means[gaps[place]!.term]! < SEEN_SIGMAS * noise);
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
