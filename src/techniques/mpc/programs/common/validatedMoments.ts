/**
 * The number of records n, the column sums s and the sums of products P, validated for each organization before they are
 * added. Besides its range, real records give each of them a relation to the others: for values in [-1, 1],
 * P_jj is at most n, and the matrix [n, s; s, P] is positive semidefinite. Without these, a party could push a
 * correlation far past 1, or make the inverse in a regression diverge, and read the others' sums from under the masks.
 */
import { addVectors, boundedInputs, heldToZeros } from "../../arithmetic/bounds.ts";
import { Numbers } from "../../arithmetic/numbers.ts";
import {
	eigenvalueTolerance,
	factorErrors,
	factorInputs,
	type MatrixBounds,
	upperIndex,
	upperPairs,
} from "../../arithmetic/semidefinite.ts";
import type { StageCircuit } from "../../stageCircuit.ts";

/** Bits of one organization's largest moment. A double holds it with a rounding error below one unit. */
const MOMENT_BITS = 50;

/**
 * Returns the fractional bits of sums and products. The number is even, so that scaling by powers of four
 * ignores it.
 */
export function momentBits(recordsPerSite: number): number {
	return 2 * Math.floor((MOMENT_BITS - Math.ceil(Math.log2(recordsPerSite))) / 2);
}

/** One organization's moments, or their sums. Products are ordered as `upperPairs`. */
export type Moments<Vector> = Readonly<Record<"records" | "sums" | "products", Vector>>;

export interface ValidatedMoments extends Moments<Numbers> {
	/**
	 * For any input that passes the check, no eigenvalue of [n, s; s, P] is below -tolerance, in the moments'
	 * units.
	 */
	readonly tolerance: number;
}

/** The sums of all organizations' moments. Rounds: 1. */
export function validatedMoments(
	circuit: StageCircuit,
	columns: number,
	recordsPerSite: number,
): ValidatedMoments {
	const bits = momentBits(recordsPerSite);
	const bounds = matrixBounds(columns, recordsPerSite);
	const largest = bounds.largestDiagonal;
	const signed = { least: -largest, largest };
	const records = boundedInputs(circuit, "records", 1, { least: 0n, largest: BigInt(recordsPerSite) });
	const sums = boundedInputs(circuit, "fineSums", columns, signed, bits);
	const products = boundedInputs(circuit, "fineProducts", upperPairs(columns).length, signed, bits);
	const tolerance = circuit.contributors * eigenvalueTolerance(bounds);
	if (!circuit.checksInputs)
		return {
			records: addVectors(records),
			sums: addVectors(sums),
			products: addVectors(products),
			tolerance,
		};

	const headroom = boundedInputs(circuit, "headroom", columns, { least: 0n, largest }, bits);
	const matrices = records.map(
		(count, party) => Numbers.join([count, sums[party]!, products[party]!]).vector,
	);
	const held = factorErrors(circuit, matrices, bounds).map((errors, party) => {
		const own = [records[party]!, sums[party]!, products[party]!] as const;
		const excess = own[2].at(diagonalOf(columns)).plus(headroom[party]!).minus(own[0]);
		return heldToZeros(own, circuit.join([errors, excess.vector]), party);
	});
	const total = (part: number) => addVectors(held.map((own) => own[part]!));
	return { records: total(0), sums: total(1), products: total(2), tolerance };
}

/**
 * The inputs that {@link validatedMoments} asks an organization for: its moments, and the evidence that they are consistent.
 * @param moments sums and products with {@link momentBits}
 */
export function momentInputs(
	{ records, sums, products }: Moments<Float64Array>,
	recordsPerSite: number,
): Record<string, Float64Array> {
	const largestSquares = records[0]! * 2 ** momentBits(recordsPerSite);
	const matrix = [largestSquares, ...sums, ...products].map(BigInt);
	return {
		records,
		fineSums: sums,
		fineProducts: products,
		headroom: Float64Array.from(diagonalOf(sums.length), (index) => largestSquares - products[index]!),
		...factorInputs(matrix, matrixBounds(sums.length, recordsPerSite)),
	};
}

/** The indices of each column's product with itself. */
export function diagonalOf(columns: number): number[] {
	return Array.from({ length: columns }, (_, column) => upperIndex(columns, column, column));
}

function matrixBounds(columns: number, recordsPerSite: number): MatrixBounds {
	return { size: columns + 1, largestDiagonal: BigInt(recordsPerSite) << BigInt(momentBits(recordsPerSite)) };
}
