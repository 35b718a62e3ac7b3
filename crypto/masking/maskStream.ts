/**
 * Mask expansion. A mask is the AES-256-CTR keystream (NIST SP 800-38A, counter from zero) read as
 * little-endian 32-bit words. A smaller modulus 2^m uses the low m bits of each word, or of each half word up
 * to 16 bits. The modulus 2^64 uses two words per value.
 *
 * A key must mask only one vector. Callers derive one per session and pair.
 */
import { type Cipheriv, createCipheriv } from "node:crypto";
import { releaseMemory } from "../encoding/releaseMemory.ts";
import { AlthingError } from "../error.ts";
import { cipherKey } from "../primitives/cipherKey.ts";
import { type LaneBits, type MaskOperation, maskAddition } from "./maskAddition.ts";
import type { ReadWords } from "./readWords.ts";
import { packedWords, packRing, unpackRing } from "./ringPacking.ts";
import { WIDE_BITS } from "./wideRing.ts";

const KEY_BYTES = 32;
const BLOCK_WORDS = 4;
/** Slices of a vector that are masked separately must start at a multiple of this many coordinates. */
export const ALIGNMENT = 2 * BLOCK_WORDS;
export const CHUNK_WORDS = 16 * 1024;
const zeros = new Uint8Array(CHUNK_WORDS * 4);
const counter = Buffer.alloc(16);
/** The number of masks applied per pass over a chunk, which keeps the chunk in the cache. */
const KEYS_AT_ONCE = 64;

/**
 * accumulator[i] += word i of the keystream, mod 2^32, in place.
 * @param key32 32 bytes
 * @throws AlthingError `crypto.bad_key`
 */
export function addMask(accumulator: Uint32Array, key32: Uint8Array): void {
	applyMasks(accumulator, 32, [key32], []);
}

/**
 * Adds the masks of `add` to `values` and subtracts those of `subtract`, in place, mod 2^modulusBits. Only
 * the low `modulusBits` bits of the result are meaningful. Up to 16 bits, coordinates 2i and 2i + 1 use the
 * low and high half of one keystream word.
 * @param add keys of 32 bytes
 * @param first the offset of a slice within the whole vector, a multiple of {@link ALIGNMENT}
 * @throws AlthingError `crypto.bad_key`
 */
export function applyMasks(
	values: Uint32Array,
	modulusBits: number,
	add: Iterable<Uint8Array>,
	subtract: Iterable<Uint8Array>,
	first = 0,
): void {
	if (modulusBits > 16) {
		const bytes = Buffer.from(values.buffer, values.byteOffset, values.byteLength);
		maskPacked(bytes, modulusBits === WIDE_BITS ? WIDE_BITS : 32, add, subtract, first);
		return;
	}
	const packed = packRing(values, 16);
	maskPacked(packed, 16, add, subtract, first);
	const masked = unpackRing(packed, 16, values.length);
	values.set(masked);
	releaseMemory(packed.fill(0));
	releaseMemory(masked.fill(0));
}

/**
 * Like {@link applyMasks}, for a packed vector of 16-, 32- or 64-bit values, which has the keystream's layout.
 */
export function maskPacked(
	packed: Uint8Array,
	modulusBits: LaneBits,
	add: Iterable<Uint8Array>,
	subtract: Iterable<Uint8Array>,
	first: number,
): void {
	const firstWord = (first * modulusBits) / 32;
	addStreams(packed, `add${modulusBits}`, add, firstWord);
	addStreams(packed, `subtract${modulusBits}`, subtract, firstWord);
}

/** Adds or subtracts the keystreams of all keys in little-endian lanes of 16, 32 or 64 bits. */
function addStreams(
	lanes: Uint8Array,
	operation: MaskOperation,
	keys: Iterable<Uint8Array>,
	firstWord: number,
): void {
	let some: Cipheriv[] = [];
	for (const key of keys) {
		some.push(keystream(key, firstWord));
		if (some.length < KEYS_AT_ONCE) continue;
		addSome(lanes, operation, some);
		some = [];
	}
	if (some.length > 0) addSome(lanes, operation, some);
}

function addSome(lanes: Uint8Array, operation: MaskOperation, streams: readonly Cipheriv[]): void {
	const block = maskAddition();
	const { total } = block;
	for (let offset = 0; offset < lanes.length; offset += total.length) {
		const some = lanes.subarray(offset, offset + total.length);
		const wanted = zeros.subarray(0, some.length);
		total.set(some);
		for (const stream of streams) {
			const piece = stream.update(wanted);
			block.stream.set(piece);
			releaseMemory(piece);
			block[operation](wanted.length);
		}
		some.set(total.subarray(0, some.length));
	}
	block.wipe();
}

/**
 * Returns a reader of the mask that {@link applyMasks} adds, for a modulus of at most 32 bits. It never expands the mask
 * in full.
 * @param first the offset of a slice within the whole vector, a multiple of {@link ALIGNMENT}
 * @throws AlthingError `crypto.bad_key`
 */
export function maskWords(key32: Uint8Array, modulusBits: number, first: number): ReadWords {
	const laneBits = modulusBits > 16 ? 32 : 16;
	const cipher = keystream(key32, (first * laneBits) / 32);
	return (_, into) => {
		const lanes = cipher.update(zeros.subarray(0, (into.length * laneBits) / 8));
		packedWords(lanes, laneBits, into.length)(0, into);
		releaseMemory(lanes);
	};
}

/**
 * Passes `length` keystream words to `use` in consecutive chunks. A chunk is valid only during the call.
 * @param firstWord the starting word, a multiple of 4; offsets are relative to it
 */
export function forEachChunk(
	length: number,
	key32: Uint8Array,
	use: (offset: number, words: Uint32Array) => void,
	firstWord = 0,
): void {
	const cipher = keystream(key32, firstWord);
	for (let offset = 0; offset < length; offset += CHUNK_WORDS) {
		const count = Math.min(CHUNK_WORDS, length - offset);
		const stream = cipher.update(zeros.subarray(0, count * 4));
		const aligned = stream.byteOffset % 4 === 0 ? stream : Uint8Array.from(stream);
		use(offset, new Uint32Array(aligned.buffer, aligned.byteOffset, count));
		releaseMemory(stream);
	}
}

/** Returns the keystream from a given word. The counter is the big-endian block number. */
function keystream(key32: Uint8Array, firstWord: number): Cipheriv {
	if (key32.length !== KEY_BYTES) {
		throw new AlthingError("crypto.bad_key", `A mask key has ${KEY_BYTES} bytes, not ${key32.length}.`);
	}
	const block = firstWord / BLOCK_WORDS;
	if (!Number.isSafeInteger(block) || block < 0)
		throw new AlthingError(
			"crypto.bad_offset",
			`Word ${firstWord} is not at a block boundary of the keystream.`,
		);
	counter.writeBigUInt64BE(BigInt(block), 8);
	return createCipheriv("aes-256-ctr", cipherKey(key32), counter);
}
