/**
 * 128 random 0/1 projections of a vector over Z/2^m, from a public seed: a linear
 * fingerprint. Two different vectors agree on one projection with probability at most
 * 1/2 (whatever the difference, zero divisors included: flip the bit of a coordinate
 * where they differ), on all with 2^-128, provided the seed was drawn after both were
 * committed. Linear: projections of a sum are the sum of projections.
 */

import { releaseMemory } from "../encoding/releaseMemory.ts";
import { forEachChunk } from "./maskStream.ts";
import { type ModulusBits, requirePacked, unpackRing } from "./ringPacking.ts";
import { ringProjectionSums } from "./ringProjectionSums.ts";
import { chosenSums } from "./subsetLookup.ts";

export const PROJECTIONS = 128;

const littleEndianHost = new Uint8Array(Uint16Array.of(1).buffer)[0] === 1;

/** Coordinates handled together: their 256 subset sums cost less than 8 x 128 conditional additions. */
const GROUP = 8;
const WORDS_PER_GROUP = PROJECTIONS / 4;

/**
 * Byte k of the 128 keystream bytes of a group of eight coordinates says which of them
 * projection k adds (bit j: coordinate j). About 50 additions a coordinate, up to 16 bits
 * some 20 instructions on wide registers.
 * @param seed32 32 public bytes
 * @param values length d; only the low `modulusBits` bits matter
 * @param before coordinates before `values`, where they are a part of a vector: a multiple of 8
 * @returns 128 values below 2^modulusBits
 * @throws AlthingError `crypto.bad_key`
 */
export function projectRing(
	seed32: Uint8Array,
	values: Uint32Array,
	modulusBits: ModulusBits,
	before = 0,
): Uint32Array {
	return modulusBits <= 16 && littleEndianHost
		? projectShort(seed32, values, modulusBits, before)
		: projectWide(seed32, values, modulusBits, before);
}

/** {@link projectRing} of a packed vector of so many values. @throws AlthingError `crypto.bad_key`, `crypto.bad_length` */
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
		// Such values lie in memory as they are packed.
		if (modulusBits === 16)
			return projectShort(seed32, new Uint16Array(buffer, byteOffset, length), 16, before);
		if (modulusBits === 32)
			return projectWide(seed32, new Uint32Array(buffer, byteOffset, length), 32, before);
	}
	const values = unpackRing(packed, modulusBits, length);
	const projections = projectRing(seed32, values, modulusBits, before);
	releaseMemory(values);
	return projections;
}

/** Sixteen projections at once (ringProjectionSums.wat). */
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

function projectWide(
	seed32: Uint8Array,
	values: Uint32Array,
	modulusBits: ModulusBits,
	before: number,
): Uint32Array {
	const mask = modulusBits === 32 ? -1 : 2 ** modulusBits - 1;
	return chosenSums("subsets", seed32, values, before).map((sum) => sum & mask);
}
