/**
 * Bit packing for vectors over Z/2^m. Value i occupies m bits starting at bit i m, least significant bit
 * first. The last byte is padded with zeros, so the encoding is canonical.
 */

import { AlthingError } from "../error.ts";
import { RING_PACKING_BITS_KERNEL } from "../kernels/ringPackingBitsBytes.ts";
import { type WasmGlobal, wasmInstance } from "../kernels/wasmModule.ts";
import { once } from "../once.ts";
import type { ReadWords } from "./readWords.ts";
import { WIDE_BITS, wordCount } from "./wideRing.ts";

/** m: an integer from {@link MIN_MODULUS_BITS} to {@link MAX_MODULUS_BITS}, or 64 (wideRing.ts). */
export type ModulusBits = number;

export const MIN_MODULUS_BITS = 8;
export const MAX_MODULUS_BITS = 32;

export function isModulusBits(bits: number): bits is ModulusBits {
	return Number.isInteger(bits) && bits >= MIN_MODULUS_BITS && bits <= MAX_MODULUS_BITS;
}

/** Returns the size in bytes of a packed vector. */
export function packedSize(length: number, modulusBits: ModulusBits): number {
	return Math.ceil((length * modulusBits) / 8);
}

/** Whether the bytes are a canonical encoding: the right size, with zero padding. */
export function isPacked(bytes: Uint8Array, modulusBits: ModulusBits, length: number): boolean {
	if (bytes.length !== packedSize(length, modulusBits)) return false;
	const used = (length * modulusBits) % 8;
	return used === 0 || (bytes[bytes.length - 1] as number) >>> used === 0;
}

/** @throws AlthingError `crypto.bad_length` when `bytes` is not the encoding of `length` values */
export function requirePacked(bytes: Uint8Array, modulusBits: ModulusBits, length: number): void {
	if (isPacked(bytes, modulusBits, length)) return;
	const expectedBytes = packedSize(length, modulusBits);
	throw new AlthingError(
		"crypto.bad_length",
		`A vector of ${length} ${modulusBits}-bit values must be ${expectedBytes} bytes with zero padding; these ${bytes.length} bytes are not a valid encoding.`,
		{ expectedBytes, sizeBytes: bytes.length },
	);
}

/** True when every value is below 2^modulusBits. */
export function isReduced(values: Uint32Array, modulusBits: ModulusBits): boolean {
	if (modulusBits >= 32) return true;
	// Check four values at a time, as signed words, which V8 keeps as small integers.
	const words = new Int32Array(values.buffer, values.byteOffset, values.length);
	let all = 0;
	let i = 0;
	for (; i < words.length % 4; i++) all |= words[i]!;
	for (; i < words.length; i += 4) all |= words[i]! | words[i + 1]! | words[i + 2]! | words[i + 3]!;
	return all >>> modulusBits === 0;
}

/** The low `modulusBits` bits of each value, packed into {@link packedSize} bytes. */
export function packRing(values: Uint32Array, modulusBits: ModulusBits): Uint8Array {
	return packedSum({ values, packed: [] }, modulusBits, values.length / wordCount(1, modulusBits));
}

/**
 * Undoes {@link packRing}; every value is below 2^modulusBits by construction.
 * @throws AlthingError `crypto.bad_length` when `bytes` is not the encoding of `length` values
 */
export function unpackRing(bytes: Uint8Array, modulusBits: ModulusBits, length: number): Uint32Array {
	return unpackedSum({ packed: [bytes] }, modulusBits, length);
}

/** Vectors of equal length. They are added block by block, without unpacking any of them in full. */
interface Summands {
	readonly values?: Uint32Array | undefined;
	readonly packed: readonly Uint8Array[];
}

/**
 * Returns the packed sum mod 2^modulusBits.
 * @param bytes the destination, which may be one of the summands
 * @throws AlthingError `crypto.bad_length`
 */
export function packedSum(
	summands: Summands,
	modulusBits: ModulusBits,
	length: number,
	bytes: Uint8Array = new Uint8Array(packedSize(length, modulusBits)),
): Uint8Array {
	requireSummands(summands, modulusBits, length);
	const wordBits = wordBitsOf(modulusBits);
	forEachBlock(summands, modulusBits, length, (bits, first, count) => {
		if (wordBits % 8 === 0) bits.packBytes(count, wordBits / 8);
		else bits.pack(count, BigInt(wordBits));
		bytes.set(bits.packed.subarray(0, packedSize(count, wordBits)), (first * wordBits) / 8);
	});
	return bytes;
}

