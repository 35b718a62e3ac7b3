/**
 * Derives a regression's quality from an exact or noisy tally. The intervals cover the noise, the sampling error and the
 * uncertainty about the largest errors and labels (sizeTail.ts).
 */

import { sumOf } from "#src/statistics/sumOf.ts";
import { dot, squared } from "../arithmetic.ts";
import type { Estimated } from "../shares.ts";
import { estimateSignedSum, findSkew } from "./errorSigns.ts";
import { decidesR2, estimateR2, findOpposedSampling, gainOverMean } from "./explainedVariance.ts";
import { faintTail } from "./faintTail.ts";
import { SIZE_KNOTS } from "./knots.ts";
import { type QualityTally, SIZE_SUMS } from "./qualityTally.ts";
import type { Noisy, NoisySums } from "./scoreHistogram.ts";
import {
	addSums,
	estimateSizeSums,
	findHighestKnot,
	findReaches,
	findSamplingVariance,
	type Sides,
	type SizeSum,
	type SizeSums,
	subtractSums,
} from "./sizeSums.ts";
import type { TailLimits } from "./sizeTail.ts";

/** Errors and labels are in the label's unit. */
export interface ValueQuality {
	readonly meanAbsoluteError: Estimated;
	/** The standard error of it that is due to noise. */
	readonly errorNoise: number;
	readonly meanSquaredError: Estimated;
	/** Whether records that the noise hides decide the sums of squares. */
	readonly isTailDecisive: boolean;
	/** Absent if the tail is decisive, or if the labels' variance does not stand out from the noise. */
	readonly r2: Estimated | undefined;
	/** The size of errors far beyond all others, if some seem to exist and would lower a positive R² by a third or more. */
	readonly extremeError: number | undefined;
	/** The mean absolute error of predicting a constant near the median label. */
	readonly baselineError: number | undefined;
	/** The mean of the prediction less the label. */
	readonly bias: Estimated;
	/** The mean label less the centre. */
	readonly labelOffset: Estimated | undefined;
	/** The sum of the two. */
	readonly predictionOffset: Estimated | undefined;
}

/** The sections of a regression's tally. */
interface SizeHistograms {
	readonly errors: NoisySums;
	readonly signs: NoisySums;
	readonly gains: Sides<NoisySums>;
	readonly labels: Sides<NoisySums>;
	readonly savings: Sides<NoisySums>;
}

/**
 * The standard deviations of noise by which outliers must show, from the nearest size that matters outward. Set by
 * simulation, so that noise alone passes about once in twelve runs.
 */
const SHOWS = { wild: [2, 2.2, 2.5, 2.8, 3.2, 3.7], missed: [2.8, 3, 3.3, 3.7], predicted: [2.8, 3, 3.3] };
/** Outliers that only just show number at most this many standard deviations of the noise. */
const OUTLIER_DEVIATIONS = 5;
/**
 * A group of records can hide in a histogram's noise. Its means are given only if the records are this many standard
 * deviations of that noise, so that such a group is small.
 */
const MIN_RECORD_DEVIATIONS = { errors: 30, usual: 50, skewedLabels: 100 };
/** The mean of n skewed values is not quite normal. Its standard error is raised by this share, divided by sqrt(n). */
const SKEW_ALLOWANCE = 1.5;
/** A constant must beat the centre by this many standard deviations of noise, because the lowest of many noisy values is too low. */
const LUCK_DEVIATIONS = 2;
/** Returns the number of records. @param noiseVariance as for {@link QualityTally.parts} */
export function countValueRecords(tally: QualityTally, noiseVariance: number): Noisy {
	const errors = tally.parts("errors", SIZE_SUMS, noiseVariance)[0]!;
	const counts = errors.sums.slice(0, SIZE_KNOTS.length);
	return { value: sumOf(counts), variance: counts.length * errors.noiseVariance };
}

/**
 * @param noiseVariance as for {@link QualityTally.parts}
 * @returns undefined if there are too few records for the noise
 */
