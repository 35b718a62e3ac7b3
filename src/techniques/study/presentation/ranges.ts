/** What a reader may know of a count. */

import type { Range } from "../contract/printedCounts.ts";
import { countText } from "./numbers.ts";
import { HIDDEN } from "./smallCells.ts";

export function exactly(count: number): Range {
	return { low: count, high: count };
}

export function plus(one: Range, other: Range): Range {
	return { low: one.low + other.low, high: one.high + other.high };
}

export function minus(one: Range, other: Range): Range {
	return { low: one.low - other.high, high: one.high - other.low };
}

/** Returns the range that stands for a count if it differs by a small cell from one of the printed counts. */
export function rangeBeside(
	count: number,
	printed: readonly number[],
	smallestCell: number,
): Range | undefined {
	const near = printed.find((one) => Math.abs(one - count) < smallestCell);
	if (near === undefined || printed.includes(count)) return undefined;
	return (count < near ? minus : plus)(exactly(near), { low: 1, high: smallestCell - 1 });
}

/** Returns a whole number that says no more than the range does, or undefined if it has no end. */
export function findMiddle({ low, high }: Range): number | undefined {
	const ends = [low, high].filter(Number.isFinite);
	return ends.length === 0 ? undefined : Math.round((ends[0]! + ends.at(-1)!) / 2);
}

/** @param least what the count is known to reach anyway */
export function rangeText({ low, high }: Range, least = 0): string {
	if (low === high) return countText(low);
	if (!Number.isFinite(low)) return Number.isFinite(high) ? `<${countText(high + 1)}` : HIDDEN;
	const from = Math.max(least, low);
	return Number.isFinite(high) ? `${countText(from)}–${countText(high)}` : `>${countText(from - 1)}`;
}
