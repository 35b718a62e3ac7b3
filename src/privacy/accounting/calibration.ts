/**
 * Noise calibration: inverts the accountant to find the noise multiplier for a target, always rounding toward
 * more noise.
 */

import { BoundedMap } from "#crypto/boundedMap.ts";
import { AlthingError } from "#crypto/error.ts";
import { binomialGaussian } from "./binomialEvent.ts";
import { type PrivacyEvent, selfComposed } from "./events.ts";
import { gaussianNoiseMultiplier } from "./gaussian.ts";
import { decreasingRoot } from "./numerics/root.ts";
import { pldEpsilon } from "./pld/index.ts";

/** A privacy target for a run of identical rounds. */
export interface RoundsPlan {
	/** The target epsilon, > 0. */
	readonly epsilon: number;
	/** The target delta in (0, 1), excluding the slack for samplers and noise shares. */
	readonly delta: number;
	/** The probability that a record is in a round's batch, in (0, 1]. Use 1 without secret sampling. */
	readonly samplingProbability: number;
	/** Number of rounds, an integer >= 1. */
	readonly steps: number;
	/** The maximum number of participants that add the same person to a round's sum. Defaults to 1. */
	readonly sites?: number | undefined;
}

export interface CalibrationTarget {
	/** The target epsilon, > 0. */
	readonly epsilon: number;
	/** The target delta, in (0, 1). */
	readonly delta: number;
	/** Returns the event for a noise multiplier. Its epsilon must decrease as the multiplier grows. */
	readonly eventOf: (noiseMultiplier: number) => PrivacyEvent;
	/** A starting point for the search. It affects the result only within the tolerance. */
	readonly guess?: number;
}

const MIN_MULTIPLIER = 0.05;
const MAX_MULTIPLIER = 1e6;
/** The relative gap between the bounds on epsilon, during the root search and in the final check. */
const COARSE_BOUNDS = 1e-2;
const FINE_BOUNDS = 4e-4;
/** Bracket widths, in the logarithm of the multiplier. */
const COARSE_WIDTH = 2e-3;
const WIDTH = 1e-6;
/** The relative amount by which epsilon may fall short of the target. */
const ACCEPTED = 5e-5;
/**
 * Every node derives the multiplier independently. Math.exp and Math.log may differ in the last bit between
 * machines, so the result is rounded up to nine digits.
 */
const SIGNIFICANT_DIGITS = 9;

/**
 * Returns the event that one round is charged as.
 * @param noiseMultiplier relative to the sensitivity at one participant
 * @param sites as in {@link RoundsPlan}
 */
export function roundEvent(samplingProbability: number, noiseMultiplier: number, sites = 1): PrivacyEvent {
	return binomialGaussian(sites, samplingProbability, noiseMultiplier);
}

/**
 * Returns the smallest noise multiplier, rounded up to nine digits, for which the PLD accountant proves that
 * `steps` rounds are (epsilon, delta)-DP.
 * @throws AlthingError `privacy.bad_target` for an epsilon, delta or step count out of range, or
 *   `privacy.unreachable_target` if a multiplier of 1e6 is not enough
 */
export function calibrateNoiseMultiplier(plan: RoundsPlan): number {
	const { epsilon, delta, samplingProbability, steps, sites = 1 } = plan;
	if (!Number.isSafeInteger(steps) || steps < 1) {
		throw new AlthingError(
			"privacy.bad_target",
			`The number of rounds must be a positive integer, not ${steps}.`,
		);
	}
	requireTarget(epsilon, delta);
	// Central limit approximation: mu^2 = q^2 steps (e^(1/z^2) - 1) (Dong, Roth, Su 2022).
	const mu = 1 / gaussianNoiseMultiplier(epsilon, delta);
	const share = mu / (sites * samplingProbability);
	const guess = 1 / Math.sqrt(Math.log1p((share * share) / steps));
	return calibrate({
		epsilon,
		delta,
		guess,
		eventOf: (multiplier) => selfComposed(roundEvent(samplingProbability, multiplier, sites), steps),
	});
}

/**
 * Returns the smallest noise multiplier between 0.05 and 1e6, rounded up to nine digits, for which the PLD
 * accountant proves that `eventOf` is (epsilon, delta)-DP.
 * @throws AlthingError `privacy.bad_target`, `privacy.unreachable_target`, `privacy.unsupported_event`
 */
