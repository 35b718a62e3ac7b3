/**
 * The eigendecomposition of a symmetric matrix, by Householder reduction and the implicit QL method (Golub and Van Loan,
 * "Matrix Computations", section 8.3). As in matrices.ts, every node gets the same bits.
 */
import { dot, identity, multiply, packUpper, sizeOf, transpose, unpackUpper } from "./matrices.ts";

export interface Eigen {
	/** In descending order. */
	readonly values: Float64Array;
	/** Row i is the unit eigenvector of `values[i]`. */
	readonly vectors: Float64Array;
}

/** The matrix basisᵀ × T × basis. `beside[i]` is T's entry in row i and column i + 1. */
interface Tridiagonal {
	readonly diagonal: Float64Array;
	readonly beside: Float64Array;
	readonly basis: Float64Array;
}

/** An eigenvalue usually takes two. */
const MAX_SWEEPS = 60;
/** Relative to the largest entry. It is far below the rounding error, and its square does not underflow. */
const NEGLIGIBLE = 1e-100;

/**
 * Decomposes a symmetric matrix, of which it reads the upper triangle. Errors are a small multiple of 1e-16 times the
 * largest eigenvalue's magnitude. If an entry is not finite or the method does not converge, all results are NaN.
 */
export function symmetricEigen(symmetric: Float64Array): Eigen {
	const size = sizeOf(symmetric);
	const upper = packUpper(symmetric);
	const scale = upper.reduce((largest, entry) => Math.max(largest, Math.abs(entry)), 0) || 1;
	const reduced = upper.every(Number.isFinite)
		? tridiagonalOf(unpackUpper(upper.map((entry) => entry / scale)))
		: undefined;
	const values = new Float64Array(size).fill(Number.NaN);
	const vectors = new Float64Array(size * size).fill(Number.NaN);
	if (reduced === undefined || !diagonalize(reduced)) return { values, vectors };
	const { diagonal, basis } = reduced;
	const order = [...diagonal.keys()].sort((one, other) => diagonal[other]! - diagonal[one]!);
	for (const [rank, index] of order.entries()) {
		values[rank] = diagonal[index]! * scale;
		vectors.set(basis.subarray(index * size, (index + 1) * size), rank * size);
	}
	return { values, vectors };
}

/** Returns the symmetric matrix with the same eigenvectors and changed eigenvalues, such as an inverse square root. */
export function mapEigenvalues({ values, vectors }: Eigen, change: (value: number) => number): Float64Array {
	const changed = values.map((value) => change(value));
	const scaled = vectors.map((entry, at) => entry * changed[Math.floor(at / values.length)]!);
	return unpackUpper(packUpper(multiply(transpose(vectors), scaled)));
}

/** Overwrites the matrix: row k keeps the normal of reflection k to the right of the diagonal. */
function tridiagonalOf(matrix: Float64Array): Tridiagonal {
	const size = sizeOf(matrix);
	const tail = (of: Float64Array, row: number, k: number) =>
		of.subarray(row * size + k + 1, (row + 1) * size);
	const beside = new Float64Array(size);
	for (let k = 0; k < size - 1; k++) {
		const normal = tail(matrix, k, k);
		beside[k] = toNormal(normal);
		const rows = Array.from(normal, (_, i) => tail(matrix, k + 1 + i, k));
		const image = Float64Array.from(rows, (row) => dot(row, normal));
		subtractMultiple(image, normal, dot(image, normal) / 2);
		for (const [i, row] of rows.entries()) {
			subtractMultiple(row, image, normal[i]!);
			subtractMultiple(row, normal, image[i]!);
		}
	}
	const basis = identity(size);
	for (let k = size - 2; k >= 0; k--) {
		const normal = tail(matrix, k, k);
		for (let i = k + 1; i < size; i++) {
			const row = tail(basis, i, k);
			subtractMultiple(row, normal, dot(row, normal));
		}
	}
	return { diagonal: beside.map((_, i) => matrix[i * size + i]!), beside, basis };
}

/** Replaces x by the v for which (I - v vᵀ) x is zero after its first entry, and returns that entry. */
function toNormal(vector: Float64Array): number {
	const norm = Math.sqrt(dot(vector, vector));
	if (norm < NEGLIGIBLE) {
		vector.fill(0);
		return 0;
	}
	const image = vector[0]! > 0 ? -norm : norm;
	vector[0]! -= image;
	const divisor = Math.sqrt(-image * vector[0]!);
	for (let i = 0; i < vector.length; i++) vector[i]! /= divisor;
	return image;
}

export function subtractMultiple(target: Float64Array, vector: Float64Array, factor: number): void {
	for (let i = 0; i < target.length; i++) target[i]! -= factor * vector[i]!;
}

/** Rotates until `beside` is negligible, and returns whether it got there. */
function diagonalize(matrix: Tridiagonal): boolean {
	const { diagonal, beside } = matrix;
	for (let first = 0; first < diagonal.length; first++)
		for (let sweeps = 0; ; sweeps++) {
			let last = first;
			// The largest entry was scaled to 1, so this threshold is below the reduction's own rounding error.
			while (Math.abs(beside[last]!) > Number.EPSILON / 4) last++;
			if (last === first) break;
			if (sweeps === MAX_SWEEPS) return false;
			sweep(matrix, first, last);
		}
	return true;
}

/** One QL step with Wilkinson's shift on the block from `first` to `last`. */
function sweep({ diagonal, beside, basis }: Tridiagonal, first: number, last: number): void {
	const gap = (diagonal[first + 1]! - diagonal[first]!) / (2 * beside[first]!);
	const root = Math.sqrt(gap * gap + 1);
	let pivot = diagonal[last]! - diagonal[first]! + beside[first]! / (gap < 0 ? gap - root : gap + root);
	let sine = 1;
	let cosine = 1;
	let moved = 0;
	for (let i = last - 1; i >= first; i--) {
		const bulge = sine * beside[i]!;
		const kept = cosine * beside[i]!;
		const radius = Math.sqrt(bulge * bulge + pivot * pivot);
		const isSplit = radius < NEGLIGIBLE;
		beside[i + 1] = isSplit || i + 1 === last ? 0 : radius;
		diagonal[i + 1]! -= moved;
		if (isSplit) return;
		sine = bulge / radius;
		cosine = pivot / radius;
		const mixed = (diagonal[i]! - diagonal[i + 1]!) * sine + 2 * cosine * kept;
		moved = sine * mixed;
		diagonal[i + 1]! += moved;
		pivot = cosine * mixed - kept;
		rotateRows(basis, diagonal.length, i, sine, cosine);
	}
	diagonal[first]! -= moved;
	beside[first] = pivot;
}

function rotateRows(matrix: Float64Array, size: number, row: number, sine: number, cosine: number): void {
	for (let at = row * size, end = at + size; at < end; at++) {
		const upper = matrix[at]!;
		const lower = matrix[at + size]!;
		matrix[at] = cosine * upper - sine * lower;
		matrix[at + size] = sine * upper + cosine * lower;
	}
}
