/** Rounds values whose last digits would give a small count away. Decimal steps go through text, which is the same on every processor. */
import { exp, log } from "#src/statistics/elementary.ts";
import { invertLower } from "#src/statistics/matrices.ts";

/** Returns the power of ten of a significant digit, which counts from 1. The third digit of 13.27 has the place −1. */
export function placeOfDigit(value: number, digit: number): number {
	return Number(value.toExponential().split("e")[1]) + 1 - digit;
}

/** Returns the nearest multiple of 10 to the power of `place`. */
export function roundedAt(value: number, place: number): number {
	const multiple = Math.round(value / Number(`1e${place}`));
	return Number.isSafeInteger(multiple) ? Number(`${multiple}e${place}`) : value;
}

/** Rounds the end of a range to a few significant digits, so that the range only widens. */
export function roundOutward(value: number, direction: 1 | -1, digits: number): number {
	const place = placeOfDigit(value, digits);
	const nearest = roundedAt(value, place);
	return direction * (nearest - value) >= 0
		? nearest
		: roundedAt(nearest + direction * Number(`1e${place}`), place);
}

/** Returns the least step of 1, 2 or 5 times a power of ten that is at least `least`. */
function chooseStep(least: number): { multiple: number; place: number } {
	const place = placeOfDigit(least, 1);
	return { multiple: [1, 2, 5].find((one) => Number(`${one}e${place}`) >= least) ?? 10, place };
}

/**
 * Rounds a summary in steps of at least twice what one typical record moves it by.
 * @param shift that amount, such as the standard deviation over the count for a mean
 * @param finest the place at which it is rounded anyway
 */
export function roundBeyondOne(value: number, shift: number, finest?: number): number {
	if (finest !== undefined && !(2 * shift > Number(`1e${finest}`))) return roundedAt(value, finest);
	if (!(shift > 0 && Number.isFinite(shift + value))) return value;
	const { multiple, place } = chooseStep(2 * shift);
	return Number(`${multiple * Math.round(value / Number(`${multiple}e${place}`))}e${place}`);
}

/** Rounds the field `key` if it is a test's. F and chi-square are squares, so a unit moves them in proportion to their root. */
export function roundTest(key: string, value: number, units: number): number {
	// A p-value of 1 would read as exact.
	if (key === "pValue") return Math.min(0.9, roundedAt(value, placeOfDigit(value, 1)));
	if (key !== "statistic") return value;
	return roundBeyondOne(value, Math.sqrt(Math.max(1, Math.abs(value)) / units));
}

export function roundTo(value: number, step: number): number {
	return step * Math.round(value / step);
}

/**
 * Rounds the Cholesky factor of a covariance. Each row is first restated in the rounded rows above it, so the variance of
 * every contrast changes by a similarly small share, however collinear the terms are.
 */
export function roundFactor(lower: Float64Array, chooseRowStep: (row: number) => number): Float64Array {
	const [size, whitening] = [Math.sqrt(lower.length), invertLower(lower)];
	const rounded = new Float64Array(lower.length);
	for (let row = 0; row < size; row++) {
		const [residual, step] = [lower[row * size + row]!, chooseRowStep(row)];
		const pivot = exp(roundTo(log(residual), step));
		for (let column = 0; column < row; column++) {
			let slope = 0;
			for (let at = column; at < row; at++)
				slope -= whitening[row * size + at]! * rounded[at * size + column]!;
			rounded[row * size + column] = roundTo(slope * residual, step * pivot);
		}
		rounded[row * size + row] = pivot;
	}
	return rounded;
}
