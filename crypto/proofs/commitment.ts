/** Pedersen commitments (Pedersen 1991), which are hiding, binding and additively homomorphic. */

import { integerOf } from "../encoding/littleEndian.ts";
import { ScalarVector } from "../primitives/curve/scalarVector.ts";
import {
	addElements,
	type Element,
	multiply,
	multiplyBase,
	type Scalar,
	scalarOf,
} from "../primitives/ristretto255.ts";
import { BLINDING_BASE, commitPositions } from "./generators.ts";

/**
 * Commits to one value.
 * @param value non-negative
 * @param blinding fresh and uniform; together with the value, it opens the commitment
 */
export function commit(value: bigint, blinding: Scalar): Element {
	return addElements(multiplyBase(scalarOf(value)), multiply(blinding, BLINDING_BASE));
}

/** Commits to a vector. Runs in variable time, so use it only for single-use secrets. */
export function commitVector(values: readonly bigint[], blinding: Scalar): Element {
	return commitPositions(0n, integerOf(blinding), ScalarVector.of(values), ScalarVector.zeros(values.length));
}
