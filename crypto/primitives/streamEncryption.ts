/**
 * Authenticated encryption of data larger than memory, using the STREAM construction (Hoang, Reyhanitabar,
 * Rogaway and Vizar 2015). Each 1 MiB chunk is encrypted with AES-256-GCM under a nonce that encodes its
 * position and whether it is the last. Modification, reordering and truncation are all detected.
 *
 * Never use a key for more than one stream.
 */

import { AlthingError } from "../error.ts";
import { AEAD_TAG_BYTES, open, seal } from "./aead.ts";

const CHUNK_BYTES = 2 ** 20;
const NO_DATA = new Uint8Array();

/**
 * Encrypts a stream.
 * @param key 32 bytes, used for nothing else
 */
export async function* sealStream(
	key: Uint8Array,
	plaintext: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void, void> {
	for await (const { chunk, number, isLast } of chunksOf(plaintext, CHUNK_BYTES))
		yield seal(key, nonceOf(number, isLast), chunk, NO_DATA);
}

/**
 * Decrypts the output of {@link sealStream}, yielding each chunk after authenticating it. The plaintext is
 * complete only if the stream ends without an error, so stage it until then.
 * @throws AlthingError `crypto.not_authentic`
 */
export async function* openStream(
	key: Uint8Array,
	sealed: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void, void> {
	for await (const { chunk, number, isLast } of chunksOf(sealed, CHUNK_BYTES + AEAD_TAG_BYTES))
		yield open(key, nonceOf(number, isLast), chunk, NO_DATA);
}

interface Chunk {
	readonly chunk: Uint8Array;
	readonly number: number;
	readonly isLast: boolean;
}

/** Splits a stream into chunks of equal size. The last may be shorter, and is empty for an empty stream. */
async function* chunksOf(data: AsyncIterable<Uint8Array>, size: number): AsyncGenerator<Chunk, void, void> {
	let [number, used] = [0, 0];
	let chunk = new Uint8Array(size);
	for await (const piece of data) {
		for (let at = 0; at < piece.length;) {
			// Emit a full chunk only when more data follows, because only then is it known not to be the last.
			if (used === size) {
				yield { chunk, number, isLast: false };
				[chunk, used, number] = [new Uint8Array(size), 0, number + 1];
			}
			const part = piece.subarray(at, at + size - used);
			chunk.set(part, used);
			used += part.length;
			at += part.length;
		}
	}
	yield { chunk: chunk.subarray(0, used), number, isLast: true };
}

function nonceOf(number: number, isLast: boolean): Uint8Array {
	if (number >= 2 ** 32)
		throw new AlthingError("crypto.too_large", "An encrypted stream cannot exceed 4 PiB.");
	const nonce = new Uint8Array(12);
	new DataView(nonce.buffer).setUint32(7, number);
	nonce[11] = isLast ? 1 : 0;
	return nonce;
}
