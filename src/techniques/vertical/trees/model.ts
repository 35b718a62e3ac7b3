/**
 * The result of vertical trees as plain JSON: an intercept, plus each organization's trees over its own
 * columns. Splits refer to values rather than bins, so prediction needs nothing else.
 */
import type { Dataset, Floats } from "#src/data/dataset.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { applyLink, type Leaf } from "../../trees/model/treeModel.ts";

/**
 * A split condition on the codes of src/data/features/featureEncoder.ts. Without `below` or `equals`, all
 * values go right.
 */
export interface Condition {
	/** The column's index in the organization's schema. */
	readonly column: number;
	/** For an ordered column, codes below this go left. */
	readonly below?: number | undefined;
	/** For a categorical column, the value at this index of the public list goes left. */
	readonly equals?: number | undefined;
	/** Where missing values and unlisted categories go. */
	readonly missing: "left" | "right";
}

export type PartTree<End = Leaf> =
	End | (Condition & { readonly left: PartTree<End>; readonly right: PartTree<End> });

/** One organization's trees. */
export interface ModelPart {
	readonly description: DatasetSchema;
	readonly trees: readonly PartTree[];
}

export interface VerticalTreesModel {
	readonly classes: readonly string[];
	/** One log-odds (of the second class) for two classes, and otherwise one logit per class. */
	readonly intercept: readonly number[];
	readonly parts: readonly ModelPart[];
	/** The number of the job's organizations whose trees did not arrive. */
	readonly absent: number;
}

/** [rows, columns] codes of one organization. */
export type Codes = Pick<Dataset<Floats>, "features" | "rows">;

function goesLeft({ below, equals, missing }: Condition, code: number, isCategory: boolean): boolean {
	if (Number.isNaN(code) || (isCategory && code < 0)) return missing === "left";
	// Thresholds are float32, and training compared the codes as such.
	return below === undefined ? code === equals : Math.fround(code) < below;
}

/**
 * Adds a part's prediction for each record to that record's scores.
 * @param scores [rows, outputs]
 */
export function addPartScores(
	{ description, trees }: ModelPart,
	{ features, rows }: Codes,
	scores: Float64Array,
): void {
	const isCategory = columnsOf(description.features).map(({ kind }) => kind === "category");
	for (const tree of trees)
		for (let row = 0; row < rows; row++) {
			let node = tree;
			while ("column" in node) {
				const code = features[row * isCategory.length + node.column]!;
				node = goesLeft(node, code, isCategory[node.column]!) ? node.left : node.right;
			}
			const { values } = node;
			for (let k = 0; k < values.length; k++) scores[row * values.length + k]! += values[k]!;
		}
}

/**
 * @param scores [parts, outputs] of one record
 * @returns the probability of each class
 */
export function probabilitiesOf(
	{ intercept }: VerticalTreesModel,
	scores: readonly ArrayLike<number>[],
): number[] {
	const total = Float64Array.from(intercept, (start, k) =>
		scores.reduce((sum, part) => sum + part[k]!, start),
	);
	applyLink(total.length === 1 ? "binary" : "multiclass", total);
	return total.length === 1 ? [1 - total[0]!, total[0]!] : [...total];
}
