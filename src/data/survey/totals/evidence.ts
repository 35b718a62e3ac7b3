/**
 * Weighs the evidence that a row is a total. The unit is the bit: n bits stand for a coincidence that an ordinary
 * record meets about once in 2^n tries. The weights are estimates, set by the false alarms on public tables.
 */

/** The evidence at which a row is reported. */
export const ENOUGH_BITS = 15;
/** For a row at the start or end of its file, where few rows are tried and most totals are. */
export const EDGE_BITS = 4;
/** For a row that lacks a value which most others have, as a total lacks a date or a listed category. */
export const GAP_BITS = 5;
/** No rounding makes a total differ from its sum by a larger share. */
export const MAX_ROUNDING = 0.01;

/** The relative error of a sum that was taken or stored in float32. */
const FLOAT_ERROR = 4e-7;
const MISMATCH_BITS = 1.5;

/**
 * Returns the evidence of a whole row, or minus infinity if no cell matches.
 * @param values the row's numbers, one for each column
 * @param bitsOf returns the evidence of one cell that is not 0, or undefined if it does not match
 */
export function rowBits(
	values: Float64Array,
	bitsOf: (value: number, place: number) => number | undefined,
): number {
	let bits = 0;
	let matches = 0;
	let mismatches = 0;
	for (let place = 0; place < values.length; place++) {
		const value = values[place]!;
		if (!Number.isFinite(value) || value === 0) continue;
		const found = bitsOf(value, place);
		if (found === undefined) mismatches++;
		else {
			matches++;
			bits += Math.max(0, found);
		}
	}
	if (matches === 0) return Number.NEGATIVE_INFINITY;

	// Among many columns, some match by chance.
	return bits - matches * Math.log2(1 + mismatches / matches) - MISMATCH_BITS * mismatches;
}

/**
 * Returns the evidence in the digits that a value shares with a sum, or undefined if rounding cannot explain their
 * difference.
 * @param terms the number of the sum's terms that are not 0
 */
export function digitBits(value: number, sum: number, terms: number): number | undefined {
	const size = Math.abs(value);
	const error = Math.abs(value - sum);
	if (!(error <= MAX_ROUNDING * size)) return undefined;

	const step = stepOf(value);
	const rounding = Math.min(1, step) * Math.sqrt(terms + 1);
	const isExact = error <= FLOAT_ERROR * size;
	if (!isExact && 2 * error > rounding) return undefined;
	// Repeated values are common.
	if (terms < 2) return 0;
	return Math.log2(size / Math.max(step, isExact ? FLOAT_ERROR * size : rounding));
}

/**
 * Like {@link digitBits}, and weighs that an ordinary value is rarely as large as many others together.
 * @param hasBothSigns whether the terms can cancel, so that their sum keeps returning to ordinary values
 */
export function sumBits(
	value: number,
	sum: number,
	terms: number,
	hasBothSigns: boolean,
): number | undefined {
	const bits = digitBits(value, sum, terms);
	if (bits === undefined || terms < 2) return bits;
	return bits + (hasBothSigns ? -1 : 2) * Math.log2(terms - 1);
}

/**
 * Returns the evidence that a value is a rounded mean, or undefined if it is not.
 * @param range the distance between the column's extremes
 */
export function meanBits(value: number, mean: number, range: number): number | undefined {
	const error = Math.abs(value - mean);
	if (!(error <= MAX_ROUNDING * range)) return undefined;

	const step = Math.max(stepOf(value), 2 * FLOAT_ERROR * Math.abs(value));
	if (2 * error > Math.min(step, Math.max(1, 2 * FLOAT_ERROR * Math.abs(value)))) return undefined;
	// A skewed column has most of its values near the mean.
	return Math.log2(Math.min(range / 4, Math.abs(value)) / step);
}

/** Returns the unit of a value's last digit, among its first seven: 100 for 65400, and 0.01 for 3.25. */
function stepOf(value: number): number {
	const [digits = "", exponent] = Math.abs(value).toExponential(6).split("e");
	return 10 ** (Number(exponent) - (digits.replace(/0+$/, "").length - 2));
}
