/** Computes the leaf values of a finished tree from its sums. */
import { isBranch, type Leaf, leavesOf, type Tree } from "../model/treeModel.ts";

/** Sums over a leaf's records, with one residual and curvature per output. */
export interface LeafSums {
	readonly residual: readonly number[];
	readonly curvature: readonly number[];
	readonly records: number;
}

export interface LeafRules {
	readonly stepSize: number;
	/** Added to the curvature. */
	readonly regularization: number;
	readonly fewestRecords: number;
}

/** Caps the Newton step, which would overshoot badly when the curvature is near zero, as for a rare class. */
const MAX_RATIO = 2;

/**
 * Computes the Newton step for each leaf. A side with too few records gets no value of its own. It is merged
 * with the other side if that is a leaf, and otherwise uses the combined value of both sides.
 */
export function withValues(tree: Tree<LeafSums>, rules: LeafRules): Tree {
	const whole = leafFor(tree, rules);
	if (!isBranch(tree)) return whole;
	const sides = [tree.left, tree.right].map((side) => {
		const { records } = leafFor(side, rules);
		const isSmall = records < rules.fewestRecords;
		return { isSmall, tree: isSmall ? { values: whole.values, records } : withValues(side, rules) };
	});
	if (sides.some(({ isSmall }) => isSmall) && !sides.some((side) => isBranch(side.tree))) return whole;
	return { column: tree.column, goesLeft: tree.goesLeft, left: sides[0]!.tree, right: sides[1]!.tree };
}

function leafFor(tree: Tree<LeafSums>, { stepSize, regularization }: LeafRules): Leaf {
	const leaves = leavesOf(tree);
	const total = (of: (leaf: LeafSums) => number) => leaves.reduce((sum, leaf) => sum + of(leaf), 0);
	const values = leaves[0]!.residual.map((_, k) => {
		const ratio =
			total(({ residual }) => residual[k]!) /
			(Math.max(
				0,
				total(({ curvature }) => curvature[k]!),
			) +
				regularization);
		return Math.fround(stepSize * Math.max(-MAX_RATIO, Math.min(MAX_RATIO, ratio)));
	});
	return { values, records: Math.max(0, Math.round(total(({ records }) => records))) };
}
