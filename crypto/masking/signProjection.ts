/**
 * 16 random projections of a vector over Z/2^m on rows of -1, 0 and +1 (a quarter, a half, a quarter), from
 * a public seed. Linear: projections of a sum are the sum of projections. Where nothing wraps, the mean
 * square of each is half the squared L2 norm, so that 16 of them tell a vector's length within a known error
 * and nothing else of it than 16 scalars.
 *
 * The zeros are needed: on rows of signs alone a vector of 2^(m-1) in an even number of places is zero,
 * whatever the signs. Here any two different vectors agree on a row with probability at most 1/2.
 *
 * All even moments of a row's entry, scaled to variance 1, are at most a Gaussian's, so the squares' sum is
 * dominated like that of Gaussian projections (Achlioptas, JCSS 2003, section 5):
 * P[sum of squares >= T/2 |x|^2] <= (T/16)^8 exp(-(T - 16)/2) over the choice of seed.
 */
import type { ModulusBits } from "./ringPacking.ts";
import { chosenSums } from "./subsetLookup.ts";

export const SIGN_PROJECTIONS = 16;

/** T/2: an honest vector's squares add up to more than this times |x|^2 with probability at most 2^-40. */
export const SQUARES_LIMIT = 101 / 2;

/**
 * The largest norm that inputs can be held to in a ring: at it 16 uniform projections, of a garbage input,
 * are within the limit with a chance of 0.235 (sqrt(50.5) bound / 2^m)^16 < 2^-40, and those of an honest
 * input do not wrap.
 */
export function largestProjectedNorm(modulusBits: ModulusBits): number {
	return 1.5 * 2 ** (modulusBits - 7);
}

/**
 * Bit j of nibble 2 k of a group of four coordinates says whether projection k adds coordinate j, that of
 * nibble 2 k + 1 whether it subtracts it; both leave it out.
 * @param seed32 32 public bytes
 * @param values only the low `modulusBits` bits matter
 * @param before coordinates before `values`, where they are a part of a vector: a multiple of 4
 * @returns 16 values below 2^modulusBits
 * @throws AlthingError `crypto.bad_key`
 */
export function projectSigns(
	seed32: Uint8Array,
	values: Uint32Array,
	modulusBits: ModulusBits,
	before = 0,
): Uint32Array {
	const mask = modulusBits === 32 ? -1 : 2 ** modulusBits - 1;
	return chosenSums("signs", seed32, values, before).map((sum) => sum & mask);
}

/** The representative of a ring element in [-2^(m-1), 2^(m-1)). */
export function centredResidue(value: number, modulusBits: ModulusBits): number {
	const shift = 32 - modulusBits;
	return (value << shift) >> shift;
}
