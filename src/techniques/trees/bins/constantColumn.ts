/**
 * Detects columns whose noisy measurements are consistent with a single value. Noise leaves a few percent of
 * such a column in empty bins. Their scores are pure noise too, and the product of the two would look like
 * feature importance.
 */

import { sumOf } from "#src/statistics/sumOf.ts";
import type { Probe } from "../state/treeState.ts";

/** The share outside the most frequent bin is attributed to noise up to this many standard deviations. */
const DOUBT = 2.5;
/**
 * A column with more than this share outside its most frequent bin never counts as constant, however large
 * the noise.
 */
const MAX_OUTSIDE = 0.12;

/**
 * Puts all records in one bin if noise explains the measured share outside it. Otherwise returns the shares
 * unchanged.
 */
function concentrated(
	shares: readonly number[],
	bin: number,
	outside: number,
	noise: number,
): readonly number[] {
	const isConstant = noise > 0 && outside <= Math.min(MAX_OUTSIDE, DOUBT * noise);
	return isConstant ? shares.map((_, other) => Number(other === bin)) : shares;
}

function mostFrequent(shares: readonly number[]): number {
	return shares.indexOf(Math.max(...shares));
}

/**
 * Returns the shares of a column's categories.
 * @param counts the noisy counts from which the shares were estimated
 * @param noise the standard deviation of one measured share
 */
export function categoryShares(
	shares: readonly number[],
	counts: readonly number[],
	noise: number,
): readonly number[] {
	const bin = mostFrequent(shares);
	return concentrated(shares, bin, 1 - counts[bin]! / sumOf(counts), noise);
}

/**
 * The shares of the bins between ascending edges. All probes on one side of the most frequent bin measure the same share
 * if the column is constant, so their mean is far sharper than the fitted distribution.
 * @param noise standard deviation of one probe
 */
export function orderedShares(
	shares: readonly number[],
	edges: readonly number[],
	probes: readonly Probe[],
	noise: number,
): readonly number[] {
	const bin = mostFrequent(shares);
	if (shares[bin]! <= 0.5) return shares;
	const sides = [
		probes.filter(([code]) => code <= (edges[bin - 1] ?? -Infinity)).map(([, below]) => below),
		probes.filter(([code]) => code >= (edges[bin] ?? Infinity)).map(([, below]) => 1 - below),
	].filter((side) => side.length > 0);
	const outside = sumOf(sides.map((side) => sumOf(side) / side.length));
	return concentrated(shares, bin, outside, noise * Math.sqrt(sumOf(sides.map(({ length }) => 1 / length))));
}
