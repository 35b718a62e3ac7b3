/**
 * Dense linear algebra on row-major matrices. It uses only + - × / and square roots in a fixed order, so every node
 * gets the same bits. No function changes its arguments, unless it says so.
 */

export function dot(one: Float64Array, other: Float64Array, length = one.length): number {
	let sum = 0;
	for (let i = 0; i < length; i++) sum += one[i]! * other[i]!;
	return sum;
}

/** Returns the number of rows of a square matrix. */
export function sizeOf(square: Float64Array): number {
	return Math.round(Math.sqrt(square.length));
}

export function identity(size: number): Float64Array {
	const matrix = new Float64Array(size * size);
	for (let i = 0; i < size; i++) matrix[i * size + i] = 1;
	return matrix;
}

/** @param columns of the given matrix, which is square by default */
export function transpose(matrix: Float64Array, columns = sizeOf(matrix)): Float64Array {
	const rows = matrix.length / columns;
	const result = new Float64Array(matrix.length);
	for (let i = 0; i < rows; i++)
		for (let j = 0; j < columns; j++) result[j * rows + i] = matrix[i * columns + j]!;
	return result;
}

/** Returns left × right, for shapes [m, inner] and [inner, n]. By default, `right` is square. */
export function multiply(left: Float64Array, right: Float64Array, inner = sizeOf(right)): Float64Array {
	if (inner === 0) return new Float64Array(0);
	const rows = left.length / inner;
	const columns = right.length / inner;
	const result = new Float64Array(rows * columns);
	for (let i = 0; i < rows; i++)
		for (let k = 0; k < inner; k++)
			addRow(result, i * columns, right, k * columns, columns, left[i * inner + k]!);
	return result;
}

/** With this loop inside {@link multiply}, V8 took up to 0.3 s for a thread's first product of 70 rows. */
function addRow(
	sums: Float64Array,
	to: number,
	terms: Float64Array,
	from: number,
	length: number,
	factor: number,
): void {
	for (let j = 0; j < length; j++) sums[to + j]! += factor * terms[from + j]!;
}

/** Returns matrix × vector, for shapes [m, n] and [n]. */
export function multiplyVector(matrix: Float64Array, vector: Float64Array): Float64Array {
	const columns = vector.length;
	const result = new Float64Array(columns === 0 ? 0 : matrix.length / columns);
	for (let i = 0; i < result.length; i++) {
		let sum = 0;
		for (let j = 0; j < columns; j++) sum += matrix[i * columns + j]! * vector[j]!;
		result[i] = sum;
	}
	return result;
}

/** Returns outer × inner × outerᵀ, exactly symmetric, for `outer` of shape [m, n] and a symmetric `inner`. */
export function sandwich(outer: Float64Array, inner: Float64Array): Float64Array {
	const size = sizeOf(inner);
	return unpackUpper(packUpper(multiply(multiply(outer, inner), transpose(outer, size), size)));
}

/** Returns the number of entries on and above the diagonal. */
export function packedLength(size: number): number {
	return (size * (size + 1)) / 2;
}

/** Returns the entries on and above the diagonal, row by row. */
export function packUpper(square: Float64Array): Float64Array {
	const size = sizeOf(square);
	const packed = new Float64Array(packedLength(size));
	for (let i = 0, at = 0; i < size; i++) for (let j = i; j < size; j++) packed[at++] = square[i * size + j]!;
	return packed;
}

/** Returns the symmetric matrix that {@link packUpper} packed. */
export function unpackUpper(packed: Float64Array): Float64Array {
	const size = Math.floor(Math.sqrt(2 * packed.length));
	const square = new Float64Array(size * size);
	for (let i = 0, at = 0; i < size; i++)
		for (let j = i; j < size; j++, at++) {
			square[i * size + j] = packed[at]!;
			square[j * size + i] = packed[at]!;
		}
	return square;
}

/** Adds weight × vector × vectorᵀ in place to the packed upper triangle that begins at `packed[start]`. */
export function addOuterProduct(packed: Float64Array, vector: Float64Array, weight: number, start = 0): void {
	for (let i = 0, at = start; i < vector.length; i++) {
		const factor = weight * vector[i]!;
		for (let j = i; j < vector.length; j++) packed[at++]! += factor * vector[j]!;
	}
}

/**
 * Returns the lower triangular L with L × Lᵀ = symmetric, or undefined if the matrix is not positive definite.
 * @param tolerance a pivot must exceed this share of its diagonal entry
 */
export function cholesky(symmetric: Float64Array, tolerance = 0): Float64Array | undefined {
	const size = sizeOf(symmetric);
	const lower = new Float64Array(size * size);
	for (let i = 0; i < size; i++)
		for (let j = 0; j <= i; j++) {
			let rest = symmetric[i * size + j]!;
			for (let k = 0; k < j; k++) rest -= lower[i * size + k]! * lower[j * size + k]!;
			if (j < i) lower[i * size + j] = rest / lower[j * size + j]!;
			else if (rest > tolerance * Math.abs(symmetric[i * size + i]!)) lower[i * size + i] = Math.sqrt(rest);
			else return undefined;
		}
	return lower;
}

/** Returns the inverse of a lower triangular matrix. For a Cholesky factor, it whitens the factored matrix. */
export function invertLower(lower: Float64Array): Float64Array {
	const size = sizeOf(lower);
	const inverse = identity(size);
	for (let i = 0; i < size; i++) {
		for (let k = 0; k < i; k++)
			for (let j = 0; j <= k; j++) inverse[i * size + j]! -= lower[i * size + k]! * inverse[k * size + j]!;
		for (let j = 0; j <= i; j++) inverse[i * size + j]! /= lower[i * size + i]!;
	}
	return inverse;
}

/** Returns the inverse of a symmetric matrix, or undefined if {@link cholesky} does. */
export function invertPositiveDefinite(symmetric: Float64Array, tolerance = 0): Float64Array | undefined {
	const lower = cholesky(symmetric, tolerance);
	if (lower === undefined) return undefined;
	const inverse = invertLower(lower);
	return multiply(transpose(inverse), inverse);
}

/** Adds a multiple of a vector to `sum`, in place. */
export function addScaled(sum: Float64Array, vector: ArrayLike<number>, factor: number): void {
	for (let i = 0; i < sum.length; i++) sum[i]! += factor * vector[i]!;
}

/** Returns from + share × direction. */
export function moveAlong(from: Float64Array, direction: Float64Array, share: number): Float64Array {
	return from.map((value, j) => value + share * direction[j]!);
}

/** Returns the mean of each element. */
export function averageVectors(vectors: readonly Float64Array[]): Float64Array {
	return vectors[0]!.map((_, i) => vectors.reduce((sum, vector) => sum + vector[i]!, 0) / vectors.length);
}
