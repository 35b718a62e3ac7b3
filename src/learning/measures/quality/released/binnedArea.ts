/**
 * The AUC and the ROC curve as version 0.4.0 derives them, for jobs without an edition. Every participant certifies these
 * numbers, so they must not change. ../scoreArea.ts has the current method.
 */

import { inQuadrature, squared } from "../../arithmetic.ts";
import {
	type Estimated,
	estimated,
	ONE_SIDED,
	reachAbove,
	reachBelow,
	standsOut,
	Z_95,
} from "../../shares.ts";
import { boundUnresolvedPairs, productAt } from "../closeScores.ts";
import { type Pair, type Ranking, type ScoreCurves, traceRoc } from "../scoreCurves.ts";
import type { ScoreHistogram } from "../scoreHistogram.ts";

export function rankAsReleased({ occupied, whole }: ScoreCurves): Ranking | undefined {
	if (!occupied.every(({ total }) => standsOut(total.value, total.variance))) return undefined;

	const [negatives, positives] = occupied;
	const unresolved = boundUnresolvedPairs(positives.counts, negatives.counts);
	const found = {
		...areaOf(occupied),
		unresolved: unresolved / (2 * positives.total.value * negatives.total.value),
		roc: traceRoc(negatives.exceeding(), positives.exceeding()),
	};
	if (whole.some(({ total }) => total.value <= 0)) return { ...found, interval: [0, 1] };

	const overAll = areaOf(whole);
	const [low, high] = found.interval;
	return {
		...found,
		interval: [
			Math.min(low, overAll.value - ONE_SIDED * reachBelow(overAll)),
			Math.max(high, overAll.value + ONE_SIDED * reachAbove(overAll)),
		],
	};
}

/** Returns the AUC with DeLong's sampling error, and the half width of its noise. */
function areaOf([downs, ups]: Pair): Estimated & { readonly noiseReach: number } {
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

/** Returns Wilson's interval for a mean in [0, 1] with this variance, which stays wide near 0 and 1. */
function withVariance(mean: number, variance: number, records: number): Estimated {
	const value = Math.min(1, Math.max(0, mean));
	const between = records * Math.max(0, value * (1 - value) - records * variance);
	return estimated({ yes: value * records, no: (1 - value) * records, between, noiseVariance: 0 })!;
}
