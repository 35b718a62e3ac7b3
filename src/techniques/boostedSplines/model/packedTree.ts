/**
 * A tree as a list of nodes, and as bytes. A split takes 12 bytes: its input, its left child, and one bit for each bin.
 * A leaf takes a marker, its records, and a float32 for each output. All numbers are little-endian.
 */
import { type ColumnBins, isBranch, type Leaf, type Tree } from "../../trees/model/treeModel.ts";

/** The most bins of an input, with the one for missing values. */
export const MAX_BINS = 64;
const MAX_DEPTH = 16;
const LEAF_MARKER = 0xffff;
const SPLIT_BYTES = 12;

export interface ListedSplit {
	readonly input: number;
	/** The index of the left child, which follows its parent. The right child is next to it. */
	readonly left: number;
	/** Bit b of these two words is set if bin b goes left. `low` has the first 32 bins. */
	readonly low: number;
	readonly high: number;
}

export type ListedTree = readonly (ListedSplit | Leaf)[];

export function isSplit(node: object): node is ListedSplit {
	return "left" in node;
}

export function sendsLeft({ low, high }: Pick<ListedSplit, "low" | "high">, bin: number): boolean {
	return (((bin < 32 ? low : high) >>> (bin & 31)) & 1) === 1;
}

/** Returns the words of a split that sends these bins left. */
export function maskBins(bins: Iterable<number>): Pick<ListedSplit, "low" | "high"> {
	let [low, high] = [0, 0];
	for (const bin of bins) {
		if (bin < 32) low |= 1 << bin;
		else high |= 1 << (bin - 32);
	}
	return { low: low >>> 0, high: high >>> 0 };
}

/** Returns the size of a packed tree. */
export function countTreeBytes(leaves: number, outputs: number): number {
	return (leaves - 1) * SPLIT_BYTES + leaves * (6 + 4 * outputs);
}

export function packTree(nodes: ListedTree, outputs: number): Uint8Array {
	const bytes = new Uint8Array(countTreeBytes((nodes.length + 1) / 2, outputs));
	const view = new DataView(bytes.buffer);
	let at = 0;
	for (const node of nodes) {
		if (isSplit(node)) {
			view.setUint16(at, node.input, true);
			view.setUint16(at + 2, node.left, true);
			view.setUint32(at + 4, node.low, true);
			view.setUint32(at + 8, node.high, true);
			at += SPLIT_BYTES;
			continue;
		}
		view.setUint16(at, LEAF_MARKER, true);
		view.setUint32(at + 2, node.records, true);
		for (const [k, value] of node.values.entries()) view.setFloat32(at + 6 + 4 * k, value, true);
		at += 6 + 4 * outputs;
	}
	return bytes;
}

/** @throws RangeError if the bytes end within a node */
export function unpackTree(bytes: Uint8Array, outputs: number): ListedTree {
	const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
	const nodes: (ListedSplit | Leaf)[] = [];
	for (let at = 0; at < bytes.length;) {
		const input = view.getUint16(at, true);
		if (input !== LEAF_MARKER) {
			const left = view.getUint16(at + 2, true);
			nodes.push({ input, left, low: view.getUint32(at + 4, true), high: view.getUint32(at + 8, true) });
			at += SPLIT_BYTES;
			continue;
		}
		const values: number[] = [];
		for (let k = 0; k < outputs; k++) values.push(view.getFloat32(at + 6 + 4 * k, true));
		nodes.push({ values, records: view.getUint32(at + 2, true) });
		at += 6 + 4 * outputs;
	}
	return nodes;
}

/** @throws RangeError if the nodes do not form a tree over these bins with finite values */
export function nestTree(nodes: ListedTree, bins: readonly ColumnBins[]): Tree {
	const reached = new Set<number>();
	const nest = (index: number, depth: number): Tree => {
		const node = nodes[index];
		if (node === undefined || reached.has(index) || depth > MAX_DEPTH)
			throw new RangeError("The nodes do not form a tree.");
		reached.add(index);
		if (!isSplit(node)) {
			if (!node.values.every(Number.isFinite)) throw new RangeError("A leaf is not finite.");
			return node;
		}
		const input = bins[node.input];
		if (input === undefined) throw new RangeError("A split has no input.");
		const goesLeft = new Uint8Array(input.shares.length);
		for (let bin = 0; bin < goesLeft.length; bin++) goesLeft[bin] = Number(sendsLeft(node, bin));
		if (input.kind === "ordered" && !isPrefix(goesLeft.subarray(0, -1)))
			throw new RangeError("An ordered split is not a threshold.");
		const [left, right] = [nest(node.left, depth + 1), nest(node.left + 1, depth + 1)];
		return { column: node.input, goesLeft, left, right };
	};
	return nest(0, 0);
}

function isPrefix(goesLeft: Uint8Array): boolean {
	return goesLeft[0] === 1 && !goesLeft.includes(1, goesLeft.includes(0) ? goesLeft.indexOf(0) : MAX_BINS);
}

/** Inverts {@link nestTree}, and numbers the nodes level by level. */
export function listTree(tree: Tree): ListedTree {
	const queue = [tree];
	const nodes: (ListedSplit | Leaf)[] = [];
	for (const node of queue) {
		if (!isBranch(node)) {
			nodes.push(node);
			continue;
		}
		const mask = maskBins([...node.goesLeft.keys()].filter((bin) => node.goesLeft[bin] === 1));
		nodes.push({ input: node.column, left: queue.length, ...mask });
		queue.push(node.left, node.right);
	}
	return nodes;
}
