/**
 * Estimates the AUC of one class against the rest, from two noisy histograms of its score.
 *
 * The AUC is the mean rank of the positives among the negatives, and so one weighted sum over the histogram of the rarer
 * outcome (rankWeights.ts). The noise in such a sum grows with the roughness of its weights, so the ranks are smoothed. The
 * interval is Fieller's (1954): it holds every AUC that lies within 1.96 standard deviations of the estimate, where the
 * weights and the deviation are those for that AUC.
 */
import { GAIN } from "#src/privacy/kernel/cells.ts";
import { clamp } from "#src/statistics/clamp.ts";
import { dot, squared } from "../arithmetic.ts";
import { Z_95 } from "../shares.ts";
import { boundUnresolvedPairs, productAt } from "./closeScores.ts";
import { findOutermostEnd } from "./intervalEnd.ts";
import { SCORE_KNOTS } from "./knots.ts";
import { chooseRankWeights, toMidRanks, toShares } from "./rankWeights.ts";
import { type Ranking, type ScoreCurves, traceRoc } from "./scoreCurves.ts";
import type { Measurement, ScoreHistogram } from "./scoreHistogram.ts";

/** The records of one outcome. All arrays follow {@link SCORE_KNOTS}. */
interface Outcome {
	readonly histogram: ScoreHistogram;
	readonly records: number;
	readonly noiseVariance: number;
	/** The smoothed share of the records below each knot, followed by 1. */
	readonly cumulative: readonly number[];
	readonly shares: readonly number[];
	readonly midRanks: readonly number[];
	readonly measurements: readonly Measurement[];
}

/** Smoothing moves a cumulative share by at most this many standard deviations of its noise. */
const SMOOTHING_DEVIATIONS = 1.5;
const SMOOTHING_SWEEPS = 100;
/** The variance of a record's rank, as a share of AUC (1 - AUC). It is about a third for smooth scores, and at most 1. */
const USUAL_DISPERSION = { mean: 0.4, deviation: 0.15 };
/** The weights depend on the estimate. It moves by these shares of its remaining error, so that it does not oscillate. */
const ESTIMATE_PASSES = [0.6, 0.6, 0.6, 1];
/** The weights are chosen to tell an AUC from one that is at least this far away. */
const RIVAL_DISTANCE = 0.15;
/**
 * An outcome's count must exceed this many standard deviations of its noise. With waves, the interval does not rely on a
 * precise count.
 */
const MIN_COUNT_DEVIATIONS = { withWaves: 1.5, without: 3 };
/** With fewer records, in standard deviations of the noise in a sum, even the ranks of the common outcome are unknown. */
const MIN_TOTAL_DEVIATIONS = 25;
/** With this many standard deviations of noise in its count, an outcome needs no smoothing and no special weights. */
const PRECISE_COUNT_DEVIATIONS = 300;

/** Returns undefined if the class or the rest has too few records for the noise. */
export function estimateRanking(curves: ScoreCurves): Ranking | undefined {
	const deviations = MIN_COUNT_DEVIATIONS[curves.waves[0].length > 0 ? "withWaves" : "without"];
	if (curves.occupied.some(({ total }) => total.value <= deviations * Math.sqrt(total.variance)))
		return undefined;

	const [negatives, positives] = [describeOutcome(curves, 0), describeOutcome(curves, 1)];
	if (negatives.records + positives.records <= MIN_TOTAL_DEVIATIONS * Math.sqrt(positives.noiseVariance))
		return undefined;

	const isMirrored = positives.records > negatives.records;
	const { value, interval, noiseReach } = isMirrored
		? estimateMeanRank(negatives, positives)
		: estimateMeanRank(positives, negatives);

	const exceeding = ({ cumulative }: Outcome) => cumulative.map((share) => 1 - share).reverse();
	return {
		value: isMirrored ? 1 - value : value,
		interval: isMirrored ? [1 - interval[1], 1 - interval[0]] : interval,
		noiseReach,
		unresolved: boundUnresolvedPairs(findPeaks(positives), findPeaks(negatives)) / 2,
		roc: traceRoc(exceeding(negatives), exceeding(positives)),
	};
}

