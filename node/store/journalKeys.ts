/** The keys of one journal file: one for the HMAC chain and one for encryption. */
import { createSecretKey, type KeyObject } from "node:crypto";
import { open, seal } from "../../crypto/primitives/aead.ts";
import { deriveKey } from "../../crypto/primitives/keyAgreement.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";

const NONCE_BYTES = 12;

export interface JournalKeys {
	readonly chain: KeyObject;
	/** Encrypts the plaintext, and returns the nonce, ciphertext and tag. */
	seal(plaintext: Uint8Array, associatedData: Uint8Array): Uint8Array;
	/** Throws `crypto.not_authentic`. */
	open(sealed: Uint8Array, associatedData: Uint8Array): Uint8Array;
}

/** Derives separate keys for each file, so that random nonces cannot collide across files. */
export function keysOf(key: Uint8Array, fileId: Uint8Array): JournalKeys {
	const sealing = deriveKey(key, fileId, "althing/journal/seal/v1", 32);
	return {
		chain: createSecretKey(deriveKey(key, fileId, "althing/journal/chain/v1", 32)),
		seal(plaintext, associatedData) {
			// The nonce is random, because a torn record's sequence number is reused by its successor.
			const nonce = randomBytes(NONCE_BYTES);
			return Buffer.concat([nonce, seal(sealing, nonce, plaintext, associatedData)]);
		},
		open(sealed, associatedData) {
			return open(sealing, sealed.subarray(0, NONCE_BYTES), sealed.subarray(NONCE_BYTES), associatedData);
		},
	};
}
