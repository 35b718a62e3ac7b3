/** Running sums of the numeric columns of a table. A cell that is not finite holds no number. */

/** Sums of some consecutive records. Each array has one entry for each column. */
export interface Sums {
	readonly sums: Float64Array;
	/** The number of cells that are not 0. */
	readonly terms: Float64Array;
}

export interface ColumnSums extends Sums {
	/** The number of cells with a number. */
	readonly counts: Float64Array;
	readonly least: Float64Array;
	readonly largest: Float64Array;
	/** The number of the first record that holds the largest value. */
	readonly largestAt: Float64Array;
}

export function noSums(width: number): ColumnSums {
	const filled = (value: number) => new Float64Array(width).fill(value);
	return {
		sums: filled(0),
		terms: filled(0),
		counts: filled(0),
		least: filled(Number.POSITIVE_INFINITY),
		largest: filled(Number.NEGATIVE_INFINITY),
		largestAt: filled(0),
	};
}

/**
 * Adds the rows from `from` up to but excluding `to`.
 * @param before the number of records before row 0
 */
export function addRows(
	own: ColumnSums,
	columns: readonly Float64Array[],
	from: number,
	to: number,
	before: number,
): void {
	for (let place = 0; place < columns.length; place++) {
		const column = columns[place]!;
		let sum = own.sums[place]!;
		let least = own.least[place]!;
		let largest = own.largest[place]!;
		let largestRow = -1;
		let terms = 0;
		let gaps = 0;
		for (let row = from; row < to; row++) {
			const value = column[row]!;
			if (!Number.isFinite(value)) {
				gaps++;
				continue;
			}
			sum += value;
			terms += +(value !== 0);
			if (value < least) least = value;
			if (value > largest) {
				largest = value;
				largestRow = row;
			}
		}
		own.sums[place] = sum;
		own.least[place] = least;
		own.largest[place] = largest;
		own.terms[place]! += terms;
		own.counts[place]! += to - from - gaps;
		if (largestRow >= 0) own.largestAt[place] = before + largestRow + 1;
	}
}

/** Adds the sums of later records, whose numbers start anew after `before` records. */
export function addSums(own: ColumnSums, later: ColumnSums, before: number): void {
	for (let place = 0; place < own.sums.length; place++) {
		own.sums[place]! += later.sums[place]!;
		own.terms[place]! += later.terms[place]!;
		own.counts[place]! += later.counts[place]!;
		own.least[place] = Math.min(own.least[place]!, later.least[place]!);
		if (later.largest[place]! <= own.largest[place]!) continue;
		own.largest[place] = later.largest[place]!;
		own.largestAt[place] = before + later.largestAt[place]!;
	}
}

/** Returns the sums without one row's values. The extremes stay. */
export function without(all: ColumnSums, values: Float64Array): ColumnSums {
	const less = (from: Float64Array, partOf: (value: number) => number) =>
		from.map((own, place) => (Number.isFinite(values[place]) ? own - partOf(values[place]!) : own));
	return {
		...all,
		sums: less(all.sums, (value) => value),
		terms: less(all.terms, (value) => Number(value !== 0)),
		counts: less(all.counts, () => 1),
	};
}
