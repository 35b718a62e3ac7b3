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

/** What keys are multiplied by, and what it makes of the generator. @param blind random bytes of one exchange alone */
export function secretOf(blind: Uint8Array): { readonly secret: Scalar; readonly key: Uint8Array } {
	const secret = hashToScalar("althing/psi-secret/1", blind);
	return { secret, key: multiplyBase(secret) };
}

/**
 * @param hashes of keys, {@link HASH_BYTES} each
 * @returns an element for each, in their order; nobody knows their logarithms
 */
export function elementsOfHashes(hashes: Uint8Array): Uint8Array {
	const wide = new Uint8Array(2 * hashes.length);
	for (let at = 0; at < hashes.length; at += HASH_BYTES)
		wide.set(hash("sha512", hashes.subarray(at, at + HASH_BYTES), "buffer"), 2 * at);
	return curve.mapElements(wide);
}

/**
 * Each element, so many times.
 * @throws AlthingError `psi.bad_point` for the neutral element, and bytes that are none in their one encoding
 */
export function multiplyElements(secret: Scalar, elements: Uint8Array): Uint8Array {
	if (elements.length % ELEMENT_BYTES !== 0) throw badPoint();
	const words = new DataView(elements.buffer, elements.byteOffset, elements.length);
	for (let at = 0; at < elements.length; at += ELEMENT_BYTES)
		if (!isCanonical(words, at) || (words.getUint8(at) & 1) === 1) throw badPoint();
	// An even number that has the same product: twice the half.
	const half = multiplyScalars(secret, HALF);
	const even = half.map((byte, i) => (byte << 1) | ((half[i - 1] ?? 0) >> 7));
	const products = curve.multiplyElements(even, elements);
	erase(half);
	erase(even);
	if (products === undefined) throw badPoint();
	return products;
}
