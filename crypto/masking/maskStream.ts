/**
 * Masks: the AES-256-CTR keystream (NIST SP 800-38A, counter block from zero) read as
 * little-endian 32-bit words and added to, or taken from, a vector mod 2^32. A smaller
 * modulus 2^m is the low m bits of the same words, or up to 16 bits of their halves:
 * reduction commutes with addition.
 *
 * Each key must mask one vector only; callers derive it per session and pair.
 */
import { type Cipheriv, createCipheriv } from "node:crypto";
import { releaseMemory } from "../encoding/releaseMemory.ts";
import { AlthingError } from "../error.ts";
import { cipherKey } from "../primitives/cipherKey.ts";
import { maskAddition } from "./maskAddition.ts";
import { packRing, unpackRing } from "./ringPacking.ts";

const KEY_BYTES = 32;
const BLOCK_WORDS = 4;
/** Parts of a vector that are masked by themselves begin at a multiple of so many coordinates. */
export const ALIGNMENT = 2 * BLOCK_WORDS;
const CHUNK_WORDS = 16 * 1024;
const zeros = new Uint8Array(CHUNK_WORDS * 4);
const counter = Buffer.alloc(16);
const littleEndianHost = new Uint8Array(Uint32Array.of(1).buffer)[0] === 1;
/** Masks that are added chunk by chunk side by side, so that the sum of a chunk stays in the cache. */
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
 * values[i] += each mask of `add` - each mask of `subtract`, mod 2^modulusBits, in place. Up to 16 bits two
 * coordinates share one keystream word (coordinate 2i its low half, 2i + 1 its high half), which halves
 * the work; above, a coordinate has a word of its own. Only the low `modulusBits` bits are meant.
 * @param add keys of 32 bytes
 * @param first coordinates before `values`, where they are a part of a vector: a multiple of {@link ALIGNMENT}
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
		if (!littleEndianHost) bytes.swap32();
		maskPacked(bytes, 32, add, subtract, first);
		if (!littleEndianHost) bytes.swap32();
		return;
	}
	const packed = packRing(values, 16);
	maskPacked(packed, 16, add, subtract, first);
	const masked = unpackRing(packed, 16, values.length);
	values.set(masked);
	releaseMemory(packed.fill(0));
	releaseMemory(masked.fill(0));
}

/** {@link applyMasks} to a packed vector of 16 or 32 bits, whose bytes lie as those of the keystream do. */
export function maskPacked(
	packed: Uint8Array,
	modulusBits: 16 | 32,
	add: Iterable<Uint8Array>,
	subtract: Iterable<Uint8Array>,
	first: number,
): void {
	const firstWord = (first * modulusBits) / 32;
	addStreams(packed, `add${modulusBits}`, add, firstWord);
	addStreams(packed, `subtract${modulusBits}`, subtract, firstWord);
}

/** Adds the keystreams of all keys to little-endian lanes of 16 or 32 bits, or takes them away. */
function addStreams(
	lanes: Uint8Array,
	operation: "add16" | "subtract16" | "add32" | "subtract32",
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

function addSome(
	lanes: Uint8Array,
	operation: "add16" | "subtract16" | "add32" | "subtract32",
	streams: readonly Cipheriv[],
): void {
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
 * Calls `use` with consecutive pieces, its only while it runs, of `length` keystream words of a 32-byte key.
 * @param firstWord where they begin in the stream: a multiple of 4. Offsets count from there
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
		if (!littleEndianHost) stream.swap32();
		const aligned = stream.byteOffset % 4 === 0 ? stream : Uint8Array.from(stream);
		use(offset, new Uint32Array(aligned.buffer, aligned.byteOffset, count));
		releaseMemory(stream);
	}
}

/** The stream from one of its words on: the counter is the number of the block, big-endian. */
function keystream(key32: Uint8Array, firstWord: number): Cipheriv {
	if (key32.length !== KEY_BYTES) {
		throw new AlthingError("crypto.bad_key", `A mask key has ${KEY_BYTES} bytes, not ${key32.length}.`);
	}
	const block = firstWord / BLOCK_WORDS;
	if (!Number.isSafeInteger(block) || block < 0)
		throw new AlthingError("crypto.bad_offset", `No block of a keystream begins at word ${firstWord}.`);
	counter.writeBigUInt64BE(BigInt(block), 8);
	return createCipheriv("aes-256-ctr", cipherKey(key32), counter);
}
