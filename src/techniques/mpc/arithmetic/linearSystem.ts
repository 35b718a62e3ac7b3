/**
 * Linear systems with a positive semidefinite matrix, which may be singular. A coarse inverse is enough, because
 * iterative refinement with exact residuals recovers the remaining digits (Wilkinson 1963).
 */
import { WIDE_BITS } from "../circuitBuilder.ts";
import { inverse } from "./inverse.ts";
import { diagonalIn, identity } from "./matrices.ts";
import type { Numbers } from "./numbers.ts";

/** The matrix's fractional bits. Its rounding errors are far below the damping, even among 16 parties. */
export const MATRIX_BITS = 40;
/** 2^-24 is added to the diagonal. That bounds the inverse, and only matters for eigenvalues about as small. */
export const DAMPING_BITS = 24;
const MIN_EIGENVALUE = 0.9 * 2 ** -DAMPING_BITS;
const MAX_INVERSE = 1.25 / MIN_EIGENVALUE;
/** Together with the inverse's 25 integer bits, these fill a product. */
const INVERSE_BITS = { inverse: 21, product: 17 };
/** Each pass shrinks the residual by a factor of 100 or more. */
const PASSES = 3;

export class LinearSystem {
	readonly #size: number;
	readonly #damped: Numbers;
	readonly #inverse: Numbers;

	/**
	 * Rounds: about 65.
	 * @param matrix size x size, with {@link MATRIX_BITS}; must be positive semidefinite for any data
	 * @param largestEigenvalue an upper bound that holds for any data
	 */
	constructor(matrix: Numbers, size: number, largestEigenvalue: number) {
		this.#size = size;
		this.#damped = matrix.plus(identity(matrix.circuit, size, 2 ** -DAMPING_BITS, MATRIX_BITS));
		const eigenvalues = { least: MIN_EIGENVALUE, largest: largestEigenvalue };
		this.#inverse = inverse(this.#damped, size, eigenvalues, INVERSE_BITS);
	}

	/** The diagonal of the damped matrix's inverse. */
	get inverseDiagonal(): Numbers {
		return diagonalIn(this.#inverse, this.#size);
	}

	/**
	 * Returns the solution of the damped system. Rounds: at most 12.
	 * @param fraction the solution's fractional bits, at most 30
	 */
	solve(rightSide: Numbers, fraction: number): Numbers {
		const { range } = rightSide;
		const largestElement = Math.max(-Number(range.least), Number(range.largest)) / 2 ** rightSide.fraction;
		// No residual is longer than the right side, apart from rounding.
		const largestResidual = 2 * Math.sqrt(this.#size) * largestElement + 2 ** -10;
		const largestChange = MAX_INVERSE * largestResidual;
		const room = WIDE_BITS - 2 - INVERSE_BITS.inverse - Math.ceil(Math.log2(largestChange));
		const residualBits = Math.min(MATRIX_BITS, room);
		const product = (matrix: Numbers, vector: Numbers, magnitude: number) =>
			matrix.matrixTimes(
				vector,
				{ rows: this.#size, inner: this.#size, columns: 1 },
				matrix.fraction + vector.fraction,
				magnitude,
			);
		const changeFor = (residual: Numbers) =>
			product(this.#inverse, residual.shortened(residualBits), largestChange).shortened(fraction);
		let solution = changeFor(rightSide);
		for (let pass = 1; pass < PASSES; pass++)
			solution = solution.plus(changeFor(rightSide.minus(product(this.#damped, solution, largestResidual))));
		return solution;
	}
}
