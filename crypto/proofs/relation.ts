/**
 * The constraint system of a quadratic proof. It relates the secret values a_i and b_i at each position to
 * the committed values v_k, through equations of the form
 *
 *     sum p_i a_i b_i + sum l_i a_i + sum r_i b_i = sum f_k v_k + c.
 *
 * The equations are folded into one as they are added, weighted by successive powers of a challenge. Values
 * that violate any equation satisfy the folded one with probability below 2^-230.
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

	/** @param challenge must be drawn after the secret values have been committed to */
	constructor(challenge: bigint, positions: number, commitments: number) {
		this.#challenge = challenge;
		this.products = new Array<bigint>(positions).fill(0n);
		this.left = new Array<bigint>(positions).fill(0n);
		this.right = new Array<bigint>(positions).fill(0n);
		this.committed = new Array<bigint>(commitments).fill(0n);
	}

	/** Starts a new equation, and returns the weight by which its coefficients must be multiplied. */
	equation(): bigint {
		this.#power = (this.#power * this.#challenge) % ORDER;
		return this.#power;
	}

	/** Constrains the left value at a position to 0 or 1, and the right value to the left minus 1. */
	requireBit(position: number): void {
		this.products[position]! += this.equation();
		const weight = this.equation();
		this.left[position]! += weight;
		this.right[position]! -= weight;
		this.constant += weight;
	}

	/** Finalizes the relation. Any product that appears in no equation is constrained to zero. */
	complete(): void {
		for (const [i, weight] of this.products.entries()) if (weight === 0n) this.products[i] = this.equation();
		for (const weights of [this.products, this.left, this.right, this.committed])
			for (const [i, weight] of weights.entries()) weights[i] = reduced(weight);
		this.constant = reduced(this.constant);
	}
}
