/**
 * Correlated OT extension from 128 base OTs (IKNP: Ishai, Kilian, Nissim and Petrank 2003). For each choice
 * bit x, the receiver gets a row t and the sender gets q = t ^ x d, where d is the sender's secret offset.
 * Thus q is the label for 0 and t is the label for x, with no further message.
 *
 * A receiver that used different choice bits in different columns could learn d bit by bit. A consistency
 * check detects this with a linear hash of each column, keyed by the receiver's message (as in Roy 2022,
 * eprint 2022/192). The last 128 bits of each column mask the hash and are then discarded.
 */
import { createCipheriv, createSecretKey, type KeyObject } from "node:crypto";
import { equalWords } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { forEachChunk } from "#crypto/masking/maskStream.ts";
import { hashFields, sha256 } from "#crypto/primitives/hash.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import type { KeyPair } from "#crypto/transfer/baseTransfer.ts";
import { rowsFromColumns } from "#crypto/transfer/transposition.ts";
import { LABEL_WORDS } from "../labelHash.ts";

/** The number of base OTs, which equals the bits in a label. */
export const COLUMNS = 128;

/** The size of a column's hash, and of its mask, in 32-bit words. */
const HASH_WORDS = 4;

/** Returns a column's size in 32-bit words: one bit per row, plus the mask. */
function columnWords(count: number): number {
	return Math.ceil(count / 32) + HASH_WORDS;
}

/** Returns the size of the receiver's message for `count` choice bits. */
export function choicesBytes(count: number): number {
	return 4 * (COLUMNS * columnWords(count) + (1 + COLUMNS) * HASH_WORDS);
}

/**
 * The receiver's side.
 * @param pairs {@link COLUMNS} key pairs, of which the sender knows one key each
 * @param choices 0 or 1 each
 * @returns the message to the sender, and the label of each choice
 */
export function receiveLabels(
	context: Uint8Array,
	pairs: readonly KeyPair[],
	choices: Uint8Array,
): { readonly message: Uint8Array; readonly labels: Int32Array } {
	const words = columnWords(choices.length);
	// Padding rows get random bits.
	const bits = new Int32Array(randomBytes(4 * words).buffer);
	for (let i = 0; i < choices.length; i++)
		bits[i >> 5] = ((bits[i >> 5] as number) & ~(1 << (i & 31))) | ((choices[i] as number) << (i & 31));
	const message = new Int32Array(choicesBytes(choices.length) / 4);
	const columns = new Int32Array(COLUMNS * words);
	for (const [i, [zero, one]] of pairs.entries()) {
		const own = columns.subarray(i * words, (i + 1) * words);
		own.set(keystream(zero, words));
		const other = keystream(one, words);
		for (let w = 0; w < words; w++)
			message[i * words + w] = (own[w] as number) ^ (other[w] as number) ^ (bits[w] as number);
	}
	const key = hashKey(context, message.subarray(0, COLUMNS * words));
	message.set(columnHashes(key, bits, words), COLUMNS * words);
	message.set(columnHashes(key, columns, words), COLUMNS * words + HASH_WORDS);
	const rows = rowsFromColumns(columns, words, COLUMNS);
	return {
		message: new Uint8Array(message.buffer),
		labels: rows.subarray(0, choices.length * LABEL_WORDS),
	};
}

/**
 * The sender's side.
 * @param difference the secret offset, whose bits were the base OT choices
 * @param keys the {@link COLUMNS} chosen keys
 * @returns `count` labels for 0
 * @throws AlthingError `circuits.wrong_transfer` if the consistency check fails
 */
export function sendLabels(
	context: Uint8Array,
	difference: Int32Array,
	keys: readonly Uint8Array[],
	received: Uint8Array,
	count: number,
): Int32Array {
	const words = columnWords(count);
	if (received.length !== choicesBytes(count)) throw inconsistent();
	const message = new Int32Array(received.slice().buffer);
	const columns = new Int32Array(COLUMNS * words);
	for (const [i, key] of keys.entries()) {
		const own = columns.subarray(i * words, (i + 1) * words);
		own.set(keystream(key, words));
		const isOne = -(((difference[i >> 5] as number) >>> (i & 31)) & 1);
		for (let w = 0; w < words; w++) (own[w] as number) ^= (message[i * words + w] as number) & isOne;
	}
	const hashes = columnHashes(hashKey(context, message.subarray(0, COLUMNS * words)), columns, words);
	const ofBits = message.subarray(COLUMNS * words);
	const claimed = message.subarray(COLUMNS * words + HASH_WORDS);
	for (let column = 0; column < COLUMNS; column++) {
		const isOne = -(((difference[column >> 5] as number) >>> (column & 31)) & 1);
		for (let w = 0; w < HASH_WORDS; w++)
			(hashes[column * HASH_WORDS + w] as number) ^= (ofBits[w] as number) & isOne;
	}
	// Compare in constant time, because the first differing column would reveal bits of the difference.
	if (!equalWords<Int32Array>(hashes, claimed)) throw inconsistent();
	return rowsFromColumns(columns, words, COLUMNS).subarray(0, count * LABEL_WORDS);
}

function keystream(key: Uint8Array, words: number): Int32Array {
	const stream = new Int32Array(words);
	forEachChunk(words, key, (offset, some) => stream.set(some, offset));
	return stream;
}

/** The key depends on the columns, so the receiver cannot know it before fixing them. */
function hashKey(context: Uint8Array, sent: Int32Array): KeyObject {
	const digest = sha256(new Uint8Array(sent.buffer, sent.byteOffset, sent.byteLength));
	return createSecretKey(hashFields("althing/transfer-check/2", context, digest).subarray(0, 16));
}

/**
 * Returns the GHASH (NIST SP 800-38D) of each column, masked with the column's last words. GHASH is obtained
 * as the AES-GCM tag of associated data, XORed with the tag of zeros to cancel the constant term. Two columns
 * collide with probability 2^-128 per block.
 */
function columnHashes(key: KeyObject, columns: Int32Array, words: number): Int32Array {
	const tagOf = (text: Int32Array) => {
		const cipher = createCipheriv("aes-128-gcm", key, NONCE);
		cipher.setAAD(new Uint8Array(text.buffer, text.byteOffset, text.byteLength));
		cipher.final();
		return new Int32Array(Uint8Array.from(cipher.getAuthTag()).buffer);
	};
	const ofZeros = tagOf(new Int32Array(words - HASH_WORDS));
	const hashes = new Int32Array((columns.length / words) * HASH_WORDS);
	for (let from = 0, to = 0; from < columns.length; from += words, to += HASH_WORDS) {
		const masked = from + words - HASH_WORDS;
		const tag = tagOf(columns.subarray(from, masked));
		for (let w = 0; w < HASH_WORDS; w++)
			hashes[to + w] = (tag[w] as number) ^ (ofZeros[w] as number) ^ (columns[masked + w] as number);
	}
	return hashes;
}

/** A fixed nonce is safe here, because nothing is encrypted. */
const NONCE = new Uint8Array(12);

function inconsistent(): AlthingError {
	return new AlthingError(
		"circuits.wrong_transfer",
		"An oblivious transfer failed its consistency check: the receiver did not use the same choice bits in every column.",
	);
}
