/**
 * A tree model over binned columns: an intercept plus terms (explainable boosting) or trees (boosted trees).
 *
 * Its input is a record's float32 codes (src/data/features/featureEncoder.ts): numbers in the file's unit,
 * days for dates, 0 or 1 for booleans, the index in the public list for categories, and NaN for missing
 * values.
 */
import type { Task } from "#src/learning/model.ts";
import { softmaxInPlace } from "../../training/automatic/calibration.ts";

/**
 * The bins of one column. In an ordered column, bin b holds the codes from `edges[b - 1]` inclusive to
 * `edges[b]` exclusive. In a categorical column, bin b is value b. An extra last bin holds missing values and
 * unlisted categories.
 */
export interface ColumnBins {
	readonly kind: "ordered" | "category";
	/** Ascending float32 codes, above the column's lower bound and at most its upper one; none for a category. */
	readonly edges: readonly number[];
	/** Estimated share of the training records in each bin. Its length is the number of bins. */
	readonly shares: readonly number[];
}

/** One column of a term. Its bins are grouped into cells, which are ascending runs for an ordered column. */
export interface Axis {
	readonly column: number;
	readonly cells: number;
	/** The cell of each bin. */
	readonly cellOf: readonly number[];
}

/** A function of one column, or of a pair. */
export interface Term {
	readonly axes: readonly Axis[];
	/** [cells of the first axis, cells of the second, outputs], row-major. */
	readonly scores: Float64Array;
}

export interface Leaf {
	/** One for each output. */
	readonly values: readonly number[];
	/** The estimated number of the round's records that reached this leaf. */
	readonly records: number;
}

export interface Split {
	readonly column: number;
	/**
	 * 1 or 0 for each bin. For an ordered column, a non-empty prefix of the bins goes left. Missing values can
	 * go either way.
	 */
	readonly goesLeft: Uint8Array;
}

export interface Branch<End = Leaf> extends Split {
	readonly left: Tree<End>;
	readonly right: Tree<End>;
}

export type Tree<End = Leaf> = Branch<End> | End;

/** Scores are log-odds of the second class, logits of all classes, or the prediction in the label's unit. */
export interface TreeModel {
	readonly kind: "explainable_boosting" | "boosted_trees";
	readonly task: Task;
	/** In the order of the schema. */
	readonly bins: readonly ColumnBins[];
	/** One for each output. */
	readonly intercept: readonly number[];
	readonly terms: readonly Term[];
	readonly trees: readonly Tree[];
}

export function isBranch<End extends object>(tree: Tree<End>): tree is Branch<End> {
	return "goesLeft" in tree;
}

/** Returns the number of ascending edges that are less than or equal to the value. */
export function edgesUpTo(edges: ArrayLike<number>, value: number): number {
	// The comparison is added instead of branched on, because a processor cannot predict its result.
	let low = 0;
	for (let size = edges.length; size > 0; size >>= 1)
		low += (size - (size >> 1)) & -Number(edges[low + (size >> 1)]! <= value);
	return low;
}

export function binOf({ kind, edges, shares }: ColumnBins, code: number): number {
	const last = shares.length - 1;
	if (kind === "category") return code >= 0 && code < last ? code : last;
	return Number.isNaN(code) ? last : edgesUpTo(edges, Math.fround(code));
}

/** @param bins holds the record's bin in each column, from `offset` on */
export function leafOf<End extends object>(tree: Tree<End>, bins: Uint16Array, offset: number): End {
	let node = tree;
	while (isBranch(node)) node = node.goesLeft[bins[offset + node.column]!] === 1 ? node.left : node.right;
	return node;
}

/** From left to right. */
export function leavesOf<End extends object>(tree: Tree<End>): End[] {
	return isBranch(tree) ? [...leavesOf(tree.left), ...leavesOf(tree.right)] : [tree];
}

/** Returns a tree with the same splits and each leaf replaced. Leaves are visited from left to right. */
export function mapLeaves<End extends object, Other>(
	tree: Tree<End>,
	replace: (leaf: End) => Tree<Other>,
): Tree<Other> {
	if (!isBranch(tree)) return replace(tree);
	const { column, goesLeft, left, right } = tree;
	return { column, goesLeft, left: mapLeaves(left, replace), right: mapLeaves(right, replace) };
}

/** @param bins holds the record's bin in each column, from `offset` on */
export function cellOf(axes: readonly Axis[], bins: Uint16Array, offset: number): number {
	let cell = 0;
	for (let i = 0; i < axes.length; i++) {
		const axis = axes[i]!;
		cell = cell * axis.cells + axis.cellOf[bins[offset + axis.column]!]!;
	}
	return cell;
}

/**
 * Adds the outputs of terms and trees to each record's scores.
 * @param bins [rows, columns]
 * @param scores [rows, outputs]
 */
export function addScores(
	{ terms, trees }: Pick<TreeModel, "terms" | "trees">,
	bins: Uint16Array,
	rows: number,
	scores: Float64Array,
): void {
	const columns = bins.length / rows;
	const outputs = scores.length / rows;
	for (const term of terms)
		for (let row = 0; row < rows; row++) {
			const first = cellOf(term.axes, bins, row * columns) * outputs;
			for (let k = 0; k < outputs; k++) scores[row * outputs + k]! += term.scores[first + k]!;
		}
	for (const tree of trees)
		for (let row = 0; row < rows; row++) {
			const { values } = leafOf(tree, bins, row * columns);
			for (let k = 0; k < outputs; k++) scores[row * outputs + k]! += values[k]!;
		}
}

/**
 * Converts one record's scores to its prediction in place: probabilities, or the unchanged value for
 * regression.
 */
export function applyLink(task: Task, scores: Float64Array): void {
	if (task === "binary") scores[0] = 1 / (1 + Math.exp(-scores[0]!));
	if (task === "multiclass") softmaxInPlace(scores);
}

/**
 * @param codes [rows, columns]
 * @returns [rows, outputs]: the probability of the second class, of each class, or the value in the label's unit
 */
export function predict(model: TreeModel, codes: ArrayLike<number>): Float64Array {
	const columns = model.bins.length;
	const outputs = model.intercept.length;
	const rows = codes.length / columns;
	const bins = Uint16Array.from(codes, (code, i) => binOf(model.bins[i % columns]!, code));
	const scores = new Float64Array(rows * outputs).map((_, i) => model.intercept[i % outputs]!);
	addScores(model, bins, rows, scores);
	for (let row = 0; row < rows; row++)
		applyLink(model.task, scores.subarray(row * outputs, (row + 1) * outputs));
	return scores;
}
