/**
 * A linear fingerprint of a vector over Z/2^m: 128 random 0/1 projections from a public seed. Two different
 * vectors agree on one projection with probability at most 1/2, even if their difference is a zero divisor.
 * They agree on all with probability 2^-128, provided that the seed is drawn after both are committed.
 */

import { releaseMemory } from "../encoding/releaseMemory.ts";
import { CHUNK_WORDS, forEachChunk } from "./maskStream.ts";
import { type ReadWords, wordsOf } from "./readWords.ts";
import { type ModulusBits, packedWords, requirePacked, unpackRing } from "./ringPacking.ts";
import { ringProjectionSums } from "./ringProjectionSums.ts";
import { chosenSums, projectWords } from "./subsetLookup.ts";
import { addWide, toWide, WIDE_BITS } from "./wideRing.ts";

export const PROJECTIONS = 128;

/**
 * The number of coordinates processed together. Their 256 subset sums cost less than 8 x 128 conditional
 * additions.
 */
const GROUP = 8;
const WORDS_PER_GROUP = PROJECTIONS / 4;

/**
 * Computes the 128 projections. Each group of eight coordinates uses 128 keystream bytes, and bit j of byte k
 * says whether projection k includes coordinate j.
 * @param seed32 32 public bytes
 * @param values only the low `modulusBits` bits matter
 * @param before the offset of a slice within the whole vector, a multiple of 8
 * @returns 128 values below 2^modulusBits
 * @throws AlthingError `crypto.bad_key`
 */
export function projectRing(
	seed32: Uint8Array,
	values: Uint32Array,
	modulusBits: ModulusBits,
	before = 0,
): Uint32Array {
	if (modulusBits <= 16) return projectShort(seed32, values, modulusBits, before);
	const [projections] =
		modulusBits === WIDE_BITS
			? projectWide(seed32, [wordsOf(values)], values.length / 2, before)
			: projectWords("subsets", seed32, [wordsOf(values)], modulusBits, values.length, before);
	return projections as Uint32Array;
}

/**
 * Like {@link projectRing}, for a packed vector.
 * @throws AlthingError `crypto.bad_key`, `crypto.bad_length`
 */
function projectPacked(
	seed32: Uint8Array,
	packed: Uint8Array,
	modulusBits: ModulusBits,
	length: number,
	before: number,
): Uint32Array {
	if (modulusBits > 16)
		return projectEachPacked(seed32, [packed], modulusBits, length, before)[0] as Uint32Array;

	requirePacked(packed, modulusBits, length);
	const { buffer, byteOffset } = packed;
	// At 16 bits, the packed layout is the in-memory layout.
	if (modulusBits === 16 && byteOffset % 2 === 0)
		return projectShort(seed32, new Uint16Array(buffer, byteOffset, length), 16, before);

	const values = unpackRing(packed, modulusBits, length);
	const projections = projectRing(seed32, values, modulusBits, before);
	releaseMemory(values);
	return projections;
}

/**
 * Like {@link projectPacked}, for several vectors. Above 16 bits, they share the cost of the keystream.
 * @throws AlthingError `crypto.bad_key`, `crypto.bad_length`
 */
export function projectEachPacked(
	seed32: Uint8Array,
	vectors: readonly Uint8Array[],
	modulusBits: ModulusBits,
	length: number,
	before: number,
): Uint32Array[] {
	if (modulusBits <= 16)
		return vectors.map((packed) => projectPacked(seed32, packed, modulusBits, length, before));
	const words = vectors.map((packed) => packedWords(packed, modulusBits, length));
	return modulusBits === WIDE_BITS
		? projectWide(seed32, words, length, before)
		: projectWords("subsets", seed32, words, modulusBits, length, before);
}

/** Computes sixteen projections in parallel (ringProjectionSums.wat). */
function projectShort(
	seed32: Uint8Array,
	values: Uint32Array | Uint16Array,
	modulusBits: ModulusBits,
	before: number,
): Uint32Array {
	const kernel = ringProjectionSums();
	kernel.low.fill(0);
	kernel.high.fill(0);
	const project = (offset: number, words: Uint32Array) => {
		const groups = words.length / WORDS_PER_GROUP;
		const first = (offset / WORDS_PER_GROUP) * GROUP;
		const some = values.subarray(first, first + groups * GROUP);
		kernel.values.set(some);
		kernel.values.fill(0, some.length, groups * GROUP);
		kernel.stream.set(new Uint8Array(words.buffer, words.byteOffset, words.byteLength));
		kernel.project(groups);
	};
	const length = Math.ceil(values.length / GROUP) * WORDS_PER_GROUP;
	forEachChunk(length, seed32, project, (before / GROUP) * WORDS_PER_GROUP);
	const mask = 2 ** modulusBits - 1;
	return Uint32Array.from(kernel.low, (low, k) => (low + ((kernel.high[k] as number) << 8)) & mask);
}

/** The sum of this many 16-bit digits fits a word. */
const DIGITS_AT_ONCE = 2 ** 16;

/**
 * Projects the two 16-bit digits of the low words, whose sums are exact, and the high words, whose sums matter only
 * mod 2^32. The three recombine mod 2^64.
 * @param vectors give two words for each value
 */
function projectWide(
	seed32: Uint8Array,
	vectors: readonly ReadWords[],
	length: number,
	before: number,
): Uint32Array[] {
	const totals = vectors.map(() => new Uint32Array(2 * PROJECTIONS));
	const words = new Uint32Array(2 * Math.min(length, CHUNK_WORDS));
	for (let start = 0; start < length; start += DIGITS_AT_ONCE) {
		// The three are read in turn for each block, so the first fetches the block for all.
		const digits = vectors.flatMap((read): ReadWords[] => [
			(first, into) => {
				read(2 * (start + first), words.subarray(0, 2 * into.length));
				for (let i = 0; i < into.length; i++) into[i] = words[2 * i]! & 0xffff;
			},
			(_, into) => {
				for (let i = 0; i < into.length; i++) into[i] = words[2 * i]! >>> 16;
			},
			(_, into) => {
				for (let i = 0; i < into.length; i++) into[i] = words[2 * i + 1]!;
			},
		]);
		const count = Math.min(DIGITS_AT_ONCE, length - start);
		for (const [i, sums] of chosenSums("subsets", seed32, digits, count, before + start).entries()) {
			const unit = 2 ** (16 * (i % 3));
			addWide(totals[Math.floor(i / 3)]!, toWide(Float64Array.from(sums, (sum) => sum * unit)));
		}
	}
	return totals;
}
