/**
 * Derives a regression's quality from an exact or noisy tally. The intervals cover noise and sampling error.
 *
 * With E the sum of squared errors and G the squared error that the model saves over the mean label, R² = G / (G + E). Noise
 * in G matters little to a strong model, and noise in E little to a weak one.
 *
 * The sums end where the records no longer stand out from the noise. A faint tail beyond that widens the intervals
 * (faintTail.ts). A still fainter one is left out, and qualityText.ts says so beside each figure.
 */

import { squared, sum } from "../arithmetic.ts";
import { type Estimated, standsOut, Z_95 } from "../shares.ts";
import { faintTail, type Tail } from "./faintTail.ts";
import { SIZE_KNOTS } from "./knots.ts";
import { type QualityTally, SIZE_SUMS } from "./qualityTally.ts";
import type { Noisy, NoisySums } from "./scoreHistogram.ts";

/** Errors are in the label's unit. */
export interface ValueQuality {
	readonly meanAbsoluteError: Estimated;
	/** The standard error of it that is due to noise. */
	readonly errorNoise: number;
	readonly meanSquaredError: Estimated;
	/** Absent if the labels show no variance, or if a faint tail could outweigh all other records. */
	readonly r2: Estimated | undefined;
	/** The mean absolute error of predicting the centre. Absent if the centre is too far from the mean to be a fair rival. */
	readonly baselineError: number | undefined;
}

/** The sums of the powers of sizes, in widths of the bounds. The variances are those of the noise. */
interface Moments {
	readonly first: Noisy;
	readonly second: Noisy;
	readonly fourth: number;
}

/** A sum of squares below this many squared widths for each record is the rounding error of constant labels. */
const NO_VARIANCE = 1e-12;

/**
 * The knot above the highest occupied one may hide a few records. These are the shares of its count, and of its noise, that
 * a sum takes on. R² changes less than a mean if both of its sums lack those records. The values were set by simulation,
 * for 95% coverage on normal and log-normal labels.
 */
const NEXT_KNOT = { inMean: { count: 0.5, noise: 1 }, inRatio: { count: 0, noise: 0.6 } };

/** Returns the number of records. @param noiseVariance as for {@link QualityTally.parts} */
export function valueRecordsOf(tally: QualityTally, noiseVariance: number): Noisy {
	const errors = tally.parts("errors", SIZE_SUMS, noiseVariance)[0]!;
	const counts = errors.sums.slice(0, SIZE_KNOTS.length);
	return { value: sum(counts), variance: counts.length * errors.noiseVariance };
}

/**
 * @param noiseVariance as for {@link QualityTally.parts}
 * @returns undefined if there are too few records for the noise
 */
export function valueQualityOf(tally: QualityTally, noiseVariance: number): ValueQuality | undefined {
	const { width } = tally.shape;
	const records = valueRecordsOf(tally, noiseVariance);
	const sizes = (name: "errors" | "gains" | "deviations") => tally.parts(name, SIZE_SUMS, noiseVariance);
	const errorKnot = highestKnot(sizes("errors"));
	if (errorKnot === undefined || !standsOut(records.value, records.variance)) return undefined;

	const errors = momentsOf(sizes("errors")[0]!, errorKnot, NEXT_KNOT.inMean);
	const absolute = meanOf(errors.first, errors.second.value, records, width);
	const gained = gainOf(sizes("gains"), sizes("deviations"), records);
	const seen = momentsOf(sizes("errors")[0]!, errorKnot, NEXT_KNOT.inRatio);
	const lost = withSampling(seen.second, seen.fourth, records.value);
	// If the centre is more than a standard deviation off, the variance is a small difference of two noisy sums.
	const least = Math.max(NO_VARIANCE * records.value, noiseVariance > 0 ? (gained?.offCentre ?? 0) : 0);
	const tails = tailsOf(sizes("errors")[0]!, sizes("gains"), sizes("deviations"));
	const r2 =
		gained && gained.value + lost.value > least
			? withTails(explained(gained, lost), gained.value + lost.value, tails)
			: undefined;
	const raised = ({ value, interval }: Estimated, power: keyof Tail, unit: number): Estimated => {
		const most = Math.max(tails.wild[power], tails.missed[power]);
		return { value, interval: [interval[0], interval[1] + (unit * most) / records.value] };
	};
	const square = meanOf(errors.second, errors.fourth, records, squared(width));
	return {
		meanAbsoluteError: raised(absolute.estimate, "sizes", width),
		errorNoise: absolute.noise,
		meanSquaredError: raised(square.estimate, "squares", squared(width)),
		r2,
		baselineError: constantError(sizes("deviations"), width / records.value),
	};
}

