/**
 * Exact sampling of the discrete Laplace (two-sided geometric) distribution, with P[X = x] proportional to
 * exp(-|x| / scale) (Canonne, Kamath, Steinke 2020, Algorithm 2). It avoids the floating-point logarithm that
 * Mironov (2012) exploited.
 *
 * The running time depends on the sample, so it must not be observable.
 */
import { AlthingError } from "#crypto/error.ts";
import { bernoulliExp, bernoulliExpOne } from "./bernoulliExp.ts";
import { RandomWords } from "./randomWords.ts";
import { exactFraction, type Rational } from "./rational.ts";

/** At this scale, a sample exceeds 2^53, the exact range of a double, with probability exp(-8192). */
const MAX_SCALE = 2 ** 40;

/**
 * Returns a sampler for one scale.
 * @param scale in integer units, treated as an exact fraction
 * @throws AlthingError `privacy.bad_scale` unless 0 < scale <= 2^40
 */
export function discreteLaplace(scale: number): (words: RandomWords) => number {
	if (!(scale > 0 && scale <= MAX_SCALE)) {
		throw new AlthingError(
			"privacy.bad_scale",
			`The scale of Laplace noise must be above 0 and at most 2^40 integer units, not ${scale}.`,
			{ scale },
		);
	}
	const fraction = exactFraction(scale);
	return (words) => Number(sampleDiscreteLaplace(fraction, words));
}

/** Fills `target` with independent samples, by default from the system CSPRNG. */
export function fillDiscreteLaplace(
	target: Float64Array,
	scale: number,
	words: RandomWords = new RandomWords(),
): void {
	const sample = discreteLaplace(scale);
	for (let i = 0; i < target.length; i++) target[i] = sample(words);
}

/** One sample, scale = numerator / denominator. */
export function sampleDiscreteLaplace({ numerator, denominator }: Rational, words: RandomWords): bigint {
	for (;;) {
		const u = words.below(numerator);
		if (!bernoulliExp(u, numerator, words)) continue;
		let v = 0n;
		while (bernoulliExpOne(words)) v++;
		const magnitude = (u + numerator * v) / denominator;
		const negative = words.word() >>> 31 === 1;
		// Zero would be counted twice, once with each sign.
		if (negative && magnitude === 0n) continue;
		return negative ? -magnitude : magnitude;
	}
}
