/**
 * Evaluates secret polynomials modulo l at small holder indices. The arithmetic has no secret-dependent
 * branches or lookups, and avoids BigInt, whose timing leaks operand length.
 *
 * A number has 13 limbs of 20 bits, so a product with an index, including carries, fits in 32-bit integers.
 * This is about a hundred times faster than calling libsodium.
 */
import sodium from "libsodium-wrappers-sumo";
import { AlthingError } from "../error.ts";
import {
	invertScalar,
	multiplyScalars,
	ORDER,
	SCALAR_BYTES,
	type Scalar,
	scalarOf,
} from "../primitives/ristretto255.ts";

/** The largest index that {@link evaluate} accepts, which is a charter's maximum number of members. */
const MAX_INDEX = 256;

const LIMBS = 13;
const LIMB_BITS = 20;
const LIMB_MASK = 2 ** LIMB_BITS - 1;
/** Bits of the highest limb that lie below 2^252. */
const TOP_BITS = 12;
const TOP_MASK = 2 ** TOP_BITS - 1;
const ORDER_LIMBS = limbsOfPublic(ORDER);
const EXCESS_LIMBS = limbsOfPublic(ORDER - 2n ** 252n);

/** Coefficients as limbs, lowest degree first. Call {@link erasePolynomial} after use. */
export type Polynomial = readonly Int32Array[];

/** @param coefficients lowest degree first, so the first is the value at 0 */
export function polynomialOf(coefficients: readonly Scalar[]): Polynomial {
	return coefficients.map(toLimbs);
}

export function erasePolynomial(polynomial: Polynomial): void {
	for (const limbs of polynomial) limbs.fill(0);
}

/**
 * Evaluates the polynomial at a holder's index.
 * @param at a public index from 1 to {@link MAX_INDEX}
 * @throws RangeError for any other index, since 0 would yield the secret itself
 */
export function evaluate(polynomial: Polynomial, at: number): Scalar {
	if (!Number.isInteger(at) || at < 1 || at > MAX_INDEX)
		throw new RangeError(`An index must be between 1 and ${MAX_INDEX}, not ${at}.`);
	const value = new Int32Array(LIMBS);
	for (let k = polynomial.length - 1; k >= 0; k--) {
		multiplyAndAdd(value, at, polynomial[k] as Int32Array);
		reduce(value);
	}
	const scalar = fromLimbs(value);
	value.fill(0);
	return scalar;
}

/** Computes value = value * factor + summand, which is at most 2^262. The top limb absorbs the overflow. */
function multiplyAndAdd(value: Int32Array, factor: number, summand: Int32Array): void {
	let carry = 0;
	for (let i = 0; i < LIMBS - 1; i++) {
		const sum = Math.imul(value[i]!, factor) + summand[i]! + carry;
		value[i] = sum & LIMB_MASK;
		carry = sum >> LIMB_BITS;
	}
	value[LIMBS - 1] = Math.imul(value[LIMBS - 1]!, factor) + summand[LIMBS - 1]! + carry;
}

/**
 * Reduces a value to below 2^253 + 2^125. With h as the part above 2^252, the result is value mod 2^252 + l -
 * h (l - 2^252). The added l keeps it positive.
 */
function reduce(value: Int32Array): void {
	const high = value[LIMBS - 1]! >> TOP_BITS;
	value[LIMBS - 1]! &= TOP_MASK;
	let carry = 0;
	for (let i = 0; i < LIMBS - 1; i++) {
		const sum = value[i]! + ORDER_LIMBS[i]! - Math.imul(high, EXCESS_LIMBS[i]!) + carry;
		value[i] = sum & LIMB_MASK;
		carry = sum >> LIMB_BITS;
	}
	value[LIMBS - 1]! += ORDER_LIMBS[LIMBS - 1]! + carry;
}

/** Each pair of limbs takes five bytes, and the last limb takes the remaining two. */
function toLimbs(scalar: Scalar): Int32Array {
	const limbs = new Int32Array(LIMBS);
	for (let pair = 0; pair < 6; pair++) {
		const at = 5 * pair;
		const middle = scalar[at + 2]!;
		limbs[2 * pair] = scalar[at]! | (scalar[at + 1]! << 8) | ((middle & 15) << 16);
		limbs[2 * pair + 1] = (middle >> 4) | (scalar[at + 3]! << 4) | (scalar[at + 4]! << 12);
	}
	limbs[12] = scalar[30]! | (scalar[31]! << 8);
	return limbs;
}

function fromLimbs(limbs: Int32Array): Scalar {
	const wide = new Uint8Array(2 * SCALAR_BYTES);
	for (let pair = 0; pair < 6; pair++) {
		const [low, high] = [limbs[2 * pair]!, limbs[2 * pair + 1]!];
		wide.set([low, low >> 8, (low >> 16) | (high << 4), high >> 4, high >> 12], 5 * pair);
	}
	wide.set([limbs[12]!, limbs[12]! >> 8], 30);
	const scalar = sodium.crypto_core_ristretto255_scalar_reduce(wide);
	sodium.memzero(wide);
	return scalar;
}

function limbsOfPublic(value: bigint): Int32Array {
	return Int32Array.from({ length: LIMBS }, (_, i) =>
		Number((value >> BigInt(LIMB_BITS * i)) & BigInt(LIMB_MASK)),
	);
}

/**
 * Returns the Lagrange weights that interpolate a polynomial of degree below `indices.length` at `at`. All
 * inputs must be public.
 * @throws AlthingError `crypto.bad_value` for a duplicate index
 */
export function weightsAt(at: number, indices: readonly number[]): Scalar[] {
	if (new Set(indices).size !== indices.length)
		throw new AlthingError("crypto.bad_value", "The share indices must be distinct.");
	return indices.map((own) => {
		let numerator = 1n;
		let denominator = 1n;
		for (const other of indices) {
			if (other === own) continue;
			numerator *= BigInt(at - other);
			denominator *= BigInt(own - other);
		}
		return multiplyScalars(publicScalar(numerator), invertScalar(publicScalar(denominator)));
	});
}

function publicScalar(value: bigint): Scalar {
	return scalarOf(((value % ORDER) + ORDER) % ORDER);
}
