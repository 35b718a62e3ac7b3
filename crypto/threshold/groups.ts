/**
 * A common interface to the two groups of threshold keys: the prime-order subgroup of edwards25519, for
 * Ed25519 signatures, and ristretto255. Both have order l, so they share their scalars.
 *
 * Secrets are multiplied only with the generator, in constant time, by libsodium. Public computations keep
 * points decoded, which is about twenty times faster than working on encodings.
 */
import { ed25519, ristretto255 } from "@noble/curves/ed25519.js";
import sodium from "libsodium-wrappers-sumo";
import { BoundedMap } from "../boundedMap.ts";
import { toHex } from "../encoding/cbor.ts";
import { AlthingError } from "../error.ts";
import {
	addElements,
	type Element,
	isElement,
	multiply,
	multiplyBase,
	type Scalar,
} from "../primitives/ristretto255.ts";

/** A decoded element. Its methods run in variable time, so use them only on public values. */
export interface Point {
	add(other: Point): Point;
	double(): Point;
	multiplyUnsafe(scalar: bigint): Point;
	equals(other: Point): boolean;
	is0(): boolean;
	toBytes(): Uint8Array;
}

export interface Group {
	readonly zero: Point;
	/**
	 * Multiplies the generator by a secret, in constant time.
	 * @throws AlthingError `crypto.bad_value` for zero
	 */
	multiplyBase(secret: Scalar): Element;
	/**
	 * Decodes and validates an untrusted element.
	 * @throws AlthingError `crypto.bad_value` for a non-canonical encoding, the identity, or a point outside
	 *   the prime-order group, whose small-order component could leak a secret's low bits
	 */
	decode(bytes: Uint8Array): Point;
	/**
	 * Returns the sum of the elements, with optional weights.
	 * @param elements must be accepted by {@link decode}
	 * @throws Error for an invalid element
	 */
	combine(elements: readonly Element[], weights?: readonly Scalar[]): Element;
}

/** Enough for the commitments of a hundred dealers, in a few megabytes. */
const MAX_REMEMBERED = 16_384;

/**
 * Caches decoded points. The same commitments arrive from many holders, and decoding one costs as much as a
 * signature.
 */
function rememberedDecoder(decode: (bytes: Uint8Array) => Point): (bytes: Uint8Array) => Point {
	const known = new BoundedMap<string, Point>(MAX_REMEMBERED);
	return (bytes) => known.getOrInsertComputed(toHex(bytes), () => decode(bytes));
}

export const EDWARDS25519: Group = {
	zero: ed25519.Point.ZERO,
	multiplyBase(secret) {
		requireNotZero(secret);
		return sodium.crypto_scalarmult_ed25519_base_noclamp(secret);
	},
	decode: rememberedDecoder((bytes) => {
		if (bytes.length !== 32 || !sodium.crypto_core_ed25519_is_valid_point(bytes)) throw noElement();
		return ed25519.Point.fromBytes(bytes);
	}),
	combine: (elements, weights) =>
		elements
			.map((element, i) =>
				weights === undefined
					? element
					: sodium.crypto_scalarmult_ed25519_noclamp(weights[i] as Scalar, element),
			)
			.reduce((sum, term) => sodium.crypto_core_ed25519_add(sum, term)),
};

export const RISTRETTO255: Group = {
	zero: ristretto255.Point.ZERO,
	multiplyBase(secret) {
		requireNotZero(secret);
		return multiplyBase(secret);
	},
	decode: rememberedDecoder((bytes) => {
		if (!isElement(bytes)) throw noElement();
		return ristretto255.Point.fromBytes(bytes);
	}),
	combine: (elements, weights) =>
		elements
			.map((element, i) => (weights === undefined ? element : multiply(weights[i] as Scalar, element)))
			.reduce(addElements),
};

/**
 * Evaluates a polynomial in the exponent, by Horner's rule.
 * @param coefficients lowest first
 * @param at a holder's index, which is small enough to need only a few additions per coefficient
 */
export function evaluateCommitments(group: Group, coefficients: readonly Point[], at: number): Point {
	let value = group.zero;
	for (let k = coefficients.length - 1; k >= 0; k--) {
		value = multiplySmall(group, value, at).add(coefficients[k] as Point);
	}
	return value;
}

function multiplySmall(group: Group, point: Point, factor: number): Point {
	let product = group.zero;
	for (let bit = 31 - Math.clz32(factor); bit >= 0; bit--) {
		product = product.double();
		if ((factor >>> bit) & 1) product = product.add(point);
	}
	return product;
}

function requireNotZero(secret: Scalar): void {
	if (sodium.is_zero(secret)) throw new AlthingError("crypto.bad_value", "A secret scalar must not be zero.");
}

function noElement(): AlthingError {
	return new AlthingError("crypto.bad_value", "These bytes are not a valid group element.");
}
