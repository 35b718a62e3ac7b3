/**
 * The linear span of a matrix's columns, built row by row. It keeps the R of a QR decomposition, because a matrix of
 * products would lose a difference of less than 1e-8 between two columns.
 */

import { unfinished } from "./census.ts";

/** The most cells of the spans that one check keeps. They take 64 MiB, and their bases twice as much. */
const MAX_CELLS = 2 ** 23;
/** A column adds nothing if this share of its length lies outside the earlier columns' span. */
const RANK_TOLERANCE = 1e-12;
/** A column is involved in a leverage if it has this share of the largest part in it. */
const INVOLVED_SHARE = 0.05;

export interface Leverage {
	/** From 0 to 1. At 1, a combination of the columns is zero in every other row. */
	readonly leverage: number;
	/** The same in the span of the leading columns. */
	readonly leading: number;
	/** Returns the columns of that combination. */
	involved(): number[];
}

/** @throws AlthingError `study.trial_unfinished` if spans with so many cells do not fit */
export function requireRoom(cells: number): void {
	if (cells > MAX_CELLS) throw unfinished("it would combine too many sums");
}

export class Span {
	/** The rows of an upper triangular matrix. */
	readonly #upper: Float64Array[];
	readonly #requireTime: () => void;

	/** @param requireTime is called often, and may throw */
	constructor(width: number, requireTime: () => void) {
		this.#requireTime = requireTime;
		this.#upper = Array.from({ length: width }, () => new Float64Array(width));
	}

	/** Rotates a row into R (Givens). */
	add(vector: Float64Array): void {
		this.#requireTime();
		const rest = vector.slice();
		for (let i = 0; i < rest.length; i++) {
			if (rest[i] === 0) continue;
			const row = this.#upper[i]!;
			// Rounding leaves remainders whose squares would underflow.
			const scale = Math.abs(row[i]!) + Math.abs(rest[i]!);
			const [kept, added] = [row[i]! / scale, rest[i]! / scale];
			const radius = Math.sqrt(kept * kept + added * added);
			const [cosine, sine] = [kept / radius, added / radius];
			for (let j = i; j < rest.length; j++) {
				const above = row[j]!;
				row[j] = cosine * above + sine * rest[j]!;
				rest[j] = cosine * rest[j]! - sine * above;
			}
		}
	}

	/**
	 * Returns the function from a row that was added to its leverage.
	 * @param leadingColumns the number of columns for {@link Leverage.leading}
	 * @param isCentered whether the first column is an intercept, which is then never involved
	 */
	leverages(leadingColumns: number, isCentered = false): (vector: Float64Array) => Leverage {
		const columns = this.#upper.map((_, j) => Float64Array.from(this.#upper, (row) => row[j]!));
		const basis = orthonormalBasis(columns, this.#requireTime);
		const lengths = columns.map((column) => lengthOf(column.subarray(Number(isCentered))));

		return (vector) => {
			this.#requireTime();
			const coordinates = basis.map(({ weights }) => dot(weights, vector));
			const sumUpTo = (end: number) =>
				coordinates.reduce((sum, one, k) => (basis[k]!.column < end ? sum + one * one : sum), 0);
			const involved = () => {
				const parts = lengths.map(
					(length, j) =>
						length * Math.abs(coordinates.reduce((sum, one, k) => sum + one * basis[k]!.weights[j]!, 0)),
				);
				const least = INVOLVED_SHARE * Math.max(...parts);
				return [...parts.keys()].filter((j) => parts[j]! > least);
			};
			return { leverage: sumUpTo(columns.length), leading: sumUpTo(leadingColumns), involved };
		};
	}
}

/** Gram and Schmidt's method, twice for accuracy. Each vector comes with the weights of the columns that add up to it. */
function orthonormalBasis(columns: readonly Float64Array[], requireTime: () => void) {
	const basis: { column: number; vector: Float64Array; weights: Float64Array }[] = [];
	for (const [column, own] of columns.entries()) {
		requireTime();
		let vector = own;
		let weights: Float64Array = own.map((_, j) => Number(j === column));
		for (const earlier of [...basis, ...basis]) {
			const share = dot(earlier.vector, vector);
			vector = vector.map((value, i) => value - share * earlier.vector[i]!);
			weights = weights.map((value, j) => value - share * earlier.weights[j]!);
		}

		const length = lengthOf(vector);
		if (length <= RANK_TOLERANCE * lengthOf(own)) continue;
		const scaled = (values: Float64Array) => values.map((value) => value / length);
		basis.push({ column, vector: scaled(vector), weights: scaled(weights) });
	}
	return basis;
}

/** NaN if it overflows, so that no comparison skips the vector. */
function lengthOf(vector: Float64Array): number {
	const length = Math.sqrt(dot(vector, vector));
	return Number.isFinite(length) ? length : Number.NaN;
}

function dot(one: Float64Array, other: Float64Array): number {
	let sum = 0;
	for (let i = 0; i < one.length; i++) sum += one[i]! * other[i]!;
	return sum;
}
