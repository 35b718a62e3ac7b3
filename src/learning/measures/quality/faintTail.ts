/**
 * Looks for errors far above the bulk. They may be too few to add to a sum, whose noise they would multiply, and still
 * decide a regression's R². A wild prediction shows in several histograms, so pooling those finds fainter tails.
 */

import { sumOf } from "#src/statistics/sumOf.ts";
import { squared } from "../arithmetic.ts";
import { placeAmong, SIZE_KNOTS } from "./knots.ts";
import type { NoisySums } from "./scoreHistogram.ts";

/** The knots, and the sizes halfway between them. */
const SIZES = SIZE_KNOTS.slice(1).flatMap((size) => (size < 1 ? [size, 1.5 * size] : size));

/**
 * Returns the size at which a tail shows most clearly, in widths of the label's bounds, or undefined if none does.
 * @param witnesses sets of noisy histograms. A tail's records would have about the same size in all of one set
 * @param minSquares a tail whose squared sizes add up to less is ignored
 * @param shows the standard deviations of noise by which a tail must show at each size that matters, from the nearest. The
 *   last holds for all further ones, which are less likely and give the noise more chances
 */
export function faintTail(
	witnesses: readonly (readonly NoisySums[])[],
	{ minSize, minSquares }: { readonly minSize: number; readonly minSquares: number },
	shows: readonly number[],
): number | undefined {
	let found: number | undefined;
	let [clearest, looks] = [0, 0];
	for (const size of SIZES.filter((one) => one >= minSize)) {
		const { count, deviation } = witnesses
			.map((set) => countAt(set, size))
			.reduce((a, b) => (a.count > b.count ? a : b));
		const [visible, harmful] = [deviation * (shows[looks] ?? shows.at(-1)!), minSquares / squared(size)];
		if (visible >= harmful) looks++;
		if (count > Math.max(visible, harmful) && count / deviation > clearest)
			[found, clearest] = [size, count / deviation];
	}
	return found;
}

/** Returns the least-squares estimate of the number of records of a size, and the standard deviation of its noise. */
function countAt(histograms: readonly NoisySums[], size: number): { count: number; deviation: number } {
	const { knot, share } = placeAmong(SIZE_KNOTS, size);
	const matched = ({ sums, noiseVariance }: NoisySums) =>
		((1 - share) * sums[knot]! + share * sums[knot + 1]!) / noiseVariance;
	const precision =
		(squared(1 - share) + squared(share)) * sumOf(histograms.map(({ noiseVariance }) => 1 / noiseVariance));
	return { count: sumOf(histograms.map(matched)) / precision, deviation: 1 / Math.sqrt(precision) };
}
