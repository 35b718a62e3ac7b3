/**
 * The contribution of each column and pair to a model's score. It is computed from the released model, so it
 * costs no privacy. For explainable boosting, the baseline and the effects add up to the score exactly. For
 * trees, effects are averages.
 */

import { sumOf } from "#src/statistics/sumOf.ts";
import { type Axis, type ColumnBins, cellOf, type Term, type TreeModel } from "../model/treeModel.ts";
import { partialDependence } from "./partialDependence.ts";

/** The bins of one column that an effect treats alike. Missing values have the last cell to themselves. */
export interface Cell {
	/** Ascending. */
	readonly bins: readonly number[];
	/** The estimated share of the training records. */
	readonly share: number;
}

export interface EffectAxis {
	readonly column: number;
	readonly cells: readonly Cell[];
}

export interface Effect {
	/** Either one axis, with a cell for each bin, or two axes. */
	readonly axes: readonly EffectAxis[];
	/** For each output, a row-major [first axis cells, second axis cells] matrix with mean zero. */
	readonly scores: readonly (readonly number[])[];
	/** The mean absolute score of each output. The two columns of a pair are treated as independent. */
	readonly importances: readonly number[];
	/** Their mean. */
	readonly importance: number;
	/** For trees, the column's share of the total split gain, which includes interactions. */
	readonly gainShare?: number;
	/** Present if the importances include interactions. It is the importance of `scores` alone. */
	readonly mainImportance?: number;
}

export interface Explanation {
	/** The mean score, by output. Empty for a network. */
	readonly baseline: readonly number[];
	/** The effects in descending order of importance. Columns that the model does not use have none. */
	readonly effects: readonly Effect[];
}

export function explain(model: TreeModel): Explanation {
	const { effects, mean } = model.kind === "boosted_trees" ? ofTrees(model) : ofTerms(model);
	return {
		baseline: model.intercept.map((value, k) => value + mean[k]!),
		effects: effects.sort((a, b) => b.importance - a.importance),
	};
}

function ofTrees(model: TreeModel): { effects: Effect[]; mean: readonly number[] } {
	const { mean, curves, gains } = partialDependence(model);
	const allGains = sumOf(gains);
	const effects = curves.flatMap((curve, column) => {
		if (gains[column] === 0) return [];
		const axis = axisOf(column, model.bins[column]!, String);
		const scores = mean.map((_, k) => axis.cells.map((_, bin) => curve[bin * mean.length + k]!));
		return [{ ...centred([axis], scores).effect, gainShare: gains[column]! / allGains }];
	});
	return { effects, mean };
}

function ofTerms(model: TreeModel): { effects: Effect[]; mean: readonly number[] } {
	const used = model.terms.filter(({ scores }) => scores.some((score) => score !== 0));
	const columnsIn = ({ axes }: Term) => axes.map(({ column }) => column).sort((a, b) => a - b);
	const alike = Map.groupBy(used, (term) => columnsIn(term).join());
	const parts = [...alike.values()].map((terms) => summed(terms, model));
	return {
		effects: parts.map(({ effect }) => effect),
		mean: model.intercept.map((_, k) => sumOf(parts.map(({ mean }) => mean[k]!))),
	};
}

/** Sums terms over the same columns, on a grid that is fine enough for all of them. */
function summed(terms: readonly Term[], { bins, intercept }: TreeModel): ReturnType<typeof centred> {
	const isPair = terms[0]!.axes.length > 1;
	const axes = terms[0]!.axes.map(({ column }) => {
		const cuts: Axis[] = terms.flatMap((term) => term.axes.filter((axis) => axis.column === column));
		return axisOf(
			column,
			bins[column]!,
			isPair ? (bin) => cuts.map((cut) => cut.cellOf[bin]).join() : String,
		);
	});
	const record = new Uint16Array(bins.length);
	const scores = intercept.map((_, k) =>
		gridOf(axes).map((cells) => {
			for (const [i, cell] of cells.entries()) record[axes[i]!.column] = cell.bins[0]!;
			return sumOf(terms.map((term) => term.scores[cellOf(term.axes, record, 0) * intercept.length + k]!));
		}),
	);
	return centred(axes, scores);
}

/** @param keyOf returns the same key for all bins of one cell */
export function axisOf(
	column: number,
	{ shares }: Pick<ColumnBins, "shares">,
	keyOf: (bin: number) => string,
): EffectAxis {
	const groups = Map.groupBy(shares.keys(), (bin) => (bin === shares.length - 1 ? undefined : keyOf(bin)));
	const cells = [...groups.values()].map((bins) => ({ bins, share: sumOf(bins.map((bin) => shares[bin]!)) }));
	return { column, cells };
}

/** Every choice of one cell from each axis, in the order of an effect's scores. */
export function gridOf(axes: readonly EffectAxis[]): Cell[][] {
	return axes.reduce<Cell[][]>(
		(grid, { cells }) => grid.flatMap((before) => cells.map((cell) => [...before, cell])),
		[[]],
	);
}

/** Returns an effect with mean zero, and the mean that it had. @param raw the scores of each output, by cell */
export function centred(
	axes: readonly EffectAxis[],
	raw: readonly number[][],
): { effect: Effect; mean: number[] } {
	const shares = gridOf(axes).map((cells) => cells.reduce((product, { share }) => product * share, 1));
	const meanOf = (values: readonly number[]) => sumOf(values.map((value, i) => value * shares[i]!));
	const mean = raw.map(meanOf);
	const scores = raw.map((values, k) => values.map((value) => value - mean[k]!));
	const importances = scores.map((values) => meanOf(values.map(Math.abs)));
	return { effect: { axes, scores, importances, importance: sumOf(importances) / importances.length }, mean };
}
