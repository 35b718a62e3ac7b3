/**
 * Exact sampling of the discrete Gaussian N_Z(0, sigma^2), with P[X = x] proportional to
 * exp(-x^2 / (2 sigma^2)), using only integer arithmetic (Canonne, Kamath, Steinke 2020, arXiv:2004.00010,
 * Algorithm 3).
 *
 * This slow BigInt sampler is also the reference for testing the bulk sampler. Its running time depends on
 * the sample, so it must not be observable.
 */
import { bernoulliExp } from "./bernoulliExp.ts";
import { sampleDiscreteLaplace } from "./discreteLaplace.ts";
import type { RandomWords } from "./randomWords.ts";
import { exactSquare } from "./rational.ts";

/**
 * Returns one exact sample.
 * @param sigma in integer units, treated as an exact fraction
 * @throws AlthingError `privacy.bad_sigma` unless 0 < sigma < infinity
 */
export function sampleExactGaussian(sigma: number, words: RandomWords): number {
	const { numerator, denominator } = exactSquare(sigma);
	const t = BigInt(Math.floor(sigma)) + 1n;
	// (|y| - sigma^2/t)^2 / (2 sigma^2) over the common denominator, sigma^2 = numerator/denominator.
	const bias = 2n * numerator * denominator * t * t;
	for (;;) {
		const y = sampleDiscreteLaplace({ numerator: t, denominator: 1n }, words);
		const magnitude = y < 0n ? -y : y;
		const distance = magnitude * t * denominator - numerator;
		if (bernoulliExp(distance * distance, bias, words)) return Number(y);
	}
}
