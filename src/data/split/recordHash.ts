/** HMAC of a single record, for decisions that must not depend on any other record. */
import { createHmac, createSecretKey, type KeyObject } from "node:crypto";
import { AlthingError } from "#crypto/error.ts";

const MAX_KEY_BYTES = 64;
const RESULT_BYTES = 6;

export class KeyedRecordHash {
	readonly #key: KeyObject;
	readonly #width: number;
	readonly #record: DataView<ArrayBuffer>;

	/**
	 * @param key at most 64 bytes
	 * @param width features of a record
	 * @throws AlthingError `data.bad_split` for a longer key
	 */
	constructor(key: Uint8Array, width: number) {
		if (key.length > MAX_KEY_BYTES)
			throw new AlthingError(
				"data.bad_split",
				`The record hash key must be at most ${MAX_KEY_BYTES} bytes, not ${key.length}.`,
			);
		this.#key = createSecretKey(key);
		this.#width = width;
		this.#record = new DataView(new ArrayBuffer(4 * (width + 1)));
	}

	/**
	 * The first 48 bits of HMAC-SHA256 over the features and the label as little-endian float32.
	 * @param features holds the record's `width` features from `offset` on
	 * @returns an integer in [0, 2^48)
	 */
	uint48(features: Float32Array, offset: number, label: number): number {
		for (let i = 0; i < this.#width; i++) this.#record.setFloat32(4 * i, features[offset + i]!, true);
		this.#record.setFloat32(4 * this.#width, label, true);
		// A string digest takes half the time of a newly allocated buffer.
		const digest = createHmac("sha256", this.#key).update(this.#record).digest("binary");
		let value = 0;
		for (let i = 0; i < RESULT_BYTES; i++) value = 256 * value + digest.charCodeAt(i);
		return value;
	}
}
