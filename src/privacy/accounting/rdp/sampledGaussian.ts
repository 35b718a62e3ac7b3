/**
 * Moments of the Poisson-subsampled Gaussian at any real order, computed by quadrature.
 *
 * The series of Mironov, Talwar and Zhang (2019, sec. 3.3) alternates in sign and can converge poorly.
 * Instead, let u = q (e^((2x-1)/(2 s^2)) - 1). Since E_Q[u] = 0, the moment minus 1 is E_Q[(1 + u)^a - 1 - a
 * u]. The integrand is nonnegative and analytic in the strip |Im x| < pi s^2, so the trapezoidal rule
 * converges like e^(-2 pi (strip) / step).
 */
import { sampledLoss } from "../gaussian.ts";
import { log1pExp, logBregman } from "./mechanisms.ts";

/**
 * The integration range extends this many standard deviations beyond 0 and beyond the integrand's peak. The
 * omitted mass is below e^-72.
 */
export const TAIL = 12;

/** With less noise, the integral is slow and epsilon is in the hundreds, so a simpler bound is used. */
export const MIN_INTEGRATED_MULTIPLIER = 0.1;

/**
 * Returns the step of the trapezoidal rule, in standard deviations. In those units the strip has half-width pi
 * s, so the relative error of the rule is below e^-39.
 */
export function integrationStep(noiseMultiplier: number): number {
	return Math.min(0.4, noiseMultiplier / 2);
}

/**
 * log E_Q[((1-q) + q P/Q)^a] with Q = N(0, s^2), P = N(1, s^2).
 * @param samplingProbability q in (0, 1)
 * @param noiseMultiplier s > 0
 * @param order a, real and > 1
 */
export function sampledGaussianMoment(
	samplingProbability: number,
	noiseMultiplier: number,
	order: number,
): number {
	const s = noiseMultiplier;
	const step = integrationStep(s);
	const from = -TAIL;
	const count = Math.ceil((order / s + 2 * TAIL) / step);
	let largest = Number.NEGATIVE_INFINITY;
	const logValues = new Float64Array(count + 1);
	for (let i = 0; i <= count; i++) {
		const z = from + i * step;
		const value = logBregman(sampledLoss(samplingProbability, z / s - 1 / (2 * s * s)), order) - (z * z) / 2;
		logValues[i] = value;
		if (value > largest) largest = value;
	}
	// The square of the sampling probability underflowed.
	if (largest === Number.NEGATIVE_INFINITY) return 0;
	let sum = 0;
	for (const value of logValues) sum += Math.exp(value - largest);
	return log1pExp(largest + Math.log((sum * step) / Math.sqrt(2 * Math.PI)));
}
