/**
 * A sketch: 256 projections of a vector of integers on public rows of -1, 0 and +1 (a quarter, a half, a
 * quarter; signProjection.ts says why), which keep lengths and inner products within a few percent, whatever
 * the vector's length; and random combinations of the rows, so that somebody who knows only projections of the ring can
 * be held to a sketch.
 *
 * For a sketch s of x: P[|s|^2 >= T/2 |x|^2] <= (T/256)^128 exp(-(T - 256)/2) over the choice of seed
 * (Achlioptas, JCSS 2003, section 5).
 *
 * Coefficients are uniform in 0 to 7. Two sketches whose difference has an entry of additive order 8 or more in the ring
 * agree on a combination with probability at most 1/8, and on all 16 with 2^-48. The other differences are multiples of
 * 2^(m-2) in every entry; they pass with at most 2^-16.
 */
import { forEachChunk } from "./maskStream.ts";
import type { ModulusBits } from "./ringPacking.ts";
import { centredResidue } from "./signProjection.ts";

export const SKETCH_ROWS = 256;
export const COMBINATIONS = 16;
export const COEFFICIENT_BITS = 3;
export const MAX_COEFFICIENT = 2 ** COEFFICIENT_BITS - 1;

/** T/2: an honest vector's sketch has a squared length above this times |x|^2 with probability at most 2^-40. */
export const SKETCH_LIMIT = 464 / 2;

/** Words of a coordinate's bits: which rows add it, then which subtract it. */
const WORDS = SKETCH_ROWS / 32;
const WORDS_PER_COORDINATE = 2 * WORDS;

/**
 * <R_r, x> for the 256 rows; exact for sums below 2^53. The keystream is AES-256-CTR under the seed.
 * @param seed32 32 public bytes, drawn after the vector was committed
 * @param values mod 2^modulusBits, read as centred residues
 * @param before coordinates before `values`, where they are a part of a vector
 */
export function sketchOf(
	seed32: Uint8Array,
	values: Uint32Array,
	modulusBits: ModulusBits,
	before = 0,
): Float64Array {
	const sums = new Float64Array(SKETCH_ROWS);
	const sum = (offset: number, words: Uint32Array) => {
		for (let at = 0; at < words.length; at++) {
			const place = offset + at;
			const value = centredResidue(values[Math.floor(place / WORDS_PER_COORDINATE)] as number, modulusBits);
			const word = words[at] as number;
			const part = place % WORDS_PER_COORDINATE;
			const signed = part < WORDS ? value : -value;
			const first = 32 * (part % WORDS);
			for (let b = 0; b < 32; b++)
				sums[first + b] = (sums[first + b] as number) + signed * ((word >>> b) & 1);
		}
	};
	forEachChunk(values.length * WORDS_PER_COORDINATE, seed32, sum, before * WORDS_PER_COORDINATE);
	return sums;
}

/** The coefficients of the 16 combinations, one bit of them after the other, lowest first: 16 rows of 8 words each. */
function coefficientBits(combinationSeed: Uint8Array): Uint32Array[] {
	return Array.from({ length: combinationSeed.length / 32 }, (_, bit) => {
		const bits = new Uint32Array(COMBINATIONS * WORDS);
		const seed32 = combinationSeed.subarray(32 * bit, 32 * (bit + 1));
		forEachChunk(bits.length, seed32, (offset, words) => bits.set(words, offset));
		return bits;
	});
}

/**
 * The coefficients of the 16 combinations: 16 rows of 256.
 * @param combinationSeed 32 public bytes for each bit of a coefficient, {@link COEFFICIENT_BITS} at most
 */
export function combinationsOf(combinationSeed: Uint8Array): Uint8Array {
	const coefficients = new Uint8Array(COMBINATIONS * SKETCH_ROWS);
	for (const [bit, words] of coefficientBits(combinationSeed).entries())
		for (let i = 0; i < coefficients.length; i++)
			coefficients[i] =
				(coefficients[i] as number) | ((((words[i >>> 5] as number) >>> (i & 31)) & 1) << bit);
	return coefficients;
}

/**
 * The rows that the 16 combinations make of the sketch's: integers of at most 7 x 256 in absolute value, coordinate by
 * coordinate, 16 for each.
 * @param combinationSeed as for {@link combinationsOf}
 * @param before coordinates of the vector before these
 */
export function combinedRows(
	seed32: Uint8Array,
	combinationSeed: Uint8Array,
	coordinates: number,
	before = 0,
): Int16Array {
	const rows = new Int16Array(COMBINATIONS * coordinates);
	const planes = coefficientBits(combinationSeed);
	const combine = (offset: number, words: Uint32Array) => {
		for (let at = 0; at < words.length; at++) {
			const place = offset + at;
			const first = COMBINATIONS * Math.floor(place / WORDS_PER_COORDINATE);
			const part = place % WORDS_PER_COORDINATE;
			const sign = part < WORDS ? 1 : -1;
			const word = words[at] as number;
			for (let bit = 0; bit < planes.length; bit++) {
				const bits = planes[bit] as Uint32Array;
				for (let j = 0; j < COMBINATIONS; j++) {
					const added = bitCount(word & (bits[j * WORDS + (part % WORDS)] as number));
					rows[first + j] = (rows[first + j] as number) + sign * (added << bit);
				}
			}
		}
	};
	forEachChunk(coordinates * WORDS_PER_COORDINATE, seed32, combine, before * WORDS_PER_COORDINATE);
	return rows;
}

/** 16 projections mod 2^modulusBits of a vector on {@link combinedRows}. */
export function projectOnRows(rows: Int16Array, values: Uint32Array, modulusBits: ModulusBits): Uint32Array {
	const sums = new Uint32Array(COMBINATIONS);
	for (let i = 0; i < values.length; i++)
		for (let j = 0; j < COMBINATIONS; j++)
			sums[j] = (sums[j] as number) + Math.imul(rows[COMBINATIONS * i + j] as number, values[i] as number);
	const mask = modulusBits === 32 ? -1 : 2 ** modulusBits - 1;
	return sums.map((value) => value & mask);
}

function bitCount(word: number): number {
	const pairs = word - ((word >>> 1) & 0x55555555);
	const nibbles = (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333);
	return Math.imul((nibbles + (nibbles >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
}
