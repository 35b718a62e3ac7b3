/**
 * Incremental versions of {@link seal} and {@link open} from aead.ts, for data too large to hold in memory
 * twice. The output is identical.
 */
import { createCipheriv, createDecipheriv, createSecretKey } from "node:crypto";
import { AlthingError } from "../error.ts";
import { AEAD_TAG_BYTES } from "./aead.ts";

const ALGORITHM = "aes-256-gcm";

/**
 * Encrypts and authenticates. A nonce must never repeat under one key.
 * @param parts the consecutive parts of the plaintext
 * @param pieceBytes the number of bytes to encrypt at a time
 * @returns the ciphertext in pieces, followed by the 16-byte tag
 */
export function* sealInPieces(
	key: Uint8Array,
	nonce: Uint8Array,
	parts: readonly Uint8Array[],
	associatedData: Uint8Array,
	pieceBytes: number,
): Generator<Uint8Array, void> {
	const cipher = createCipheriv(ALGORITHM, createSecretKey(key), nonce, { authTagLength: AEAD_TAG_BYTES });
	cipher.setAAD(associatedData);
	for (const part of parts)
		for (let at = 0; at < part.length; at += pieceBytes)
			yield cipher.update(part.subarray(at, at + pieceBytes));
	cipher.final();
	yield cipher.getAuthTag();
}

/** Decrypts incrementally. Do not use any plaintext until {@link finish} has verified the tag. */
export class Opening {
	readonly #decipher;

	constructor(key: Uint8Array, nonce: Uint8Array, associatedData: Uint8Array) {
		this.#decipher = createDecipheriv(ALGORITHM, createSecretKey(key), nonce, {
			authTagLength: AEAD_TAG_BYTES,
		});
		this.#decipher.setAAD(associatedData);
	}

	/** @returns unverified plaintext of the same length */
	next(ciphertext: Uint8Array): Uint8Array {
		return this.#decipher.update(ciphertext);
	}

	/** @throws AlthingError `crypto.not_authentic` when key, nonce, data or associated data differ */
	finish(tag: Uint8Array): void {
		try {
			this.#decipher.setAuthTag(tag);
			this.#decipher.final();
		} catch (cause) {
			throw new AlthingError(
				"crypto.not_authentic",
				"The encrypted data was modified, or was encrypted with another key or for another purpose.",
				{},
				{ cause },
			);
		}
	}
}
