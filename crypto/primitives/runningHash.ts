/** SHA-256 of bytes that arrive in pieces and need not be kept. */
import { createHash } from "node:crypto";

export class RunningHash {
	readonly #hashing = createHash("sha256");

	add(bytes: Uint8Array): void {
		this.#hashing.update(bytes);
	}

	/** Returns the 32 bytes. Nothing can be added afterward. */
	finish(): Uint8Array {
		return new Uint8Array(this.#hashing.digest());
	}
}
