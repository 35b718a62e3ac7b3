/** Secret-shared matrix inversion by Newton-Schulz iteration. */
import { identity } from "./matrices.ts";
import type { Numbers } from "./numbers.ts";

/** Doublings of the correct bits after the first one. */
const REFINEMENTS = 5;

/**
 * The inverse of a symmetric matrix, by Newton's iteration X (2 I - A X) from the multiple of I that its largest
 * eigenvalue allows (Schulz 1933): each step squares what is left of the error in every eigenvalue.
 * Rounds: two for each doubling from the least to the largest eigenvalue, and 10. Openings: as many as rounds, times n^2.
 * @param matrix n x n, by rows
 * @param eigenvalues between which all of the matrix's are, whatever the data; the least above 0
 * @param bits behind the point of X and of A X; the matrix's own by default
 */
export function inverse(
	matrix: Numbers,
	n: number,
	eigenvalues: { readonly least: number; readonly largest: number },
	bits = { inverse: matrix.fraction, product: matrix.fraction },
): Numbers {
	const { circuit } = matrix;
	const { least, largest } = eigenvalues;
	const shape = { rows: n, inner: n, columns: n };
	const twice = identity(circuit, n, 2, bits.product);
	// All matrices on the way are functions of the one, so that no element is beyond their largest eigenvalue.
	const most = 1.25 / least;
	let result = identity(circuit, n, 1 / largest, bits.inverse);
	for (let step = 0; step < Math.ceil(Math.log2(largest / least)) + REFINEMENTS; step++) {
		const product = matrix.matrixTimes(result, shape, bits.product, 1.25);
		result = result.matrixTimes(twice.minus(product), shape, bits.inverse, most);
	}
	return result;
}
