/** Converts numbers from a file's unit to the schema's. */
import type { ColumnMapping } from "./keys.ts";

/** All of these powers are exact in float64. */
const POWERS_OF_TEN = Array.from({ length: 23 }, (_, exponent) => Number(`1e${exponent}`));
/** Few enough digits that the rounding errors of one product and one sum never reach the last. */
const DIGITS = 14;

export function changesUnit({ factor = 1, offset = 0 }: ColumnMapping): boolean {
	return factor !== 1 || offset !== 0;
}

/**
 * Returns `value * factor + offset`, rounded to 14 digits of the larger term if that is between 1e-9 and 1e14. 1.15 m
 * is then 115 cm and not 114.99999999999999, so conditions and bin edges treat it like another file's 115.
 */
export function inSchemaUnit(value: number, { factor = 1, offset = 0 }: ColumnMapping): number {
	const product = value * factor;
	const size = Math.max(Math.abs(product), Math.abs(offset));
	const power = POWERS_OF_TEN[DIGITS - 1 - Math.floor(Math.log10(size))];
	// Adding 0 turns -0 into 0.
	return (power === undefined ? product + offset : Math.round((product + offset) * power) / power) + 0;
}
