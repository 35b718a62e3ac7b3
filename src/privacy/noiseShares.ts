/**
 * Distributed differential privacy: sizes each participant's noise share so that the released sum has enough
 * noise despite dropouts and collusion.
 */

import type { FastSet } from "../../crypto/aggregation/fastSums.ts";
import { AlthingError } from "../../crypto/error.ts";
import { minSensitivity } from "./fixedPoint.ts";
import { latticeSlack, ROUNDING_SIGMA, sigmaFor } from "./integerNoise.ts";

export interface NoiseShareRequest {
	/** Noise multiplier z the accountant charges with, > 0. */
	readonly noiseMultiplier: number;
	/** L2 sensitivity in integer units (EncodingPlan.sensitivity), > 0. */
	readonly sensitivity: number;
	/** The minimum number of survivors with which a round may release a sum. */
	readonly minimumSurvivors: number;
	/**
	 * The maximum number of shares that give no protection, because their owners collude, add no noise, or read
	 * the sum.
	 */
	readonly knownShares: number;
	/** The maximum number of contributors to one sum. */
	readonly maximumContributors: number;
}

export interface NoiseSharePlan {
	/**
	 * The standard deviation of each participant's discrete Gaussian share per coordinate, in integer units.
	 */
	readonly sigmaLocal: number;
	/** The minimum sigma of the honest noise in the sum, which allows charging it at z (integerNoise.ts). */
	readonly sigmaTarget: number;
	readonly minimumHonestSurvivors: number;
}

/** Below this sigma, a sum of discrete Gaussians is not close enough to a single one for the proof. */
const MIN_SIGMA_LOCAL = 4;

/**
 * Bounds the sigma of the sum of all shares, divided by the sensitivity. The bound depends only on the counts
 * and the length, so the encoding can be planned first. With n contributors and h honest survivors, sigma is
 * sqrt(n / h) sqrt((z S)^2 + r^2), and S >= minSensitivity(length).
 * @throws AlthingError `privacy.bad_noise_plan`, `privacy.no_honest_noise`
 */
export function largestNoiseMultiplier(
	request: Omit<NoiseShareRequest, "sensitivity"> & { readonly length: number },
): number {
	const { noiseMultiplier, minimumSurvivors, knownShares, maximumContributors, length } = request;
	requireHonestNoise(request);
	return (
		Math.sqrt(noiseMultiplier ** 2 + (ROUNDING_SIGMA / minSensitivity(length)) ** 2) *
		Math.sqrt(maximumContributors / (minimumSurvivors - knownShares)) *
		(1 + 2 ** -40)
	);
}

function requireHonestNoise(request: Omit<NoiseShareRequest, "sensitivity">): void {
	const { noiseMultiplier, minimumSurvivors, knownShares, maximumContributors } = request;
	for (const [name, count] of Object.entries({ minimumSurvivors, knownShares, maximumContributors })) {
		if (!Number.isSafeInteger(count) || count < 0) {
			throw new AlthingError(
				"privacy.bad_noise_plan",
				`${name} must be a nonnegative integer, not ${count}.`,
			);
		}
	}
	if (!(noiseMultiplier > 0 && noiseMultiplier < Number.POSITIVE_INFINITY)) {
		throw new AlthingError(
			"privacy.bad_noise_plan",
			`The noise multiplier must be positive and finite, not ${noiseMultiplier}.`,
		);
	}
	if (minimumSurvivors - knownShares < 1) {
		throw new AlthingError(
			"privacy.no_honest_noise",
			`An attacker may know ${knownShares} noise shares of ${minimumSurvivors} survivors, so no honest noise is guaranteed. Raise the minimum number of survivors or lower the assumed corruption.`,
			{ minimumSurvivors, knownShares },
		);
	}
	if (maximumContributors < minimumSurvivors) {
		throw new AlthingError(
			"privacy.bad_noise_plan",
			`The maximum number of contributors (${maximumContributors}) must be at least the minimum number of survivors (${minimumSurvivors}).`,
		);
	}
}

/**
 * Sizes the shares as sigmaLocal = sqrt((z S)^2 + r^2) / sqrt(minimumSurvivors - knownShares). Variances of
 * independent shares add, so every releasable sum has enough honest noise to be charged at multiplier z
 * (integerNoise.ts). Additional survivors add more noise than is charged for.
 * @throws AlthingError `privacy.no_honest_noise` if knownShares >= minimumSurvivors, `privacy.noise_too_fine`
 *   if sigmaLocal < 4 integer units, or `privacy.bad_noise_plan` for a value out of range
 */
