/** Cells of a 32-bit float column, such as Parquet's FLOAT or Postgres's real. */
import type { Floats } from "#src/data/dataset.ts";

/** All of these powers are exact in float64. */
const POWERS_OF_TEN = Array.from({ length: 23 }, (_, exponent) => Number(`1e${exponent}`));
/** Every decimal of 6 digits survives a float32, and 9 digits identify every float32. */
const MIN_DIGITS = 6;
const MAX_DIGITS = 9;
/** Adding and subtracting this rounds a smaller number to an integer, with ties to even. */
const ROUNDER = 1.5 * 2 ** 52;

/**
 * Widens a float32 to the shortest decimal that rounds to it, which is what a CSV export of the column holds: 0.1, not
 * 0.10000000149. Conditions, bounds and histogram edges then treat both alike. `Math.fround` restores the cell.
 */
export function shortestDecimal(cell: number): number {
	const size = Math.abs(cell);
	if (!Number.isFinite(cell) || (size < 2 ** 24 && Number.isInteger(cell))) return cell;
	const exponent = Math.floor(Math.log10(size));
	for (let digits = MIN_DIGITS; digits <= MAX_DIGITS; digits++) {
		const power = POWERS_OF_TEN[digits - 1 - exponent];
		const decimal =
			power === undefined ? Number(cell.toPrecision(digits)) : roundToEven(cell * power) / power;
		if (Math.fround(decimal) === cell) return decimal;
	}
	return cell;
}

/**
 * Applies {@link shortestDecimal} to the cells in [from, to), in place. Common sizes need no logarithm and no call, which
 * would be most of the time of a pass over such columns.
 */
export function widenCells(cells: Floats, from: number, to: number): void {
	for (let row = from; row < to; row++) {
		const cell = cells[row]!;
		const size = Math.abs(cell);
		if (!(size >= 1e-6 && size < 1e6)) {
			if (size > 0) cells[row] = shortestDecimal(cell);
			continue;
		}
		// Scales the cell to MIN_DIGITS digits. These products of a float32 are exact.
		let power = 1;
		while (size * power < 1e5) power *= 10;
		for (let digits = MIN_DIGITS; digits <= MAX_DIGITS; digits++, power *= 10) {
			const decimal = roundToEven(cell * power) / power;
			if (Math.fround(decimal) !== cell) continue;
			cells[row] = decimal;
			break;
		}
	}
}

function roundToEven(value: number): number {
	return value + ROUNDER - ROUNDER;
}