export function estimateValueQuality(tally: QualityTally, noiseVariance: number): ValueQuality | undefined {
	const { width } = tally.shape;
	const records = countValueRecords(tally, noiseVariance);
	const sizes = readSizes(tally, noiseVariance);
	const isResolved = (histogram: NoisySums, deviations = MIN_RECORD_DEVIATIONS.usual) =>
		records.value > deviations * Math.sqrt(histogram.noiseVariance);
	const highestError = findHighestKnot(sizes.errors);
	if (highestError === undefined || !isResolved(sizes.errors, MIN_RECORD_DEVIATIONS.errors)) return undefined;

	const skew = findSkew(sizes.signs, highestError, records.value);
	const isSkewed = skew !== undefined;
	const errors = estimateSizeSums(sizes.errors, highestError, { isSkewed });
	const bias = estimateSignedSum(sizes.errors, sizes.signs, errors, skew);
	// A label lies about as far from the centre as the larger of its error and the root of its gain.
	const labelKnot = Math.max(highestError, findHighestKnot(sizes.gains[1]) ?? 0);
	const labels = estimateSides(sizes.labels, labelKnot, [{ isSkewed }, { isSkewed }]);
	const offset = subtractSums(labels[1].first, labels[0].first);
	// A record loses no more than its error, and gains no more than its label's distance from the centre.
	const limits: Sides<TailLimits> = [
		{ maxKnot: errors.lastKnot + 1 },
		{
			maxKnot:
				Math.max(labelKnot, labels[0].lastKnot, labels[1].lastKnot) + (isSkewed ? SIZE_KNOTS.length : 2),
		},
	];
	const [losses, gains] = estimateSides(sizes.gains, highestError, limits);
	const gained = gainOverMean(subtractSums(gains.second, losses.second), offset, records);

	const total = gained.value + errors.second.value;
	const extremeSize = findExtremeSize(sizes, errors.lastKnot, total);
	const outliers = OUTLIER_DEVIATIONS * Math.sqrt(sizes.errors.noiseVariance) * (extremeSize ?? 0);
	const averageSigned = (terms: SizeSum) => estimateMean(widen(terms, outliers, outliers), records, width);
	const absolute = estimateMean(widen(errors.first, 0, outliers), records, width);
	const squares = widen(errors.second, 0, outliers * (extremeSize ?? 0));

	const isTailDecisive =
		noiseVariance > 0 &&
		(extremeSize !== undefined ||
			hasExtremeGains(sizes, gains.lastKnot, total) ||
			decidesR2(gained, errors.second, isSkewed));
	const covariance = findOpposedSampling(gained, errors.second, labels, records.value);
	const hasMeanLabel = isResolved(sizes.labels[0], isSkewed ? MIN_RECORD_DEVIATIONS.skewedLabels : undefined);
	const saved = estimateSavings(sizes, labels, highestError, records.value);
	return {
		meanAbsoluteError: keepPositive(absolute),
		errorNoise: absolute.noise,
		meanSquaredError: keepPositive(estimateMean(squares, records, squared(width))),
		isTailDecisive,
		r2: isTailDecisive ? undefined : estimateR2(gained, errors.second, covariance, records),
		extremeError: extremeSize && width * extremeSize,
		baselineError: isResolved(sizes.savings[0]) ? Math.max(0, absolute.value + width * saved) : undefined,
		bias: averageSigned(bias),
		labelOffset: hasMeanLabel ? averageSigned(offset) : undefined,
		predictionOffset: hasMeanLabel ? averageSigned(addSums(offset, bias)) : undefined,
	};
}

function readSizes(tally: QualityTally, noiseVariance: number): SizeHistograms {
	const read = (name: "errors" | "signs" | "gains" | "deviations" | "savings", length: number) =>
		tally.parts(name, length, noiseVariance) as [NoisySums, NoisySums];
	return {
		errors: read("errors", SIZE_SUMS)[0],
		signs: read("signs", SIZE_KNOTS.length)[0],
		gains: read("gains", SIZE_SUMS),
		labels: read("deviations", SIZE_SUMS),
		savings: read("savings", SIZE_KNOTS.length),
	};
}

