/** Cells of a 32-bit float column, such as Parquet's FLOAT or Postgres's real. */

/** All of these powers are exact in float64. */
const POWERS_OF_TEN = Array.from({ length: 23 }, (_, exponent) => Number(`1e${exponent}`));
/** Every decimal of 6 digits survives a float32, and 9 digits identify every float32. */
const MIN_DIGITS = 6;
const MAX_DIGITS = 9;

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

function roundToEven(value: number): number {
	const rounded = Math.round(value);
	return rounded - value === 0.5 && rounded % 2 !== 0 ? rounded - 1 : rounded;
}
