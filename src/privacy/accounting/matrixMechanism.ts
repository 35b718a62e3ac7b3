/**
 * Parameters of the matrix mechanisms (DP-FTRL) that release prefix sums with correlated noise.
 *
 * For a prefix-sum workload A = B C, the mechanism releases C x + z and decodes with B = A C^-1. Let z have
 * standard deviation sigma times the maximum change in the norm of C x. Then the release costs one Gaussian
 * mechanism with multiplier sigma, for any participation pattern and for adaptive inputs (Denisov, McMahan,
 * Rush, Smith, Thakurta 2022, Thm. 2.1).
 */
import { AlthingError } from "#crypto/error.ts";

/**
 * Returns the first `bands` coefficients of the square root of the prefix-sum matrix: c_0 = 1 and
 * c_k = c_(k-1) (2k - 1) / (2k) (Henzinger, Upadhyay 2023; banded: Kalinin, Lampert 2024).
 * @param bands an integer >= 1, where 1 gives independent noise
 */
export function squareRootCoefficients(bands: number): Float64Array {
	requireCount("bands", bands);
	const coefficients = new Float64Array(bands);
	coefficients[0] = 1;
	for (let k = 1; k < bands; k++) coefficients[k] = (coefficients[k - 1]! * (2 * k - 1)) / (2 * k);
	return coefficients;
}

/**
 * Returns the number of levels of a binary tree, which is the number of noisy nodes that contain one record.
 * With multiplier sigma per node, a tree costs rho = levels / (2 sigma^2) (Kairouz, McMahan, Song, Thakkar,
 * Thakurta, Xu 2021, App. D).
 * @param steps the number of leaves, an integer >= 1
 */
export function treeLevels(steps: number): number {
	requireCount("steps", steps);
	let levels = 0;
	for (let reach = 1; reach < steps + 1; reach *= 2) levels++;
	return levels;
}

/** @throws AlthingError `privacy.bad_matrix` */
export function requireCount(name: string, value: number): void {
	if (!Number.isSafeInteger(value) || value < 1) {
		throw new AlthingError("privacy.bad_matrix", `"${name}" must be a positive integer, not ${value}.`, {
			[name]: value,
		});
	}
}
