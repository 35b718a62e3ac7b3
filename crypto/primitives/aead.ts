/** Authenticated encryption: AES-256-GCM (NIST SP 800-38D) through node:crypto. */
import { createCipheriv, createDecipheriv, type KeyObject } from "node:crypto";
import { AlthingError } from "../error.ts";
import { cipherKey, withKey } from "./cipherKey.ts";
import { randomBytes } from "./random.ts";

const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const NONCES_PER_DRAW = 32;
/** The ciphertext expansion in bytes. */
export const AEAD_TAG_BYTES = 16;

/**
 * Encrypts and authenticates. A nonce must never repeat under the same key, because that reveals the
 * authentication key. Callers use a fresh key or a random nonce each time.
 * @param key 32 bytes
 * @param nonce 12 bytes
 * @returns the ciphertext followed by the 16-byte tag
 * @throws AlthingError `crypto.bad_key`
 */
export function seal(
	key: Uint8Array,
	nonce: Uint8Array,
	plaintext: Uint8Array,
	associatedData: Uint8Array,
): Uint8Array {
	checkLengths(key, nonce);
	const sealed = new Uint8Array(plaintext.length + AEAD_TAG_BYTES);
	const [ciphertext, tag] = withKey(key, (lent) => encrypt(lent, nonce, plaintext, associatedData));
	sealed.set(ciphertext);
	sealed.set(tag, plaintext.length);
	return sealed;
}

function encrypt(
	key: KeyObject | Buffer,
	nonce: Uint8Array,
	plaintext: Uint8Array,
	associatedData: Uint8Array,
) {
	const cipher = createCipheriv("aes-256-gcm", key, nonce, { authTagLength: AEAD_TAG_BYTES });
	cipher.setAAD(pooled(associatedData));
	const ciphertext = cipher.update(plaintext);
	cipher.final();
	return [ciphertext, cipher.getAuthTag()] as const;
}

/**
 * Decrypts the output of {@link seal}. Returns the plaintext only after verifying its tag.
 * @throws AlthingError `crypto.not_authentic` if the key, nonce, data or associated data differ
 */
export function open(
	key: Uint8Array,
	nonce: Uint8Array,
	sealed: Uint8Array,
	associatedData: Uint8Array,
): Uint8Array {
	checkLengths(key, nonce);
	return withKey(key, (lent) => decrypt(lent, nonce, sealed, associatedData));
}

function decrypt(
	key: KeyObject | Buffer,
	nonce: Uint8Array,
	sealed: Uint8Array,
	associatedData: Uint8Array,
): Uint8Array {
	if (sealed.length < AEAD_TAG_BYTES) throw notAuthentic();
	const decipher = createDecipheriv("aes-256-gcm", key, nonce, { authTagLength: AEAD_TAG_BYTES });
	decipher.setAAD(pooled(associatedData));
	decipher.setAuthTag(sealed.subarray(sealed.length - AEAD_TAG_BYTES));
	const { buffer, byteOffset, length } = decipher.update(sealed.subarray(0, sealed.length - AEAD_TAG_BYTES));
	const plaintext = new Uint8Array(buffer, byteOffset, length);
	try {
		decipher.final();
	} catch {
		plaintext.fill(0);
		throw notAuthentic();
	}
	return plaintext;
}

/** A key that encrypts many messages, each under a random nonce: `nonce 12 | ciphertext | tag 16`. */
export class SealingKey {
	readonly #key: KeyObject;
	readonly #nonces = randomNonces();

	/** @param key 32 bytes @throws AlthingError `crypto.bad_key` */
	constructor(key: Uint8Array) {
		this.#key = cipherKey(key);
	}

	seal(plaintext: Uint8Array, associatedData: Uint8Array): Uint8Array {
		const nonce = this.#nonces.next().value;
		return Buffer.concat([nonce, ...encrypt(this.#key, nonce, plaintext, associatedData)]);
	}

	/** @throws AlthingError `crypto.not_authentic` */
	open(sealed: Uint8Array, associatedData: Uint8Array): Uint8Array {
		return decrypt(this.#key, sealed.subarray(0, NONCE_BYTES), sealed.subarray(NONCE_BYTES), associatedData);
	}
}

/** Draws several nonces at once, because a call to the generator costs as much as encrypting a short message. */
function* randomNonces(): Generator<Uint8Array, never> {
	for (;;) {
		const drawn = randomBytes(NONCES_PER_DRAW * NONCE_BYTES);
		for (let at = 0; at < drawn.length; at += NONCE_BYTES) yield drawn.subarray(at, at + NONCE_BYTES);
	}
}

/**
 * Copies public bytes into Node's buffer pool, which avoids allocating a buffer when a short array is passed
 * to native code.
 */
function pooled(bytes: Uint8Array): Uint8Array {
	return Buffer.from(bytes);
}

function checkLengths(key: Uint8Array, nonce: Uint8Array): void {
	if (key.length !== KEY_BYTES || nonce.length !== NONCE_BYTES) {
		throw new AlthingError(
			"crypto.bad_key",
			`AES-256-GCM requires a ${KEY_BYTES}-byte key and a ${NONCE_BYTES}-byte nonce, not ${key.length} and ${nonce.length} bytes.`,
		);
	}
}

function notAuthentic(): AlthingError {
	return new AlthingError(
		"crypto.not_authentic",
		"The encrypted data was modified, or was encrypted with another key or for another purpose.",
	);
}