export function calibrate({ epsilon, delta, eventOf, guess = 1 }: CalibrationTarget): number {
	requireTarget(epsilon, delta);
	// log(epsilon / target) is decreasing and nearly linear in the logarithm of the multiplier.
	const excess =
		(tolerance: number) =>
		(logMultiplier: number): number => {
			const upper = boundEpsilon(eventOf(Math.exp(logMultiplier)), delta, tolerance);
			return Math.max(-20, Math.min(20, Math.log(upper / epsilon)));
		};
	const coarse = excess(COARSE_BOUNDS);
	const bracket = bracketNear(coarse, Math.log(guess));
	if (bracket === undefined) {
		throw new AlthingError(
			"privacy.unreachable_target",
			`No noise multiplier up to ${MAX_MULTIPLIER} gives epsilon ${epsilon} at delta ${delta}. Allow a larger epsilon or delta, or fewer rounds.`,
			{ epsilon, delta },
		);
	}
	const rough = decreasingRoot(coarse, bracket.low, bracket.high, { absolute: COARSE_WIDTH });
	const slope = (coarse(rough + 0.05) - coarse(rough)) / 0.05;
	const fine = justBelowZero(excess(FINE_BOUNDS), rough, slope < -0.02 ? slope : -1);
	// Bounds on different grids differ in the fifth digit, so verify the exact value that is returned.
	for (let multiplier = roundedUp(Math.exp(fine)); ; multiplier = roundedUp(multiplier * (1 + 1e-5))) {
		if (boundEpsilon(eventOf(multiplier), delta, FINE_BOUNDS) <= epsilon) return multiplier;
	}
}

const MAX_KNOWN_BOUNDS = 256;
/** A job is planned several times before it starts, and each search then visits the same dozen events. */
const knownBounds = new BoundedMap<string, number>(MAX_KNOWN_BOUNDS);
const MAX_KEY_LENGTH = 1024;

function boundEpsilon(event: PrivacyEvent, delta: number, tolerance: number): number {
	const key = JSON.stringify([event, delta, tolerance]);
	const known = knownBounds.get(key);
	if (known !== undefined) return known;

	const { upper } = pldEpsilon(event, delta, { tolerance, upperOnly: true });
	// JSON writes every number that is not finite as null.
	if (key.length > MAX_KEY_LENGTH || key.includes("null")) return upper;
	knownBounds.set(key, upper);
	return upper;
}

const LEAST = Math.log(MIN_MULTIPLIER);
const LARGEST = Math.log(MAX_MULTIPLIER);

/**
 * Brackets the root of a decreasing function with widening steps from `guess`. Returns undefined if the
 * function is still positive at the maximum multiplier.
 */
function bracketNear(
	valueAt: (x: number) => number,
	guess: number,
): { readonly low: number; readonly high: number } | undefined {
	let low = Math.min(LARGEST, Math.max(LEAST, guess));
	let high = low;
	let width = 0.1;
	if (valueAt(low) > 0) {
		do {
			if (high >= LARGEST) return undefined;
			low = high;
			high = Math.min(LARGEST, high + width);
			width *= 3;
		} while (valueAt(high) > 0);
		return { low, high };
	}
	do {
		if (low <= LEAST) return { low, high: low };
		high = low;
		low = Math.max(LEAST, low - width);
		width *= 3;
	} while (valueAt(low) <= 0);
	return { low, high };
}

/** Uses secant steps from a nearby point to find an x whose value is at most 0 and close to it. */
function justBelowZero(valueAt: (x: number) => number, start: number, firstSlope: number): number {
	let low = Number.NEGATIVE_INFINITY;
	let high = Number.POSITIVE_INFINITY;
	let x = start;
	let slope = firstSlope;
	let last: { x: number; value: number } | undefined;
	for (let i = 0; ; i++) {
		const value = valueAt(x);
		if (value <= 0) {
			if (value >= -ACCEPTED || x <= LEAST) return x;
			high = Math.min(high, x);
		} else low = Math.max(low, x);
		if (high - low < WIDTH || i > 60) return high;
		if (last !== undefined && x !== last.x) {
			const secant = (value - last.value) / (x - last.x);
			if (secant < 0.3 * slope && secant > 3 * slope) slope = secant;
		}
		last = { x, value };
		let next = x - (value + 0.4 * ACCEPTED) / slope;
		if (!(next > low && next < high) || i > 8) {
			next =
				Number.isFinite(low) && Number.isFinite(high)
					? 0.5 * (low + high)
					: x + (value > 0 ? 0.01 : -0.01) * 2 ** i;
		}
		x = Math.max(LEAST, next);
	}
}

function requireTarget(epsilon: number, delta: number): void {
	if (!(epsilon > 0 && epsilon < Number.POSITIVE_INFINITY)) {
		throw new AlthingError(
			"privacy.bad_target",
			`The target epsilon must be positive and finite, not ${epsilon}.`,
		);
	}
	if (!(delta > 0 && delta < 1)) {
		throw new AlthingError(
			"privacy.bad_target",
			`The target delta must be strictly between 0 and 1, not ${delta}.`,
		);
	}
}

function roundedUp(value: number): number {
	const unit = 10 ** (Math.floor(Math.log10(value)) - SIGNIFICANT_DIGITS + 1);
	return Number((Math.ceil(value / unit) * unit).toPrecision(SIGNIFICANT_DIGITS));
}
