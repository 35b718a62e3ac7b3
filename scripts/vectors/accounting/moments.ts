/**
 * Probabilities and moments of the noise distributions, to a relative error of 1e-12, for checking samplers.
 */

/** A distribution on the integers that is symmetric around 0. */
export interface SymmetricLaw {
	/** P[X = x] = P[X = -x] for x = 0, 1, ... The omitted tail has less than 1e-20 of the total mass. */
	readonly pmf: Float64Array;
	readonly variance: number;
	/** E[X^4] */
	readonly fourthMoment: number;
}

/**
 * Returns the distribution N_Z(0, sigma2).
 * @param sigma2 the parameter, > 0. For small values, the variance is slightly lower.
 */
export function discreteGaussianMoments(sigma2: number): SymmetricLaw {
	const count = Math.ceil(Math.sqrt(2 * 60 * sigma2)) + 20;
	return lawOf(Float64Array.from({ length: count }, (_, x) => Math.exp(-(x * x) / (2 * sigma2))));
}

/** P[X = x] proportional to exp(-|x| / scale). @param scale > 0 */
export function discreteLaplaceMoments(scale: number): SymmetricLaw {
	const count = Math.ceil(60 * scale) + 20;
	return lawOf(Float64Array.from({ length: count }, (_, x) => Math.exp(-x / scale)));
}

/**
 * Normalizes the weights of x = 0, 1, ..., counting all but the first twice. Small weights are summed first.
 */
function lawOf(weights: Float64Array): SymmetricLaw {
	let total = 0;
	let second = 0;
	let fourth = 0;
	for (let x = weights.length - 1; x >= 1; x--) {
		const weight = 2 * weights[x]!;
		total += weight;
		second += weight * x * x;
		fourth += weight * x ** 4;
	}
	total += weights[0]!;
	return {
		pmf: weights.map((weight) => weight / total),
		variance: second / total,
		fourthMoment: fourth / total,
	};
}
