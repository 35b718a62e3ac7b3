/**
 * Estimates the part of an exact histogram of sizes that is too sparse to measure. Its few records can decide a sum of squares, and
 * a test set often lacks them.
 *
 * The expected count falls by some ratio from each knot to the next, and that ratio may itself fall by a constant factor.
 * This family includes power laws, log-normal tails and, nearly, thinner ones. Each member of a grid over the family is
 * weighted by the likelihood of the counts beyond the last measured knot. It cannot represent a separate group of outliers.
 */
import { exp, log } from "#src/statistics/elementary.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { squared } from "../arithmetic.ts";
import { SIZE_KNOTS } from "./knots.ts";

/** The posterior median and an upper bound of a sum over the tail. */
export interface TailSum {
	readonly median: number;
	readonly high: number;
}

export interface Tail {
	/** The expected counts at the knots beyond the last measured one. */
	readonly counts: readonly number[];
	readonly logWeight: number;
}

/** What other histograms say about a tail. */
export interface TailLimits {
	/** Whether the last measured counts may hide a heavier tail. */
	readonly isSkewed?: boolean;
	/** The last knot that can hold records. */
	readonly maxKnot?: number;
}

/** The first two ratios of a tail's counts, and the factor by which each further ratio is lower. */
interface Slope {
	readonly first: number;
	readonly second: number;
	readonly decline: number;
	readonly prior: number;
}

/** The three points of Gauss-Hermite quadrature for a standard normal variable. */
const NORMAL_POINTS = [
	{ deviations: -Math.sqrt(3), weight: 1 / 6 },
	{ deviations: 0, weight: 2 / 3 },
	{ deviations: Math.sqrt(3), weight: 1 / 6 },
];
/** A real tail follows the family only roughly, so even a large count is trusted only to this relative error. */
const MODEL_ERROR = 0.15;
/**
 * The factors by which the ratio falls: 1 for a power law, about 0.7 for a log-normal cost, and below 0.1 for a normal error.
 * All are equally likely beforehand, so they lie densest where the tail matters most.
 */
const DECLINES = [
	1, 0.95, 0.9, 0.85, 0.8, 0.75, 0.7, 0.65, 0.6, 0.55, 0.5, 0.4, 0.3, 0.22, 0.15, 0.1, 0.07, 0.05, 0.03, 0.02,
	0.01, 3e-3, 1e-3, 1e-4, 1e-5,
];
/** The prior probability that the ratio falls only once, as where a normal bulk ends in a power law. */
const LEVELS_OFF = 0.3;
/**
 * A prediction of a skewed label is usually too high, by at most its own size. Those errors end abruptly, and hide the slope
 * of the log-normal tail beyond them. Such a tail drops by any of the first ratios, and then continues with a second one.
 */
const HIDDEN_SLOPE = {
	firstRatios: [0.7, 0.5, 0.35, 0.25, 0.17, 0.12, 0.08, 0.05, 0.03, 0.02, 0.01],
	secondRatios: [0.6, 0.45, 0.3],
	decline: 0.8,
	prior: 0.5,
};
/** A tail ends at 32 times the last measured size, so that looser bounds on the label do not lengthen it. */
const MAX_TAIL_KNOTS = 5;
/** Keeps the likelihood finite where a tail expects nothing and an exact histogram has a record. */
const BACKGROUND = 1e-3;

/** Returns the tails that may follow the knot `last`, which is at least 1. */
export function weighTails(
	sums: readonly number[],
	last: number,
	{ isSkewed, maxKnot = SIZE_KNOTS.length - 1 }: TailLimits,
): Tail[] {
	const observed = sums.slice(last + 1, 1 + Math.min(last + MAX_TAIL_KNOTS, maxKnot, SIZE_KNOTS.length - 1));
	const findLogLikelihood = (counts: readonly number[]) =>
		sumOf(counts.map((count, i) => Math.max(0, observed[i]!) * log(count + BACKGROUND) - count));

	return listPlausibleCounts(sums[last]!).flatMap((start) => {
		const slopes = [
			...listPlausibleCounts(sums[last - 1]!).flatMap((before) =>
				continueSlope(start.count / before.count, before.weight),
			),
			...(isSkewed ? listHiddenSlopes() : []),
		];
		return slopes.map((slope) => {
			const counts = extendCounts(start.count, slope, observed.length);
			return { counts, logWeight: log(start.weight * slope.prior) + findLogLikelihood(counts) };
		});
	});
}

/** @param measured the ratio of the last two measured counts */
function continueSlope(measured: number, prior: number): Slope[] {
	const each = prior / DECLINES.length;
	return DECLINES.flatMap((decline) => {
		const first = measured * decline;
		return [
			{ first, second: first * decline, decline, prior: each * (1 - LEVELS_OFF) },
			{ first, second: first, decline: 1, prior: each * LEVELS_OFF },
		];
	});
}

function listHiddenSlopes(): Slope[] {
	const { firstRatios, secondRatios, decline, prior } = HIDDEN_SLOPE;
	const each = prior / (1 - prior) / (firstRatios.length * secondRatios.length);
	return firstRatios.flatMap((first) =>
		secondRatios.map((second) => ({ first, second, decline, prior: each })),
	);
}

function listPlausibleCounts(measured: number): { count: number; weight: number }[] {
	const count = Math.max(measured, 1);
	const relativeError = Math.sqrt(1 / count + squared(MODEL_ERROR));
	return NORMAL_POINTS.map(({ deviations, weight }) => ({
		count: count * exp(deviations * relativeError),
		weight,
	}));
}

function extendCounts(start: number, { first, second, decline }: Slope, length: number): number[] {
	const counts: number[] = [];
	for (let [count, ratio] = [start * first, second]; counts.length < length; ratio *= decline) {
		counts.push(count);
		count *= ratio;
	}
	return counts;
}

/**
 * @param terms what a record adds at each knot of the tails
 * @param highQuantile the quantile that ends the interval
 */
export function sumOverTails(
	tails: readonly Tail[],
	terms: readonly number[],
	highQuantile: number,
): TailSum {
	const best = Math.max(...tails.map(({ logWeight }) => logWeight));
	const totals = tails
		.map(({ counts, logWeight }) => ({
			total: sumOf(counts.map((count, i) => count * terms[i]!)),
			weight: exp(logWeight - best),
		}))
		.sort((a, b) => a.total - b.total);

	const whole = sumOf(totals.map(({ weight }) => weight));
	const findQuantile = (share: number) => {
		let rest = share * whole;
		for (const { total, weight } of totals) {
			rest -= weight;
			if (rest <= 0) return total;
		}
		return totals.at(-1)!.total;
	};
	return { median: findQuantile(0.5), high: findQuantile(highQuantile) };
}
