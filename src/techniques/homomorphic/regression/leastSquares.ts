/**
 * Makes an encrypted linear regression converge to least squares without a learning rate, and checks its
 * convergence.
 *
 * Each organization multiplies its gradient by the inverse Gram matrix of its own columns and a constant
 * (block Jacobi), so only correlation between the two organizations' columns slows the descent. The result is
 * a weighted average of the second half of the steps, which cancels mini-batch noise (Polyak and Juditsky
 * 1992). The same average of the gradients is the gradient at that result, and its norm under the inverse
 * Gram matrix measures the remaining error.
 */
import { MATRIX_SCALE } from "./gradient.ts";

/**
 * Both organizations step simultaneously and share the constant, so a full Newton step would overshoot
 * twofold.
 */
const DAMPING = 0.5;
/**
 * A column gets no coefficient if the preceding columns explain it to within ten steps of the fixed-point
 * grid.
 */
const MIN_VARIANCE = (10 / MATRIX_SCALE) ** 2;

/**
 * The matrix that turns this organization's gradient into its step.
 * @param features records x columns, row after row, of all training records; the last column is the constant
 * @returns `inverse`: columns x columns, with zeros for aliased columns; `stepSize`: small enough for a batch that holds
 *   the record with the largest leverage
 */
export function preconditionerOf(
	features: Float64Array,
	columns: number,
	{ batch, decay }: { readonly batch: number; readonly decay: number },
): { readonly inverse: Float64Array; readonly stepSize: number } {
	const inverse = gramOf(features, columns);
	for (let j = 0; j < columns; j++) inverse[j * columns + j]! += decay;
	for (let j = 0; j < columns; j++) sweep(inverse, columns, (j + columns - 1) % columns);
	let leverage = 0;
	for (let at = 0; at < features.length; at += columns)
		leverage = Math.max(leverage, squaredNorm(inverse, features.subarray(at, at + columns)));
	return { inverse, stepSize: DAMPING / (1 + leverage / batch) };
}

/** X'X / records. */
function gramOf(features: Float64Array, columns: number): Float64Array {
	const gram = new Float64Array(columns * columns);
	for (let at = 0; at < features.length; at += columns)
		for (let i = 0; i < columns; i++) {
			const value = features[at + i]!;
			if (value !== 0) for (let j = 0; j < columns; j++) gram[i * columns + j]! += value * features[at + j]!;
		}
	return gram.map((sum) => (sum * columns) / features.length);
}

/** The sweep operator (Goodnight 1979). Sweeping every column gives a generalized inverse, in place. */
function sweep(matrix: Float64Array, size: number, column: number): void {
	const pivot = matrix[column * size + column]!;
	const factor = pivot > MIN_VARIANCE ? 1 / pivot : 0;
	const pivotRow = matrix.subarray(column * size, (column + 1) * size);
	pivotRow[column] = 1;
	for (let j = 0; j < size; j++) pivotRow[j]! *= factor;
	for (let i = 0; i < size; i++) {
		if (i === column) continue;
		const multiple = matrix[i * size + column]!;
		matrix[i * size + column] = 0;
		for (let j = 0; j < size; j++) matrix[i * size + j]! -= multiple * pivotRow[j]!;
	}
}

/** A square matrix times a vector. */
export function times(matrix: Float64Array, vector: Float64Array): Float64Array {
	return vector.map((_, i) =>
		vector.reduce((sum, value, j) => sum + matrix[i * vector.length + j]! * value, 0),
	);
}

/** v' M v. */
export function squaredNorm(matrix: Float64Array, vector: Float64Array): number {
	return times(matrix, vector).reduce((sum, value, i) => sum + value * vector[i]!, 0);
}

/** Returns the number of steps that are averaged. */
export function averagedSteps(steps: number): number {
	return Math.ceil(steps / 2);
}

/**
 * Returns a step's weight in the average. With at least two passes over the records, a Hann window gives all
 * records nearly equal weight, wherever the passes begin and end.
 * @param step counted from 0
 */
export function averagingWeight(step: number, steps: number): number {
	const length = averagedSteps(steps) + 1;
	const place = step - steps + length;
	return place <= 0 ? 0 : (2 / length) * Math.sin((Math.PI * place) / length) ** 2;
}
