/**
 * The design matrix of a logistic regression, standardized under MPC. Fixed-point numbers then have the same precision
 * whatever the offset and spread of a column, and however many rows are padding.
 */
import { meansOf } from "../../arithmetic/division.ts";
import { MATRIX_BITS } from "../../arithmetic/linearSystem.ts";
import { sumsOfSquares, transposed } from "../../arithmetic/matrices.ts";
import { Numbers } from "../../arithmetic/numbers.ts";
import { scaled } from "../../arithmetic/scale.ts";
import { FINE_BITS, type FineRows } from "./logisticRows.ts";

/** Every column counts as having a root mean square of 2^2 steps at least, which bounds its factor. */
const MIN_SPREAD_BITS = 2;
/** An upper bound on a factor times the square root of the number of rows. */
export const MAX_FACTOR = 2 ** (FINE_BITS - MIN_SPREAD_BITS);

export interface Design {
	/** width x rows. Column j is (feature j - means[j]) factors[j], and no longer than 1. */
	readonly byColumns: Numbers;
	/** 0 for the intercept, which is the last column. */
	readonly means: Numbers;
	/** Powers of two. */
	readonly factors: Numbers;
	/** The second derivatives of the penalty, in these units: at most 1/4 each. */
	readonly penalty: Numbers;
	/** 2^rootBits is at least the root of the number of rows. */
	readonly rootBits: number;
}

/**
 * Rounds: about 25.
 * @param l2 penalty on the coefficients of the features in [-1, 1], per record. A penalized fit is well conditioned, and
 *   its columns are not centered, which keeps the penalty diagonal
 */
export function standardized({ features, exists }: FineRows, l2: number): Design {
	const { circuit, length: rows } = exists;
	const width = features.length / rows;
	const rootBits = Math.ceil(Math.log2(rows) / 2);
	const records = exists.sum();
	const raw = transposed(features, width);
	const zeros = (length: number) => Numbers.constant(circuit, new Array(length).fill(0), FINE_BITS);
	const means = l2 > 0 ? zeros(width) : Numbers.join([featureMeans(raw, exists), zeros(1)]);
	const centered =
		l2 > 0 ? raw : raw.minus(means.matrixTimes(exists, { rows: width, inner: 1, columns: rows }));
	const penalty = records.timesPublic(l2, 2 * FINE_BITS);
	const squares = sumsOfSquares(centered, width)
		.plus(penalty.scaled(4n))
		.plus(4 ** (rootBits + MIN_SPREAD_BITS - FINE_BITS));
	const positive = squares.within(0, Number(squares.range.largest));
	const { largestExponent, powerOfTwo } = scaled(positive.asFraction(0), 0);
	const powers = powerOfTwo((exponent) => largestExponent - exponent);
	return {
		byColumns: centered.asFraction(largestExponent).times(powers.repeated(rows), largestExponent, 1),
		means,
		factors: powers.asFraction(largestExponent - FINE_BITS).within(0, MAX_FACTOR / 2 ** rootBits),
		penalty: penalty.asFraction(2 * largestExponent).times(powers.times(powers), MATRIX_BITS, 0.25),
		rootBits,
	};
}

/** Only rows that are marked as records count, so a mean is in [-1, 1] whatever the other rows hold. */
function featureMeans(byColumns: Numbers, exists: Numbers): Numbers {
	const shape = { rows: byColumns.length / exists.length, inner: exists.length, columns: 1 };
	return meansOf(byColumns.matrixTimes(exists, shape).slice(0, shape.rows - 1), exists.sum(), FINE_BITS);
}
