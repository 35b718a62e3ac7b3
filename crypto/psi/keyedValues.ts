/**
 * Pseudorandom 16-byte values derived from a match key and secrets. AES-256 on single blocks serves as the
 * PRF: the number of keys is far below the birthday bound, and batches are cheap.
 */
import { createCipheriv } from "node:crypto";
import { AlthingError } from "../error.ts";
import { HASH_BYTES } from "./keyHash.ts";

/** The size of a value, and of a name: the first half of a match key's hash. */
export const VALUE_BYTES = 16;

/**
 * Truncates key hashes to names of {@link VALUE_BYTES} each.
 * @param hashes 32 bytes each
 */
export function namesOf(hashes: Uint8Array): Uint8Array {
	const names = new Uint8Array(hashes.length / 2);
	for (let from = 0, to = 0; from < hashes.length; from += HASH_BYTES, to += VALUE_BYTES)
		names.set(hashes.subarray(from, from + VALUE_BYTES), to);
	return names;
}

/**
 * Returns the XOR of the PRF outputs under all secrets. If every pair of parties shares a secret, the
 * parties' results for one name XOR to zero, and look random to anyone who lacks a secret.
 * @param secrets 32 bytes each
 * @param names {@link VALUE_BYTES} each
 * @returns one value per name
 */
export function keyedSums(secrets: readonly Uint8Array[], names: Uint8Array): Uint8Array {
	const sums = new Uint8Array(names.length);
	for (const secret of secrets) addTo(sums, encrypted(secret, names));
	return sums;
}

/**
 * XORs `summands` into `sums` in place.
 * @throws AlthingError `crypto.bad_value` if their lengths differ
 */
export function addTo(sums: Uint8Array, summands: Uint8Array): void {
	if (sums.length !== summands.length)
		throw new AlthingError("crypto.bad_value", `${summands.length} bytes cannot be added to ${sums.length}.`);
	const to = wordsOf(sums);
	const from = wordsOf(summands);
	for (let i = 0; i < to.length; i++) to[i] = (to[i] as number) ^ (from[i] as number);
}

/**
 * Encrypts each block independently with AES-256.
 * @param secret 32 bytes
 */
export function encrypted(secret: Uint8Array, blocks: Uint8Array): Uint8Array {
	const cipher = createCipheriv("aes-256-ecb", secret, null).setAutoPadding(false);
	return cipher.update(blocks);
}

/** Views bytes as 32-bit words, copying only if they are unaligned. */
export function wordsOf(bytes: Uint8Array): Int32Array {
	const { buffer, byteOffset, length } = bytes.byteOffset % 4 === 0 ? bytes : bytes.slice();
	return new Int32Array(buffer, byteOffset, length / 4);
}
