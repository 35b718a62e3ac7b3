/**
 * The linear span of a matrix's columns, built row by row. It keeps the R of a QR decomposition, because a matrix of
 * products would lose a difference of less than 1e-8 between two columns.
 */
import { dot } from "#src/statistics/matrices.ts";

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

export class Span {
	/** The rows of an upper triangular matrix. */
	readonly #upper: Float64Array[];
	readonly #requireTime: () => void;

	/** @param requireTime is called often, and may throw */
	constructor(width: number, requireTime: () => void) {
		this.#requireTime = requireTime;
		this.#upper = Array.from({ length: width }, () => new Float64Array(width));
	}

	/** Rotates a row into R (Givens), and overwrites it. */
	add(rest: Float64Array): void {
		this.#requireTime();
		for (let i = 0; i < rest.length; i++) {
			if (rest[i] === 0) continue;
			const row = this.#upper[i]!;
			// Rounding leaves remainders whose squares would underflow.
			const scale = Math.abs(row[i]!) + Math.abs(rest[i]!);
			const kept = row[i]! / scale;
			const added = rest[i]! / scale;
			const radius = Math.sqrt(kept * kept + added * added);
			const cosine = kept / radius;
			const sine = added / radius;
			for (let j = i; j < rest.length; j++) {
				const above = row[j]!;
				row[j] = cosine * above + sine * rest[j]!;
				rest[j] = cosine * rest[j]! - sine * above;
			}
		}
	}

	/**
	 * Returns the function from a row that was added to its leverage, which is valid until the next call. The first
	 * column must be an intercept, and is never involved.
	 * @param leadingColumns the number of columns for {@link Leverage.leading}
	 */
	leverages(leadingColumns: number): (vector: Float64Array) => Leverage {
		const columns = this.#upper.map((_, j) => Float64Array.from(this.#upper, (row) => row[j]!));
		const basis = orthonormalBasis(columns, this.#requireTime);
		const lengths = columns.map((column) => lengthOf(column.subarray(1)));

		const coordinates = new Float64Array(basis.length);
		const involved = () => {
			const parts = lengths.map(
				(length, j) =>
					length * Math.abs(coordinates.reduce((sum, one, k) => sum + one * basis[k]!.weights[j]!, 0)),
			);
			const least = INVOLVED_SHARE * Math.max(...parts);
			return [...parts.keys()].filter((j) => parts[j]! > least);
		};

		return (vector) => {
			this.#requireTime();
			let leverage = 0;
			let leading = 0;
			for (let k = 0; k < basis.length; k++) {
				const { weights, column } = basis[k]!;
				coordinates[k] = dot(weights, vector, column + 1);
				leverage += coordinates[k]! * coordinates[k]!;
				if (column < leadingColumns) leading = leverage;
			}
			return { leverage, leading, involved };
		};
	}
}

/** Gram and Schmidt's method, twice for accuracy. Each vector comes with the weights of the columns that add up to it. */
function orthonormalBasis(columns: readonly Float64Array[], requireTime: () => void) {
	const basis: { column: number; vector: Float64Array; weights: Float64Array }[] = [];
	for (const [column, own] of columns.entries()) {
		requireTime();
		const vector = own.slice();
		const weights = own.map((_, j) => Number(j === column));
		for (const earlier of [...basis, ...basis]) {
			const share = dot(earlier.vector, vector, earlier.column + 1);
			for (let i = 0; i <= earlier.column; i++) {
				vector[i]! -= share * earlier.vector[i]!;
				weights[i]! -= share * earlier.weights[i]!;
			}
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
