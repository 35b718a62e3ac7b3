/**
 * Exact sampling of the number of trials for private tuning (Papernot, Steinke 2022, Defs. 1 and 2). The
 * privacy guarantee depends on this number staying secret.
 *
 * In the truncated negative binomial distribution with shape eta and parameter gamma, P[K = k] is
 * proportional to (1 - gamma)^k prod_{l=1}^{k-1} (l + eta) / (l + 1) for k >= 1. For eta <= 1, every factor
 * is at most 1. The sampler therefore draws a geometric K and accepts it with one rational coin per factor.
 * The distribution is geometric at eta = 1 and logarithmic at eta = 0.
 *
 * The running time of the sampler, and far more that of the trials, depends on K. The node must keep that
 * duration secret.
 */
import { AlthingError } from "#crypto/error.ts";
import type { RepeatAndSelectEvent } from "../accounting/events.ts";
import { truncatedNegativeBinomialGamma } from "../accounting/rdp/repeatAndSelect.ts";
import { poisson } from "../samplers/poisson.ts";
import type { RandomWords } from "../samplers/randomWords.ts";
import { exactFraction, type Rational } from "../samplers/rational.ts";

export type TrialLaw = Pick<RepeatAndSelectEvent, "meanTrials" | "shape">;

/**
 * Returns a sampler for the number of trials. Only the Poisson distribution can yield 0.
 * @throws AlthingError `privacy.bad_event` for invalid parameters or a shape above 1
 */
export function trialCount({ meanTrials, shape }: TrialLaw): (words: RandomWords) => number {
	if (shape === "poisson") return poisson(meanTrials);
	if (shape > 1) {
		throw new AlthingError(
			"privacy.bad_event",
			`The shape parameter for the number of trials must be at most 1, not ${shape}. Larger shapes cost more privacy for the same mean.`,
		);
	}
	// Round gamma up. The accountant's bounds also hold for any larger gamma.
	const gamma = Math.min(1, truncatedNegativeBinomialGamma(shape, meanTrials) * (1 + 1e-12));
	const stop = exactFraction(gamma);
	const eta = exactFraction(Math.abs(shape));
	const signed = shape < 0 ? -eta.numerator : eta.numerator;
	return (words) => {
		for (;;) {
			let count = 1;
			while (!coin(stop, words)) count += 1;
			if (survives(count, { numerator: signed, denominator: eta.denominator }, words)) return count;
		}
	};
}

/**
 * Returns a number of trials that is exceeded with probability at most `tail`, in (0, 1).
 * @throws AlthingError `privacy.bad_event` for invalid distribution parameters
 */
export function maxTrials({ meanTrials, shape }: TrialLaw, tail: number): number {
	if (shape === "poisson") {
		let most = Math.ceil(meanTrials);
		// Chernoff: P[K >= x] <= e^-mean (e mean / x)^x.
		while (most * Math.log(meanTrials / most) + most - meanTrials > Math.log(tail)) most++;
		return most;
	}
	// For shapes up to 1, acceptance does not increase with the count, so the geometric tail is an upper bound.
	const gamma = Math.min(1, truncatedNegativeBinomialGamma(shape, meanTrials));
	return Math.max(1, Math.ceil(Math.log(tail) / Math.log1p(-gamma)));
}

/** One coin of probability (l + eta) / (l + 1) for each l from 1 to count - 1. */
function survives(count: number, eta: Rational, words: RandomWords): boolean {
	for (let l = 1n; l < BigInt(count); l++) {
		const numerator = l * eta.denominator + eta.numerator;
		const denominator = (l + 1n) * eta.denominator;
		if (!coin({ numerator, denominator }, words)) return false;
	}
	return true;
}

function coin({ numerator, denominator }: Rational, words: RandomWords): boolean {
	return words.below(denominator) < numerator;
}
