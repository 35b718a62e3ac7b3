/** Pedersen commitments (Pedersen 1991), which are hiding, binding and additively homomorphic. */

import { integerOf } from "../encoding/littleEndian.ts";
import { type Addend, decodeAddend, sumOfMultiples } from "../primitives/curve/elementSums.ts";
import {
	addElements,
	type Element,
	multiply,
	multiplyBase,
	type Scalar,
	scalarOf,
} from "../primitives/ristretto255.ts";
import { BLINDING_BASE, leftBases } from "./generators.ts";

/**
 * Commits to one value.
 * @param value non-negative
 * @param blinding fresh and uniform; together with the value, it opens the commitment
 */
export function commit(value: bigint, blinding: Scalar): Element {
	return addElements(multiplyBase(scalarOf(value)), multiply(blinding, BLINDING_BASE));
}

const PART_BITS = 32n;
/**
 * The blinding base times 1, 2^32, 2^64, ... Splitting the blinding factor keeps all scalars of the sum
 * short.
 */
const blindingParts = Array.from(
	{ length: 8 },
	(_, i) => decodeAddend(multiply(scalarOf(1n << (PART_BITS * BigInt(i))), BLINDING_BASE)) as Addend,
);

/**
 * Commits to a vector. Runs in variable time, so use it only for single-use secrets.
 * @param values non-negative; short ones are faster
 */
export function commitVector(values: readonly bigint[], blinding: Scalar): Element {
	const whole = integerOf(blinding);
	const parts = blindingParts.map((_, i) =>
		BigInt.asUintN(Number(PART_BITS), whole >> (PART_BITS * BigInt(i))),
	);
	return sumOfMultiples([...values, ...parts], [...leftBases(values.length), ...blindingParts]);
}