/** The faint tails of wild predictions, and of extreme labels that the model missed or predicted. */
type Tails = Record<"wild" | "missed" | "predicted", Tail>;

function tailsOf(errors: NoisySums, gains: readonly NoisySums[], deviations: readonly NoisySums[]): Tails {
	const [losses, savings] = gains as [NoisySums, NoisySums];
	// The sums already allow for the knot above the highest.
	const beyond = (...witnesses: NoisySums[]) =>
		faintTail(witnesses, Math.max(...witnesses.map((one) => highestKnot([one]) ?? 0)) + 2);
	const onEitherSide = (witness: NoisySums) =>
		deviations.map((side) => beyond(witness, side)).reduce((a, b) => (a.squares > b.squares ? a : b));
	return { wild: beyond(errors, losses), missed: onEitherSide(errors), predicted: onEitherSide(savings) };
}

/** An interval of R² that a tail lowers by more than this says nothing. */
const MAX_TAIL_REACH = 10;

/**
 * Widens an interval of R² to what it would be with any one of the tails.
 * @param total the labels' sum of squares without them
 */
function withTails({ value, interval }: Estimated, total: number, tails: Tails): Estimated | undefined {
	const { wild, missed, predicted } = tails;
	if (wild.squares > MAX_TAIL_REACH * total) return undefined;
	const ends = interval.flatMap((r2) => [
		r2,
		r2 - wild.squares / total,
		r2 / (1 + missed.squares / total),
		r2 + ((1 - r2) * predicted.squares) / (total + predicted.squares),
	]);
	return { value, interval: [Math.min(...ends), Math.max(...ends)] };
}

/** @param unit converts a sum of sizes to their mean in the label's unit */
function constantError(deviations: readonly NoisySums[], unit: number): number | undefined {
	const highest = deviations.map((side) => highestKnot([side]));
	if (highest.includes(undefined)) return undefined;
	const [below = 0, above = 0] = deviations.map(
		(side, i) => momentsOf(side, highest[i]!, NEXT_KNOT.inMean).first.value,
	);
	return Math.min(below, above) > Math.max(below, above) / MAX_IMBALANCE ? unit * (below + above) : undefined;
}

/** Returns the squared error that the model saves over the mean label, with the variance of noise and sampling. */
function gainOf(
	gains: readonly NoisySums[],
	deviations: readonly NoisySums[],
	records: Noisy,
): (Noisy & { readonly offCentre?: number }) | undefined {
	const [saved, offset] = [signedMoments(gains), signedMoments(deviations)];
	if (saved === undefined) return undefined;
	const overCentre = withSampling(saved.second, saved.fourth, records.value);
	if (offset === undefined) return overCentre;

	// The mean label beats the centre by n times their squared distance.
	const distance = offset.first.value / records.value;
	const ofDistance =
		4 * squared(distance) * offset.first.variance + squared(squared(distance)) * records.variance;
	const offCentre = records.value * squared(distance);
	return {
		offCentre,
		value: overCentre.value - offCentre,
		variance: overCentre.variance + ofDistance,
	};
}

/** The interval is by the delta method. Fieller's would be unbounded for many a skewed label. */
function explained(gained: Noisy, lost: Noisy): Estimated {
	const total = gained.value + lost.value;
	const value = Math.min(1, gained.value / total);
	const reach =
		(Z_95 * Math.sqrt(squared(1 - value) * gained.variance + squared(value) * lost.variance)) / total;
	return { value, interval: [value - reach, Math.min(1, value + reach)] };
}

