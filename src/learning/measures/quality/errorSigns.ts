/** Reads the exact histogram of the signs of a regression's errors: their skew, and their sum. */
import { clamp } from "#src/statistics/clamp.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { dot } from "../arithmetic.ts";
import { Z_95 } from "../shares.ts";
import { SIZE_KNOTS } from "./knots.ts";
import type { NoisySums } from "./scoreHistogram.ts";
import type { SizeSum, SizeSums } from "./sizeSums.ts";

/** Errors are skewed if one sign leads by this share of the records, within this many knots of the highest. */
const SKEW = { share: 0.2, knots: 9 };
/** The mean sign of the tail is read from this many knots, and may differ from theirs by this much. */
const [SIGN_KNOTS, SIGN_DRIFT] = [2, 0.3];

/**
 * Returns the likely sign of the errors' tail, which is the opposite of the usual error's.
 * @returns 0 if that is unclear, and undefined if the signs are clearly balanced
 */
export function findSkew({ sums }: NoisySums, highestKnot: number, records: number): number | undefined {
	const signed = sums.slice(Math.max(0, highestKnot - SKEW.knots), highestKnot + 1);
	const [lead, deviation] = [sumOf(signed), Math.sqrt(records)];
	if (Math.abs(lead) + deviation <= SKEW.share * records) return undefined;
	return Math.abs(lead) > Z_95 * deviation ? -Math.sign(lead) : 0;
}

/**
 * Returns the sum of the errors with their signs. The tail that the test set may lack is that of the
 * sizes, times its mean sign. That is the sign of the largest measured errors, unless the errors are skewed.
 * @param skew from {@link findSkew}
 */
export function estimateSignedSum(
	sizes: NoisySums,
	signs: NoisySums,
	{ first, lastKnot }: SizeSums,
	skew: number | undefined,
): SizeSum {
	const countLargest = ({ sums }: NoisySums) =>
		sumOf(sums.slice(lastKnot, Math.min(SIZE_KNOTS.length, lastKnot + SIGN_KNOTS)));
	const largest = Math.max(1, countLargest(sizes));
	const sign = skew ?? clamp(countLargest(signs) / largest, -1, 1);
	const reach = SIGN_DRIFT + (Z_95 * Math.sqrt(largest)) / largest;
	const ends = skew === undefined ? [Math.max(-1, sign - reach), Math.min(1, sign + reach)] : [-1, 1];
	return {
		...first,
		value: dot(SIZE_KNOTS, signs.sums),
		tailBelow: Math.max(0, -ends[0]!) * first.tailAbove,
		tailAbove: Math.max(0, ends[1]!) * first.tailAbove,
	};
}
