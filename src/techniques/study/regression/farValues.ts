/** Values so far outside their bounds that they dominate a sum. They are usually errors, or codes for a missing value. */
import type { Bounds } from "../formula/types.ts";

/** Whether a value lies outside the bounds by more than this many times their width. False for NaN. */
export function isBeyondBounds(value: number, [low, high]: Bounds, widths: number): boolean {
	const reach = widths * (high - low);
	return value < low - reach || value > high + reach;
}

/** Says why a column or term cannot be summed, and what to do. */
export function describeFarValues(name: string, smallestCell: number): string {
	return `"${name}" is far outside its bounds for fewer than ${smallestCell} records or persons, so the sums would reveal their values. If those are codes for a missing value, such as 99999, list them under \`missingValues\`. Otherwise correct them, or exclude their records with \`where\`.`;
}
