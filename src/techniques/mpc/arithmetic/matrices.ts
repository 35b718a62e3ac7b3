/** Helpers for matrices stored row-major in one vector. */
import type { CircuitBuilder } from "../circuitBuilder.ts";
import { Numbers } from "./numbers.ts";

/** Returns 0, 1, ..., length - 1. */
export function indices(length: number): number[] {
	return Array.from({ length }, (_, index) => index);
}

/** A public multiple of the n x n identity. */
export function identity(circuit: CircuitBuilder, n: number, factor: number, fraction: number): Numbers {
	return diagonalMatrix(Numbers.constant(circuit, new Array(n).fill(factor), fraction));
}

/** The square matrix with these numbers on its diagonal. No cost. */
export function diagonalMatrix(diagonal: Numbers): Numbers {
	const n = diagonal.length;
	const padded = Numbers.join([diagonal, Numbers.constant(diagonal.circuit, [0])]);
	return padded.at(indices(n * n).map((index) => (index % (n + 1) === 0 ? index / (n + 1) : n)));
}

/** The diagonal of an n x n matrix. No cost. */
export function diagonalIn(matrix: Numbers, n: number): Numbers {
	return matrix.at(indices(n).map((index) => index * (n + 1)));
}

/** The transpose of a matrix with this many columns. No cost. */
export function transposed(matrix: Numbers, columns: number): Numbers {
	const rows = matrix.length / columns;
	return matrix.at(
		indices(matrix.length).map((index) => (index % rows) * columns + Math.floor(index / rows)),
	);
}

/**
 * Returns the exact sum of squares of each row. Rounds: 1.
 * @param magnitude a proven bound on each sum, if it is tighter than the one that the elements imply
 */
export function sumsOfSquares(matrix: Numbers, rows: number, magnitude?: number): Numbers {
	const inner = matrix.length / rows;
	return Numbers.join(
		indices(rows).map((index) => {
			const row = rows === 1 ? matrix : matrix.slice(index * inner, (index + 1) * inner);
			return row.matrixTimes(row, { rows: 1, inner, columns: 1 }, 2 * matrix.fraction, magnitude);
		}),
	);
}
