/**
 * Derives a regression's quality as version 0.4.0 does, for jobs without an edition. Every participant certifies these
 * numbers, so they must not change. ../valueQuality.ts has the current method.
 *
 * With E the sum of squared errors and G the squared error that the model saves over the mean label, R² = G / (G + E). Noise
 * in G matters little to a strong model, and noise in E little to a weak one.
 *
 * A few records that hide in the noise can give R² any value, so no useful interval covers it. With noise, every measure is
 * therefore that of capped records ({@link Caps}), and the caps are reported with it. They lie where the histograms no
 * longer stand out from the noise.
 */

import { clamp } from "#src/statistics/clamp.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { squared } from "../../arithmetic.ts";
import { type Estimated, standsOut, Z_95 } from "../../shares.ts";
import { NO_VARIANCE } from "../explainedVariance.ts";
import { faintTail } from "../faintTail.ts";
import { SIZE_KNOTS } from "../knots.ts";
import { type QualityTally, SIZE_SUMS } from "../qualityTally.ts";
import type { Noisy, NoisySums } from "../scoreHistogram.ts";
import { findHighestKnot } from "../sizeSums.ts";
import { countValueRecords, type ValueQuality } from "../valueQuality.ts";

/** The sums of the powers of capped sizes, in widths of the bounds. The variances are those of the noise. */
interface Moments {
	readonly first: Noisy;
	readonly second: Noisy;
	readonly fourth: number;
}

/** The moments of signed sizes. Only `first` and `second` carry the sign. */
interface SignedMoments extends Moments {
	readonly squares: number;
	readonly sides: readonly [below: Moments, above: Moments];
}

/**
 * @param noiseVariance as for {@link QualityTally.parts}
 * @returns undefined if there are too few records for the noise
 */
export function deriveCappedQuality(tally: QualityTally, noiseVariance: number): ValueQuality | undefined {
	const { width } = tally.shape;
	const records = countValueRecords(tally, noiseVariance);
	const sizes = (name: "errors" | "gains" | "deviations") => tally.parts(name, SIZE_SUMS, noiseVariance);
	const [errorSizes, gainSizes, labelSizes] = [sizes("errors")[0]!, sizes("gains"), sizes("deviations")];
	const signs = tally.parts("signs", SIZE_KNOTS.length, noiseVariance)[0]!;
	const highestError = findHighestKnot(errorSizes);
	if (highestError === undefined || !standsOut(records.value, records.variance)) return undefined;

	const highestGain = Math.max(...gainSizes.map((side) => findHighestKnot(side) ?? 0)) || highestError;
	const ceiling = ceilingOf(errorSizes, gainSizes, [highestError, highestGain]);
	const [errorKnot, gainKnot] = [Math.min(highestError, ceiling), Math.min(highestGain, ceiling)];
	const errors = momentsOf(errorSizes, errorKnot);
	const labels = signedMoments(labelSizes, Math.max(errorKnot, gainKnot));
	const { r2, total } = explained(errors, gainMoments(gainSizes, errorKnot, gainKnot), labels, records);

	const signedErrors = cappedSum(signs, errorKnot, 1);
	const mean = (terms: Noisy, squares: number) => meanOf(terms, squares, records, width);
	const absolute = mean(errors.first, errors.second.value);
	const predictions = {
		value: labels.first.value + signedErrors.value,
		variance: labels.first.variance + signedErrors.variance,
	};
	// A prediction's square is not tallied, and is at most this by the triangle inequality.
	const predictionSquares = squared(rootOf(labels.squares) + rootOf(errors.second.value));
	const extreme = r2 && extremeSize([errorSizes, gainSizes[0]!, signs], errorKnot, total);
	return {
		caps:
			noiseVariance > 0
				? { error: width * SIZE_KNOTS[errorKnot]!, gain: width * SIZE_KNOTS[gainKnot]! }
				: undefined,
		meanAbsoluteError: nonNegative(absolute),
		errorNoise: absolute.noise,
		meanSquaredError: nonNegative(meanOf(errors.second, errors.fourth, records, squared(width))),
		r2,
		extremeError: extreme && width * extreme,
		baselineError: constantError(labels, width / records.value),
		bias: mean(signedErrors, errors.second.value),
		labelOffset: mean(labels.first, labels.squares),
		predictionOffset: mean(predictions, predictionSquares),
	};
}

/** The labels' sum of squares should be this many standard deviations of its noise. */
const CLEAR_TOTAL = 4.5;

