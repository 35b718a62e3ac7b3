/** Secret-shared matrix inversion by Newton-Schulz iteration. */
import { identity } from "./matrices.ts";
import type { Numbers } from "./numbers.ts";

/** The number of iterations after the first correct bit. Each doubles the precision. */
const REFINEMENTS = 5;

/**
 * Inverts a symmetric matrix by the iteration X (2 I - A X), starting from I divided by the largest
 * eigenvalue (Schulz 1933). Each step squares the remaining error. Rounds: 10, plus 2 per doubling from the
 * smallest to the largest eigenvalue. Openings: n^2 per round.
 * @param matrix n x n, row-major
 * @param eigenvalues positive bounds on the eigenvalues that hold for all inputs
 * @param bits fractional bits of X and of A X; by default those of the matrix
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
	// Every intermediate matrix is a polynomial in A, so its largest eigenvalue bounds its elements.
	const most = 1.25 / least;
	let result = identity(circuit, n, 1 / largest, bits.inverse);
	for (let step = 0; step < Math.ceil(Math.log2(largest / least)) + REFINEMENTS; step++) {
		const product = matrix.matrixTimes(result, shape, bits.product, 1.25);
		result = result.matrixTimes(twice.minus(product), shape, bits.inverse, most);
	}
	return result;
}
