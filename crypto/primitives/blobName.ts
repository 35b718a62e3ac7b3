/** The names under which a node stores large byte strings. They never leave the node. */
import { type ByteParts, partsOf } from "../encoding/byteParts.ts";
import { hashFields, hashOf, LARGE_BYTES } from "./hash.ts";

const names = new WeakMap<ByteParts, Uint8Array>();

/**
 * Returns the SHA-256 of immutable bytes. If they come in several parts and one is large, it returns a hash of the
 * parts' hashes instead, because those of a masked sum's slices are already known.
 */
export function blobName(bytes: ByteParts): Uint8Array {
	const parts = partsOf(bytes);
	const known = names.get(bytes);
	if (known !== undefined) return known;
	if (parts.length === 1 || parts.every(({ length }) => length < LARGE_BYTES)) return hashOf(bytes);

	const name = hashFields("althing/blob/parts/1", ...parts.map(hashOf));
	names.set(bytes, name);
	return name;
}

/** Notes the name under which bytes were read back. They are now in one piece, so it cannot be computed again. */
export function rememberName(bytes: Uint8Array, name: Uint8Array): void {
	names.set(bytes, name);
}
