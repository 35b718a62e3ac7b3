/**
 * Estimates the L2 norm of a vector over Z/2^m from 16 random projections. Row entries are -1, 0 or +1 with
 * probabilities 1/4, 1/2 and 1/4. Without wraparound, each projection's expected square is half the squared
 * norm.
 *
 * The zeros are essential: with signs alone, a vector with 2^(m-1) in an even number of coordinates would
 * always project to zero. Here two different vectors agree on a row with probability at most 1/2.
 *
 * The even moments of a normalized entry are at most a Gaussian's, so the Gaussian tail bound applies
 * (Achlioptas, JCSS 2003, section 5): P[sum of squares >= T/2 |x|^2] <= (T/16)^8 exp(-(T - 16)/2).
 */

import { wordsOf } from "./readWords.ts";
import type { ModulusBits } from "./ringPacking.ts";
import { projectWords } from "./subsetLookup.ts";

export const SIGN_PROJECTIONS = 16;

/**
 * T/2. The sum of an honest vector's squared projections exceeds this multiple of |x|^2 with probability at
 * most 2^-40.
 */
export const SQUARES_LIMIT = 101 / 2;

/**
 * Returns the maximum norm bound that a ring supports. At this bound, honest projections do not wrap, and a
 * uniformly random input passes with probability 0.235 (sqrt(50.5) bound / 2^m)^16 < 2^-40.
 */
export function largestProjectedNorm(modulusBits: ModulusBits): number {
	return 1.5 * 2 ** (modulusBits - 7);
}

/**
 * Computes the 16 projections. For each group of four coordinates, bit j of keystream nibble 2 k adds
 * coordinate j to projection k, and bit j of nibble 2 k + 1 subtracts it. If both are set, they cancel.
 * @param seed32 32 public bytes
 * @param values only the low `modulusBits` bits matter
 * @param before the offset of a slice within the whole vector, a multiple of 4
 * @returns 16 values below 2^modulusBits
 * @throws AlthingError `crypto.bad_key`
 */
export function projectSigns(
	seed32: Uint8Array,
	values: Uint32Array,
	modulusBits: ModulusBits,
	before = 0,
): Uint32Array {
	return projectWords("signs", seed32, [wordsOf(values)], modulusBits, values.length, before)[0]!;
}

/** The representative of a ring element in [-2^(m-1), 2^(m-1)). */
export function centredResidue(value: number, modulusBits: ModulusBits): number {
	const shift = 32 - modulusBits;
	return (value << shift) >> shift;
}
