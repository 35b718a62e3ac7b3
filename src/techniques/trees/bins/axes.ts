/** Ways to group the bins of a column into cells. */
import type { Axis, ColumnBins } from "../model/treeModel.ts";
import { evenEdges } from "./distribution.ts";

/** Every bin a cell. */
export function wholeAxis(column: number, { shares }: ColumnBins): Axis {
	return { column, cells: shares.length, cellOf: shares.map((_, bin) => bin) };
}

/**
 * Builds an ordered column's axis: cells between the chosen edges, and a last cell for missing values.
 * @param cuts distinct edge indices
 */
export function cutAxis(column: number, { shares }: ColumnBins, cuts: readonly number[]): Axis {
	const ends = new Set([...cuts, shares.length - 2]);
	let cell = 0;
	return { column, cells: cuts.length + 2, cellOf: shares.map((_, bin) => (ends.has(bin) ? cell++ : cell)) };
}

/**
 * Builds an axis of at most `most` cells, with roughly equal shares or for the most frequent categories, plus
 * one cell for the rest.
 */
export function coarseAxis(column: number, bins: ColumnBins, most: number): Axis {
	const { kind, shares } = bins;
	if (shares.length <= most + 1) return wholeAxis(column, bins);
	if (kind === "ordered") return cutAxis(column, bins, evenEdges(shares.slice(0, -1), most));
	const frequent = largest(shares.slice(0, -1), most);
	return {
		column,
		cells: most + 1,
		cellOf: shares.map((_, bin) => (frequent.includes(bin) ? frequent.indexOf(bin) : most)),
	};
}

/** Returns the share of the training records in each cell. */
export function cellShares({ column, cells, cellOf }: Axis, bins: readonly ColumnBins[]): number[] {
	const sums = new Array<number>(cells).fill(0);
	for (const [bin, share] of bins[column]!.shares.entries()) sums[cellOf[bin]!]! += share;
	return sums;
}

/** Returns the indices of the `count` largest values, in ascending order. */
export function largest(values: readonly number[], count: number): number[] {
	return [...values.keys()]
		.sort((a, b) => values[b]! - values[a]!)
		.slice(0, count)
		.sort((a, b) => a - b);
}
