/**
 * Checks that no linear combination of several weighted sums is, in effect, one unit's values. The largest share that a
 * row can have of a combination's squared weights is its leverage in the matrix of all weights.
 */
import {
	addOuterProduct,
	cholesky,
	dot,
	identity,
	invertLower,
	multiply,
	multiplyVector,
	packedLength,
	sandwich,
	sizeOf,
	transpose,
	unpackUpper,
} from "#src/statistics/matrices.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { StudyTable } from "../contract/table.ts";
import { preciseSum } from "../regression/preciseSum.ts";
import type { Pool } from "../regression/valueGuards.ts";

/** The same threshold as in the local trial. */
const MAX_LEVERAGE = 0.98;
/**
 * A matrix of products has half the digits of its columns, so one pass would miss combinations that the sums can still
 * resolve. The second pass sees them (shifted Cholesky QR; Fukaya and others, 2020).
 */
const PASSES = 2;
const MIN_SHIFT = 1e-12;
export const LEVERAGE_SUMS = PASSES + 1;

export interface RowWeighting {
	/** An upper bound on the Euclidean norm of all participants' weights. */
	readonly norm: number;
	/** Returns one weight for each row of the table's frame. */
	values(table: StudyTable): Float64Array;
}

/** Weights near the given ones, of which no combination singles out a unit. */
export interface SafeWeights {
	/** The largest root mean square of a weighting's change, as a share of its mean. It is 0 if nothing changes. */
	readonly error: number;
	/** Takes and returns one array for each weighting, with one weight for each row. */
	replace(weights: readonly Float64Array[]): readonly Float64Array[];
}

/** Returns the words of the longest sum for this many weightings. */
export function countLeverageWords(weightings: number): number {
	return 2 * packedLength(weightings + 1);
}

/**
 * Orders the weightings so that each adds the most to those before it, starting with the constant weights that every fit
 * uses. It keeps them up to the first that would single out a unit, and replaces the others with their projections on
 * those. It returns undefined if the totals are unusable.
 */
export function* findSafeWeights(
	pool: Pool,
	weightings: readonly RowWeighting[],
): Steps<ExactSum, SafeWeights | undefined> {
	const size = weightings.length + 1;
	const norms = Float64Array.of(Math.sqrt(pool.records), ...weightings.map(({ norm }) => norm));
	const readRows = (table: StudyTable, whitening: Float64Array) => {
		const columns = weightings.map(({ values }) => values(table));
		return (row: number) => multiplyVector(whitening, scaleRow(columns, row, norms));
	};

	let [basis, inverse] = [identity(size), identity(size)];
	for (let pass = 0; pass < PASSES; pass++) {
		const [whitening, length] = [basis, packedLength(size)];
		const local = (table: StudyTable) => {
			const [rowAt, { rows }] = [readRows(table, whitening), pool.frameOf(table)];
			const products = new Float64Array(length);
			for (let row = 0; row < rows; row++) addOuterProduct(products, rowAt(row), 1);
			return products;
		};
		const { total } = yield* preciseSum(
			{ name: "products of slopes", length, span: 16, local },
			pool.organizations,
		);
		const order = pass === 0 ? choosePivots(unpackUpper(total)) : identity(size);
		const lower = factorShifted(sandwich(order, unpackUpper(total)));
		if (lower === undefined) return undefined;
		basis = multiply(invertLower(lower), multiply(order, basis));
		inverse = multiply(multiply(inverse, transpose(order)), lower);
	}

	const local = (table: StudyTable) =>
		countSingled(readRows(table, basis), pool.frameOf(table).unitStarts, size);
	const singled = yield { name: "high leverages", length: size, span: "counts", local };
	const kept = singled.findIndex((units) => units !== 0);
	return kept < 0 ? { error: 0, replace: (weights) => weights } : project(basis, inverse, kept, norms);
}

/** Returns a row of the constant and the weightings, each divided by its norm. */
function scaleRow(columns: readonly Float64Array[], row: number, norms: Float64Array): Float64Array {
	return norms.map((norm, j) => (j === 0 ? 1 : columns[j - 1]![row]!) / norm);
}

/** Counts, for each orthonormal coordinate, the units whose leverage passes the limit with it. */
function countSingled(
	rowAt: (row: number) => Float64Array,
	unitStarts: Uint32Array,
	size: number,
): Float64Array {
	const [singled, leverages] = [new Float64Array(size), new Float64Array(size)];
	for (let unit = 0; unit + 1 < unitStarts.length; unit++) {
		leverages.fill(0);
		for (let row = unitStarts[unit]!; row < unitStarts[unit + 1]!; row++) {
			const whitened = rowAt(row);
			let sum = 0;
			for (let j = 0; j < size; j++) {
				sum += whitened[j]! * whitened[j]!;
				leverages[j]! += sum;
			}
		}
		const first = leverages.findIndex((leverage) => leverage > MAX_LEVERAGE);
		if (first >= 0) singled[first]!++;
	}
	return singled;
}

/** @param basis maps a scaled row to its orthonormal coordinates, and `inverse` maps them back */
function project(basis: Float64Array, inverse: Float64Array, kept: number, norms: Float64Array): SafeWeights {
	const size = norms.length;
	const projection = multiply(inverse, basis.slice().fill(0, kept * size));
	const errors = Array.from({ length: size - 1 }, (_, at) => {
		const coordinates = inverse.subarray((at + 1) * size, (at + 2) * size);
		const dropped = coordinates.subarray(kept);
		return Math.sqrt(dot(dropped, dropped)) / Math.abs(coordinates[0]!);
	});
	return {
		error: Math.max(...errors),
		replace(weights) {
			const projected = weights.map(({ length }) => new Float64Array(length));
			for (let row = 0; row < weights[0]!.length; row++) {
				const scaled = multiplyVector(projection, scaleRow(weights, row, norms));
				for (const [j, own] of projected.entries()) own[row] = scaled[j + 1]! * norms[j + 1]!;
			}
			return projected;
		},
	};
}

/** Returns the permutation matrix of a Cholesky factorization that starts with the first column, and then pivots. */
function choosePivots(products: Float64Array): Float64Array {
	const size = sizeOf(products);
	const order = new Float64Array(size * size);
	const open = new Set(Array(size).keys());
	let rest = products;
	for (let place = 0; place < size; place++) {
		const own = rest;
		const readPivot = (j: number) => own[j * size + j]!;
		const next = place === 0 ? 0 : [...open].reduce((best, j) => (readPivot(j) > readPivot(best) ? j : best));
		open.delete(next);
		order[place * size + next] = 1;

		const row = own.subarray(next * size, (next + 1) * size);
		if (readPivot(next) > MIN_SHIFT)
			rest = own.map(
				(entry, at) => entry - (row[Math.floor(at / size)]! * row[at % size]!) / readPivot(next),
			);
	}
	return order;
}

/** Returns the Cholesky factor after adding a little to the diagonal, since weightings are often proportional. */
function factorShifted(products: Float64Array): Float64Array | undefined {
	const diagonal = identity(sizeOf(products));
	for (let shift = MIN_SHIFT; shift < 1e-6; shift *= 10) {
		const lower = cholesky(products.map((entry, at) => entry + shift * diagonal[at]!));
		if (lower !== undefined) return lower;
	}
	return undefined;
}
