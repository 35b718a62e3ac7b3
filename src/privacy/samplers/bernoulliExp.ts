/**
 * Exact Bernoulli(exp(-x)) sampling for rational x, using only comparisons of uniform integers (Canonne,
 * Kamath, Steinke 2020, arXiv:2004.00010, Algorithm 1).
 *
 * The running time depends on x and on the outcome, so it must not be observable if either is secret.
 */
import type { RandomWords } from "./randomWords.ts";

/** Denominators up to this value are sampled without BigInt. */
const MAX_IN_DOUBLES = 2n ** 53n;

/** True with probability exp(-numerator / denominator); numerator >= 0, denominator > 0. */
export function bernoulliExp(numerator: bigint, denominator: bigint, words: RandomWords): boolean {
	let rest = numerator;
	while (rest > denominator) {
		if (!bernoulliExpSmall(1, 1, words)) return false;
		rest -= denominator;
	}
	if (denominator <= MAX_IN_DOUBLES) return bernoulliExpSmall(Number(rest), Number(denominator), words);
	let k = 1n;
	while (words.below(denominator * k) < rest) k++;
	return k % 2n === 1n;
}

/** True with probability 1/e. */
export function bernoulliExpOne(words: RandomWords): boolean {
	return bernoulliExpSmall(1, 1, words);
}

/**
 * Handles gamma = numerator / denominator <= 1, with denominator <= 2^53. Returns whether the first k at
 * which a Bernoulli(gamma / k) trial fails is odd. Each trial combines a gamma coin and a 1 / k coin, which
 * avoids an inexact product.
 */
function bernoulliExpSmall(numerator: number, denominator: number, words: RandomWords): boolean {
	let k = 1;
	while (words.belowNumber(denominator) < numerator && words.belowNumber(k) === 0) k++;
	return k % 2 === 1;
}
