/**
 * Looks for records far above the bulk of a histogram of sizes. They may be too few to add to a sum, whose noise they would
 * multiply, and still decide a regression's R². A record shows in several histograms, so pooling those finds fainter tails.
 */

import { squared, sum } from "../arithmetic.ts";
import { Z_95 } from "../shares.ts";
import { SIZE_KNOTS } from "./knots.ts";
import type { NoisySums } from "./scoreHistogram.ts";

/** Upper bounds on the sums of a tail's sizes and of their squares, in widths of the label's bounds. */
export interface Tail {
	readonly sizes: number;
	readonly squares: number;
}

/**
 * The standard deviations of noise by which a tail must show. Far from the bulk, records are less likely and a false tail
 * costs more. Noise alone passes about 3 times in 100.
 */
const SHOWS = { near: 2.5, far: 3.3 };
const NEAR_KNOTS = 3;

/**
 * Returns the tail that likely lies at or above a knot. Its sums are 0 if none shows.
 * @param witnesses histograms in which each of the tail's records would have about the same size
 */
export function faintTail(witnesses: readonly NoisySums[], firstKnot: number): Tail {
	if (witnesses.some(({ noiseVariance }) => noiseVariance === 0)) return { sizes: 0, squares: 0 };
	const variance = 1 / sum(witnesses.map(({ noiseVariance }) => 1 / noiseVariance));
	const deviation = Math.sqrt(variance);
	const knots = SIZE_KNOTS.slice(firstKnot);
	const counts = knots.map(
		(_, i) =>
			variance * sum(witnesses.map(({ sums, noiseVariance }) => sums[firstKnot + i]! / noiseVariance)),
	);

	// Records between two knots are split between them.
	const last = counts.findLastIndex((count, i) => {
		const withBelow = i > 0 && count > deviation ? (count + counts[i - 1]!) / Math.SQRT2 : 0;
		return Math.max(count, withBelow) > (i < NEAR_KNOTS ? SHOWS.near : SHOWS.far) * deviation;
	});
	const most = counts.slice(0, last + 1).map((count) => Math.max(0, count + Z_95 * deviation));
	return {
		sizes: sum(most.map((count, i) => count * knots[i]!)),
		squares: sum(most.map((count, i) => count * squared(knots[i]!))),
	};
}
