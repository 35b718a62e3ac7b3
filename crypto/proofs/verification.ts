/**
 * Batch verification of proofs. Each proof requires some multi-scalar sums to equal the identity. The
 * verifier checks one random linear combination of these sums, which accepts a false proof with probability
 * below 2^-120. Shared generators are multiplied only once.
 */

import { equalBytes, toHex } from "../encoding/cbor.ts";
import { integerOf } from "../encoding/littleEndian.ts";
import { type Addend, decodeAddend, sumOfMultiples } from "../primitives/curve/elementSums.ts";
import { reduced, ScalarVector } from "../primitives/curve/scalarVector.ts";
import { randomBytes } from "../primitives/random.ts";
import { type Element, IDENTITY } from "../primitives/ristretto255.ts";
import { proofBases } from "./generators.ts";

/** The bigints are reduced only once, in {@link holds}. */
export class Verification {
	#left = ScalarVector.zeros(0);
	#right = ScalarVector.zeros(0);
	#value = 0n;
	#blinding = 0n;
	/** The scalars of all other elements, keyed by encoding, since several proofs may use the same element. */
	readonly #others = new Map<string, { readonly addend: Addend; scalar: bigint }>();
	#isFalse = false;
	#weight = 0n;

	/** Starts a new sum that must equal the identity on its own. */
	begin(): void {
		const random = new Uint8Array(32);
		random.set(randomBytes(16));
		this.#weight = integerOf(random) + 1n;
	}

	/** Adds a term. An invalid element or the identity fails the whole batch. */
	add(scalar: bigint, element: Element): void {
		const key = toHex(element);
		const known = this.#others.get(key);
		if (known !== undefined) {
			known.scalar += scalar * this.#weight;
			return;
		}
		const addend = equalBytes(element, IDENTITY) ? undefined : decodeAddend(element);
		if (addend === undefined) this.fail();
		else this.#others.set(key, { addend, scalar: scalar * this.#weight });
	}

	/** Adds multiples of the bases of all positions. */
	addPositions(left: ScalarVector, right: ScalarVector): void {
		const positions = Math.max(this.#left.length, left.length);
		this.#left = this.#left.padded(positions).plus(left.padded(positions), this.#weight);
		this.#right = this.#right.padded(positions).plus(right.padded(positions), this.#weight);
	}

	addBases(value: bigint, blinding: bigint): void {
		this.#value += value * this.#weight;
		this.#blinding += blinding * this.#weight;
	}

	/** Fails the batch because a proof is malformed. */
	fail(): void {
		this.#isFalse = true;
	}

	/** Whether all sums equal the identity. */
	holds(): boolean {
		if (this.#isFalse) return false;
		const shared = ScalarVector.joined(
			ScalarVector.of([this.#value, this.#blinding]),
			this.#left,
			this.#right,
		);
		const others = [...this.#others.values()];
		const sum = sumOfMultiples(
			[1n, ...others.map(({ scalar }) => reduced(scalar))],
			[proofBases(this.#left.length).sum(shared), ...others.map(({ addend }) => addend)],
		);
		return equalBytes(sum, IDENTITY);
	}
}
