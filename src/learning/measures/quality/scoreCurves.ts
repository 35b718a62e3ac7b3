/** The calibration and the log loss of one class against the rest, from two noisy histograms of its score. */

import { sumOf } from "#src/statistics/sumOf.ts";
import { logOf, squared } from "../arithmetic.ts";
import { type Estimated, estimated, ONE_SIDED, withinUnit, Z_95 } from "../shares.ts";
import { SCORE_KNOTS, SCORE_STEP } from "./knots.ts";
import { LOSS_BOUND } from "./qualityTally.ts";
import { type Measurement, type Noisy, type NoisySums, ScoreHistogram } from "./scoreHistogram.ts";

export type Pair = readonly [negatives: ScoreHistogram, positives: ScoreHistogram];

export type Waves = readonly [negatives: readonly Measurement[], positives: readonly Measurement[]];

/** The AUC of one class. The value is not clamped, which would bias a mean over classes. */
export interface Ranking extends Estimated {
	/** The half width of the part of the interval that is due to noise. */
	readonly noiseReach: number;
	/** A possible bias in either direction, which the interval does not include. */
	readonly unresolved: number;
	/** The true-positive rates at {@link ROC_RATES}, which noise may move out of order. */
	readonly roc: readonly number[];
}

export interface CalibrationPoint {
	readonly predicted: number;
	readonly observed: Estimated;
}

/** The false-positive rates at which the ROC curve is given. It also passes through (0, 0) and (1, 1). */
export const ROC_RATES = [0.01, 0.02, 0.05, 0.1, 0.15, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8, 0.9] as const;
export const MAX_CALIBRATION_POINTS = 10;
const MIN_CALIBRATION_POINTS = 3;
/** Tails are counted with a ramp of this many knots, which needs less noise than a step. */
const RAMP_KNOTS = 6;
const MARGIN = 0.25;
/** In standard deviations of the noise. A false group only adds some noise, so its test is lenient. */
const BULK_SHOWS = 3;
const GROUP_SHOWS = 2;

/** The fewest records of the rarer outcome that a point of the calibration curve expects, plus this many deviations of noise. */
const MIN_EXPECTED = { records: 8, deviations: 5 };

export class ScoreCurves {
	/** The histograms as they were released, and their totals. */
	readonly histograms: readonly [NoisySums, NoisySums];
	readonly totals: readonly [Noisy, Noisy];
	readonly waves: Waves;
	/** The knots that hold records. */
	readonly range: readonly [first: number, end: number];
	readonly #knots: readonly number[];
	readonly #negatives: ScoreHistogram;
	readonly #positives: ScoreHistogram;
	/** Both histograms over all knots. They have more noise, but also hold the small groups that do not stand out. */
	readonly whole: Pair;
	/** The standard deviation of the noise in a released sum of the class's own records. */
	readonly #deviation: number;

	/**
	 * @param histograms of the other records and of the class's own, over {@link SCORE_KNOTS}
	 * @param totals of both, with noise that is independent of the histograms'
	 * @param waves further measurements of both, also with independent noise
	 */
	constructor(
		histograms: readonly [NoisySums, NoisySums],
		totals: readonly [Noisy, Noisy],
		waves: Waves = [[], []],
	) {
		const range = occupiedKnots(histograms);
		this.histograms = histograms;
		this.totals = totals;
		this.waves = waves;
		this.range = range;
		this.#knots = SCORE_KNOTS.slice(...range);
		this.#negatives = new ScoreHistogram(histograms[0], range, totals[0], waves[0]);
		this.#positives = new ScoreHistogram(histograms[1], range, totals[1], waves[1]);
		const whole = (side: 0 | 1) =>
			new ScoreHistogram(histograms[side], [0, SCORE_KNOTS.length], totals[side], waves[side]);
		this.whole = [whole(0), whole(1)];
		this.#deviation = Math.sqrt(histograms[1].noiseVariance);
	}

