/**
 * The constraint system of a quadratic proof. It relates the secret values a_i and b_i at each position to
 * the committed values v_k, through equations of the form
 *
 *     sum p_i a_i b_i + sum l_i a_i + sum r_i b_i = sum f_k v_k + c.
 *
 * The equations are folded into one, weighted by successive powers of a challenge. Values
 * that violate any equation satisfy the folded one with probability below 2^-230.
 */
import { ScalarVector, type Term } from "../primitives/curve/scalarVector.ts";

/** The folded equation: p, l, r, f and c. */
export interface Relation {
	readonly products: ScalarVector;
	readonly left: ScalarVector;
	readonly right: ScalarVector;
	readonly committed: ScalarVector;
	readonly constant: bigint;
}

/** An equation's number, from 1. It is also the power of the challenge that weights it. */
type Equation = number;

export class Equations {
	readonly #positions: number;
	readonly #commitments: number;
	readonly #terms: Record<keyof Relation, Term[]> = {
		products: [],
		left: [],
		right: [],
		committed: [],
		constant: [],
	};
	#count = 0;

	constructor(positions: number, commitments: number) {
		this.#positions = positions;
		this.#commitments = commitments;
	}

	/** Starts a new equation. */
	begin(): Equation {
		return ++this.#count;
	}

	/** @param index a position, or the index of a commitment */
	add(equation: Equation, kind: Exclude<keyof Relation, "constant">, index: number, factor = 1n): void {
		this.#terms[kind].push({ to: index, from: equation, factor });
	}

	addConstant(equation: Equation, value: bigint): void {
		this.#terms.constant.push({ to: 0, from: equation, factor: value });
	}

	/** Constrains the left value at a position to 0 or 1, and the right value to the left minus 1. */
	requireBit(position: number): void {
		this.add(this.begin(), "products", position);
		const difference = this.begin();
		this.add(difference, "left", position);
		this.add(difference, "right", position, -1n);
		this.addConstant(difference, 1n);
	}

	/**
	 * Constrains any product that appears in no equation to zero, and folds the equations.
	 * @param challenge must be drawn after the secret values have been committed to
	 */
	fold(challenge: bigint): Relation {
		const terms = this.#terms;
		const positions = this.#positions;
		const used = new Set(terms.products.map(({ to }) => to));
		for (let i = 0; i < positions; i++) if (!used.has(i)) this.add(this.begin(), "products", i);

		const weights = ScalarVector.powers(challenge, this.#count + 1);
		return {
			products: weights.mapped(terms.products, positions),
			left: weights.mapped(terms.left, positions),
			right: weights.mapped(terms.right, positions),
			committed: weights.mapped(terms.committed, this.#commitments),
			constant: weights.mapped(terms.constant, 1).integers()[0] as bigint,
		};
	}
}
