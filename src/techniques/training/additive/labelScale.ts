/**
 * Finds the scale of a numeric label from a histogram of its distances from the median. The quantiles alone would miss it
 * where most labels are equal, as with costs that are usually zero.
 */

import { COUNT_UNIT, STATISTICS_NORM } from "../automatic/measuring.ts";
import { nameLabel, refuseConstant } from "../evaluation/constantLabel.ts";
import { KNOTS } from "../job/additiveChoice.ts";
import { type AdditiveState, type PhaseRules, pooledNoise } from "./additiveState.ts";
import { findLabelOuterShare } from "./quantiles.ts";
import type { Terms } from "./terms.ts";

/** Each bin reaches this many times less far than the one before. */
const RATIO = 3;
const BINS = 13;
/** A bin's typical distance over its largest. */
const TYPICAL = 0.5;
/** Noise lifts an empty bin above this many standard deviations with a probability of 3e-7. */
const THRESHOLD = 5;
/** A quantile is moved inward if the rows beyond it fall short of its level by this many standard deviations of the noise. */
const STRAY_DEVIATIONS = 3;
/** A normal distribution's outer quantiles lie about this many standard deviations apart. */
const SPREAD_IN_SCALES = 3.5;
/** Labels within this many scales of the median count as equal to it. */
const TIE = 0.1;
/** Labels from a continuous distribution put at most this share of the rows in one bin. */
const CONTINUOUS_SHARE = 2 / 3;
/** An outer quantile finds the labels that differ only if they are this many times the share beyond it. */
const FOUND_SHARES = 1.5;
/** From this bin on, equal distances are the error of the median, and not those of two values on either side of it. */
const FIRST_EQUAL_BIN = 6;

function medianOf({ quantiles }: AdditiveState): number {
	return quantiles[quantiles.length - KNOTS + (KNOTS >> 1)]!;
}

/** Returns each bin's largest distance, from the width of the bounds downward. */
function reachesOf({ label }: Terms): number[] {
	const reaches = [label!.largest - label!.least];
	while (reaches.length < BINS) reaches.push(reaches.at(-1)! / RATIO);
	return reaches;
}

/**
 * Returns the distance between the label's outer quantiles. Noise occasionally sends one of them far toward a loose bound,
 * which would inflate the scale and with it all later noise, so they are limited to the range that the histogram supports.
 */
function measureSpread(terms: Terms, state: AdditiveState): number {
	const [lowest, highest] = [state.quantiles.at(-KNOTS)!, state.quantiles.at(-1)!];
	if (state.sums === 0) return highest - lowest;

	const outerShare = findLabelOuterShare(terms, state.noise) * STATISTICS_NORM;
	let beyond = 0;
	for (const [bin, reach] of reachesOf(terms).entries()) {
		beyond += state.pooled[1 + bin]!;
		if (beyond + STRAY_DEVIATIONS * pooledNoise(state) * Math.sqrt(bin + 1) >= outerShare)
			return Math.min(highest, medianOf(state) + reach) - Math.max(lowest, medianOf(state) - reach);
	}
	return highest - lowest;
}

/**
 * The descent moves a prediction by a few scales at most. If most labels are equal, and neither a bin nor a quantile finds
 * the others, every prediction would be that label. The job then ends before it spends the rest of its budget.
 * @param seen the root of the mean squared distance, over the bins that stand out
 */
function isConstant(terms: Terms, state: AdditiveState, seen: number): boolean {
	const least = Math.max(
		STATISTICS_NORM * CONTINUOUS_SHARE + 2 * pooledNoise(state),
		STATISTICS_NORM * (1 - FOUND_SHARES * findLabelOuterShare(terms, state.noise)),
	);
	const equal = state.pooled.subarray(1, 1 + BINS).findIndex((share) => share > least);
	return equal >= FIRST_EQUAL_BIN && seen <= reachesOf(terms)[equal]!;
}

export const labelPhase: PhaseRules = {
	counts: true,
	length: () => 1 + BINS,

	writer({ terms, state }) {
		const [center, reaches] = [medianOf(state), reachesOf(terms)];
		return (row, into) => {
			const distance = Math.abs(row.label - center);
			let bin = 0;
			for (let next = 1; next < BINS; next++) bin += distance <= reaches[next]! ? 1 : 0;
			into[0] = COUNT_UNIT;
			into[1 + bin] = STATISTICS_NORM;
		};
	},

	end(terms, state, spec) {
		if (terms.label === undefined) return {};

		const { pooled } = state;
		const reaches = reachesOf(terms);
		let squares = 0;
		for (const [bin, reach] of reaches.entries()) {
			const share = pooled[1 + bin] ?? 0;
			if (share > THRESHOLD * pooledNoise(state))
				squares += (share / STATISTICS_NORM) * TYPICAL * TYPICAL * reach * reach;
		}

		// In a small table, no bin may stand out, and noise may make the quantiles coincide.
		const pairs = reaches.map((_, bin) => (pooled[1 + bin] ?? 0) + (pooled[2 + bin] ?? 0));
		const ofFullest =
			terms.cells === 0 || state.sums === 0
				? 0
				: (TYPICAL * reaches[pairs.indexOf(Math.max(...pairs))]!) / Math.sqrt(RATIO);

		const ofQuantiles = measureSpread(terms, state) / SPREAD_IN_SCALES;
		const scale = Math.max(Math.sqrt(squares), ofQuantiles, ofFullest, reaches.at(-1)!);
		if (scale <= reaches[FIRST_EQUAL_BIN]! && isConstant(terms, state, Math.sqrt(squares)))
			throw refuseConstant(nameLabel(spec.data.description));

		const tied = reaches.reduce(
			(sum, reach, bin) => sum + (reach <= TIE * scale ? (pooled[1 + bin] ?? 0) : 0),
			0,
		);
		return { label: { center: medianOf(state), scale, tiedShare: tied / STATISTICS_NORM } };
	},
};
