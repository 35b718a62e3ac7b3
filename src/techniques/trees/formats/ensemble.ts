/**
 * A model as export formats need it: only trees, as lists of nodes that test feature codes instead of bins.
 */
import { AlthingError } from "#crypto/error.ts";
import { joined, weighed } from "../explanation/leafWeights.ts";
import {
	type Axis,
	type ColumnBins,
	isBranch,
	type Leaf,
	type Term,
	type Tree,
	type TreeModel,
} from "../model/treeModel.ts";

export type Test =
	/** Codes below the threshold go left. */
	| { readonly kind: "below"; readonly threshold: number; readonly missingGoesLeft: boolean }
	/**
	 * The categories at these indices of the public list go right. All others go left, as do missing and
	 * unlisted values.
	 */
	| { readonly kind: "among"; readonly places: readonly number[] };

/** A node in a flattened tree. The values of a split node are the mean of its leaves. */
export interface ListedNode extends Leaf {
	/** `left` is an index into the node list. The right child follows it, as XGBoost requires. */
	readonly split?: { readonly column: number; readonly test: Test; readonly left: number };
}

/** The parts of a model that make up its scores. */
export type SummedTrees = Pick<TreeModel, "bins" | "intercept" | "terms" | "trees">;

/** No code is below this value, so a split here separates missing values from all others. */
const LOWEST_FLOAT32 = -3.4028234663852886e38;
/** Terms store shares, not record counts, so their leaves are scaled to this total. */
const TERM_RECORDS = 1e6;

/**
 * Trees whose sum is the model's scores: one leaf for the intercept, a tree for each term, then the model's own.
 * @returns each tree's nodes, the root first
 * @throws AlthingError `learning.not_finite`
 */
export function ensembleOf({ bins, intercept, terms, trees }: SummedTrees): ListedNode[][] {
	const all = [{ values: intercept, records: 1 }, ...terms.map((term) => treeOf(term, bins)), ...trees];
	const ensemble = all.map((tree) => listed(tree, bins));
	const isFloat32 = ({ values }: Leaf) => values.every((value) => Number.isFinite(Math.fround(value)));
	if (ensemble.every((nodes) => nodes.every(isFloat32))) return ensemble;
	throw new AlthingError(
		"learning.not_finite",
		"The model has scores that are not finite: its training diverged. Train it again with a lower learning rate.",
	);
}

function listed(tree: Tree, bins: readonly ColumnBins[]): ListedNode[] {
	const nodes: ListedNode[] = [];
	let taken = 1;
	const put = (node: Tree, place: number): Leaf => {
		if (!isBranch(node)) {
			nodes[place] = weighed(node);
			return nodes[place];
		}
		const { column, goesLeft } = node;
		if (!goesLeft.includes(0)) return put(node.left, place);
		if (!goesLeft.includes(1)) return put(node.right, place);
		const { test, isMirrored } = testOf(bins[column]!, goesLeft);
		const [first, second] = isMirrored ? [node.right, node.left] : [node.left, node.right];
		const left = taken;
		taken += 2;
		nodes[place] = { ...joined(put(first, left), put(second, left + 1)), split: { column, test, left } };
		return nodes[place];
	};
	put(tree, 0);
	return nodes;
}

/** @returns the test, with `isMirrored` set if it swaps the split's left and right sides */
function testOf({ kind, edges }: ColumnBins, goesLeft: Uint8Array): { test: Test; isMirrored: boolean } {
	const missingGoesLeft = goesLeft.at(-1) === 1;
	if (kind === "category") {
		const places = [...goesLeft.keys()].filter((bin) => goesLeft[bin] !== goesLeft.at(-1));
		return { test: { kind: "among", places }, isMirrored: !missingGoesLeft };
	}
	const threshold = edges[goesLeft.indexOf(0) - 1];
	return threshold === undefined
		? { test: { kind: "below", threshold: LOWEST_FLOAT32, missingGoesLeft: true }, isMirrored: true }
		: { test: { kind: "below", threshold, missingGoesLeft }, isMirrored: false };
}

/** Converts a term to a tree by bisecting the cells of each axis in turn. */
function treeOf({ axes, scores }: Term, bins: readonly ColumnBins[]): Tree {
	const outputs = axes.reduce((count, { cells }) => count / cells, scores.length);
	const from = (depth: number, cell: number, records: number): Tree => {
		const axis = axes[depth];
		if (axis === undefined)
			return { values: [...scores.subarray(cell * outputs, (cell + 1) * outputs)], records };
		return halved(axis, bins[axis.column]!, (own, share) =>
			from(depth + 1, cell * axis.cells + own, records * share),
		);
	};
	return from(0, 0, TERM_RECORDS);
}

function halved(
	{ column, cellOf }: Axis,
	{ kind, shares }: ColumnBins,
	below: (cell: number, share: number) => Tree,
): Tree {
	// Cells are ordered by their first bin, so a cell that holds only missing values comes last.
	const groups = [...Map.groupBy(cellOf.keys(), (bin) => cellOf[bin]!)];
	const between = (first: number, end: number): Tree => {
		if (end - first === 1) {
			const [cell, members] = groups[first]!;
			const share = members.reduce((sum, bin) => sum + shares[bin]!, 0);
			return below(cell, share);
		}
		const middle = (first + end) >>> 1;
		const goesLeft = new Uint8Array(cellOf.length);
		for (const [, members] of groups.slice(kind === "ordered" ? 0 : first, middle))
			for (const bin of members) goesLeft[bin] = 1;
		return { column, goesLeft, left: between(first, middle), right: between(middle, end) };
	};
	return between(0, groups.length);
}
