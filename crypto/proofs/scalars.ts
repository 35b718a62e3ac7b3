/**
 * Variable-time arithmetic modulo the group order, for proofs with single-use secrets. For keys, use
 * crypto/primitives/ristretto255.ts.
 */
import { integerOf } from "../encoding/littleEndian.ts";
import { hashToScalar, invertScalar, ORDER, scalarOf } from "../primitives/ristretto255.ts";

/** Reduces a value to [0, l). */
export function reduced(value: bigint): bigint {
	const rest = value % ORDER;
	return rest < 0n ? rest + ORDER : rest;
}

/** @throws AlthingError `crypto.bad_value` for zero */
export function inverse(value: bigint): bigint {
	return integerOf(invertScalar(scalarOf(value)));
}

/**
 * Inverts all values with a single inversion.
 * @throws AlthingError `crypto.bad_value` if any is zero
 */
export function inverses(values: readonly bigint[]): bigint[] {
	const products: bigint[] = [];
	let product = 1n;
	for (const value of values) {
		products.push(product);
		product = (product * value) % ORDER;
	}
	let rest = inverse(product);
	const result = new Array<bigint>(values.length);
	for (let i = values.length - 1; i >= 0; i--) {
		result[i] = (rest * (products[i] as bigint)) % ORDER;
		rest = (rest * (values[i] as bigint)) % ORDER;
	}
	return result;
}

export function innerProduct(a: readonly bigint[], b: readonly bigint[]): bigint {
	let sum = 0n;
	for (let i = 0; i < a.length; i++) sum += (a[i] as bigint) * (b[i] as bigint);
	return sum % ORDER;
}

/** Expands a secret seed into scalars. */
export function expandedScalars(seed: Uint8Array, count: number): bigint[] {
	return Array.from({ length: count }, (_, i) => integerOf(hashToScalar("althing/proofs/expand/1", seed, i)));
}
