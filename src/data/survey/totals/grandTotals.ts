/** Finds the rows that sum up a whole table, once all of it has been read. */
import { type ColumnSums, without } from "./columnSums.ts";
import { digitBits, EDGE_BITS, ENOUGH_BITS, GAP_BITS, meanBits, rowBits, sumBits } from "./evidence.ts";

/** A table with a total and subtotals holds its sum this many times at most, as a CUBE of two columns does. */
const MAX_COPIES = 4;
/** For trying every row, and every number of copies. */
const SEARCH_BITS = 3;

export interface KeptRow {
	/** The number of its record, from 1. */
	readonly record: number;
	/** One entry for each numeric column. */
	readonly values: Float64Array;
	/** Whether it lacks a value that most other rows have. */
	readonly hasGap: boolean;
}

/**
 * Returns the records among a table's last rows that hold the sums or means of the rows above. Other statistics may
 * stand beside them.
 */
export function totalsAtEnd(all: ColumnSums, last: readonly KeptRow[]): number[] {
	const found: number[] = [];
	let above = all;
	for (let start = last.length - 1; start >= 0; start--) {
		above = without(above, last[start]!.values);
		const triesBits = 2 * Math.log2(last.length - start);
		for (const row of last.slice(start))
			if (edgeBits(row, above) - triesBits >= ENOUGH_BITS) found.push(row.record);
	}
	return found;
}

/** Whether a table's first row holds the sums or means of the rows below. */
export function isTotalOnTop(all: ColumnSums, first: KeptRow): boolean {
	return edgeBits(first, without(all, first.values)) >= ENOUGH_BITS;
}

function edgeBits({ values, hasGap }: KeptRow, { sums, terms, counts, least, largest }: ColumnSums): number {
	const bits = rowBits(values, (value, place) => {
		const [sum, count] = [sums[place]!, counts[place]!];
		const asSum =
			least[place]! < 0 && largest[place]! > 0
				? digitBits(value, sum, terms[place]!)
				: sumBits(value, sum, terms[place]!, false);
		// The middle one of three evenly spaced values is their mean.
		return asSum ?? (count < 3 ? undefined : meanBits(value, sum / count, largest[place]! - least[place]!));
	});
	return bits + EDGE_BITS + (hasGap ? GAP_BITS : 0);
}

/**
 * Returns the records that hold a grand total in any position. Without negative numbers it is its column's largest
 * value, and the column adds up to a multiple of it.
 */
export function totalsAnywhere({ sums, terms, largest, largestAt }: ColumnSums): number[] {
	const isTotal = (record: number, copies: number) =>
		rowBits(largest, (value, place) =>
			largestAt[place] === record
				? digitBits(value, sums[place]! / copies, terms[place]! / copies)
				: undefined,
		) >=
		ENOUGH_BITS + SEARCH_BITS;
	const copies = Array.from({ length: MAX_COPIES - 1 }, (_, i) => i + 2);
	return [...new Set(largestAt)].filter((record) => copies.some((count) => isTotal(record, count)));
}