/**
 * Returns the highest knot at which caps leave R² well above the noise. Each knot less quarters the noise, and takes
 * little from a thin tail.
 */
function ceilingOf(
	errors: NoisySums,
	gains: readonly NoisySums[],
	[highestError, highestGain]: readonly [number, number],
): number {
	const highest = Math.max(highestError, highestGain);
	for (let knot = highest; knot > 0; knot--) {
		const lost = momentsOf(errors, Math.min(knot, highestError)).second;
		const gained = gainMoments(gains, Math.min(knot, highestError), Math.min(knot, highestGain)).second;
		if (lost.value + gained.value >= CLEAR_TOTAL * Math.sqrt(lost.variance + gained.variance)) return knot;
	}
	return highest;
}

/**
 * Returns the size of the errors that show faintly beyond the cap, if their squares add up to half of the total.
 * @param total the capped labels' sum of squares
 */
function extremeSize(
	[errors, losses, signs]: readonly [NoisySums, NoisySums, NoisySums],
	capKnot: number,
	total: number,
): number | undefined {
	if (errors.noiseVariance === 0) return undefined;
	const sides = [signs, { ...signs, sums: signs.sums.map((count) => -count) }];
	const tail = { minSize: 3 * SIZE_KNOTS[capKnot]!, minSquares: total / 2 };
	// An extreme label that the model missed is no loss against the centre.
	return (
		faintTail(
			sides.map((side) => [errors, losses, side]),
			tail,
			SHOWS.wild,
		) ??
		faintTail(
			sides.map((side) => [errors, side]),
			tail,
			SHOWS.missed,
		)
	);
}

/**
 * The standard deviations of noise by which a tail must show, from the nearest size that matters outward. Set by simulation,
 * so that noise alone passes about once in ten runs.
 */
const SHOWS = { wild: [1.6, 2.2, 2.8, 3.2, 3.7], missed: [2.8, 3, 3.3, 3.7] };

/** @param unit converts a sum of sizes to their mean in the label's unit */
function constantError({ sides }: SignedMoments, unit: number): number | undefined {
	const [below, above] = [sides[0].first.value, sides[1].first.value];
	return Math.min(below, above) > Math.max(below, above) / MAX_IMBALANCE ? unit * (below + above) : undefined;
}

/**
 * Returns R², and the labels' sum of squares by which it divides. The interval is Fieller's, or the delta method's for
 * exact sums of so few or skewed labels that Fieller's may be unbounded.
 */
function explained(errors: Moments, gains: SignedMoments, labels: SignedMoments, records: Noisy) {
	// The mean label beats the centre by n times their squared distance.
	const distance = labels.first.value / records.value;
	const offCentre = records.value * squared(distance);
	const ofDistance =
		4 * squared(distance) * labels.first.variance + squared(squared(distance)) * records.variance;
	const gained = {
		value: gains.second.value - offCentre,
		variance: withSampling(gains.second, gains.fourth, records.value).variance + ofDistance,
	};
	const lost = withSampling(errors.second, errors.fourth, records.value);
	const total = gained.value + lost.value;

	// A total that only just clears its noise has often done so by luck, and the intervals of such runs miss.
	const isClear = standsOut(total, gained.variance + lost.variance);
	if (total <= NO_VARIANCE * records.value || (!isClear && records.variance > 0))
		return { r2: undefined, total };

	const value = Math.min(1, gained.value / total);
	const [ofGained, ofLost] = [squared(Z_95) * gained.variance, squared(Z_95) * lost.variance];
	const ofBoth = squared(Z_95) * opposedSampling(errors, gains, labels, records.value);
	const within = (middle: number, reach: number) => {
		const r2: Estimated = { value, interval: [Math.min(1, middle - reach), Math.min(1, middle + reach)] };
		return { r2, total };
	};
	if (!isClear) {
		const variance =
			squared(1 - value) * ofGained + squared(value) * ofLost - 2 * value * (1 - value) * ofBoth;
		return within(value, rootOf(variance) / total);
	}

	// (gained - r total)^2 <= z^2 var((1 - r) gained - r lost), as a r^2 - 2 b r + c <= 0.
	const a = squared(total) - ofGained - ofLost - 2 * ofBoth;
	const b = gained.value * total - ofGained - ofBoth;
	return within(b / a, rootOf(b * b - a * (squared(gained.value) - ofGained)) / a);
}

/**
 * Returns the sampling covariance of G and E if it is negative, as for an overconfident model, whose large errors are
 * losses. A record's terms add up to its label's squared distance. A positive covariance is left out, which is cautious.
 */
