/**
 * Finds the center and spread of each numeric column, however loose its bounds are. Each round measures the mean and the
 * mean absolute value around the current center, and narrows the scale, much as CoinPress does (Biswas et al. 2020).
 */

import type { WriteRow } from "#src/jobs/kernel/statistic.ts";
import { clamp } from "#src/statistics/clamp.ts";
import { refuseConstant } from "../evaluation/constantLabel.ts";
import type { Columns } from "./columns.ts";
import { COUNT_UNIT, intoUnitBall, type Means, STATISTICS_NORM } from "./measuring.ts";

export interface Scaling {
	/** One entry per numeric column, in encoded units. */
	readonly centers: Float64Array;
	readonly scales: Float64Array;
	/** In units of each scale: the variance of the center's error, and the last mean absolute deviation. */
	readonly doubts: Float64Array;
	readonly distances: Float64Array;
	/** The L2 norm that a row's scaled values are clipped to in the next round. */
	readonly radius: number;
}

/** The noise on a scaled mean that the radius aims for. A larger radius sees more of a column's rare large values. */
const WANTED_NOISE = 0.1;
const MAX_RADIUS = 60;
/** A scale is narrowed if the spread is below this share of it, and widened if it is above that multiple. */
const NARROW_BELOW = 0.2;
const WIDEN_ABOVE = 2;
const MIN_FACTOR = 0.1;
/** Relative to the bounds. Inputs are float32, which cannot resolve much less. */
const MIN_SCALE = 1e-5;
/** The share of a center's error that is not counted as spread. */
const OFF_CENTER = 0.8;
/** A normal distribution's standard deviation over its mean absolute deviation. */
const DEVIATION_RATIO = 1.25;
/** The last rounds keep the scales: one lets the centers settle, and two measure the spreads. */
const CONFIRMING_ROUNDS = 3;
/**
 * A column with less spread than this in those two looks constant, and gets the scale of its bounds again. Otherwise
 * its rare other values would be huge inputs. They harm a regression most, whose errors are unbounded.
 */
const MIN_DISTANCE = { classes: 0.2, regression: 0.45 };

export function initialScaling({ numeric }: Columns): Scaling {
	return {
		centers: Float64Array.from(numeric, ({ middle }) => middle),
		scales: Float64Array.from(numeric, ({ reach }) => reach),
		doubts: new Float64Array(numeric.length).fill(1),
		distances: new Float64Array(numeric.length),
		radius: Math.sqrt(Math.max(1, numeric.length)),
	};
}

/** A row's statistics are (u, |u|) / sqrt(2), where u holds its scaled values and has norm at most 1. */
export function deviationsOf({ numeric }: Columns, scaling: Scaling): WriteRow {
	const { centers, scales, radius } = scaling;
	const scaled = new Float64Array(numeric.length);
	return ({ features, label }, into) => {
		for (let i = 0; i < scaled.length; i++) {
			const { input } = numeric[i]!;
			const value = input === undefined ? label : features[input]!;
			scaled[i] = (value - centers[i]!) / scales[i]!;
		}
		intoUnitBall(scaled, radius);
		into[0] = COUNT_UNIT;
		for (let i = 0; i < scaled.length; i++) {
			into[1 + i] = STATISTICS_NORM * Math.SQRT1_2 * scaled[i]!;
			into[1 + scaled.length + i] = STATISTICS_NORM * Math.SQRT1_2 * Math.abs(scaled[i]!);
		}
	};
}

/** One column's measurements in a round, in units of its scale. */
interface Deviations {
	/** The mean, and the mean absolute value, around the center. */
	readonly shift: number;
	readonly distance: number;
	readonly noise: number;
}

/**
 * Returns the scaling after a round of {@link deviationsOf}.
 * @param remaining the number of scaling rounds after this one
 * @param label names it in an error
 */
export function rescaled(
	{ numeric }: Columns,
	before: Scaling,
	means: Means,
	remaining: number,
	label?: string,
): Scaling {
	const unit = Math.SQRT2 * before.radius;
	const noise = unit * means.noise;
	const hasLabel = numeric.some(({ input }) => input === undefined);
	const minDistance = hasLabel ? MIN_DISTANCE.regression : MIN_DISTANCE.classes;
	const [centers, scales, doubts] = [before.centers.slice(), before.scales.slice(), before.doubts.slice()];
	const distances = means.values.slice(numeric.length, 2 * numeric.length).map((value) => unit * value);
	for (const [i, { input, middle, reach }] of numeric.entries()) {
		const [scale, shift, distance] = [scales[i]!, unit * means.values[i]!, distances[i]!];
		// A Kalman filter averages the rounds' centers. A shift that noise cannot explain renews the doubt.
		const gain = doubts[i]! / (doubts[i]! + noise * noise);
		const doubt = doubts[i]! * (1 - gain) + Math.max(0, shift * shift - 4 * noise * noise) / 2;
		centers[i] = clamp(centers[i]! + scale * shift * gain, middle - reach, middle + reach);
		const factor =
			remaining === 0
				? finalFactor((distance + before.distances[i]!) / 2, noise, minDistance)
				: scaleFactor({ shift, distance, noise }, remaining);
		// A label that looks constant even at about the finest scale has no spread that the noise does not hide.
		if (input === undefined && factor === Infinity && scale < 10 * MIN_SCALE * reach)
			throw refuseConstant(label);
		scales[i] = clamp(scale * factor, MIN_SCALE * reach, reach);
		doubts[i] = doubt * (scale / scales[i]!) * (scale / scales[i]!);
	}
	const affordable = Math.min(MAX_RADIUS, WANTED_NOISE / (Math.SQRT2 * means.noise));
	return { centers, scales, doubts, distances, radius: Math.max(Math.sqrt(numeric.length), affordable, 1) };
}

/**
 * A scale that is about right is left alone, because clipping hides part of a sparse column's spread and it would shrink
 * forever. Every scale is adjusted once, just before the rounds that confirm it.
 */
function scaleFactor({ shift, distance, noise }: Deviations, remaining: number): number {
	if (remaining < CONFIRMING_ROUNDS) return 1;
	const spread = distance - OFF_CENTER * Math.abs(shift);
	const measured = Math.max(MIN_FACTOR, Math.max(0, spread) + noise);
	const factor = measured < 1 ? Math.min(1, measured + caution(noise)) : measured;
	const isOff = factor > WIDEN_ABOVE || (spread < NARROW_BELOW && factor < 1);
	return isOff || remaining === CONFIRMING_ROUNDS ? factor : 1;
}

function finalFactor(distance: number, noise: number, minDistance: number): number {
	return distance < minDistance ? Infinity : DEVIATION_RATIO * (distance + noise + caution(noise));
}

/** Under heavy noise, the public bounds are a better guess than a measurement. */
function caution(noise: number): number {
	return 2 * Math.max(0, noise - WANTED_NOISE);
}
