/**
 * The check that a party's own symmetric matrix is positive semidefinite, as sums of products over records are. Division
 * and inversion stay in their ranges only for such matrices, and entries that are each in range do not imply it.
 *
 * The party also shares a Cholesky factor L, rounded to integers, and the remainder E of
 *
 *     4^shift G + margin I = L L' + E.
 *
 * The parties check this equation and the ranges of L and E, in which nothing wraps around the modulus. L L' is positive
 * semidefinite and E is small, so no eigenvalue of G is below -tolerance. The check is exact. The margin makes the factor
 * exist for every positive semidefinite G, singular ones included, even if its entries were rounded by up to one unit.
 */
import type { Vector } from "../circuitBuilder.ts";
import type { StageCircuit } from "../stageCircuit.ts";
import { boundedInputs } from "./bounds.ts";

/** Entries of L and E are at most this in absolute value, so they can be inputs. */
const MAX_ENTRY = 2n ** 51n;

/** The public bounds of a matrix. */
export interface MatrixBounds {
	/** Its number of rows and of columns. */
	readonly size: number;
	readonly largestDiagonal: bigint;
}

/** Returns t such that no eigenvalue of a matrix that passes the check is below -t. */
export function eigenvalueTolerance(bounds: MatrixBounds): number {
	const { shift, margin } = scalingOf(bounds);
	return Number(margin + BigInt(bounds.size) * MAX_ENTRY) / 4 ** shift;
}

/**
 * Returns, for each organization, a vector that is all zeros only if its matrix passes. Rounds: none until it
 * is opened.
 * @param matrices each party's upper triangle in row-major order, validated to be at most `largestDiagonal`
 */
export function factorErrors(
	circuit: StageCircuit,
	matrices: readonly Vector[],
	bounds: MatrixBounds,
): Vector[] {
	const { size } = bounds;
	const { shift, margin } = scalingOf(bounds);
	const pairs = upperPairs(size);
	const range = { least: -MAX_ENTRY, largest: MAX_ENTRY };
	const factors = boundedInputs(circuit, "factor", pairs.length, range);
	const remainders = boundedInputs(circuit, "remainder", pairs.length, range);
	const margins = circuit.constant(pairs.map(([i, j]) => (i === j ? margin : 0n)));
	const zero = circuit.constant([0n]);
	// The entries of L', with the zero that follows them below the diagonal.
	const upper = (i: number, j: number) => (i <= j ? upperIndex(size, i, j) : pairs.length);
	const square = (entry: typeof upper) =>
		Array.from({ length: size * size }, (_, index) => entry(Math.floor(index / size), index % size));
	return matrices.map((matrix, party) => {
		const padded = circuit.join([factors[party]!.vector, zero]);
		const [left, right] = [square((i, j) => upper(j, i)), square(upper)].map((places) =>
			circuit.gather(padded, places),
		);
		const product = circuit.matmul(left!, right!, { rows: size, inner: size, columns: size });
		const upperProduct = circuit.gather(
			product,
			pairs.map(([i, j]) => i * size + j),
		);
		return circuit.combine([
			[matrix, 4n ** BigInt(shift)],
			[margins, 1n],
			[upperProduct, -1n],
			[remainders[party]!.vector, -1n],
		]);
	});
}

/**
 * The inputs that {@link factorErrors} asks an organization for. They fail the check if the matrix is out of its bounds or
 * not positive semidefinite.
 * @param matrix the entries on and above the diagonal, by rows
 */
export function factorInputs(
	matrix: readonly bigint[],
	bounds: MatrixBounds,
): Record<"factor" | "remainder", Float64Array> {
	const { size } = bounds;
	const { shift, margin } = scalingOf(bounds);
	const factor: bigint[] = [];
	const remainder: bigint[] = [];
	for (const [index, [i, j]] of upperPairs(size).entries()) {
		let rest = (matrix[index]! << BigInt(2 * shift)) + (i === j ? margin : 0n);
		for (let k = 0; k < i; k++) rest -= factor[upperIndex(size, k, i)]! * factor[upperIndex(size, k, j)]!;
		const pivot = i === j ? squareRoot(rest) : factor[upperIndex(size, i, i)]!;
		const entry = i === j ? pivot : rest / pivot;
		factor.push(entry);
		remainder.push(rest - entry * pivot);
	}
	return { factor: Float64Array.from(factor, Number), remainder: Float64Array.from(remainder, Number) };
}

/**
 * The margin exceeds the norm of any remainder in range plus that of the entries' rounding errors, so every pivot of an honest party is positive. The shift keeps its
 * pivots below half of the range, and a remainder is at most twice its pivot.
 */
function scalingOf({ size, largestDiagonal }: MatrixBounds): {
	readonly shift: number;
	readonly margin: bigint;
} {
	const remainderNorm = BigInt(size) * MAX_ENTRY + 1n;
	const room = ((MAX_ENTRY / 2n) ** 2n - 2n * remainderNorm) / (largestDiagonal + BigInt(size));
	const shift = Math.floor((room.toString(2).length - 1) / 2);
	return { shift, margin: remainderNorm + (BigInt(size) << BigInt(2 * shift)) };
}

/** The square root rounded down, and at least 1. */
function squareRoot(value: bigint): bigint {
	if (value < 1n) return 1n;
	let root = BigInt(Math.floor(Math.sqrt(Number(value))));
	// Newton's step from any start lands at or above the root.
	root = (root + value / root) / 2n;
	while (root * root > value) root = (root + value / root) / 2n;
	return root;
}

/** The positions on and above the diagonal of a square matrix, by rows. */
export function upperPairs(size: number): readonly (readonly [number, number])[] {
	return Array.from({ length: size }, (_, i) =>
		Array.from({ length: size - i }, (_, offset) => [i, i + offset] as const),
	).flat();
}

/** The index of a position among {@link upperPairs}. */
export function upperIndex(size: number, i: number, j: number): number {
	return (i * (2 * size - i + 1)) / 2 + j - i;
}