function opposedSampling(
	errors: Moments,
	gains: SignedMoments,
	labels: SignedMoments,
	records: number,
): number {
	const varianceOf = (value: number, squares: number) =>
		withSampling({ value, variance: 0 }, squares, records).variance;
	const ofGains = varianceOf(gains.second.value, gains.fourth);
	const ofErrors = varianceOf(errors.second.value, errors.fourth);
	const covariance = (varianceOf(labels.squares, labels.fourth) - ofGains - ofErrors) / 2;
	return clamp(covariance, -Math.sqrt(ofGains * ofErrors), 0);
}

/** Adds the sampling variance of a sum, from the sum of its terms' squares. */
function withSampling({ value, variance }: Noisy, squares: number, records: number): Noisy {
	return { value, variance: variance + Math.max(0, squares - squared(value) / records) };
}

/** Returns a mean in the given unit, and the standard error of its noise. */
function meanOf(total: Noisy, squares: number, records: Noisy, unit: number): Estimated & { noise: number } {
	const mean = total.value / records.value;
	const noisy = { value: total.value, variance: total.variance + squared(mean) * records.variance };
	const reach = (Z_95 * Math.sqrt(withSampling(noisy, squares, records.value).variance)) / records.value;
	return {
		value: unit * mean,
		interval: [unit * (mean - reach), unit * (mean + reach)],
		noise: (unit * Math.sqrt(noisy.variance)) / records.value,
	};
}

function nonNegative({ value, interval: [low, high] }: Estimated): Estimated {
	return { value: Math.max(0, value), interval: [Math.max(0, low), high - Math.min(0, value)] };
}

/** Noise can make a sum of squares negative. */
function rootOf(squares: number): number {
	return Math.sqrt(Math.max(0, squares));
}

/** A record loses no more than its squared error, so the error's cap holds for losses too. */
function gainMoments(sides: readonly NoisySums[], errorKnot: number, gainKnot: number): SignedMoments {
	return signedMoments(sides, gainKnot, Math.min(errorKnot, gainKnot));
}

function signedMoments(sides: readonly NoisySums[], capKnot: number, capKnotBelow = capKnot): SignedMoments {
	const [below, above] = [momentsOf(sides[0]!, capKnotBelow), momentsOf(sides[1]!, capKnot)];
	const difference = (power: "first" | "second") => ({
		value: above[power].value - below[power].value,
		variance: above[power].variance + below[power].variance,
	});
	return {
		first: difference("first"),
		second: difference("second"),
		fourth: above.fourth + below.fourth,
		squares: above.second.value + below.second.value,
		sides: [below, above],
	};
}

/** Returns the sum of a power of the knots over a histogram, where every knot above the cap counts as the cap. */
function cappedSum({ sums, noiseVariance }: NoisySums, capKnot: number, power: 1 | 2 | 4): Noisy {
	const raised = (size: number) =>
		power === 1 ? size : power === 2 ? squared(size) : squared(squared(size));
	const terms = SIZE_KNOTS.map((_, knot) => raised(SIZE_KNOTS[Math.min(knot, capKnot)]!));
	return {
		value: sumOf(terms.map((term, knot) => term * sums[knot]!)),
		variance: noiseVariance * sumOf(terms.map(squared)),
	};
}

/** Returns the moments of sizes that are capped at a knot. The first two are unbiased, whatever lies beyond it. */
function momentsOf(histogram: NoisySums, capKnot: number): Moments {
	// The sums of v (1 - v) give back what linear binning adds to a square.
	const gaps = SIZE_KNOTS.slice(1, capKnot + 1).map((knot, below) => ({
		between: histogram.sums[SIZE_KNOTS.length + below]!,
		square: squared(knot - SIZE_KNOTS[below]!),
		middle: (knot + SIZE_KNOTS[below]!) / 2,
	}));
	const binned = cappedSum(histogram, capKnot, 2);
	return {
		first: cappedSum(histogram, capKnot, 1),
		second: {
			value: binned.value - sumOf(gaps.map(({ between, square }) => between * square)),
			variance: binned.variance + histogram.noiseVariance * sumOf(gaps.map(({ square }) => squared(square))),
		},
		fourth:
			cappedSum(histogram, capKnot, 4).value -
			sumOf(gaps.map(({ between, square, middle }) => 6 * between * square * squared(middle))),
	};
}

/** The labels may deviate this much more to one side of a fair centre, as skewed ones do from their median. */
const MAX_IMBALANCE = 8;
