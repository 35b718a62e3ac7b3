/**
 * Reduces discrete Gaussian noise on integer vectors to the continuous Gaussian mechanism, so that any
 * Gaussian accountant applies.
 *
 * Theorem. Let r > 0, s >= r, t^2 = s^2 - r^2 and
 *
 *     theta = 2 sum_{j >= 1} exp(-2 pi^2 r^2 j^2).
 *
 * For x in Z^d, let A(x) = x + N_Z(0, s^2)^d be the actual mechanism. Let B(x) draw g ~ N(x, t^2 I) and round
 * each coordinate to the integer k with probability proportional to exp(-(k - g_i)^2 / (2 r^2)). Then for all
 * x and y in Z^d,
 *
 *     ((1 - theta) / (1 + theta))^d  <=  A(x)(y) / B(x)(y)  <=  (1 + theta)^d.
 *
 * Proof. Write Theta_a(g) = sum_{k in Z} exp(-(k - g)^2 / (2 a^2)). By Poisson summation, Theta_a(g) = a
 * sqrt(2 pi) (1 + 2 sum_{j >= 1} exp(-2 pi^2 a^2 j^2) cos(2 pi j g)). So Theta_r(g) is within r sqrt(2 pi)
 * (1 +- theta) for every real g, and Theta_s(0) is in s sqrt(2 pi) [1, 1 + theta] since s >= r. In one
 * coordinate,
 *
 *     B(x)(y) = integral N(g; x, t^2) exp(-(y - g)^2 / (2 r^2)) / Theta_r(g) dg.
 *
 * Replacing Theta_r(g) by r sqrt(2 pi) changes the integrand by a factor between 1 - theta and 1 + theta, and
 * leaves the convolution of two normal densities, N(y; x, s^2). Since x is an integer,
 * A(x)(y) = exp(-(y - x)^2 / (2 s^2)) / Theta_s(0), which is N(y; x, s^2) times a factor in [1 / (1 + theta),
 * 1]. Dividing gives the claim, because the coordinates are independent. QED.
 *
 * Consequence. B is a post-processing of the continuous Gaussian mechanism with standard deviation t. For an
 * integer-valued function with L2 sensitivity S, it is therefore dominated by the Gaussian pair with noise
 * multiplier t / S. Under secret Poisson sampling, it is dominated by the subsampled pair in both directions,
 * and such pairs compose adaptively (Zhu, Dong, Wang 2022). Replacing A by B costs `latticeSlack` in total
 * variation, for every batch. So any Gaussian accountant, including the PLD accountant, bounds the integer
 * mechanism at `effectiveNoiseMultiplier`, with (1 + e^epsilon) latticeSlack added to delta.
 *
 * With r = 2, the slack is 3e-34 per coordinate. The reduction gives up r^2 = 4 units of variance, out of an
 * S^2 z^2 that is usually in the thousands.
 */
import { AlthingError } from "../../crypto/error.ts";

/** The width r of the proof's rounding step, in integer units. */
export const ROUNDING_SIGMA = 2;

/** The largest sigma of the table sampler. With more noise, no modulus of 32 bits would have headroom. */
export const MAX_SIGMA = 2 ** 22;

/** Covers the rounding of a square root of a sum of squares. */
const MARGIN = 2 ** -48;

/**
 * Returns the noise multiplier z at which N_Z(0, sigma^2) is charged, rounded down.
 * @param noise sigma > 2 and the L2 sensitivity > 0, in integer units
 * @throws AlthingError `privacy.noise_too_fine` if sigma <= 2
 */
export function effectiveNoiseMultiplier(noise: {
	readonly sigma: number;
	readonly sensitivity: number;
}): number {
	const { sigma, sensitivity } = noise;
	requirePositive("sensitivity", sensitivity);
	if (!(sigma > ROUNDING_SIGMA && sigma < Number.POSITIVE_INFINITY)) {
		throw new AlthingError(
			"privacy.noise_too_fine",
			`Integer noise with sigma ${sigma} cannot be charged as a Gaussian. Sigma must exceed ${ROUNDING_SIGMA} integer units, so use a finer encoding or more noise.`,
			{ sigma },
		);
	}
	// The factored difference of squares has no cancellation beyond that of sigma - r itself.
	return (Math.sqrt((sigma - ROUNDING_SIGMA) * (sigma + ROUNDING_SIGMA)) / sensitivity) * (1 - MARGIN);
}

/**
 * Returns the sigma that integer noise needs to be charged at a multiplier, rounded up. Inverts
 * {@link effectiveNoiseMultiplier}.
 * @param noise the multiplier z > 0, and the L2 sensitivity > 0 in integer units
 */
export function sigmaFor(noise: { readonly noiseMultiplier: number; readonly sensitivity: number }): number {
	requirePositive("noise multiplier", noise.noiseMultiplier);
	requirePositive("sensitivity", noise.sensitivity);
	return Math.sqrt((noise.noiseMultiplier * noise.sensitivity) ** 2 + ROUNDING_SIGMA ** 2) * (1 + MARGIN);
}

/**
 * Bounds the total variation distance between the discrete mechanism and the post-processed continuous one by
 * 1 - ((1 - theta) / (1 + theta))^d.
 * @param length the total number of coordinates d in the releases
 */
export function latticeSlack({ length }: { readonly length: number }): number {
	// theta <= 2.5 exp(-2 pi^2 r^2), and -log((1 - theta) / (1 + theta)) <= 2.5 theta for theta < 1/2.
	return -Math.expm1(-6.25 * length * Math.exp(-2 * (Math.PI * ROUNDING_SIGMA) ** 2));
}

function requirePositive(what: string, value: number): void {
	if (value > 0 && value < Number.POSITIVE_INFINITY) return;
	throw new AlthingError("privacy.bad_noise_plan", `The ${what} must be positive and finite, not ${value}.`);
}
