/**
 * Exact sampling of the Poisson distribution, by rejection from blocks of geometrically decreasing height.
 *
 * Let p be the probability mass function and m = floor(mean). Right of m, the ratio
 * p(k+1) / p(k) = mean / (k+1) is below 1 and decreasing. Left of m, so is p(k-1) / p(k) = k / mean. Choose a
 * width w such that w steps from m in either direction at least halve p. For k = m + j or k = m - 1 - j with
 * j >= 0,
 *
 *     p(k) <= p(m) 2^-floor(j / w).
 *
 * The sampler draws a side, a block b with P[b] = 2^-(b+1) and a uniform offset in the block, and accepts
 * with probability 2^b p(k) / p(m). That probability is a product of at most j + 1 fractions, which doubles
 * bound to a relative 2^-50 (j + 1). A 53-bit uniform number decides, with integer arithmetic as the fallback
 * inside that gap. About half of the proposals are accepted, and each takes O(sqrt(mean)) multiplications.
 *
 * The running time depends on the sample, so it must not be observable.
 */
import { AlthingError } from "#crypto/error.ts";
import type { RandomWords } from "./randomWords.ts";
import { exactFraction } from "./rational.ts";

const MAX_MEAN = 2 ** 40;

/**
 * Returns a sampler for one mean.
 * @param mean treated as an exact fraction
 * @throws AlthingError `privacy.bad_mean` unless 0 < mean <= 2^40
 */
export function poisson(mean: number): (words: RandomWords) => number {
	if (!(mean > 0 && mean <= MAX_MEAN)) {
		throw new AlthingError(
			"privacy.bad_mean",
			`The mean of a Poisson distribution must be above 0 and at most 2^40, not ${mean}.`,
			{ mean },
		);
	}
	const mode = Math.floor(mean);
	const width = halvingWidth(mean, mode);
	return (words) => {
		for (;;) {
			const right = words.word() >>> 31 === 1;
			const block = zerosBeforeOne(words);
			const distance = block * width + words.belowNumber(width);
			const value = right ? mode + distance : mode - 1 - distance;
			if (value >= 0 && accepts(mean, mode, value, block, words)) return value;
		}
	};
}

/** Returns the number of random zero bits before the first one. */
function zerosBeforeOne(words: RandomWords): number {
	let zeros = 0;
	for (;;) {
		const word = words.word();
		if (word !== 0) return zeros + Math.clz32(word);
		zeros += 32;
	}
}

/**
 * Returns a number of steps that halves the probability on both sides. The threshold is 0.499 to cover the
 * product's relative rounding error, which is below 1e-10 for all widths (w ~ 1.2 sqrt(mean) <= 2^21).
 */
function halvingWidth(mean: number, mode: number): number {
	let right = 1;
	let left = 1;
	let width = 0;
	while (right > 0.499 || left > 0.499) {
		right *= mean / (mode + width + 1);
		left *= Math.max(0, mode - width) / mean;
		width++;
	}
	return width;
}

/** Returns true with probability exactly 2^block p(value) / p(mode). */
function accepts(mean: number, mode: number, value: number, block: number, words: RandomWords): boolean {
	let product = 2 ** block;
	if (value >= mode) for (let k = mode + 1; k <= value; k++) product *= mean / k;
	else for (let k = mode; k > value; k--) product *= k / mean;
	// Each step has two correctly rounded operations, for a factor of (1 + 2^-53)^2. The last term covers
	// underflow.
	const error = product * (Math.abs(value - mode) + 1) * 2 ** -51 + 2 ** -1000;
	const uniform = words.word53();
	if ((uniform + 1) * 2 ** -53 <= product - error) return true;
	if (uniform * 2 ** -53 >= product + error) return false;
	return exactlyBelow(uniform, exactRatio(mean, mode, value, block), words);
}

/** Whether (uniform + V) / 2^53 < numerator / denominator for a V uniform in [0, 1). */
function exactlyBelow(
	uniform: number,
	{ numerator, denominator }: { readonly numerator: bigint; readonly denominator: bigint },
	words: RandomWords,
): boolean {
	const rest = (numerator << 53n) - BigInt(uniform) * denominator;
	if (rest <= 0n) return false;
	return rest >= denominator || words.below(denominator) < rest;
}

function exactRatio(mean: number, mode: number, value: number, block: number) {
	const exact = exactFraction(mean);
	let numerator = 1n << BigInt(block);
	let denominator = 1n;
	for (let k = mode + 1; k <= value; k++) {
		numerator *= exact.numerator;
		denominator *= exact.denominator * BigInt(k);
	}
	for (let k = mode; k > value; k--) {
		numerator *= BigInt(k) * exact.denominator;
		denominator *= exact.numerator;
	}
	return { numerator, denominator };
}