/** A side with too few records to show is counted as far as the other side, or else as far as `usualKnot`. */
function estimateSides(
	histograms: Sides<NoisySums>,
	usualKnot: number,
	limits: Sides<TailLimits> = [{}, {}],
): Sides<SizeSums> {
	const knot = Math.max(...histograms.map((side) => findHighestKnot(side) ?? 0)) || usualKnot;
	return [estimateSizeSums(histograms[0], knot, limits[0]), estimateSizeSums(histograms[1], knot, limits[1])];
}

function widen(terms: SizeSum, tailBelow: number, tailAbove: number): SizeSum {
	return addSums(terms, { value: 0, noiseVariance: 0, squares: 0, tailBelow, tailAbove });
}

/** Returns the size of the errors that show faintly far beyond the last measured knot, if they matter to R². */
function findExtremeSize(
	{ errors, gains: [losses], savings: [costs], signs }: SizeHistograms,
	lastKnot: number,
	total: number,
): number | undefined {
	if (errors.noiseVariance === 0) return undefined;
	const sides = [signs, { ...signs, sums: signs.sums.map((count) => -count) }];
	const tail = { minSize: 4 * SIZE_KNOTS[lastKnot]!, minSquares: total / 2 };
	// An extreme label that the model missed is no loss against the centre.
	const wild = sides.map((side) => [errors, losses, costs, side]);
	const missed = sides.map((side) => [errors, side]);
	return faintTail(wild, tail, SHOWS.wild) ?? faintTail(missed, tail, SHOWS.missed);
}

/** Whether a few extreme labels that the model predicts well show faintly, and would raise R² by much. */
function hasExtremeGains(
	{ gains, savings, labels }: SizeHistograms,
	lastKnot: number,
	total: number,
): boolean {
	const witnesses = labels.map((side) => [gains[1], savings[1], side]);
	const tail = { minSize: 4 * SIZE_KNOTS[Math.max(1, lastKnot)]!, minSquares: total / 2 };
	return faintTail(witnesses, tail, SHOWS.predicted) !== undefined;
}

/** Returns a mean in the given unit, and the standard error of its noise. */
function estimateMean(terms: SizeSum, records: Noisy, unit: number): Estimated & { readonly noise: number } {
	const noiseVariance = terms.noiseVariance + squared(terms.value / records.value) * records.variance;
	const widening = squared(1 + SKEW_ALLOWANCE / Math.sqrt(records.value)) - 1;
	const squares = terms.squares + widening * findSamplingVariance(terms, records.value);
	const [below, above] = findReaches({ ...terms, noiseVariance, squares }, records.value);
	const factor = unit / records.value;
	return {
		value: factor * terms.value,
		interval: [factor * (terms.value - below), factor * (terms.value + above)],
		noise: factor * Math.sqrt(noiseVariance),
	};
}

function keepPositive({ value, interval: [low, high] }: Estimated): Estimated {
	return { value: Math.max(0, value), interval: [Math.max(0, low), high - Math.min(0, value)] };
}

/**
 * Returns the mean absolute error that the model saves over a constant near the median label. Large labels add about as much
 * to the errors of both, so the difference is known better than either.
 */
function estimateSavings(
	sizes: SizeHistograms,
	labels: Sides<SizeSums>,
	usualKnot: number,
	records: number,
): number {
	const [lost, saved] = estimateSides(sizes.savings, usualKnot);
	return (saved.first.value - lost.first.value + findBestShift(sizes.labels, labels, records)) / records;
}

/**
 * Returns by how much the best constant that lies a knot away from the centre changes the sum of absolute errors. Moving a
 * constant by c to one side adds c to every distance, and then takes twice min(size, c) from those on that side.
 */
function findBestShift(histograms: Sides<NoisySums>, sides: Sides<SizeSums>, records: number): number {
	const changes = histograms.flatMap(({ sums, noiseVariance }, side) => {
		const knots = SIZE_KNOTS.slice(0, noiseVariance === 0 ? undefined : sides[side]!.lastKnot + 4);
		return knots.map((shift) => {
			const terms = knots.map((size) => 2 * Math.min(size, shift));
			const change = records * shift - dot(terms, sums);
			return change + LUCK_DEVIATIONS * Math.sqrt(noiseVariance * dot(terms, terms)) < 0 ? change : 0;
		});
	});
	return Math.min(...changes);
}
