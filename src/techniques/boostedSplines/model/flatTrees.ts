/** Applies trees to many records at once. Following a table level by level is several times faster than following objects. */
import { isBranch, type Tree } from "../../trees/model/treeModel.ts";

interface FlatTree {
	readonly depth: number;
	/** The input that each node splits on. */
	readonly columns: Uint16Array;
	/** [nodes, bins]: the next node. A leaf leads to itself. */
	readonly next: Int32Array;
	/** [nodes, outputs], which is 0 except at leaves. */
	readonly values: Float64Array;
}

/** A file is predicted in many blocks with the same trees. */
const flattened = new WeakMap<Tree, FlatTree>();

/**
 * Adds each tree's leaf to each record's scores, in the order of the trees.
 * @param bins [rows, inputs], each below `binCount`
 * @param scores [rows, outputs]
 */
export function addTrees(
	trees: readonly Tree[],
	bins: Uint16Array,
	scores: Float64Array,
	{ outputs, binCount }: { readonly outputs: number; readonly binCount: number },
): void {
	const rows = scores.length / outputs;
	const inputs = bins.length / rows;
	const nodes = new Int32Array(rows);
	for (const tree of trees) {
		const { depth, columns, next, values } = flattened.getOrInsertComputed(tree, () =>
			flattenTree(tree, outputs, binCount),
		);
		nodes.fill(0);
		for (let level = 0; level < depth; level++) descend(nodes, bins, inputs | 0, columns, next, binCount);
		for (let k = 0; k < outputs; k++)
			for (let row = 0; row < nodes.length; row++)
				scores[row * outputs + k]! += values[nodes[row]! * outputs + k]!;
	}
}

function descend(
	nodes: Int32Array,
	bins: Uint16Array,
	inputs: number,
	columns: Uint16Array,
	next: Int32Array,
	binCount: number,
): void {
	for (let row = 0, first = 0; row < nodes.length; row++, first += inputs) {
		const node = nodes[row]!;
		nodes[row] = next[node * binCount + bins[first + columns[node]!]!]!;
	}
}

function flattenTree(root: Tree, outputs: number, binCount: number): FlatTree {
	// The nodes are in breadth-first order, so the last is among the deepest.
	const nodes = [{ tree: root, depth: 0, left: 0 }];
	for (const node of nodes) {
		if (!isBranch(node.tree)) continue;
		node.left = nodes.length;
		for (const tree of [node.tree.left, node.tree.right])
			nodes.push({ tree, depth: node.depth + 1, left: 0 });
	}

	const columns = new Uint16Array(nodes.length);
	const next = new Int32Array(nodes.length * binCount);
	const values = new Float64Array(nodes.length * outputs);
	for (const [index, { tree, left }] of nodes.entries()) {
		const start = index * binCount;
		if (isBranch(tree)) {
			columns[index] = tree.column;
			for (let bin = 0; bin < binCount; bin++) next[start + bin] = left + Number(tree.goesLeft[bin] !== 1);
		} else {
			next.fill(index, start, start + binCount);
			values.set(tree.values, index * outputs);
		}
	}
	return { depth: nodes.at(-1)!.depth, columns, next, values };
}