/** Adds the sampling variance of a sum, from the sum of its terms' squares. */
function withSampling({ value, variance }: Noisy, squares: number, records: number): Noisy {
	return { value, variance: variance + Math.max(0, squares - squared(value) / records) };
}

/** Returns a mean in the given unit, and the standard error of its noise. */
function meanOf(total: Noisy, squares: number, records: Noisy, unit: number) {
	const mean = Math.max(0, total.value) / records.value;
	const noisy = { value: total.value, variance: total.variance + squared(mean) * records.variance };
	const reach = (Z_95 * Math.sqrt(withSampling(noisy, squares, records.value).variance)) / records.value;
	const estimate: Estimated = {
		value: unit * mean,
		interval: [unit * Math.max(0, mean - reach), unit * (mean + reach)],
	};
	return { estimate, noise: (unit * Math.sqrt(noisy.variance)) / records.value };
}

/** Returns the moments of signed sizes. The first two carry the sign. */
function signedMoments(sides: readonly NoisySums[]): Moments | undefined {
	const either = highestKnot(sides);
	if (either === undefined) return undefined;
	const [below, above] = sides.map((side) =>
		momentsOf(side, highestKnot([side]) ?? either - 1, NEXT_KNOT.inRatio),
	) as [Moments, Moments];
	const difference = (power: "first" | "second") => ({
		value: above[power].value - below[power].value,
		variance: above[power].variance + below[power].variance,
	});
	return { first: difference("first"), second: difference("second"), fourth: above.fourth + below.fourth };
}

/**
 * Sums a histogram up to its highest occupied knot. The noise of each further knot would count four times as much.
 */
function momentsOf(
	{ sums, noiseVariance }: NoisySums,
	highest: number,
	next: typeof NEXT_KNOT.inMean,
): Moments {
	const knots = SIZE_KNOTS.slice(0, highest + 2);
	const counts = knots.map((_, knot) =>
		knot > highest ? Math.max(0, sums[knot]!) * next.count : sums[knot]!,
	);
	// The sums of v (1 - v) give back what linear binning adds to a square.
	const gaps = knots.slice(1, highest + 1).map((knot, below) => ({
		between: sums[SIZE_KNOTS.length + below]!,
		square: squared(knot - knots[below]!),
		middle: (knot + knots[below]!) / 2,
	}));
	const over = (terms: readonly number[]) => sum(terms.map((term, knot) => term * counts[knot]!));
	const noiseIn = (terms: readonly number[]) =>
		noiseVariance * sum(terms.map((term, knot) => squared(knot > highest ? next.noise * term : term)));
	const squares = knots.map(squared);
	const fourths = squares.map(squared);
	return {
		first: { value: over(knots), variance: noiseIn(knots) },
		second: {
			value: over(squares) - sum(gaps.map(({ between, square }) => between * square)),
			variance: noiseIn(squares) + noiseVariance * sum(gaps.map(({ square }) => squared(square))),
		},
		fourth:
			over(fourths) - sum(gaps.map(({ between, square, middle }) => 6 * between * square * squared(middle))),
	};
}

/** The labels may deviate this much more to one side of a fair centre, as skewed ones do from their median. */
const MAX_IMBALANCE = 8;
/** In standard deviations of the noise. A false knot far above the records would ruin the sums, so this is strict. */
const CERTAIN = 4.5;
const LIKELY = 2;
const WINDOW_KNOTS = 3;

/**
 * Returns the highest knot that likely holds records, within a run of knots that certainly does.
 * @returns undefined if no run stands out from the noise
 */
function highestKnot(histograms: readonly NoisySums[]): number | undefined {
	const counts = SIZE_KNOTS.map((_, knot) => sum(histograms.map(({ sums }) => sums[knot]!)));
	const deviation = Math.sqrt(sum(histograms.map(({ noiseVariance }) => noiseVariance)));
	const knot = counts.findLastIndex((count, knot) => {
		const run = counts.slice(Math.max(0, knot + 1 - WINDOW_KNOTS), knot + 1);
		const isCertain = count > CERTAIN * deviation || sum(run) > CERTAIN * deviation * Math.sqrt(run.length);
		return isCertain && count > LIKELY * deviation;
	});
	return knot < 0 ? undefined : knot;
}
