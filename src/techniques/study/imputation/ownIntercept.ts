import { fromLogit } from "#src/learning/performance/intervals.ts";
import { addOuterProduct, dot } from "#src/statistics/matrices.ts";

/** That of a normal prior, in log odds or residual deviations. It leaves an organization without values near the others. */
const PRECISION = 1;
const [MAX_STEPS, TOLERANCE] = [50, 1e-8];

export interface Intercept {
	readonly value: number;
	/** The posterior's precision, for a residual variance of 1. */
	readonly precision: number;
}

/** An intercept's mode at a model's coefficients, and the information between it and each of them. */
export interface Mode extends Intercept {
	readonly beta: Float64Array;
	readonly information: Float64Array;
}

/**
 * Returns the posterior's mode, given the shared coefficients.
 * @param linear each row's linear predictor under those coefficients
 */
export function ownIntercept(
	linear: readonly number[],
	y: readonly number[],
	isLogistic: boolean,
): Intercept {
	for (let step = 1, value = 0; ; step++) {
		let [score, precision] = [-PRECISION * value, PRECISION];
		for (let row = 0; row < y.length; row++) {
			const mean = isLogistic ? fromLogit(linear[row]! + value) : linear[row]! + value;
			score += y[row]! - mean;
			precision += isLogistic ? mean * (1 - mean) : 1;
		}
		const change = score / precision;
		if (!isLogistic || Math.abs(change) < TOLERANCE) return { value: value + change, precision };
		if (step === MAX_STEPS) throw new RangeError("An organization's intercept did not converge.");
		// A full step can overshoot where the probabilities are near 0 or 1.
		value += Math.max(-1, Math.min(1, change));
	}
}

/**
 * Takes one Newton step from `value`, which is exact for a number, and moves a model's sums there.
 * @param sums as in {@link profileOut}
 */
export function moveToMode(value: number, sums: Float64Array, size: number): Intercept {
	const [score, weight] = [sums[1]!, sums[1 + size]!];
	const precision = PRECISION + weight;
	const change = (score - PRECISION * value) / precision;

	sums[0]! += change * (change * weight - 2 * score);
	for (let j = 0; j < size; j++) sums[1 + j]! -= change * sums[1 + size + j]!;
	return { value: value + change, precision };
}

/** Returns the mode at other coefficients. It is exact for a number, and the normal approximation for a category. */
export function interceptAt({ value, precision, beta, information }: Mode, other: Float64Array): number {
	return value - (dot(information, other) - dot(information, beta)) / precision;
}

/**
 * Turns a model's sums at the intercept's mode into those of the profile likelihood.
 * @param sums the residuals' squares, the score and the packed information of `size` predictors, the first of which is 1
 */
export function profileOut({ value, precision }: Intercept, sums: Float64Array, size: number): void {
	sums[0]! += PRECISION * value * value;
	addOuterProduct(sums, sums.slice(1 + size, 1 + 2 * size), -1 / precision, 1 + size);
}
