/**
 * What a quadratic proof proves of the secret values a_i and b_i of its positions, and of the values v_k in commitments:
 * a list of equations
 *
 *   sum p_i a_i b_i + sum l_i a_i + sum r_i b_i = sum f_k v_k + c.
 *
 * They are added up as they are written, each so many times as the next power of a challenge says: one sum holds for
 * values that do not satisfy all of them with less than 2^-230.
 */
import { ORDER } from "../primitives/ristretto255.ts";
import { reduced } from "./scalars.ts";

export class Relation {
	readonly #challenge: bigint;
	#power = 1n;
	/** Weights of the products, the left values, the right values and the committed ones. */
	readonly products: bigint[];
	readonly left: bigint[];
	readonly right: bigint[];
	readonly committed: bigint[];
	constant = 0n;

	/** @param challenge drawn after the secret values were committed to */
	constructor(challenge: bigint, positions: number, commitments: number) {
		this.#challenge = challenge;
		this.products = new Array<bigint>(positions).fill(0n);
		this.left = new Array<bigint>(positions).fill(0n);
		this.right = new Array<bigint>(positions).fill(0n);
		this.committed = new Array<bigint>(commitments).fill(0n);
	}

	/** The weight of the next equation: what is added to the sums is this many times its coefficient. */
	equation(): bigint {
		this.#power = (this.#power * this.#challenge) % ORDER;
		return this.#power;
	}

	/** The value at a position of the left is 0 or 1, and the right holds it less 1. */
	requireBit(position: number): void {
		this.products[position]! += this.equation();
		const weight = this.equation();
		this.left[position]! += weight;
		this.right[position]! -= weight;
		this.constant += weight;
	}

	/** The sums are complete: positions whose product is in no equation have the product zero. */
	complete(): void {
		for (const [i, weight] of this.products.entries()) if (weight === 0n) this.products[i] = this.equation();
		for (const weights of [this.products, this.left, this.right, this.committed])
			for (const [i, weight] of weights.entries()) weights[i] = reduced(weight);
		this.constant = reduced(this.constant);
	}
}
