/** Hashes the match keys that PSI compares. These hashes are then mapped to points. */
import { hashFields } from "../primitives/hash.ts";

export const HASH_BYTES = 32;

/** @param context of one job: in another one the key has another hash */
export function hashKey(context: Uint8Array, key: string): Uint8Array {
	return hashFields("althing/psi-key/1", context, key);
}
