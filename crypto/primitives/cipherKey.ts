/** Converts AES keys to KeyObjects, which node:crypto processes several times faster than raw bytes. */
import { createSecretKey, type KeyObject } from "node:crypto";
import { AlthingError } from "../error.ts";

/** A reusable buffer. Passing each key directly to native code would allocate one per key. */
const passed = new Uint8Array(32);

/** An AES-256 key of 32 bytes. @throws AlthingError `crypto.bad_key` */
export function cipherKey(key: Uint8Array): KeyObject {
	if (key.length !== passed.length)
		throw new AlthingError("crypto.bad_key", `An AES-256 key has ${passed.length} bytes, not ${key.length}.`);
	passed.set(key);
	const object = createSecretKey(passed);
	passed.fill(0);
	return object;
}
