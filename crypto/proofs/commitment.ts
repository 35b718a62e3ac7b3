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
 * @param value from 0
 * @param blinding fresh and uniform; whoever has it and the value can show what was committed to
 */
export function commit(value: bigint, blinding: Scalar): Element {
	return addElements(multiplyBase(scalarOf(value)), multiply(blinding, BLINDING_BASE));
}

const PART_BITS = 32n;
/** The blinding base 2^32 times, 2^64 times, ...: with parts of a blinding all scalars of a sum are short. */
const blindingParts = Array.from(
	{ length: 8 },
	(_, i) => decodeAddend(multiply(scalarOf(1n << (PART_BITS * BigInt(i))), BLINDING_BASE)) as Addend,
);

/**
 * Commits to a vector of values. Time depends on them and on the blinding: for secrets that are used once.
 * @param values from 0; short ones cost least
 */
export function commitVector(values: readonly bigint[], blinding: Scalar): Element {
	const whole = integerOf(blinding);
	const parts = blindingParts.map((_, i) =>
		BigInt.asUintN(Number(PART_BITS), whole >> (PART_BITS * BigInt(i))),
	);
	return sumOfMultiples([...values, ...parts], [...leftBases(values.length), ...blindingParts]);
}
