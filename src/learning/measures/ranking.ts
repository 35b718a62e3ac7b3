/** The area under the ROC curve: the probability that a positive record outscores a negative one. Ties count half. */

import { sumOf } from "../../statistics/sumOf.ts";
import { type Predictions, probabilityOf } from "./predictions.ts";
import {
	type Estimated,
	estimated,
	meanOverClasses,
	reachAbove,
	reachBelow,
	standsOut,
	withinUnit,
	Z_95,
} from "./shares.ts";

/** Counts of records by ascending bins of their score, each with independent noise. */
export interface ScoreHistogram {
	readonly counts: readonly number[];
	readonly noiseVariance: number;
}

/** Returns the classes that are scored one-vs-rest. */
export function rankedClasses(classes: number): number[] {
	return classes === 2 ? [1] : [...Array(classes).keys()];
}

/** Half of the bins are within this many log-odds of a uniform guess. */
const MIDDLE_LOG_ODDS = 1.5;

/** Returns a score's bin. Bins are narrowest around chance level, 1 / classes, where the classes overlap. */
export function scoreBin(probability: number, classes: number, bins: number): number {
	const logOdds = Math.log(((classes - 1) * probability) / (1 - probability));
	const place = Math.sign(logOdds) * (1 - MIDDLE_LOG_ODDS / (Math.abs(logOdds) + MIDDLE_LOG_ODDS));
	return Math.min(bins - 1, Math.floor((bins * (1 + place)) / 2));
}

/**
 * For each ranked class, counts its records, the others, and the pairs of both in which its own record scores higher.
 * Private tuning adds noise to these counts, so their sensitivity must not depend on bins.
 */
export function rankedPairs(
	predictions: Predictions,
): Record<"ordered" | "positives" | "negatives", number>[] {
	const { classes, labels } = predictions;
	return rankedClasses(classes).map((label) => {
		const scores = new Float64Array(labels.length);
		let [front, back] = [0, labels.length];
		for (let row = 0; row < labels.length; row++) {
			scores[labels[row] === label ? front++ : --back] = probabilityOf(predictions, row, label);
		}
		const [positives, negatives] = [scores.subarray(0, front).sort(), scores.subarray(front).sort()];
		let [below, atMost, pairs] = [0, 0, 0];
		for (const score of positives) {
			while (below < negatives.length && negatives[below]! < score) below++;
			while (atMost < negatives.length && negatives[atMost]! <= score) atMost++;
			pairs += (below + atMost) / 2;
		}
		return { ordered: pairs, positives: positives.length, negatives: negatives.length };
	});
}

/**
 * For any score distribution, the variance of an AUC is at most that of a proportion over the rarer class's
 * records (van Dantzig).
 */
function sampled(area: number, rarer: number): Estimated {
	return estimated({ yes: area * rarer, no: (1 - area) * rarer, between: 0, noiseVariance: 0 })!;
}

/**
 * Returns the mean AUC over classes from histograms. The interval covers sampling error, noise (to first
 * order), and every possible order of the records within a bin.
 */
export function binnedAuc(
	classes: readonly (readonly [positives: ScoreHistogram, negatives: ScoreHistogram])[],
): Estimated | undefined {
	const areas = classes.map(([positives, negatives]) => binnedArea(positives, negatives));
	const mean = meanOverClasses(
		areas,
		classes.some(([{ noiseVariance }]) => noiseVariance > 0),
	);
	if (mean === undefined) return undefined;
	// Unlike random error, binning error does not average out.
	const hidden = sumOf(areas.map((area) => area?.tied ?? 0)) / areas.filter(Boolean).length / 2;
	return withinUnit(mean.value, mean.interval[0] - hidden, mean.interval[1] + hidden);
}

/** @returns the area, and in `tied` the fraction of pairs that fall in the same bin */
function binnedArea(
	positives: ScoreHistogram,
	negatives: ScoreHistogram,
): (Estimated & { readonly tied: number }) | undefined {
	const [ups, downs] = [distributionOf(positives), distributionOf(negatives)];
	if (ups === undefined || downs === undefined) return undefined;
	const area = sumOf(ups.shares.map((share, bin) => share * downs.midRanks[bin]!));
	const noise =
		Z_95 *
		Math.sqrt(
			ups.noiseVariance * sumOf(downs.midRanks.map((rank) => (rank - area) ** 2)) +
				downs.noiseVariance * sumOf(ups.midRanks.map((rank) => (1 - rank - area) ** 2)),
		);
	const sampling = sampled(Math.max(0, Math.min(1, area)), Math.min(ups.records, downs.records));
	const { value } = sampling;
	return {
		// Clamping here would bias the mean over classes.
		value: area,
		interval: [
			Math.min(area, value) - Math.hypot(reachBelow(sampling), noise),
			Math.max(area, value) + Math.hypot(reachAbove(sampling), noise),
		],
		tied: Math.max(0, sumOf(ups.shares.map((share, bin) => share * downs.shares[bin]!))),
	};
}

function distributionOf({ counts, noiseVariance }: ScoreHistogram) {
	const records = sumOf(counts);
	if (!standsOut(records, counts.length * noiseVariance)) return undefined;
	const shares = counts.map((count) => count / records);
	let upTo = 0;
	const midRanks = shares.map((share) => {
		upTo += share;
		return upTo - share / 2;
	});
	return { records, shares, midRanks, noiseVariance: noiseVariance / records ** 2 };
}
