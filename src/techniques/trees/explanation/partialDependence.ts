/**
 * Partial dependence of trees on one column (Friedman 2001). A split on that column is followed, and any
 * other split is weighted by the record counts of its branches, so no records are needed.
 */

import { addScaled } from "#src/statistics/matrices.ts";
import { type ColumnBins, isBranch, type Leaf, type Tree, type TreeModel } from "../model/treeModel.ts";
import { gainOf, joined, weighed } from "./leafWeights.ts";

export interface PartialDependence {
	/** Mean score of the trees together, by output. */
	readonly mean: readonly number[];
	/** For each column, the score's deviation from that mean, as [bins, outputs]. */
	readonly curves: readonly Float64Array[];
	/** For each column, the sum of squares that its splits explain. */
	readonly gains: readonly number[];
}

interface Subtree extends Leaf {
	/** The curves of the columns that the subtree splits on, relative to its own mean. */
	readonly curves: ReadonlyMap<number, Float64Array>;
}

/** Computes the partial dependence of all columns in one traversal of each tree. */
export function partialDependence({
	bins,
	intercept,
	trees,
}: Pick<TreeModel, "intercept" | "trees"> & {
	readonly bins: readonly Pick<ColumnBins, "shares">[];
}): PartialDependence {
	const outputs = intercept.length;
	const flatCurve = (column: number) => new Float64Array(bins[column]!.shares.length * outputs);
	const gains = bins.map(() => 0);
	const walk = (tree: Tree): Subtree => {
		if (!isBranch(tree)) return { ...weighed(tree), curves: new Map() };
		// Noise can assign records to a side whose bins are empty, as in any split of a constant column.
		const sideOf = (side: Tree, goesLeft: number): Subtree => {
			const { shares } = bins[tree.column]!;
			const isEmpty = shares.every((share, bin) => share === 0 || tree.goesLeft[bin] !== goesLeft);
			const walked = walk(side);
			return isEmpty ? { ...walked, ...weighed({ values: walked.values, records: 0 }) } : walked;
		};
		const [left, right] = [sideOf(tree.left, 1), sideOf(tree.right, 0)];
		const both = joined(left, right);
		for (let k = 0; k < outputs; k++) gains[tree.column]! += gainOf(left, right, k);
		const followed = flatCurve(tree.column).map((_, i) => {
			const side = tree.goesLeft[Math.floor(i / outputs)] === 1 ? left : right;
			return side.values[i % outputs]! + (side.curves.get(tree.column)?.[i] ?? 0) - both.values[i % outputs]!;
		});
		const curves = new Map([[tree.column, followed]]);
		for (const side of [left, right])
			for (const [column, curve] of side.curves) {
				if (column === tree.column) continue;
				addScaled(
					curves.getOrInsertComputed(column, () => flatCurve(column)),
					curve,
					side.records / both.records,
				);
			}
		return { ...both, curves };
	};
	const mean = new Float64Array(outputs);
	const curves = bins.map((_, column) => flatCurve(column));
	for (const tree of trees) {
		const whole = walk(tree);
		addScaled(mean, whole.values, 1);
		for (const [column, curve] of whole.curves) addScaled(curves[column]!, curve, 1);
	}
	return { mean: [...mean], curves, gains };
}
