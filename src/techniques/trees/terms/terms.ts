/** The terms of an explainable model while it is trained. */

import { sumOfSquares } from "#src/statistics/sumOf.ts";
import { cellShares, coarseAxis, wholeAxis } from "../bins/axes.ts";
import type { Table } from "../job/table.ts";
import type { ColumnBins, Term } from "../model/treeModel.ts";
import type { MovingTerm, TreeState } from "../state/treeState.ts";

/** The number of cells along each column of a pair, excluding the cell for the rest. */
export const PAIR_CELLS = 16;

/**
 * Returns a term whose scores are all zero.
 * @param columns none for the intercept, one, or a pair
 */
export function flatTerm(
	{ outputs }: Table,
	bins: readonly ColumnBins[],
	columns: readonly number[],
): MovingTerm {
	const axes = columns.map((column) =>
		columns.length === 1 ? wholeAxis(column, bins[column]!) : coarseAxis(column, bins[column]!, PAIR_CELLS),
	);
	const length = axes.reduce((product, { cells }) => product * cells, outputs);
	return { axes, scores: new Float64Array(length), velocity: new Float64Array(length) };
}

/**
 * Returns the terms: the intercept, one per column, then the pairs. They start flat once the bins are known.
 */
export function termsOf(table: Table, { terms, bins }: TreeState): readonly MovingTerm[] {
	if (terms.length > 0) return terms;
	return [[], ...bins.map((_, column) => [column]), ...table.namedPairs].map((columns) =>
		flatTerm(table, bins, columns),
	);
}

/** Root mean square of what a term adds to the scores of a record. */
export function strengthOf({ axes, scores }: Term, bins: readonly ColumnBins[]): number {
	const shares = axes
		.map((axis) => cellShares(axis, bins))
		.reduce((joint, own) => joint.flatMap((first) => own.map((second) => first * second)), [1]);
	const outputs = scores.length / shares.length;
	const squareAt = (cell: number) => sumOfSquares(scores.subarray(cell * outputs, (cell + 1) * outputs));
	return Math.sqrt(shares.reduce((sum, share, cell) => sum + share * squareAt(cell), 0));
}
