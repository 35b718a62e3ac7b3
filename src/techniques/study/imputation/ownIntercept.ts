/**
 * An organization's own intercept in an imputation model. If the analysis adjusts for organizations and the imputation
 * did not, their differences would enter the imputed values as effects of the other columns. The intercept never leaves
 * the organization.
 */
import { exp } from "../../../statistics/elementary.ts";
import { addOuterProduct } from "../../../statistics/matrices.ts";

/** That of a normal prior, in log odds or residual deviations. It leaves an organization without values near the others. */
const PRECISION = 1;
const [MAX_STEPS, TOLERANCE] = [50, 1e-8];

export interface Intercept {
	readonly value: number;
	/** The posterior's precision, for a residual variance of 1. */
	readonly precision: number;
}

export function expit(logOdds: number): number {
	return 1 / (1 + exp(-logOdds));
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
			const mean = isLogistic ? expit(linear[row]! + value) : linear[row]! + value;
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
 * Turns a model's sums at the intercept's mode into those of the profile likelihood.
 * @param sums the residuals' squares, the score and the packed information of `size` predictors, the first of which is 1
 */
export function profileOut({ value, precision }: Intercept, sums: Float64Array, size: number): void {
	sums[0]! += PRECISION * value * value;
	addOuterProduct(sums, sums.slice(1 + size, 1 + 2 * size), -1 / precision, 1 + size);
}
