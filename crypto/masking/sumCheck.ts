/** Checks a sum of packed vectors with another kernel than the one that computed it. */
import { maskAddition } from "./maskAddition.ts";
import { type ModulusBits, packedWords } from "./ringPacking.ts";
import { WIDE_BITS, wordCount } from "./wideRing.ts";

/**
 * Whether subtracting all inputs from `sum` leaves zero, mod 2^modulusBits.
 * @throws AlthingError `crypto.bad_length` unless each is the encoding of `length` values
 */
export function isSumOf(
	sum: Uint8Array,
	inputs: readonly Uint8Array[],
	modulusBits: ModulusBits,
	length: number,
): boolean {
	const kernel = maskAddition();
	const subtract = modulusBits === WIDE_BITS ? kernel.subtract64 : kernel.subtract32;
	const readers = [sum, ...inputs].map((packed) => packedWords(packed, modulusBits, length));
	const words = wordCount(length, modulusBits);
	const blockWords = kernel.total.length / 4;

	let seen = 0;
	for (let first = 0; first < words; first += blockWords) {
		const count = Math.min(blockWords, words - first);
		for (const [i, read] of readers.entries()) {
			const { buffer, byteOffset } = i === 0 ? kernel.total : kernel.stream;
			read(first, new Uint32Array(buffer, byteOffset, count));
			if (i > 0) subtract(4 * count);
		}
		const { buffer, byteOffset } = kernel.total;
		seen |= bitsIn(new Int32Array(buffer, byteOffset, count));
	}
	kernel.wipe();
	return seen << (32 - Math.min(32, modulusBits)) === 0;
}

function bitsIn(words: Int32Array): number {
	let seen = 0;
	const end = words.length;
	let i = 0;
	for (; i < end % 4; i++) seen |= words[i]!;
	for (; i < end; i += 4) seen |= words[i]! | words[i + 1]! | words[i + 2]! | words[i + 3]!;
	return seen;
}