	/** Both histograms over {@link range}. */
	get occupied(): Pair {
		return [this.#negatives, this.#positives];
	}

	/** The share of the records that are of the class. */
	rate(): Estimated | undefined {
		const [no, yes] = [this.#negatives.total, this.#positives.total];
		const noiseVariance = Math.max(no.variance, yes.variance);
		return estimated({ yes: yes.value, no: no.value, between: 0, noiseVariance });
	}

	/** A small group at high risk can carry much of a small mean, so the interval is that of all knots. */
	meanScore(): Estimated {
		const occupied = meanOver(this.occupied, this.#knots, this.#knots);
		const { value, reach } = meanOver(this.whole, SCORE_KNOTS, SCORE_KNOTS);
		const best = Math.abs(occupied.value - value) < reach / 2 ? occupied.value : value;
		return withinUnit(best, value - reach, value + reach);
	}

	/** The log loss, at most {@link LOSS_BOUND} for a record. It is convex, so the knots overstate it by the Brier score times step^2 / 12 on average. */
	logLoss(): Estimated {
		const loss = (own: number) => (own > 0 ? Math.min(LOSS_BOUND, -logOf(own)) : LOSS_BOUND);
		const excess = (own: number) =>
			loss(own) < LOSS_BOUND ? (squared(SCORE_STEP) / 12) * squared(1 - own) : 0;
		const byLabel = (pair: Pair, knots: readonly number[], term: (own: number) => number) =>
			meanOver(
				pair,
				knots.map((score) => term(1 - score)),
				knots.map(term),
			);
		const corrected = (own: number) => loss(own) - excess(own);
		const { occupied } = this;
		const { value, reach } = byLabel(occupied, this.#knots, corrected);
		const binning = Math.abs(byLabel(occupied, this.#knots, excess).value);

		// A few confident errors can raise the loss by much, but as many other records can hardly lower it.
		const whole = byLabel(this.whole, SCORE_KNOTS, corrected);
		const high = Math.max(Math.max(0, value) + reach, whole.value + ONE_SIDED * whole.reach);
		return { value, interval: [Math.max(0, value - reach - binning), high + binning] };
	}

	/**
	 * The observed rate against the mean score, around evenly spaced quantiles of the score. A record counts for the two
	 * nearest points in proportion, which needs less noise than sharp groups would.
	 */
	calibration(): CalibrationPoint[] {
		const [no, yes] = [this.#negatives, this.#positives];
		const centres = this.#centres();
		return centres.flatMap((_, point) => {
			const weights = this.#knots.map((_, knot) => weightAt(centres, point, knot));
			const noiseVariance = Math.max(yes.noiseIn(weights), no.noiseIn(weights));
			const observed = estimated({ yes: yes.over(weights), no: no.over(weights), between: 0, noiseVariance });
			const scores = weights.map((weight, knot) => weight * this.#knots[knot]!);
			const predicted = (yes.over(scores) + no.over(scores)) / (yes.over(weights) + no.over(weights));
			return observed === undefined ? [] : [{ predicted: Math.min(1, Math.max(0, predicted)), observed }];
		});
	}

	/**
	 * Returns the knots of the calibration curve's points. Each point gets an equal share of the rarer outcome as the model
	 * expects it, so a rare class has its points among the high scores.
	 */
	#centres(): number[] {
		const expected = this.#counts().map(
			(count, knot) => count * this.#knots[knot]! * (1 - this.#knots[knot]!),
		);
		const wanted = MIN_EXPECTED.records + MIN_EXPECTED.deviations * this.#deviation;
		const points = Math.max(
			MIN_CALIBRATION_POINTS,
			Math.min(MAX_CALIBRATION_POINTS, Math.floor(sumOf(expected) / wanted)),
		);
		const upTo = expected.map((_, knot) => sumOf(expected.slice(0, knot + 1)));
		const quantile = (share: number) => upTo.findIndex((value) => value >= share * upTo.at(-1)!);
		return [...new Set(Array.from({ length: points }, (_, point) => quantile((point + 0.5) / points)))].sort(
			(a, b) => a - b,
		);
	}

	#counts(): number[] {
		return this.#positives.counts.map((count, knot) => count + this.#negatives.counts[knot]!);
	}
}

/** Returns the mean of a function of the knot and the label, and the half width of its 95% interval. */
function meanOver(
	[negatives, positives]: Pair,
	ofNegatives: readonly number[],
	ofPositives: readonly number[],
): { value: number; reach: number } {
	const records = negatives.total.value + positives.total.value;
	const value = (negatives.over(ofNegatives) + positives.over(ofPositives)) / records;
	const variance = (own: ScoreHistogram, terms: readonly number[]) => {
		const centred = terms.map((term) => term - value);
		return Math.max(0, own.over(centred.map(squared))) + own.noiseIn(centred);
	};
	const total = variance(negatives, ofNegatives) + variance(positives, ofPositives);
	return { value, reach: (Z_95 * Math.sqrt(total)) / records };
}

/**
 * Returns the true-positive rates at {@link ROC_RATES}.
 * @param falseRates the shares of the negatives at or above each knot, from the highest knot down
 * @param trueRates the same for the positives
 */
export function traceRoc(falseRates: readonly number[], trueRates: readonly number[]): number[] {
	const ordered = [0, ...rising(falseRates.slice(1, -1)), 1];
	return ROC_RATES.map((rate) => {
		const next = ordered.findIndex((one) => one >= rate);
		const share = (rate - ordered[next - 1]!) / (ordered[next]! - ordered[next - 1]!);
		return trueRates[next - 1]! + share * (trueRates[next]! - trueRates[next - 1]!);
	});
}

/** Returns shares in [0, 1], halfway between the lowest rising curve above the given one and the highest below it. */
export function rising(shares: readonly number[]): number[] {
	return shares
		.map((_, i) => (Math.max(...shares.slice(0, i + 1)) + Math.min(...shares.slice(i))) / 2)
		.map((share) => Math.min(1, Math.max(0, share)));
}

/** Returns a knot's weight in a point: 1 at its centre or beyond the last centre, and 0 from its neighbors' centres on. */
function weightAt(centres: readonly number[], point: number, knot: number): number {
	const centre = centres[point]!;
	const neighbor = centres[knot < centre ? point - 1 : point + 1];
	return neighbor === undefined ? 1 : Math.max(0, (neighbor - knot) / (neighbor - centre));
}

/**
 * Returns the range of knots that hold records. The others would add only noise. It reaches beyond the knots where the
 * records begin to stand out from the noise, by {@link MARGIN} of their distance. It reaches to the end if the pooled count
 * beyond that shows a small group. A smaller group is dropped, so intervals must also consult all knots.
 */
function occupiedKnots(histograms: readonly [NoisySums, NoisySums]): [first: number, end: number] {
	const { length } = SCORE_KNOTS;
	const whole = histograms.map((released) => new ScoreHistogram(released, [0, length]));
	const holdsRecords = (within: (other: number) => number, deviations: number) => {
		const terms = SCORE_KNOTS.map((_, other) => Math.max(0, Math.min(1, within(other) / RAMP_KNOTS)));
		return whole.some((one) => {
			const count = one.over(terms);
			// The noise costs most of the time, and is needed only for a positive count.
			return count > 0 && count > deviations * Math.sqrt(one.noiseIn(terms));
		});
	};
	const upTo = (knot: number, deviations: number) => holdsRecords((other) => knot + 1 - other, deviations);
	const from = (knot: number, deviations: number) => holdsRecords((other) => other + 1 - knot, deviations);
	const low = SCORE_KNOTS.findIndex((_, knot) => upTo(knot, BULK_SHOWS));
	const high = SCORE_KNOTS.findLastIndex((_, knot) => from(knot, BULK_SHOWS));
	if (low < 0 || high < 0) return [0, length];

	const [least, largest] = [Math.min(low, high), Math.max(low, high)];
	const margin = RAMP_KNOTS + Math.ceil(MARGIN * (largest - least));
	const [first, end] = [least - margin, largest + 1 + margin];
	return [
		first <= 0 || upTo(first - 1, GROUP_SHOWS) ? 0 : first,
		end >= length || from(end, GROUP_SHOWS) ? length : end,
	];
}