export function planNoiseShares(request: NoiseShareRequest): NoiseSharePlan {
	requireHonestNoise(request);
	const { noiseMultiplier, sensitivity, minimumSurvivors, knownShares } = request;
	const minimumHonestSurvivors = minimumSurvivors - knownShares;
	const sigmaTarget = sigmaFor({ noiseMultiplier, sensitivity });
	// The last factor rounds up, to cover floating-point error.
	const sigmaLocal = (sigmaTarget / Math.sqrt(minimumHonestSurvivors)) * (1 + 2 ** -50);
	if (sigmaLocal < MIN_SIGMA_LOCAL) {
		throw new AlthingError(
			"privacy.noise_too_fine",
			`Each participant's noise would have a standard deviation of ${sigmaLocal.toFixed(3)} integer units, but the privacy proof requires at least ${MIN_SIGMA_LOCAL}. Use a finer encoding (larger modulus) or more noise.`,
			{ sigmaLocal },
		);
	}
	return { sigmaLocal, sigmaTarget, minimumHonestSurvivors };
}

/** A noise share in two independent draws. The first alone suffices in the sum of `set`, and in no other. */
export interface SplitShare {
	readonly set: FastSet;
	readonly sigmaFast: number;
	readonly sigmaTopUp: number;
}

export type ShareCounts = Pick<NoiseShareRequest, "minimumSurvivors" | "knownShares">;

/**
 * Splits a share's variance s^2 / (m - k) into s^2 / (|U| - k) and the rest.
 * @returns undefined if the whole share is needed, or a part would be too narrow for {@link slackDelta}
 */
export function splitShare(
	sigmaLocal: number,
	{ minimumSurvivors, knownShares }: ShareCounts,
	set: FastSet,
): SplitShare | undefined {
	if (set.tolerated < knownShares || set.members <= minimumSurvivors) return undefined;

	// The last factor rounds up, to cover floating-point error.
	const partOf = (shares: number) =>
		sigmaLocal * Math.sqrt(shares / (set.members - knownShares)) * (1 + 2 ** -50);
	const sigmaFast = partOf(minimumSurvivors - knownShares);
	const sigmaTopUp = partOf(set.members - minimumSurvivors);
	return Math.min(sigmaFast, sigmaTopUp) < MIN_SIGMA_LOCAL ? undefined : { set, sigmaFast, sigmaTopUp };
}

/**
 * Returns the slack that one released sum adds to delta, because its noise is not exactly Gaussian. There are
 * three total variation distances:
 *
 * 1. Per coordinate, the density of a sum of n discrete Gaussians is within exp(+-tau) of one with sigmaLocal
 *    sqrt(n), where tau = 10 sum_{k=1}^{n-1} exp(-2 pi^2 sigmaLocal^2 k/(k+1)) (Kairouz, Liu, Steinke 2021,
 *    Thm. 5). Vectors of length d are thus within expm1(d tau).
 * 2. Charging that discrete Gaussian as a continuous one costs `latticeSlack`.
 * 3. Each of the n d samples is within `samplerDistance` of its ideal distribution.
 *
 * A top-up doubles the samples, and adds 5 exp(-2 pi^2 r^2) to tau for each share, where 1 / r^2 = 1 / sigmaLocal^2 +
 * 1 / sigmaTopUp^2. The two draws sum to y with a probability proportional to that of one draw with their total variance,
 * times Theta_r(g) for some real g. That factor varies by at most (1 + theta) / (1 - theta) (integerNoise.ts), and theta <=
 * 2.1 exp(-2 pi^2 r^2) for r >= 1. Wider shares only lower tau, so the bound holds with and without the top-up.
 *
 * If their sum is eta and the ideal mechanism is (epsilon, delta)-DP, the real one is (epsilon,
 * delta + (1 + e^epsilon) eta)-DP.
 * @param epsilon the maximum epsilon that the account can reach
 */
export function slackDelta(slack: {
	readonly sigmaLocal: number;
	readonly sigmaTopUp?: number | undefined;
	readonly length: number;
	readonly maximumContributors: number;
	readonly samplerDistance: number;
	readonly epsilon: number;
}): number {
	const { sigmaLocal, sigmaTopUp, length, maximumContributors, samplerDistance, epsilon } = slack;
	let tau = 0;
	for (let k = 1; k < maximumContributors; k++) {
		tau += 10 * Math.exp((-2 * Math.PI * Math.PI * sigmaLocal * sigmaLocal * k) / (k + 1));
	}
	if (sigmaTopUp !== undefined)
		tau += 5 * maximumContributors * Math.exp((-2 * Math.PI ** 2) / (sigmaLocal ** -2 + sigmaTopUp ** -2));

	const samples = length * maximumContributors * (sigmaTopUp === undefined ? 1 : 2);
	const distance = Math.expm1(length * tau) + latticeSlack({ length }) + samples * samplerDistance;
	return (1 + Math.exp(epsilon)) * distance;
}
