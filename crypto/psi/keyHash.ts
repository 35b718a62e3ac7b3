/** Hashes the match keys that PSI compares. These hashes are then mapped to points. */
import { hashFields } from "../primitives/hash.ts";

export const HASH_BYTES = 32;

/** @param context identifies the job, so that hashes differ between jobs */
export function hashKey(context: Uint8Array, key: string): Uint8Array {
	return hashFields("althing/psi-key/1", context, key);
}
