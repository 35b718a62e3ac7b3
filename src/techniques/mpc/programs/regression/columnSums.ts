/** The centered sums of squares and products over all records, from which exact correlations and regressions follow. */
import { type Bits, isAtLeast } from "../../arithmetic/comparison.ts";
import { meansOf } from "../../arithmetic/division.ts";
import { Numbers } from "../../arithmetic/numbers.ts";
import { upperPairs } from "../../arithmetic/semidefinite.ts";
import type { StageCircuit } from "../../stageCircuit.ts";
import { JOINED_BITS } from "../common/localMoments.ts";
import { capOf, type GroupLimits, guardedCounts } from "../common/recordGroups.ts";
import { type ValidatedMoments, validatedMoments } from "../common/validatedMoments.ts";
import { joinedMoments } from "./joinedColumns.ts";

const MEAN_BITS = 22;
/** A mean is off by 8 units at most, and a variance around it by the square of that. */
const VARIANCE_ERROR_BITS = 2 * (MEAN_BITS - 3);
/** A column counts as constant unless its sum of squares is this many times its error. */
export const MIN_RESOLVED = 4;

export interface ColumnSums {
	readonly records: Numbers;
	readonly enough: Bits;
	/** One sum per column. */
	readonly sums: Numbers;
	/**
	 * Sums of products around the means, ordered as `upperPairs`. Those on the diagonal include the padding, so the matrix
	 * is positive definite for all inputs that pass validation.
	 */
	readonly scatter: Numbers;
	/** One public number. */
	readonly padding: Numbers;
	/** A single number that bounds what padding and rounding add to a sum of squares. */
	readonly error: Numbers;
}

/** Rounds: those of a quotient, plus 4. */
export function sumColumns(circuit: StageCircuit, columns: number, limits: GroupLimits): ColumnSums {
	if (circuit.joinedRecords !== undefined) {
		const moments = joinedMoments(circuit, columns, circuit.joinedRecords, limits.minimumRecords);
		// Rounding each value adds a twelfth of a squared step to a variance.
		return centered(moments, moments.enough, 2 * JOINED_BITS + 3);
	}
	const moments = validatedMoments(circuit, columns, capOf(limits));
	const enough = isAtLeast(guardedCounts(circuit, moments.records, limits), [BigInt(limits.minimumRecords)]);
	return centered(moments, enough, VARIANCE_ERROR_BITS);
}

/**
 * For any m, the sum of (x - m)(x - m)' is P - m s' - (s - n m) m'. This is a congruence of the validated matrix, so it
 * stays positive semidefinite however the means were rounded.
 * @param errorBits a variance is off by 2^-errorBits at most, apart from the padding
 */
function centered(moments: ValidatedMoments, enough: Bits, errorBits: number): ColumnSums {
	const { records, sums, products, tolerance } = moments;
	const { circuit, length: columns } = sums;
	const pairs = upperPairs(columns);
	const side = (numbers: Numbers, which: 0 | 1) => numbers.at(pairs.map((pair) => pair[which]));
	const exactly = (a: Numbers, b: Numbers) => a.times(b, a.fraction + b.fraction);
	const means = meansOf(sums, records, MEAN_BITS);
	const rests = sums.minus(exactly(means, records));
	const most = 1.5 * Number(records.range.largest);
	const scatter = products
		.minus(exactly(side(means, 0), side(sums, 1)))
		.minus(exactly(side(rests, 0), side(means, 1)))
		.within(-most, most)
		.shortened(products.fraction);
	// The congruence maps a unit vector v to (-m v, v), whose squared length is below 2 columns + 2. The last rounding
	// changes each entry by less than one unit.
	const units = Math.ceil(tolerance * (2 * columns + 2)) + columns + 1;
	const inUnits = (values: number[]) => Numbers.constant(circuit, values).asFraction(products.fraction);
	const padding = inUnits([units]);
	return {
		records,
		enough,
		sums,
		scatter: scatter.plus(inUnits(pairs.map(([i, j]) => (i === j ? units : 0)))),
		padding,
		error: records.asFraction(errorBits).plus(padding),
	};
}

/** The pairs of different columns. */
export function pairsOf(count: number): readonly (readonly [number, number])[] {
	return upperPairs(count).filter(([i, j]) => i < j);
}