/** Returns the probability that a record of `rare` outscores one of `common`. */
function estimateMeanRank(rare: Outcome, common: Outcome): Omit<Ranking, "unresolved" | "roc"> {
	const beating = rare.midRanks.map((rank) => 1 - rank);
	const smoothed = dot(rare.shares, common.midRanks);
	// Linear binning blurs a difference of two scores by a variance of step^2 / 3. This undoes it to second order.
	const unblurring =
		(productAt(1, rare.shares, common.shares) - productAt(-1, rare.shares, common.shares)) / 12;
	const unsmoothing = weighAround(common, beating, smoothed);

	const measureNear = (area: number, rival: number) => {
		const { weights, biasVariance } = isPrecise(rare)
			? { weights: common.midRanks, biasVariance: 0 }
			: chooseRankWeights({ ...rare, others: common.cumulative }, area, rival);
		const mean = weighAround(rare, weights, area);
		return {
			excess: mean.excess + unsmoothing.excess + unblurring,
			noise: mean.noise + unsmoothing.noise,
			biasVariance,
		};
	};
	const findRival = (area: number) => (area > 0.5 ? area - RIVAL_DISTANCE : area + RIVAL_DISTANCE);
	let value = smoothed;
	for (const damping of ESTIMATE_PASSES) {
		const near = clamp(value, 0, 1);
		value = near + damping * measureNear(near, findRival(near)).excess;
	}

	const centre = clamp(value, 0, 1);
	const sampling =
		findSamplingFactor(rare, common.midRanks, centre) + findSamplingFactor(common, beating, centre);
	const overshoot = value - centre;
	// Each AUC has its own weights. If the noise hides where the records lie, a near one can be rejected and the true one not.
	const isPlausible = (area: number) => {
		const rival =
			area < centre ? Math.max(centre, area + RIVAL_DISTANCE) : Math.min(centre, area - RIVAL_DISTANCE);
		const { excess, noise, biasVariance } = measureNear(area, rival);
		return (
			squared(excess - overshoot) <= squared(Z_95) * (noise + biasVariance + sampling * area * (1 - area))
		);
	};
	return {
		value,
		interval: [
			Math.min(value, findOutermostEnd(centre, 0, isPlausible)),
			Math.max(value, findOutermostEnd(centre, 1, isPlausible)),
		],
		noiseReach: Z_95 * Math.sqrt(measureNear(centre, findRival(centre)).noise),
	};
}

/** Returns the shares in which to look for peaks. Smoothing lowers them, and noise adds false ones. */
function findPeaks(outcome: Outcome): readonly number[] {
	return isPrecise(outcome)
		? outcome.histogram.counts.map((count) => count / outcome.records)
		: outcome.shares;
}

function isPrecise({ records, noiseVariance }: Outcome): boolean {
	return records > PRECISE_COUNT_DEVIATIONS * Math.sqrt(noiseVariance);
}

/** @param side 0 for the negatives, 1 for the positives */
function describeOutcome(
	{ histograms, totals, waves, range, occupied, whole }: ScoreCurves,
	side: 0 | 1,
): Outcome {
	const { noiseVariance } = histograms[side];
	const cumulative = [
		...Array<number>(range[0]).fill(0),
		...smoothCumulative(occupied[side], noiseVariance),
		...Array<number>(SCORE_KNOTS.length - range[1]).fill(1),
	];
	return {
		histogram: whole[side],
		records: occupied[side].total.value,
		noiseVariance,
		cumulative,
		shares: toShares(cumulative),
		midRanks: toMidRanks(cumulative),
		measurements: [{ ...totals[side], terms: SCORE_KNOTS.map(() => 1) }, ...waves[side]],
	};
}

/**
 * Returns the straightest cumulative distribution that the noise allows, the taut string of Davies and Kovac (2001). It
 * keeps every peak that stands out from the noise.
 */
function smoothCumulative({ counts, total }: ScoreHistogram, noiseVariance: number): number[] {
	const measured = [0];
	for (const count of counts) measured.push(measured.at(-1)! + count / total.value);
	if (noiseVariance === 0) return measured;

	const slack = (SMOOTHING_DEVIATIONS * Math.sqrt(noiseVariance)) / GAIN / total.value;
	const smooth = measured.map((share) => clamp(share, 0, 1));
	for (let sweep = 0; sweep < SMOOTHING_SWEEPS; sweep++)
		for (let knot = 1; knot < counts.length; knot++) {
			const between = (smooth[knot - 1]! + smooth[knot + 1]!) / 2;
			smooth[knot] = clamp(clamp(between, measured[knot]! - slack, measured[knot]! + slack), 0, 1);
		}
	return smooth;
}

/** Returns how far the records' mean weight exceeds `mean`, and the variance of the noise in that. */
function weighAround({ histogram, records }: Outcome, weights: readonly number[], mean: number) {
	const centred = weights.map((weight) => weight - mean);
	return { excess: histogram.over(centred) / records, noise: histogram.noiseIn(centred) / squared(records) };
}

/**
 * Returns the outcome's part of DeLong's variance, divided by AUC (1 - AUC). The measured dispersion of the ranks is
 * combined with the usual one, each weighted by its precision.
 */
function findSamplingFactor(outcome: Outcome, ranks: readonly number[], area: number): number {
	const { records } = outcome;
	const largest = area * (1 - area);
	if (largest === 0) return 1 / records;

	const dispersions = ranks.map((rank) => squared(rank - area) / largest);
	const { excess, noise } = weighAround(outcome, dispersions, USUAL_DISPERSION.mean);
	const weight = squared(USUAL_DISPERSION.deviation) / (squared(USUAL_DISPERSION.deviation) + noise);
	const dispersion = clamp(USUAL_DISPERSION.mean + weight * excess, 0, 1);
	// One more record at the extremes, because a few ranks may agree by chance.
	return (records * dispersion + 1) / (records + 1) / records;
}
