/** Counts the pairs of a positive and a negative record whose scores are too close for the knots to order them. */

import { sumOf } from "#src/statistics/sumOf.ts";
import { inQuadrature } from "../arithmetic.ts";

/**
 * Filters that cancel a histogram's smooth part. Records of one score leave an energy of at least `least`, which is the
 * case halfway between two knots. The first lets less noise through, and the second also cancels slopes.
 */
const PEAK_FILTERS = [
	{ taps: [1, 0, -1], least: 1 },
	{ taps: [-1, 1, 1, -1], least: 1.5 },
];

/**
 * Returns the number of close pairs that can bias the AUC. Such a pair counts as half right, so it errs by at most a half.
 * Where the histograms are smooth, these errors cancel, so only the pairs within a peak count.
 */
export function boundUnresolvedPairs(positives: readonly number[], negatives: readonly number[]): number {
	const close = sumOf([-1, 0, 1].map((knots) => productAt(knots, positives, negatives)));
	const inPeaks = PEAK_FILTERS.map(({ taps, least }) => {
		const [up, down] = [applyFilter(positives, taps), applyFilter(negatives, taps)];
		// Peaks of the two outcomes that lie side by side can cancel at one offset.
		return inQuadrature(...[-2, -1, 0, 1, 2].map((knots) => productAt(knots, up, down))) / least;
	});
	return Math.max(0, Math.min(close, ...inPeaks));
}

/** Returns the sum of the products of each value of `one` with the value of `other` that lies this many knots lower. */
export function productAt(knots: number, one: readonly number[], other: readonly number[]): number {
	return sumOf(one.map((value, knot) => value * (other[knot - knots] ?? 0)));
}

function applyFilter(counts: readonly number[], taps: readonly number[]): number[] {
	return Array.from({ length: counts.length + taps.length - 1 }, (_, knot) =>
		sumOf(taps.map((tap, back) => tap * (counts[knot - back] ?? 0))),
	);
}
