/** The AUC of one class against the rest, from two noisy histograms of its score over the same knots. */

import { inQuadrature, squared, sum } from "../arithmetic.ts";
import { type Estimated, estimated, reachAbove, reachBelow, Z_95 } from "../shares.ts";
import type { ScoreHistogram } from "./scoreHistogram.ts";

export type Pair = readonly [negatives: ScoreHistogram, positives: ScoreHistogram];

/**
 * Filters that cancel a histogram's smooth part. Records of one score leave an energy of at least `least`, which is the
 * case halfway between two knots. The first lets less noise through, and the second also cancels slopes.
 */
const PEAK_FILTERS = [
	{ taps: [1, 0, -1], least: 1 },
	{ taps: [-1, 1, 1, -1], least: 1.5 },
];

/** Returns the AUC with DeLong's sampling error, and the half width of its noise. */
export function areaOf([downs, ups]: Pair): Estimated & { readonly noiseReach: number } {
	const [negatives, positives] = [downs.total.value, ups.total.value];
	const [beaten, beating] = [downs.midRanks(), ups.midRanks().map((rank) => 1 - rank)];
	const pairsApart = (knots: number) => productAt(knots, ups.counts, downs.counts) / (positives * negatives);
	// Linear binning blurs a difference of two scores by a variance of step^2 / 3. This undoes it to second order.
	const value = ups.over(beaten) / positives + (pairsApart(1) - pairsApart(-1)) / 12;

	const spread = (own: ScoreHistogram, ranks: readonly number[]) => {
		const centred = ranks.map((rank) => rank - value);
		const records = squared(own.total.value);
		return {
			sampling: Math.max(0, own.over(centred.map(squared))) / records,
			noise: own.noiseIn(centred) / records,
		};
	};
	const [ofUps, ofDowns] = [spread(ups, beaten), spread(downs, beating)];
	const sampled = withVariance(value, ofUps.sampling + ofDowns.sampling, Math.min(positives, negatives));
	const noise = Z_95 * Math.sqrt(ofUps.noise + ofDowns.noise);

	return {
		value,
		noiseReach: noise,
		interval: [
			Math.min(value, sampled.value) - inQuadrature(reachBelow(sampled), noise),
			Math.max(value, sampled.value) + inQuadrature(reachAbove(sampled), noise),
		],
	};
}

/**
 * Returns how far the AUC may be off because the knots hide the order of close scores. Such a pair of a positive and a
 * negative counts as half right, so it errs by at most a half. Where the histograms are smooth, these errors cancel, so
 * only the pairs within a peak count.
 */
export function unresolvedArea([downs, ups]: Pair): number {
	const close = sum([-1, 0, 1].map((knots) => productAt(knots, ups.counts, downs.counts)));
	const inPeaks = PEAK_FILTERS.map(({ taps, least }) => {
		const [up, down] = [filtered(ups.counts, taps), filtered(downs.counts, taps)];
		// Peaks of the two outcomes that lie side by side can cancel at one offset.
		return inQuadrature(...[-2, -1, 0, 1, 2].map((knots) => productAt(knots, up, down))) / least;
	});
	return Math.max(0, Math.min(close, ...inPeaks)) / (2 * ups.total.value * downs.total.value);
}

/** Returns the sum of the products of each value of `one` with the value of `other` that lies this many knots lower. */
function productAt(knots: number, one: readonly number[], other: readonly number[]): number {
	return sum(one.map((value, knot) => value * (other[knot - knots] ?? 0)));
}

function filtered(counts: readonly number[], taps: readonly number[]): number[] {
	return Array.from({ length: counts.length + taps.length - 1 }, (_, knot) =>
		sum(taps.map((tap, back) => tap * (counts[knot - back] ?? 0))),
	);
}

/** Returns Wilson's interval for a mean in [0, 1] with this variance, which stays wide near 0 and 1. */
function withVariance(mean: number, variance: number, records: number): Estimated {
	const value = Math.min(1, Math.max(0, mean));
	const between = records * Math.max(0, value * (1 - value) - records * variance);
	return estimated({ yes: value * records, no: (1 - value) * records, between, noiseVariance: 0 })!;
}
