/**
 * The Renyi divergence under secret Poisson sampling, with add/remove adjacency.
 *
 * Let P and Q be the output distributions with and without the record. Sampling the record with probability q
 * turns P into (1-q) Q + q P. Sampling the other records gives the same mixture of batches on both sides, and
 * the divergence is jointly quasi-convex.
 *
 * For removal, E_Q[((1-q) + q P/Q)^a] = sum_l C(a, l) (1-q)^(a-l) q^l E_Q[(P/Q)^l] at integer a, and
 * E_Q[(P/Q)^l] <= e^((l-1) r(l)) for any mechanism.
 *
 * For addition, the divergence of Q from (1-q) Q + q P is no larger if a measure-preserving map swaps P and Q
 * (Mironov, Talwar, Zhang 2019, Thm. 5). For symmetric noise, including integer noise, that map is
 * x -> shift - x. The result extends to mechanisms dominated by such a pair, because sampling preserves
 * domination (Zhu, Dong, Wang 2022, Thm. 11). Other mechanisms use the general theorem, with a factor of 3 on
 * the terms l >= 3 (Zhu, Wang 2019, Thm. 5).
 */
import { AlthingError } from "#crypto/error.ts";
import type { MechanismEvent } from "../events.ts";
import { log1pExp, logExpm1, mechanismRdp } from "./mechanisms.ts";
import { MIN_INTEGRATED_MULTIPLIER, sampledGaussianMoment } from "./sampledGaussian.ts";

/** log of the moments of the unsampled mechanism: l -> (l - 1) r(l), integer l >= 2. */
export type LogMoment = (order: number) => number;

/** The factor on the terms l >= 3: 1 for mechanisms with proven symmetry, and 3 otherwise. */
export type TermFactor = 1 | 3;

/**
 * Returns the RDP of `event` on a Poisson sample at each of `orders` (ascending, > 1). It never exceeds the
 * unsampled RDP.
 * @param samplingProbability in (0, 1]
 * @throws AlthingError `privacy.unsupported_event` for randomized response, which has no batch
 */
export function poissonSampledRdp(
	event: MechanismEvent,
	samplingProbability: number,
	orders: readonly number[],
): Float64Array {
	if (event.kind === "randomizedResponse") {
		throw new AlthingError(
			"privacy.unsupported_event",
			"Randomized response applies to a single record, so there is no batch to sample. Charge it without sampling.",
		);
	}
	const unsampled = Float64Array.from(orders, (order) => mechanismRdp(event, order));
	if (samplingProbability === 1) return unsampled;
	const noiseMultiplier = gaussianMultiplier(event);
	const atInteger = integerOrderBound(
		samplingProbability,
		noiseMultiplier === undefined
			? (l) => (l - 1) * mechanismRdp(event, l)
			: (l) => (l * (l - 1)) / (2 * noiseMultiplier * noiseMultiplier),
		event.kind === "zeroConcentrated" || event.kind === "boundedRange" ? 3 : 1,
		Math.ceil(orders.at(-1) ?? 2),
	);
	const isIntegrated = event.kind === "gaussian" && event.noiseMultiplier >= MIN_INTEGRATED_MULTIPLIER;
	return Float64Array.from(orders, (order, i) => {
		const logMoment =
			isIntegrated && !Number.isInteger(order)
				? sampledGaussianMoment(samplingProbability, event.noiseMultiplier, order)
				: interpolated(atInteger, order);
		return Math.min(unsampled[i]!, logMoment / (order - 1));
	});
}

/** Returns the multiplier of a Gaussian with the same moments at integer orders, if there is one. */
function gaussianMultiplier(event: MechanismEvent): number | undefined {
	if (event.kind === "gaussian") return event.noiseMultiplier;
	// An integer multiple of the shift stays on the lattice, so E_Q[(P/Q)^l] equals its continuous counterpart.
	return event.kind === "discreteGaussian" ? event.sigma / event.sensitivity : undefined;
}

/**
 * Bounds the log-moment between integer orders by linear interpolation. This is valid because it is convex in
 * the order and 0 at order 1 (Wang, Balle, Kasiviswanathan 2019, Cor. 10).
 */
export function interpolated(atInteger: LogMoment, order: number): number {
	const below = Math.floor(order);
	if (below === order) return atInteger(order);
	const share = order - below;
	return (below === 1 ? 0 : (1 - share) * atInteger(below)) + share * atInteger(below + 1);
}

/**
 * Returns a bound on the subsampled log-moment at the integer orders from 2 to `largestOrder`.
 *
 * Since sum_l C(a, l) (1-q)^(a-l) q^l = 1, and terms 0 and 1 have moment 1, the bound minus 1 is the sum over
 * l >= 2 of C(a, l) (1-q)^(a-l) q^l (factor_l e^(m_l) - 1). All terms are nonnegative, so the sum keeps its
 * relative precision even at 1e-15.
 */
export function integerOrderBound(
	samplingProbability: number,
	logMoment: LogMoment,
	factor: TermFactor,
	largestOrder: number,
): LogMoment {
	const logQ = Math.log(samplingProbability);
	const logNotQ = Math.log1p(-samplingProbability);
	const logFactorials = logFactorialsTo(largestOrder);
	// Precompute the part of each term that does not depend on the order.
	const ofTerm = new Float64Array(largestOrder + 1);
	for (let l = 2; l <= largestOrder; l++) {
		const moment = logMoment(l);
		const weighted = l >= 3 && factor === 3 ? moment + Math.log(3 - Math.exp(-moment)) : logExpm1(moment);
		ofTerm[l] = weighted + l * (logQ - logNotQ) - logFactorials[l]!;
	}
	return (order) => {
		let largest = Number.NEGATIVE_INFINITY;
		for (let l = 2; l <= order; l++) {
			const logTerm = ofTerm[l]! - logFactorials[order - l]!;
			if (logTerm > largest) largest = logTerm;
		}
		if (largest === Number.NEGATIVE_INFINITY) return 0;
		let sum = 0;
		for (let l = 2; l <= order; l++) sum += Math.exp(ofTerm[l]! - logFactorials[order - l]! - largest);
		return log1pExp(largest + Math.log(sum) + logFactorials[order]! + order * logNotQ);
	};
}

/** Returns log n! for n = 0 .. largest, using compensated summation for full precision. */
export function logFactorialsTo(largest: number): Float64Array {
	const values = new Float64Array(largest + 1);
	let sum = 0;
	let lost = 0;
	for (let n = 2; n <= largest; n++) {
		const term = Math.log(n) - lost;
		const next = sum + term;
		lost = next - sum - term;
		sum = next;
		values[n] = sum;
	}
	return values;
}
