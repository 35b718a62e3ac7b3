/**
 * The number of records n, the column sums s and the sums of products P, validated for each organization before they are
 * added. Besides its range, real records give each of them a relation to the others: P_jj is at most n w^2, where w is the
 * largest value, and the matrix [n w^2, w s; w s, P] is positive semidefinite. Without these, a party could push a
 * correlation far past 1, or make the inverse in a regression diverge, and read the others' sums from under the masks.
 */
import { boundedInputs, heldToZeros, sumOf } from "../arithmetic/bounds.ts";
import type { Numbers } from "../arithmetic/numbers.ts";
import {
	eigenvalueTolerance,
	factorErrors,
	factorInputs,
	type MatrixBounds,
	upperIndex,
	upperPairs,
} from "../arithmetic/semidefinite.ts";
import type { StageCircuit } from "../stageCircuit.ts";

/** Bits of a deviation from the middle of its bounds: squares of sums over a million records then fit a comparison. */
export const VALUE_BITS = 10;
const LARGEST_VALUE = 2n ** BigInt(VALUE_BITS);
const LARGEST_SQUARE = LARGEST_VALUE ** 2n;

/** One organization's moments, or their sums. Products are ordered as `upperPairs`. */
export type Moments<Vector> = Readonly<Record<"records" | "sums" | "products", Vector>>;

export interface ValidatedMoments extends Moments<Numbers> {
	/**
	 * With this many units added to each P_jj, the covariance matrix is positive semidefinite whatever passed the check.
	 * It grows with the organizations, their limit and the square of the columns: 0.01 for three organizations and two
	 * columns by default, and 0 between two parties.
	 */
	readonly padding: number;
}

/** The sums of all organizations' moments. Rounds: 1. */
export function validatedMoments(
	circuit: StageCircuit,
	columns: number,
	recordsPerSite: number,
): ValidatedMoments {
	const bounds = matrixBounds(columns, recordsPerSite);
	const { largestDiagonal } = bounds;
	const signed = (largest: bigint) => ({ least: -largest, largest });
	const records = boundedInputs(circuit, "records", 1, { least: 0n, largest: BigInt(recordsPerSite) });
	const sums = boundedInputs(circuit, "sums", columns, signed(largestDiagonal / LARGEST_VALUE), VALUE_BITS);
	const pairs = upperPairs(columns).length;
	const products = boundedInputs(circuit, "products", pairs, signed(largestDiagonal), 2 * VALUE_BITS);
	if (!circuit.checksInputs)
		return { records: sumOf(records), sums: sumOf(sums), products: sumOf(products), padding: 0 };

	const headroom = boundedInputs(
		circuit,
		"headroom",
		columns,
		{ least: 0n, largest: largestDiagonal },
		2 * VALUE_BITS,
	);
	const matrices = records.map((count, party) =>
		circuit.join([
			count.scaled(LARGEST_SQUARE).vector,
			sums[party]!.scaled(LARGEST_VALUE).vector,
			products[party]!.vector,
		]),
	);
	const held = factorErrors(circuit, matrices, bounds).map((errors, party) => {
		const own = [records[party]!, sums[party]!, products[party]!] as const;
		const excess = own[2].at(diagonalOf(columns)).plus(headroom[party]!).minus(own[0]);
		return heldToZeros(own, circuit.join([errors, excess.vector]), party);
	});
	const total = (part: number) => sumOf(held.map((own) => own[part]!));
	// For a unit vector v, v' (n P - s s') v / n is the matrix's quadratic form at (-s v / (n w), v), whose squared length
	// is below columns + 2.
	const padding = circuit.contributors * eigenvalueTolerance(bounds) * (columns + 2);
	return { records: total(0), sums: total(1), products: total(2), padding };
}

/** The inputs that {@link validatedMoments} asks an organization for: its moments, and the evidence that they are consistent. */
export function momentInputs(
	moments: Moments<Float64Array>,
	recordsPerSite: number,
): Record<string, Float64Array> {
	const { records, sums, products } = moments;
	const largestSquares = BigInt(records[0]!) * LARGEST_SQUARE;
	const matrix = [
		largestSquares,
		...Array.from(sums, (sum) => BigInt(sum) * LARGEST_VALUE),
		...Array.from(products, BigInt),
	];
	return {
		...moments,
		headroom: Float64Array.from(
			diagonalOf(sums.length),
			(index) => Number(largestSquares) - products[index]!,
		),
		...factorInputs(matrix, matrixBounds(sums.length, recordsPerSite)),
	};
}

/** The indices of each column's product with itself. */
export function diagonalOf(columns: number): number[] {
	return Array.from({ length: columns }, (_, column) => upperIndex(columns, column, column));
}

function matrixBounds(columns: number, recordsPerSite: number): MatrixBounds {
	return { size: columns + 1, largestDiagonal: BigInt(recordsPerSite) * LARGEST_SQUARE };
}
