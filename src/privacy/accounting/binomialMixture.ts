/**
 * The worst case of the event `binomialGaussian`: P = sum_k w_k N(k / z, 1) against Q = N(0, 1), where w is
 * Binomial(s, q). Outcomes are in standard deviations of the noise.
 *
 * Why it is the worst case. Fix all randomness except the noise and the person's s sampling coins, which
 * mixes both sides alike and so cannot increase a divergence. If k coins select the person, the sum moves by
 * a vector of norm at most k / z. By the Neyman-Pearson lemma, a set with mass Phi(-t) under the unmoved noise
 * then has a mass between Phi(-k / z - t) and Phi(k / z - t). Parallel vectors of full length and a half-space
 * attain these bounds for every k at once. So (P, Q) dominates a removal, and (Q, P) an addition. See also
 * Choquette-Choo et al. 2024, Ganesh 2024 and Charles et al. 2024.
 */

/** A mixture of unit Gaussians with the ascending, nonnegative means `means`. */
export interface Mixture {
	readonly means: Float64Array;
	/** The weights sum to 1. */
	readonly logWeights: Float64Array;
}

export interface BinomialParameters {
	readonly sites: number;
	/** In (0, 1). */
	readonly samplingProbability: number;
	readonly noiseMultiplier: number;
}

/** Returns P, with one component for each k from 0 to s. */
export function binomialMixture(parameters: BinomialParameters): Mixture {
	const { sites, samplingProbability: q, noiseMultiplier } = parameters;
	const logWeights = new Float64Array(sites + 1);
	for (let k = 0, choices = 1; k <= sites; choices = (choices * (sites - k)) / ++k)
		logWeights[k] = Math.log(choices) + k * Math.log(q) + (sites - k) * Math.log1p(-q);
	return { means: logWeights.map((_, k) => k / noiseMultiplier), logWeights };
}

/** Returns the privacy loss log(P/Q) at an outcome and its derivative. The loss is increasing and convex. */
export function mixtureLoss({ means, logWeights }: Mixture, x: number): { loss: number; slope: number } {
	let largest = Number.NEGATIVE_INFINITY;
	for (let k = 0; k < means.length; k++)
		largest = Math.max(largest, logWeights[k]! + means[k]! * (x - means[k]! / 2));
	let [sum, weighted] = [0, 0];
	for (let k = 0; k < means.length; k++) {
		const term = Math.exp(logWeights[k]! + means[k]! * (x - means[k]! / 2) - largest);
		sum += term;
		weighted += term * means[k]!;
	}
	return { loss: largest + Math.log(sum), slope: weighted / sum };
}
