/** Gaussian trade-off curves (Dong, Roth, Su 2022), with which the audits are compared with published figures. */
import { AlthingError } from "#crypto/error.ts";
import { type Guesses, largestRefuted } from "#src/analysis/privacyAudit/oneRun.ts";
import { type MinFalsePositiveRate, refutesTradeoff } from "#src/analysis/privacyAudit/oneRunTradeoff.ts";
import { gaussianNoiseMultiplier } from "#src/privacy/accounting/gaussian.ts";
import { normalCdf, normalQuantile } from "#src/statistics/normal.ts";

/**
 * Returns the largest mu for which mu-GDP implies (epsilon, delta)-DP.
 * @throws AlthingError `audit.bad_argument` unless epsilon >= 0 and 0 < delta < 1
 */
export function gaussianMu(epsilon: number, delta: number): number {
	if (!(epsilon >= 0 && epsilon < Number.POSITIVE_INFINITY && delta > 0 && delta < 1)) {
		throw new AlthingError(
			"audit.bad_argument",
			`No Gaussian mechanism has epsilon ${epsilon} and delta ${delta}. Epsilon must be at least 0, and delta strictly between 0 and 1.`,
		);
	}
	return 1 / gaussianNoiseMultiplier(epsilon, delta);
}

/**
 * The epsilon at `delta` of the largest Gaussian trade-off curve that the run refutes, with
 * confidence 1 - significance; 0 when nothing can be said.
 *
 * It refutes Gaussian curves. As a bound on epsilon of a mechanism it is meaningful where the
 * mechanism's curve is Gaussian or close to it, such as many composed rounds; a violation of
 * another claim is shown by {@link refutesTradeoff} with that claim's own curve.
 * @param delta in (0, 1)
 * @throws AlthingError `audit.bad_argument`
 */
export function oneRunGaussianEpsilonLower(guesses: Guesses, delta: number, significance: number): number {
	return largestRefuted((epsilon) =>
		refutesTradeoff(guesses, gaussianMinFalsePositiveRate(gaussianMu(epsilon, delta)), significance),
	);
}

/** The curve of N(0, 1) against N(mu, 1). */
export function gaussianMinFalsePositiveRate(mu: number): MinFalsePositiveRate {
	return (truePositiveRate) => normalCdf(normalQuantile(truePositiveRate) - mu);
}
