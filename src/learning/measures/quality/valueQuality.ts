/**
 * Derives a regression's quality from an exact or noisy tally. The intervals cover the noise and the sampling error.
 * The noise can hide a few errors of any size, so the measures of a noisy tally are those of capped records.
 */

import { sumOf } from "#src/statistics/sumOf.ts";
import { dot, squared } from "../arithmetic.ts";
import type { Estimated } from "../shares.ts";
import { estimateSignedSum, findSkew } from "./errorSigns.ts";
import { estimateR2, findOpposedSampling, gainOverMean } from "./explainedVariance.ts";
import { faintTail } from "./faintTail.ts";
import { SIZE_KNOTS } from "./knots.ts";
import { type QualityTally, SIZE_SUMS } from "./qualityTally.ts";
import type { Noisy, NoisySums } from "./scoreHistogram.ts";
import {
	addSums,
	chooseCap,
	findHighestKnot,
	findReaches,
	findSamplingVariance,
	type Sides,
	type SizeSum,
	type SizeSums,
	subtractSums,
	sumCappedSizes,
	sumExactSizes,
} from "./sizeSums.ts";
import type { TailLimits } from "./sizeTail.ts";

/** Errors and labels are in the label's unit. */
export interface ValueQuality {
	readonly meanAbsoluteError: Estimated;
	/** The standard error of it that is due to noise. */
	readonly errorNoise: number;
	readonly meanSquaredError: Estimated;
	/** Absent with an `extremeError`, or if the labels' variance does not stand out from the noise. */
	readonly r2: Estimated | undefined;
	/** The mean of the prediction less the label. */
	readonly bias: Estimated;
	/**
	 * With noise, each error counts as at most this. In R², the squared error that a record saves over the centre counts as
	 * at most the square of `gainCap`. The smaller cap applies to a loss, and the larger to a label's distance from the centre.
	 */
	readonly errorCap?: number;
	readonly gainCap?: number;
	/** With noise, the size of errors far beyond the cap, if some seem to exist and would lower a positive R² by a third or more. */
	readonly extremeError?: number | undefined;
	/** Without noise, the mean absolute error of predicting a constant near the median label. */
	readonly baselineError?: number;
	/** Without noise, the mean label and the mean prediction, less the centre. */
	readonly labelOffset?: Estimated;
	readonly predictionOffset?: Estimated;
}

/** The sections of a regression's tally. */
interface SizeHistograms {
	readonly errors: NoisySums;
	readonly signs: NoisySums;
	readonly gains: Sides<NoisySums>;
	readonly labels: Sides<NoisySums>;
	readonly savings: Sides<NoisySums>;
}

/** The sums from which every measure follows. */
interface ValueSums {
	readonly errors: SizeSums;
	readonly bias: SizeSum;
	readonly gains: Sides<SizeSums>;
	readonly labels: Sides<SizeSums>;
}

/**
 * The standard deviations of noise by which outliers must show, from the nearest size that matters outward. Set by
 * simulation, so that noise alone passes about once in twelve runs.
 */
const SHOWS = { wild: [2, 2.2, 2.5, 2.8, 3.2, 3.7], missed: [2.8, 3, 3.3, 3.7] };
/** With fewer records than this many standard deviations of the noise, even capped errors are mostly noise. */
const MIN_RECORD_DEVIATIONS = 30;
/** The mean of n skewed values is not quite normal. Its standard error is raised by this share, divided by sqrt(n). */
const SKEW_ALLOWANCE = 1.5;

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
	const highestError = findHighestKnot(sizes.errors);
	const isResolved = records.value > MIN_RECORD_DEVIATIONS * Math.sqrt(sizes.errors.noiseVariance);
	if (highestError === undefined || !isResolved) return undefined;

	const sum = noiseVariance === 0 ? sumExactly : sumCapped;
	const { errors, bias, gains, labels } = sum(sizes, highestError, records.value);
	const offset = subtractSums(labels[1].first, labels[0].first);
	const gained = gainOverMean(subtractSums(gains[1].second, gains[0].second), offset, records);
	const covariance = findOpposedSampling(gained, errors.second, labels, records.value);
	const absolute = estimateMean(errors.first, records, width);
	const quality = {
		meanAbsoluteError: keepPositive(absolute),
		errorNoise: absolute.noise,
		meanSquaredError: keepPositive(estimateMean(errors.second, records, squared(width))),
		r2: estimateR2(gained, errors.second, covariance, records),
		bias: estimateMean(bias, records, width),
	};
	if (noiseVariance === 0)
		return {
			...quality,
			baselineError: (width * sumBaselineErrors(sizes.labels, records.value)) / records.value,
			labelOffset: estimateMean(offset, records, width),
			predictionOffset: estimateMean(addSums(offset, bias), records, width),
		};

	const extremeSize = findExtremeSize(sizes, highestError, gained.value + errors.second.value);
	return {
		...quality,
		errorCap: width * SIZE_KNOTS[errors.lastKnot]!,
		gainCap: width * SIZE_KNOTS[gains[1].lastKnot]!,
		...(extremeSize !== undefined && { r2: undefined, extremeError: width * extremeSize }),
	};
}