/**
 * Returns the unpacked sum. It is reduced mod 2^modulusBits if any summand is packed.
 * @throws AlthingError `crypto.bad_length`
 */
export function unpackedSum(summands: Summands, modulusBits: ModulusBits, length: number): Uint32Array {
	requireSummands(summands, modulusBits, length);
	return unpackInto(new Uint32Array(wordCount(length, modulusBits)), summands, modulusBits);
}

/**
 * Returns a reader of a packed vector's words, which never unpacks it in full.
 * @throws AlthingError `crypto.bad_length`
 */
export function packedWords(bytes: Uint8Array, modulusBits: ModulusBits, length: number): ReadWords {
	requirePacked(bytes, modulusBits, length);
	const wordBits = wordBitsOf(modulusBits);
	return (first, into) => {
		const start = (first * wordBits) / 8;
		const some = bytes.subarray(start, start + packedSize(into.length, wordBits));
		if (wordBits === 32) new Uint8Array(into.buffer, into.byteOffset, some.length).set(some);
		else unpackInto(into, { packed: [some] }, wordBits);
	};
}

/** In the wide ring, values are packed as two words of 32 bits. */
function wordBitsOf(modulusBits: ModulusBits): number {
	return modulusBits === WIDE_BITS ? 32 : modulusBits;
}

function unpackInto(values: Uint32Array, summands: Summands, modulusBits: ModulusBits): Uint32Array {
	const length = values.length / wordCount(1, modulusBits);
	forEachBlock(summands, modulusBits, length, (bits, first, count) => {
		values.set(bits.values.subarray(0, count), first);
	});
	return values;
}

function requireSummands({ values, packed }: Summands, modulusBits: ModulusBits, length: number): void {
	for (const bytes of packed) requirePacked(bytes, modulusBits, length);
	const words = wordCount(length, modulusBits);
	if (values !== undefined && values.length !== words)
		throw new AlthingError("crypto.bad_length", `A summand has ${values.length} values, not ${words}.`);
}

/** Calls `use` for each block of words, with the block's sum in the kernel's memory. */
function forEachBlock(
	{ values, packed }: Summands,
	modulusBits: ModulusBits,
	length: number,
	use: (bits: Bits, first: number, count: number) => void,
): void {
	const [words, wordBits] = [wordCount(length, modulusBits), wordBitsOf(modulusBits)];
	const bits = threadsBits();
	for (let first = 0; first < words; first += bits.values.length) {
		const count = Math.min(bits.values.length, words - first);
		if (values === undefined) bits.values.fill(0, 0, count);
		else bits.values.set(values.subarray(first, first + count));
		const start = (first * wordBits) / 8;
		for (const bytes of packed) {
			bits.packed.set(bytes.subarray(start, start + packedSize(count, wordBits)));
			if (modulusBits === WIDE_BITS) bits.addWide(count);
			else if (modulusBits % 8 === 0) bits.addBytes(count, modulusBits / 8);
			else bits.add(count, modulusBits);
		}
		use(bits, first, count);
	}
	// The buffers may have held a private input.
	bits.values.fill(0, 0, words);
	bits.packed.fill(0, 0, packedSize(length, modulusBits));
}

/** The per-thread instance of ringPackingBits.wat. */
interface Bits {
	readonly values: Uint32Array;
	readonly packed: Uint8Array;
	pack(count: number, bits: bigint): void;
	add(count: number, bits: number): void;
	packBytes(count: number, bytes: number): void;
	addBytes(count: number, bytes: number): void;
	addWide(count: number): void;
}

const threadsBits = once<Bits>(instantiate);

function instantiate(): Bits {
	const { memory, blockValues, valuesAt, packedAt, ...functions } = wasmInstance<
		Omit<Bits, "values" | "packed"> & {
			readonly memory: { readonly buffer: ArrayBuffer };
			readonly blockValues: WasmGlobal;
			readonly valuesAt: WasmGlobal;
			readonly packedAt: WasmGlobal;
		}
	>(RING_PACKING_BITS_KERNEL);
	const { buffer } = memory;
	const values = new Uint32Array(buffer, valuesAt.value, blockValues.value);
	return { values, packed: new Uint8Array(buffer, packedAt.value, values.byteLength), ...functions };
}
