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
	sizeOf,
	unpackUpper,
} from "../../../statistics/matrices.ts";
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

/** Returns the words of the longest sum for this many weightings. */
export function countLeverageWords(weightings: number): number {
	return 2 * packedLength(weightings + 1);
}

/** Returns whether the weightings, with the unweighted sums that every fit takes, single out a unit. */
export function* singlesOutUnit(pool: Pool, weightings: readonly RowWeighting[]): Steps<ExactSum, boolean> {
	const size = weightings.length + 1;
	let basis = identity(size);
	const readRows = (table: StudyTable, whitening: Float64Array) => {
		const columns = weightings.map(({ norm, values }) => values(table).map((value) => value / norm));
		const row = new Float64Array(size).fill(1 / Math.sqrt(pool.records));
		return (at: number) => {
			for (const [j, column] of columns.entries()) row[j + 1] = column[at]!;
			return multiplyVector(whitening, row);
		};
	};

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
		const lower = factorShifted(unpackUpper(total));
		if (lower === undefined) return true;
		basis = multiply(invertLower(lower), basis);
	}

	const local = (table: StudyTable) => {
		const [rowAt, { unitStarts }] = [readRows(table, basis), pool.frameOf(table)];
		let singled = 0;
		for (let unit = 0; unit + 1 < unitStarts.length; unit++) {
			let leverage = 0;
			for (let row = unitStarts[unit]!; row < unitStarts[unit + 1]!; row++) {
				const whitened = rowAt(row);
				leverage += dot(whitened, whitened);
			}
			if (leverage > MAX_LEVERAGE) singled++;
		}
		return Float64Array.of(singled);
	};
	const [singled] = yield { name: "high leverages", length: 1, span: "counts", local };
	return singled !== 0;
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
