/**
 * Vectors over Z/2^64. A value takes two 32-bit words, the low one first. Every addition carries between them: the
 * separate sums of low and high words would reveal more than the total.
 */
import { AlthingError } from "../error.ts";

export const WIDE_BITS = 64;
const WORD = 2 ** 32;

/** Returns the number of 32-bit words that hold `length` values of a ring. */
export function wordCount(length: number, modulusBits: number): number {
	return modulusBits === WIDE_BITS ? 2 * length : length;
}

/** Adds `words` to `total` in place, mod 2^64. */
export function addWide(total: Uint32Array, words: Uint32Array): void {
	for (let i = 0; i < words.length; i += 2) {
		const low = total[i]! + words[i]!;
		total[i] = low;
		total[i + 1] = total[i + 1]! + words[i + 1]! + Math.floor(low / WORD);
	}
}

/** Converts signed integers to ring elements. */
export function toWide(
	values: Int32Array | Float64Array,
	words: Uint32Array = new Uint32Array(2 * values.length),
): Uint32Array {
	for (let i = 0; i < values.length; i++) {
		words[2 * i] = values[i]!;
		words[2 * i + 1] = Math.floor(values[i]! / WORD);
	}
	return words;
}

/** Converts ring elements to signed integers, which are exact up to 2^53. @throws AlthingError `crypto.bad_length` */
export function fromWide(
	words: Uint32Array,
	values: Float64Array = new Float64Array(words.length >> 1),
): Float64Array {
	if (words.length !== 2 * values.length)
		throw new AlthingError(
			"crypto.bad_length",
			`${words.length} words are not ${values.length} whole 64-bit values.`,
		);
	for (let i = 0; i < values.length; i++) values[i] = (words[2 * i + 1]! | 0) * WORD + words[2 * i]!;
	return values;
}
