/**
 * Calibrates a classifier in its last rounds. Clipping shortens the gradients of a rare class most, so its risks come out
 * too low. These rounds fit one slope for the logits and an offset for each class (Platt 1999; Alexandari et al. 2020), by
 * Newton steps on unclipped residuals. A Kalman filter shortens each step as far as its noise demands.
 */
import { z } from "zod";
import { clamp } from "#src/statistics/clamp.ts";
import type { UnitMeans } from "./measuring.ts";
import { finiteVector } from "./storedVectors.ts";

/** Maps each output s to slope × s + offset. */
export interface Calibration {
	readonly slope: number;
	readonly offsets: Float64Array;
	/** The outputs that a change of the slope leaves in place, so that it hardly moves the mean prediction. */
	readonly pivots: Float64Array;
	/** For each offset and then the slope: the variance of its error, and the moving average of its curvature. */
	readonly doubts: Float64Array;
	readonly curvatures: Float64Array;
	/** The number of sums so far. */
	readonly sums: number;
}

export const calibrationSchema = z.strictObject({
	slope: z.number(),
	offsets: finiteVector,
	pivots: finiteVector,
	doubts: finiteVector,
	curvatures: finiteVector,
	sums: z.int().min(0),
});

/**
 * The weights of a row's statistics. Curvatures vanish where residuals are largest, so the two share one norm bound.
 * The slope is fitted only after the pivots have settled, and the last rounds are for the offsets alone.
 */
const WEIGHTS = {
	withSlope: { residual: 0.78 * Math.SQRT1_2, slope: 0.3, curvature: 1.2, spread: 0.6 },
	offsetsOnly: { residual: 0.97 * Math.SQRT1_2, slope: 0, curvature: 1.2, spread: 0.6 },
};
const FIRST_SLOPE_SUM = 2;
const LAST_OFFSET_ROUNDS = 4;
/** Standard deviations before the first round: of an offset in logits, and of the slope relative to itself. */
const PRIOR = { offset: 1, slope: 0.4 };
const MAX_STEP = { offset: 1.5, slope: 0.3 };
/** A Newton step misses by about this share of its length, because the curvature is noisy and changes. */
const MISS = 0.35;
const MIN_SMOOTHING = 0.35;

export function initialCalibration(outputs: number): Calibration {
	const doubts = new Float64Array(outputs + 1).fill(PRIOR.offset * PRIOR.offset);
	doubts[outputs] = PRIOR.slope * PRIOR.slope;
	const zeros = new Float64Array(outputs);
	return {
		slope: 1,
		offsets: zeros,
		pivots: zeros,
		doubts,
		curvatures: new Float64Array(outputs + 1),
		sums: 0,
	};
}

/** A row's vector holds each class's residual, then its curvature, then its distance from the pivot, then two for the slope. */
export function calibrationLength(classes: number): number {
	return 3 * classes + 2;
}

/** @param remaining the rounds of calibration after this one */
function weightsOf({ sums }: Calibration, remaining: number) {
	return sums >= FIRST_SLOPE_SUM && remaining >= LAST_OFFSET_ROUNDS ? WEIGHTS.withSlope : WEIGHTS.offsetsOnly;
}

/** Replaces logits by their probabilities. */
export function softmaxInPlace(logits: Float64Array): void {
	let [largest, total] = [Number.NEGATIVE_INFINITY, 0];
	for (let k = 0; k < logits.length; k++) largest = Math.max(largest, logits[k]!);
	for (let k = 0; k < logits.length; k++) {
		logits[k] = Math.exp(logits[k]! - largest);
		total += logits[k]!;
	}
	for (let k = 0; k < logits.length; k++) logits[k]! /= total;
}

/** Returns the function that writes a row's vector from its uncalibrated logits and its class. */
export function calibrationWriter(calibration: Calibration, remaining: number) {
	const { slope, offsets, pivots } = calibration;
	const classes = offsets.length;
	const weights = weightsOf(calibration, remaining);
	const [risks, distances] = [new Float64Array(classes), new Float64Array(classes)];
	return (logits: ArrayLike<number>, label: number, into: Float64Array): void => {
		let common = 0;
		for (let k = 0; k < classes; k++) {
			risks[k] = slope * logits[k]! + offsets[k]!;
			common += (logits[k]! - pivots[k]!) / classes;
		}
		softmaxInPlace(risks);

		// A bounded distance keeps the vector short, and still has no correlation with a calibrated model's residuals.
		let expected = 0;
		for (let k = 0; k < classes; k++) {
			distances[k] = clamp(slope * (logits[k]! - pivots[k]! - common), -1, 1);
			expected += risks[k]! * distances[k]!;
		}

		for (let k = 0; k < classes; k++) {
			const [risk, apart] = [risks[k]!, distances[k]! - expected];
			const residual = risk - (k === label ? 1 : 0);
			into[k] = weights.residual * residual;
			into[classes + k] = weights.curvature * risk * (1 - risk);
			into[2 * classes + k] = weights.spread * risk * apart;
			into[3 * classes]! += weights.slope * residual * distances[k]!;
			into[3 * classes + 1]! += weights.spread * risk * apart * apart;
		}
	};
}

/** Returns the calibration after a round of {@link calibrationWriter}. */
export function calibrated(before: Calibration, means: UnitMeans, remaining: number): Calibration {
	const { values, noise, examples } = means;
	const classes = before.offsets.length;
	const weights = weightsOf(before, remaining);
	const [offsets, pivots, doubts] = [before.offsets.slice(), before.pivots.slice(), before.doubts.slice()];
	const smoothing = Math.max(MIN_SMOOTHING, 1 / (before.sums + 1));
	const curvatures = before.curvatures.map((last, k) => {
		const measured =
			k < classes ? values[classes + k]! / weights.curvature : values[3 * classes + 1]! / weights.spread;
		return last + smoothing * (measured - last);
	});
	const filteredStep = (k: number, gradient: number, curvature: number, weight: number, maxStep: number) => {
		const variance = ((noise * noise) / (weight * weight) + curvature / examples) / (curvature * curvature);
		const gain = doubts[k]! / (doubts[k]! + variance);
		const step = clamp((-gain * gradient) / curvature, -maxStep, maxStep);
		doubts[k] = doubts[k]! * (1 - gain) + MISS * MISS * step * step;
		return step;
	};

	// All offsets move at once, and only their differences matter.
	const share = (classes - 1) / classes;
	let slopeGradient = values[3 * classes]! / weights.slope;
	for (let k = 0; k < classes; k++) {
		const residual = values[k]! / weights.residual;
		const cross = values[2 * classes + k]! / weights.spread;
		// The curvature grows on the way up to a rate that was underestimated.
		const curvature = Math.max(curvatures[k]!, noise) + Math.max(0, -residual) / 3;
		const step = share * filteredStep(k, residual, curvature, weights.residual, MAX_STEP.offset);
		offsets[k]! += step;
		slopeGradient += cross * step;
		pivots[k]! += (smoothing * clamp((2 * share * cross) / (curvature + 2 * noise), -2, 2)) / before.slope;
	}
	const next = { ...before, offsets, pivots, doubts, curvatures, sums: before.sums + 1 };
	if (weights.slope === 0) return next;

	const curvature = Math.max(curvatures[classes]!, 0) + noise;
	const change =
		before.slope * filteredStep(classes, slopeGradient, curvature, weights.slope, MAX_STEP.slope);
	const turned = offsets.map((offset, k) => offset - change * pivots[k]!);
	return { ...next, slope: before.slope + change, offsets: turned };
}
