/**
 * Exact closed forms for the Gaussian mechanism and for one Poisson-subsampled Gaussian step. The noise
 * multiplier z is the standard deviation divided by the L2 sensitivity.
 */
import { logNormalTail } from "../../statistics/normal.ts";
import { decreasingRoot } from "./numerics/root.ts";

/**
 * Returns log delta of the Gaussian mechanism at `epsilon` >= 0, where
 * delta = Phi(1/(2z) - epsilon z) - e^epsilon Phi(-1/(2z) - epsilon z) (Balle, Wang 2018, Thm. 8). Working in
 * logarithms keeps full precision below 1e-300.
 */
export function gaussianLogDelta(noiseMultiplier: number, epsilon: number): number {
	const half = 0.5 / noiseMultiplier;
	const shift = epsilon * noiseMultiplier;
	const first = logNormalTail(shift - half);
	const second = epsilon + logNormalTail(shift + half);
	if (second >= first) return Number.NEGATIVE_INFINITY;
	return first + log1mExp(second - first);
}

/**
 * Returns the smallest epsilon >= 0 of the Gaussian mechanism at `delta` in (0, 1), to a relative accuracy of
 * 1e-12.
 */
export function gaussianEpsilon(noiseMultiplier: number, delta: number): number {
	const logDelta = Math.log(delta);
	if (gaussianLogDelta(noiseMultiplier, 0) <= logDelta) return 0;
	// zCDP: epsilon <= rho + 2 sqrt(rho log(1/delta)) with rho = 1/(2 z^2) (Bun, Steinke 2016).
	const rho = 0.5 / (noiseMultiplier * noiseMultiplier);
	const most = rho + 2 * Math.sqrt(-rho * logDelta);
	return decreasingRoot(
		(epsilon) => gaussianLogDelta(noiseMultiplier, epsilon) - logDelta,
		0,
		most * (1 + 1e-9),
	);
}

/**
 * Returns the smallest noise multiplier that gives (epsilon, delta)-DP, for epsilon >= 0 and delta in (0, 1),
 * to a relative accuracy of 1e-12.
 */
export function gaussianNoiseMultiplier(epsilon: number, delta: number): number {
	const logDelta = Math.log(delta);
	const excess = (logMultiplier: number): number =>
		gaussianLogDelta(Math.exp(logMultiplier), epsilon) - logDelta;
	let low = 0;
	let high = 0;
	while (excess(high) > 0) high += 2;
	while (excess(low) <= 0) low -= 2;
	return Math.exp(decreasingRoot(excess, low, high));
}

/**
 * Returns log delta of one Poisson-subsampled Gaussian step. For epsilon >= 0, removing a record is the worse
 * direction (Zhu, Dong, Wang 2022, Thm. 11), and delta = q deltaGaussian(log(1 + (e^epsilon - 1)/q)).
 */
export function sampledGaussianLogDelta(
	samplingProbability: number,
	noiseMultiplier: number,
	epsilon: number,
): number {
	return (
		Math.log(samplingProbability) +
		gaussianLogDelta(noiseMultiplier, unsampledLoss(samplingProbability, epsilon))
	);
}

/**
 * Returns the smallest epsilon of one Poisson-subsampled Gaussian step, inverting
 * {@link sampledGaussianLogDelta}.
 */
export function sampledGaussianEpsilon(
	samplingProbability: number,
	noiseMultiplier: number,
	delta: number,
): number {
	if (delta >= samplingProbability) return 0;
	return sampledLoss(samplingProbability, gaussianEpsilon(noiseMultiplier, delta / samplingProbability));
}

/** Returns log(1 - q + q e^loss), the privacy loss after subsampling, without overflow or cancellation. */
export function sampledLoss(samplingProbability: number, loss: number): number {
	if (samplingProbability === 1) return loss;
	return loss > 30
		? loss + Math.log(samplingProbability + (1 - samplingProbability) * Math.exp(-loss))
		: Math.log1p(samplingProbability * Math.expm1(loss));
}

/** Inverts {@link sampledLoss}. Returns -Infinity at or below log(1 - q), which is outside its range. */
export function unsampledLoss(samplingProbability: number, loss: number): number {
	if (samplingProbability === 1) return loss;
	if (loss > 30) {
		return loss - Math.log(samplingProbability) + Math.log1p(-(1 - samplingProbability) * Math.exp(-loss));
	}
	const ratio = Math.expm1(loss) / samplingProbability;
	return ratio <= -1 ? Number.NEGATIVE_INFINITY : Math.log1p(ratio);
}

/** log(1 - e^x) for x < 0. */
function log1mExp(x: number): number {
	return x > -Math.LN2 ? Math.log(-Math.expm1(x)) : Math.log1p(-Math.exp(x));
}

/** Returns the epsilon of mu-GDP at `delta`, or 0 for mu <= 0. */
export function epsilonOfMu(mu: number, delta: number): number {
	return mu > 0 ? gaussianEpsilon(1 / mu, delta) : 0;
}
