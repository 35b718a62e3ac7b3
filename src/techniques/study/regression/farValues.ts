/** Values so far outside their bounds that they dominate a sum. They are usually errors, or codes for a missing value. */
import type { Bounds } from "../formula/types.ts";

/** Whether a value lies outside the bounds by more than this many times their width. False for NaN. */
export function isBeyondBounds(value: number, [low, high]: Bounds, widths: number): boolean {
	const reach = widths * (high - low);
	return value < low - reach || value > high + reach;
}
