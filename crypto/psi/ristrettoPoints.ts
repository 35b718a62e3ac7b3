/**
 * Group operations for PSI against malicious parties. They use ristretto255, whose prime order gives each
 * element a unique image under a secret, and allows proofs that the same secret was used throughout.
 */
import { hash } from "node:crypto";
import { openCurve25519 } from "../primitives/curve/curve25519.ts";
import {
	ELEMENT_BYTES,
	erase,
	hashToScalar,
	invertScalar,
	multiplyBase,
	multiplyScalars,
	type Scalar,
	scalarOf,
} from "../primitives/ristretto255.ts";
import { badPoint, isCanonical } from "./encodings.ts";
import { HASH_BYTES } from "./keyHash.ts";

const curve = openCurve25519();
const HALF = invertScalar(scalarOf(2));

/**
 * Derives the secret scalar and its public key.
 * @param blind random bytes, used for one exchange only
 */
export function secretOf(blind: Uint8Array): { readonly secret: Scalar; readonly key: Uint8Array } {
	const secret = hashToScalar("althing/psi-secret/1", blind);
	return { secret, key: multiplyBase(secret) };
}

/** Maps key hashes of {@link HASH_BYTES} each to elements with unknown discrete logarithms. */
export function elementsOfHashes(hashes: Uint8Array): Uint8Array {
	const wide = new Uint8Array(2 * hashes.length);
	for (let at = 0; at < hashes.length; at += HASH_BYTES)
		wide.set(hash("sha512", hashes.subarray(at, at + HASH_BYTES), "buffer"), 2 * at);
	return curve.mapElements(wide);
}

/**
 * Multiplies each element by the secret.
 * @throws AlthingError `psi.bad_point` for the identity, and for invalid or non-canonical encodings
 */
export function multiplyElements(secret: Scalar, elements: Uint8Array): Uint8Array {
	if (elements.length % ELEMENT_BYTES !== 0) throw badPoint();
	const words = new DataView(elements.buffer, elements.byteOffset, elements.length);
	for (let at = 0; at < elements.length; at += ELEMENT_BYTES)
		if (!isCanonical(words, at) || (words.getUint8(at) & 1) === 1) throw badPoint();
	// The ladder needs an even scalar, so use twice (secret / 2 mod l).
	const half = multiplyScalars(secret, HALF);
	const even = half.map((byte, i) => (byte << 1) | ((half[i - 1] ?? 0) >> 7));
	const products = curve.multiplyElements(even, elements);
	erase(half);
	erase(even);
	if (products === undefined) throw badPoint();
	return products;
}
