/**
 * Pseudorandom 16-byte values derived from a match key and secrets. AES-256 on single blocks serves as the
 * PRF: the number of keys is far below the birthday bound, and batches are cheap.
 */
import { createCipheriv } from "node:crypto";
import { AlthingError } from "../error.ts";
import { HASH_BYTES } from "./keyHash.ts";

/** Of a value, and of what stands for a key of the data: the first half of its hash. */
export const VALUE_BYTES = 16;

/** @param hashes of keys, 32 bytes each @returns {@link VALUE_BYTES} of each */
export function namesOf(hashes: Uint8Array): Uint8Array {
	const names = new Uint8Array(hashes.length / 2);
	for (let from = 0, to = 0; from < hashes.length; from += HASH_BYTES, to += VALUE_BYTES)
		names.set(hashes.subarray(from, from + VALUE_BYTES), to);
	return names;
}

/**
 * The exclusive or of what each secret makes of a name. Where every two of several parties share a secret, and each
 * sums over those that it has, the sums of all for one name are zero together, and random for whoever lacks a secret.
 * @param secrets 32 bytes each
 * @param names {@link VALUE_BYTES} each
 * @returns a value for each name
 */
export function keyedSums(secrets: readonly Uint8Array[], names: Uint8Array): Uint8Array {
	const sums = new Uint8Array(names.length);
	for (const secret of secrets) addTo(sums, encrypted(secret, names));
	return sums;
}

/** Exclusive or, in place. @throws AlthingError `crypto.bad_value` for another number of bytes */
export function addTo(sums: Uint8Array, summands: Uint8Array): void {
	if (sums.length !== summands.length)
		throw new AlthingError("crypto.bad_value", `${summands.length} bytes cannot be added to ${sums.length}.`);
	const to = wordsOf(sums);
	const from = wordsOf(summands);
	for (let i = 0; i < to.length; i++) to[i] = (to[i] as number) ^ (from[i] as number);
}

/** Blocks, each for itself. @param secret 32 bytes */
export function encrypted(secret: Uint8Array, blocks: Uint8Array): Uint8Array {
	const cipher = createCipheriv("aes-256-ecb", secret, null).setAutoPadding(false);
	return cipher.update(blocks);
}

/** On the same bytes, where they lie so that words can be read from them; on a copy otherwise. */
export function wordsOf(bytes: Uint8Array): Int32Array {
	const { buffer, byteOffset, length } = bytes.byteOffset % 4 === 0 ? bytes : bytes.slice();
	return new Int32Array(buffer, byteOffset, length / 4);
}
