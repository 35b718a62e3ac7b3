/** Passes keys of 32 bytes to node:crypto. */
import { createSecretKey, type KeyObject } from "node:crypto";
import { AlthingError } from "../error.ts";

/** A reusable buffer. Passing each key directly to native code would allocate one per key. */
const passed = Buffer.alloc(32);

/** An AES-256 key of 32 bytes, for repeated use. @throws AlthingError `crypto.bad_key` */
export function cipherKey(key: Uint8Array): KeyObject {
	return withKey(key, createSecretKey);
}

/**
 * Lends a key that is used once, for which a KeyObject would cost as much as the cipher.
 * @param use must not keep the buffer, which is wiped afterward
 * @throws AlthingError `crypto.bad_key`
 */
export function withKey<T>(key: Uint8Array, use: (key: Buffer) => T): T {
	if (key.length !== passed.length)
		throw new AlthingError("crypto.bad_key", `An AES-256 key has ${passed.length} bytes, not ${key.length}.`);
	passed.set(key);
	try {
		return use(passed);
	} finally {
		passed.fill(0);
	}
}
