/**
 * The group ristretto255 (RFC 9496) and its scalars, for keys, encryption and proofs. It has prime order l =
 * 2^252 + 27742317777372353535851937790883648493, so there are no small subgroups.
 *
 * Elements and scalars are represented by their canonical 32-byte encodings. Operations on secret scalars use
 * libsodium's constant-time code.
 */
import sodium from "libsodium-wrappers-sumo";
import { AlthingError } from "../error.ts";
import { hashFields } from "./hash.ts";

await sodium.ready;

/** Canonical encoding of an element. */
export type Element = Uint8Array;
/** An integer below l, little-endian. */
export type Scalar = Uint8Array;

export const ELEMENT_BYTES = 32;
export const SCALAR_BYTES = 32;
/** The order of the group. */
export const ORDER = 2n ** 252n + 27742317777372353535851937790883648493n;
/** The identity element. */
export const IDENTITY: Element = new Uint8Array(ELEMENT_BYTES);
/** The element that {@link multiplyBase} multiplies. */
export const GENERATOR: Element = sodium.crypto_scalarmult_ristretto255_base(
	Uint8Array.of(1, ...new Array(31).fill(0)),
);
const ZERO: Scalar = new Uint8Array(SCALAR_BYTES);

/** Returns a uniform nonzero scalar from the system CSPRNG. */
export function randomScalar(): Scalar {
	return sodium.crypto_core_ristretto255_scalar_random();
}

/** @param value a public non-negative integer */
export function scalarOf(value: number | bigint): Scalar {
	const scalar = new Uint8Array(SCALAR_BYTES);
	let rest = BigInt(value) % ORDER;
	for (let i = 0; rest > 0n; i++, rest >>= 8n) scalar[i] = Number(rest & 255n);
	return scalar;
}

/** True for the canonical encoding of a scalar, zero included. */
export function isScalar(bytes: Uint8Array): boolean {
	if (bytes.length !== SCALAR_BYTES) return false;
	const reduced = sodium.crypto_core_ristretto255_scalar_add(bytes, ZERO);
	return sodium.memcmp(reduced, bytes);
}

/** Hashes a domain and fields to a scalar, within statistical distance 2^-128 of uniform. */
export function hashToScalar(domain: string, ...fields: (Uint8Array | string | number)[]): Scalar {
	return sodium.crypto_core_ristretto255_scalar_reduce(wideHash(domain, fields));
}

/** Reduces a little-endian integer below 2^512 modulo l. */
export function reducedScalar(number: Uint8Array): Scalar {
	const wide = new Uint8Array(64);
	wide.set(number);
	const scalar = sodium.crypto_core_ristretto255_scalar_reduce(wide);
	sodium.memzero(wide);
	return scalar;
}

export function addScalars(a: Scalar, b: Scalar): Scalar {
	return sodium.crypto_core_ristretto255_scalar_add(a, b);
}

export function subtractScalars(a: Scalar, b: Scalar): Scalar {
	return sodium.crypto_core_ristretto255_scalar_sub(a, b);
}

export function multiplyScalars(a: Scalar, b: Scalar): Scalar {
	return sodium.crypto_core_ristretto255_scalar_mul(a, b);
}

/** @throws AlthingError `crypto.bad_value` for zero */
export function invertScalar(a: Scalar): Scalar {
	if (isZero(a)) throw new AlthingError("crypto.bad_value", "Zero has no inverse.");
	return sodium.crypto_core_ristretto255_scalar_invert(a);
}

/**
 * Whether the bytes canonically encode a non-identity element. Every element from a peer must pass this
 * check.
 */
export function isElement(bytes: Uint8Array): boolean {
	return (
		bytes.length === ELEMENT_BYTES && !isZero(bytes) && sodium.crypto_core_ristretto255_is_valid_point(bytes)
	);
}

/** Hashes a domain and fields to an element with unknown discrete logarithm (RFC 9496, section 4.3.4). */
export function hashToElement(domain: string, ...fields: (Uint8Array | string | number)[]): Element {
	return sodium.crypto_core_ristretto255_from_hash(wideHash(domain, fields));
}

/** Multiplies the generator by a scalar. */
export function multiplyBase(scalar: Scalar): Element {
	return isZero(scalar) ? IDENTITY : sodium.crypto_scalarmult_ristretto255_base(scalar);
}

/**
 * Multiplies an element by a scalar.
 * @throws AlthingError `crypto.bad_value` for an invalid element
 */
export function multiply(scalar: Scalar, element: Element): Element {
	if (isZero(element)) return IDENTITY;
	if (!isElement(element))
		throw new AlthingError("crypto.bad_value", "These bytes are not a valid group element.");
	if (sodium.memcmp(element, GENERATOR)) return multiplyBase(scalar);
	return isZero(scalar) ? IDENTITY : sodium.crypto_scalarmult_ristretto255(scalar, element);
}

/** @throws TypeError for an invalid element; check with {@link isElement} first */
export function addElements(a: Element, b: Element): Element {
	return sodium.crypto_core_ristretto255_add(a, b);
}

/** @throws TypeError for an invalid element */
export function subtractElements(a: Element, b: Element): Element {
	return sodium.crypto_core_ristretto255_sub(a, b);
}

/** Overwrites a secret with zeros. */
export function erase(secret: Uint8Array): void {
	sodium.memzero(secret);
}

/** 64 bytes. */
function wideHash(domain: string, fields: (Uint8Array | string | number)[]): Uint8Array {
	const wide = new Uint8Array(64);
	wide.set(hashFields(domain, 0, ...fields));
	wide.set(hashFields(domain, 1, ...fields), 32);
	return wide;
}

function isZero(bytes: Uint8Array): boolean {
	return sodium.is_zero(bytes);
}
