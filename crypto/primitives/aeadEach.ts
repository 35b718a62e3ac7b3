/**
 * Batched AES-256-GCM (aead.ts) for rows that each have their own key, such as one row per neighbor in a
 * cohort.
 */

import { type Column, column, rowOf } from "../encoding/columns.ts";
import { hasCode } from "../error.ts";
import { AEAD_TAG_BYTES, open, seal } from "./aead.ts";

/**
 * Applies {@link seal} to each row, with its own key and associated data.
 * @param keys undefined for a row that should be all zeros
 * @throws AlthingError `crypto.bad_key` | `crypto.bad_length`
 */
export function sealEach(
	keys: readonly (Uint8Array | undefined)[],
	nonce: Uint8Array,
	plaintexts: Column,
	associatedData: Column,
): Column {
	const sizeBytes = plaintexts.sizeBytes + AEAD_TAG_BYTES;
	const sealed = new Uint8Array(keys.length * sizeBytes);
	for (const [i, key] of keys.entries())
		if (key !== undefined)
			sealed.set(seal(key, nonce, rowOf(plaintexts, i), rowOf(associatedData, i)), i * sizeBytes);
	return column(sealed, sizeBytes);
}

/**
 * Applies {@link open} to each row, with its own key and associated data.
 * @returns undefined for a row that fails authentication or has no key
 * @throws AlthingError `crypto.bad_key` | `crypto.bad_length`
 */
export function openEach(
	keys: readonly (Uint8Array | undefined)[],
	nonce: Uint8Array,
	sealed: Column,
	associatedData: Column,
): (Uint8Array | undefined)[] {
	return keys.map((key, i) => {
		try {
			return key && open(key, nonce, rowOf(sealed, i), rowOf(associatedData, i));
		} catch (error) {
			if (hasCode(error, "crypto.not_authentic")) return undefined;
			throw error;
		}
	});
}
