/**
 * A linear fingerprint of a vector over Z/2^m: 128 random 0/1 projections from a public seed. Two different
 * vectors agree on one projection with probability at most 1/2, even if their difference is a zero divisor.
 * They agree on all with probability 2^-128, provided that the seed is drawn after both are committed.
 */

import { releaseMemory } from "../encoding/releaseMemory.ts";
import { forEachChunk } from "./maskStream.ts";
import { type ModulusBits, requirePacked, unpackRing } from "./ringPacking.ts";
import { ringProjectionSums } from "./ringProjectionSums.ts";
import { chosenSums } from "./subsetLookup.ts";
import { addWide, toWide, WIDE_BITS } from "./wideRing.ts";

export const PROJECTIONS = 128;

const littleEndianHost = new Uint8Array(Uint16Array.of(1).buffer)[0] === 1;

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
	if (modulusBits === WIDE_BITS) return projectWide(seed32, values, before);
	return modulusBits <= 16 && littleEndianHost
		? projectShort(seed32, values, modulusBits, before)
		: projectWords(seed32, values, modulusBits, before);
}

/**
 * Like {@link projectRing}, for a packed vector.
 * @throws AlthingError `crypto.bad_key`, `crypto.bad_length`
 */
export function projectPacked(
	seed32: Uint8Array,
	packed: Uint8Array,
	modulusBits: ModulusBits,
	length: number,
	before: number,
): Uint32Array {
	requirePacked(packed, modulusBits, length);
	const { buffer, byteOffset } = packed;
	if (littleEndianHost && byteOffset % 4 === 0) {
		// At 16 and 32 bits, the packed layout is the in-memory layout.
		if (modulusBits === 16)
			return projectShort(seed32, new Uint16Array(buffer, byteOffset, length), 16, before);
		if (modulusBits === 32)
			return projectWords(seed32, new Uint32Array(buffer, byteOffset, length), 32, before);
	}
	const values = unpackRing(packed, modulusBits, length);
	const projections = projectRing(seed32, values, modulusBits, before);
	releaseMemory(values);
	return projections;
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

/** Projects each 16-bit digit on the same rows, and recombines the exact sums mod 2^64. */
function projectWide(seed32: Uint8Array, words: Uint32Array, before: number): Uint32Array {
	const total = new Uint32Array(2 * PROJECTIONS);
	for (let first = 0; 2 * first < words.length; first += DIGITS_AT_ONCE) {
		const some = words.subarray(2 * first, 2 * (first + DIGITS_AT_ONCE));
		const digits = new Uint32Array(some.length / 2);
		for (let shift = 0; shift < WIDE_BITS; shift += 16) {
			for (let i = 0; i < digits.length; i++)
				digits[i] = (some[2 * i + (shift >> 5)]! >>> (shift % 32)) & 0xffff;
			const sums = projectWords(seed32, digits, 32, before + first);
			addWide(total, toWide(Float64Array.from(sums, (sum) => sum * 2 ** shift)));
		}
	}
	return total;
}

function projectWords(
	seed32: Uint8Array,
	values: Uint32Array,
	modulusBits: ModulusBits,
	before: number,
): Uint32Array {
	const mask = modulusBits === 32 ? -1 : 2 ** modulusBits - 1;
	return chosenSums("subsets", seed32, values, before).map((sum) => sum & mask);
}
