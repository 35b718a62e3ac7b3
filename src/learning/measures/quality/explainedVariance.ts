/**
 * Estimates R². With E the sum of squared errors and G the squared error that the model saves over the mean label,
 * R² = G / (G + E). Noise in G matters little to a strong model, and noise in E little to a weak one.
 */
import { clamp } from "#src/statistics/clamp.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { inQuadrature, squared } from "../arithmetic.ts";
import { type Estimated, standsOut, Z_95 } from "../shares.ts";
import { findIntervalEnd } from "./intervalEnd.ts";
import type { Noisy } from "./scoreHistogram.ts";
import {
	addSums,
	findReaches,
	findSamplingVariance,
	type Sides,
	type SizeSum,
	type SizeSums,
	subtractSums,
} from "./sizeSums.ts";

/** A sum of squares below this many squared widths for each record is the rounding error of constant labels. */
const NO_VARIANCE = 1e-12;
/** Without noise, an unseen tail raises both G and E, which mostly cancels in R². This share of each counts. */
const EXACT_TAIL_SHARE = 0.4;
/** The search for the lower end of R²'s interval ends this many times the distance from 1 below the estimate. */
const MAX_R2_REACH = 100;

/** Converts the gain over the centre to G. The mean label beats the centre by n times their squared distance. */
export function gainOverMean(overCentre: SizeSum, offset: SizeSum, records: Noisy): SizeSum {
	const distance = offset.value / records.value;
	return subtractSums(overCentre, {
		value: records.value * squared(distance),
		noiseVariance:
			4 * squared(distance) * offset.noiseVariance + squared(squared(distance)) * records.variance,
		squares: 0,
		tailBelow: 0,
		tailAbove: 0,
	});
}

/**
 * Returns the sampling covariance of G and E if it is negative, as for an overconfident model, whose large errors are
 * losses. A record's terms add up to its label's squared distance. A positive covariance is left out, which is cautious.
 */
export function findOpposedSampling(
	gained: SizeSum,
	lost: SizeSum,
	labels: Sides<SizeSums>,
	records: number,
): number {
	const [ofGains, ofErrors, ofLabels] = [gained, lost, addSums(labels[0].second, labels[1].second)].map(
		(terms) => findSamplingVariance(terms, records),
	) as [number, number, number];
	return clamp((ofLabels - ofGains - ofErrors) / 2, -Math.sqrt(ofGains * ofErrors), 0);
}

/** Returns all r for which the interval of (1 - r) G - r E includes 0, as in Fieller's method. */
export function estimateR2(
	gained: SizeSum,
	lost: SizeSum,
	covariance: number,
	records: Noisy,
): Estimated | undefined {
	const total = gained.value + lost.value;
	const isExact = records.variance === 0;
	const variance = sumOf(
		[gained, lost].map((one) => one.noiseVariance + findSamplingVariance(one, records.value)),
	);
	// A total that only just clears its noise has often done so by luck, and the intervals of such runs miss.
	if (total <= NO_VARIANCE * records.value || !(isExact || standsOut(total, variance))) return undefined;

	const value = Math.min(1, gained.value / total);
	const findSides = (terms: SizeSum) =>
		findReaches(
			{
				...terms,
				tailBelow: EXACT_TAIL_SHARE * terms.tailBelow,
				tailAbove: EXACT_TAIL_SHARE * terms.tailAbove,
			},
			records.value,
		);
	const [ofGained, ofLost] = [findSides(gained), findSides(lost)];
	const findReach = (r2: number, side: 0 | 1) => {
		const apart = inQuadrature((1 - r2) * ofGained[side], r2 * ofLost[r2 > 0 ? 1 - side : side]!);
		return Math.sqrt(Math.max(0, squared(apart) - 2 * r2 * (1 - r2) * squared(Z_95) * covariance));
	};
	const isPlausible = (r2: number) => Math.abs(value - r2) * total <= findReach(r2, r2 < value ? 0 : 1);

	const limit = value - MAX_R2_REACH * Math.max(1, 1 - value);
	const [low, high] = [findIntervalEnd(value, limit, isPlausible), findIntervalEnd(value, 1, isPlausible)];
	if (low > limit) return { value, interval: [low, high] };
	// The exact value of the test set is still of use, so it gets the delta method's bound.
	return isExact ? { value, interval: [value - findReach(value, 0) / total, high] } : undefined;
}
