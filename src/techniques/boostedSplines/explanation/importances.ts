/**
 * Importances that include the trees' interactions. A part's importance is the mean of |f(x) - E f(x')|, where x' is x with
 * that part drawn anew. Without interactions, this is the mean absolute effect that other models report.
 *
 * The mean is taken over artificial records, whose parts are independent and have the shares that the model holds.
 */
import { sumOf } from "#src/statistics/sumOf.ts";
import { uniformIntegers } from "../../training/selection/publicDraw.ts";
import { isBranch, type Tree } from "../../trees/model/treeModel.ts";

const RECORDS = 1024;

interface Cells {
	/** The share of the records in each cell. They add up to 1. */
	readonly shares: readonly number[];
}

/** A tree whose splits know the chance that a cell goes left, given the earlier splits on the same part. */
type WeighedTree =
	| { readonly values: readonly number[] }
	| {
			readonly part: number;
			readonly goesLeft: Uint8Array;
			readonly leftChance: number;
			readonly left: WeighedTree;
			readonly right: WeighedTree;
	  };

/**
 * @param trees with splits on the cells of parts
 * @param smooth what each part adds beside the trees, as [cells, outputs]
 * @returns for each part that the trees split on, its importance for each output
 */
export function measureImportances(
	trees: readonly Tree[],
	parts: readonly Cells[],
	smooth: readonly Float64Array[],
): Map<number, number[]> {
	const drawn = new Map<number, Uint16Array>();
	const weighed = trees.map((tree) => weighSplits(tree, parts, new Map(), drawn));
	const outputs = parts.length === 0 ? 0 : smooth[0]!.length / parts[0]!.shares.length;
	const shifts = new Map([...drawn.keys()].map((part) => [part, new Float64Array(RECORDS * outputs)]));

	const onPath: number[] = [];
	for (const tree of weighed)
		for (let record = 0; record < RECORDS; record++) {
			let node = tree;
			onPath.length = 0;
			while ("part" in node) {
				if (!onPath.includes(node.part)) onPath.push(node.part);
				node = node.goesLeft[drawn.get(node.part)![record]!] === 1 ? node.left : node.right;
			}
			for (const part of onPath) {
				const shift = shifts.get(part)!;
				for (let k = 0; k < outputs; k++)
					shift[record * outputs + k]! += node.values[k]! - averageOver(tree, part, drawn, record, k);
			}
		}

	const measure = (part: number, k: number) => {
		const [own, cells, shift] = [smooth[part]!, drawn.get(part)!, shifts.get(part)!];
		const mean = sumOf(parts[part]!.shares.map((share, cell) => share * own[cell * outputs + k]!));
		let sum = 0;
		for (let record = 0; record < RECORDS; record++)
			sum += Math.abs(own[cells[record]! * outputs + k]! - mean + shift[record * outputs + k]!);
		return sum / RECORDS;
	};
	return new Map(
		[...drawn.keys()].map((part) => [part, Array.from({ length: outputs }, (_, k) => measure(part, k))]),
	);
}

/** Returns a tree's mean output for a record whose cell in one part is drawn anew. */
function averageOver(
	tree: WeighedTree,
	part: number,
	drawn: ReadonlyMap<number, Uint16Array>,
	record: number,
	output: number,
): number {
	let node = tree;
	while ("part" in node && node.part !== part)
		node = node.goesLeft[drawn.get(node.part)![record]!] === 1 ? node.left : node.right;
	if (!("part" in node)) return node.values[output]!;
	return (
		node.leftChance * averageOver(node.left, part, drawn, record, output) +
		(1 - node.leftChance) * averageOver(node.right, part, drawn, record, output)
	);
}

/**
 * @param reaching by part, the shares of the cells that reach this node, if earlier splits have excluded any
 * @param drawn gets the artificial records' cells for each part that is split on
 */
function weighSplits(
	tree: Tree,
	parts: readonly Cells[],
	reaching: ReadonlyMap<number, readonly number[]>,
	drawn: Map<number, Uint16Array>,
): WeighedTree {
	if (!isBranch(tree)) return { values: tree.values };
	const { column: part, goesLeft } = tree;
	if (!drawn.has(part)) drawn.set(part, drawCells(parts[part]!, part));

	const shares = reaching.get(part) ?? parts[part]!.shares;
	const [toRight, toLeft] = [0, 1].map((side) =>
		shares.map((share, cell) => (goesLeft[cell] === side ? share : 0)),
	);
	const weigh = (child: Tree, own: readonly number[]) =>
		weighSplits(child, parts, new Map([...reaching, [part, own]]), drawn);
	const leftChance = sumOf(toLeft!) / (sumOf(shares) || 1);
	return { part, goesLeft, leftChance, left: weigh(tree.left, toLeft!), right: weigh(tree.right, toRight!) };
}

/**
 * Returns a cell for each artificial record, in the proportions of the shares (Latin hypercube sampling). The order is
 * shuffled by a fixed generator, so that every member reports the same importances.
 */
function drawCells({ shares }: Cells, seed: number): Uint16Array {
	const cells = new Uint16Array(RECORDS);
	let [cell, reached] = [0, shares[0]!];
	for (let record = 0; record < RECORDS; record++) {
		while (reached < (record + 0.5) / RECORDS && cell + 1 < shares.length) reached += shares[++cell]!;
		cells[record] = cell;
	}

	const drawBelow = uniformIntegers({ jobId: "importances", round: seed, beacon: new Uint8Array(32) });
	for (let last = RECORDS - 1; last > 0; last--) {
		const other = drawBelow(last + 1);
		[cells[last], cells[other]] = [cells[other]!, cells[last]!];
	}
	return cells;
}