function sumCapped(sizes: SizeHistograms, highestError: number, records: number): ValueSums {
	const errorCap = chooseCap([sizes.errors], highestError, records);
	const gainCap = chooseCap(sizes.gains, findHighestOfSides(sizes.gains) || highestError, records);
	const labelCap = Math.max(errorCap, gainCap);
	const errors = sumCappedSizes(sizes.errors, errorCap);
	return {
		errors,
		bias: { ...sumCappedSizes(sizes.signs, errorCap, true).first, squares: errors.first.squares },
		gains: [
			sumCappedSizes(sizes.gains[0], Math.min(errorCap, gainCap)),
			sumCappedSizes(sizes.gains[1], gainCap),
		],
		labels: [sumCappedSizes(sizes.labels[0], labelCap), sumCappedSizes(sizes.labels[1], labelCap)],
	};
}

function sumExactly(sizes: SizeHistograms, highestError: number, records: number): ValueSums {
	const skew = findSkew(sizes.signs, highestError, records);
	const isSkewed = skew !== undefined;
	const errors = sumExactSizes(sizes.errors, highestError, { isSkewed });
	// A label lies about as far from the centre as the larger of its error and the root of its gain.
	const labelKnot = Math.max(highestError, findHighestKnot(sizes.gains[1]) ?? 0);
	const labels = sumExactSides(sizes.labels, labelKnot, [{ isSkewed }, { isSkewed }]);
	// A record loses no more than its error, and gains no more than its label's distance from the centre.
	const maxGain =
		Math.max(labelKnot, labels[0].lastKnot, labels[1].lastKnot) + (isSkewed ? SIZE_KNOTS.length : 2);
	return {
		errors,
		bias: estimateSignedSum(sizes.errors, sizes.signs, errors, skew),
		gains: sumExactSides(sizes.gains, highestError, [{ maxKnot: errors.lastKnot + 1 }, { maxKnot: maxGain }]),
		labels,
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

function findHighestOfSides(histograms: Sides<NoisySums>): number {
	return Math.max(...histograms.map((side) => findHighestKnot(side) ?? 0));
}

/** A side with too few records is counted as far as the other side, or else as far as `usualKnot`. */
function sumExactSides(
	histograms: Sides<NoisySums>,
	usualKnot: number,
	limits: Sides<TailLimits>,
): Sides<SizeSums> {
	const knot = findHighestOfSides(histograms) || usualKnot;
	return [sumExactSizes(histograms[0], knot, limits[0]), sumExactSizes(histograms[1], knot, limits[1])];
}

/** Returns the size of the errors that show faintly far beyond the last measured knot, if they matter to R². */
function findExtremeSize(
	{ errors, gains: [losses], savings: [costs], signs }: SizeHistograms,
	lastKnot: number,
	total: number,
): number | undefined {
	const sides = [signs, { ...signs, sums: signs.sums.map((count) => -count) }];
	const tail = { minSize: 4 * SIZE_KNOTS[lastKnot]!, minSquares: total / 2 };
	// An extreme label that the model missed is no loss against the centre.
	const wild = sides.map((side) => [errors, losses, costs, side]);
	const missed = sides.map((side) => [errors, side]);
	return faintTail(wild, tail, SHOWS.wild) ?? faintTail(missed, tail, SHOWS.missed);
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
 * Returns the sum of the absolute errors of the best constant that lies a knot away from the centre. Moving a constant by c
 * to one side adds c to every distance, and then takes twice min(size, c) from those on that side.
 */
function sumBaselineErrors(labels: Sides<NoisySums>, records: number): number {
	const changes = labels.flatMap(({ sums }) =>
		SIZE_KNOTS.map((shift) => {
			const terms = SIZE_KNOTS.map((size) => 2 * Math.min(size, shift));
			return records * shift - dot(terms, sums);
		}),
	);
	return Math.max(0, sumOf(labels.map(({ sums }) => dot(SIZE_KNOTS, sums))) + Math.min(...changes));
}
