/**
 * Gradient boosting (Friedman 2001) on one organization's columns. Records affect the trees only through
 * `TreeNoise`: every tree is grown to its full depth regardless of the data, and is pruned by noisy counts.
 */
import type { DatasetSchema } from "#src/data/schema.ts";
import { gradientsOf, leafFrom, recordsIn, sumsPerLeaf, type Targets } from "./gradients.ts";
import { addPartScores, type Codes, type ModelPart, type PartTree } from "./model.ts";
import type { TreeNoise } from "./noise.ts";
import type { VerticalTreesJob } from "./specification.ts";
import { CandidateSplits } from "./splits.ts";

export interface Boosting {
	readonly spec: Pick<VerticalTreesJob, "model" | "training">;
	readonly description: DatasetSchema;
	readonly codes: Codes;
	/** The targets, with a label for each row of the codes. */
	readonly targets: Targets;
	readonly noise: TreeNoise;
}

interface NoisedLeaf {
	readonly sums: Float64Array;
	/** The standard deviation of the noise on each of them. */
	readonly sigma: number;
}

/** One organization's part of the model; its scores are relative to the targets' intercept. */
export function boost(boosting: Boosting): ModelPart {
	const { spec, description, codes, targets } = boosting;
	const outputs = targets.intercept.length;
	const splits = new CandidateSplits(description.features, codes, outputs);
	const scores = new Float64Array(codes.rows * outputs).map((_, i) => targets.intercept[i % outputs]!);
	const trees = Array.from({ length: spec.model.trees }, () => {
		const tree = withValues(grow(boosting, splits, gradientsOf(scores, targets)), boosting);
		addPartScores({ description, trees: [tree] }, codes, scores);
		return tree;
	});
	return { description, trees };
}

function grow(
	{ spec: { model }, codes, targets, noise }: Boosting,
	splits: CandidateSplits,
	gradients: Int16Array,
): PartTree<NoisedLeaf> {
	const width = sumsPerLeaf(targets.intercept.length);
	const node = (rows: Int32Array, depth: number): PartTree<NoisedLeaf> => {
		if (depth < model.depth) {
			const { condition, left, right } = splits.divide(rows, noise.select(splits.gains(rows, gradients)));
			const branch = { ...condition, left: node(left, depth + 1), right: node(right, depth + 1) };
			return pruned(branch, model.minimumLeafRecords);
		}
		const sums = new Float64Array(width);
		for (const row of rows) for (let k = 0; k < width; k++) sums[k]! += gradients[row * width + k]!;
		return { sums: noise.noised(sums), sigma: noise.leafSigma };
	};
	return node(
		new Int32Array(codes.rows).map((_, row) => row),
		0,
	);
}

/** A leaf with too few records merges with its sibling; where that is a subtree, its records follow the subtree. */
function pruned(
	branch: Exclude<PartTree<NoisedLeaf>, NoisedLeaf>,
	minimumRecords: number,
): PartTree<NoisedLeaf> {
	const { left, right } = branch;
	if ([left, right].every((side) => "column" in side || recordsIn(side.sums) >= minimumRecords))
		return branch;
	if ("column" in left) return left;
	if ("column" in right) return right;
	return {
		sums: left.sums.map((sum, k) => sum + right.sums[k]!),
		sigma: Math.hypot(left.sigma, right.sigma),
	};
}

function withValues(tree: PartTree<NoisedLeaf>, boosting: Boosting): PartTree {
	if ("column" in tree)
		return { ...tree, left: withValues(tree.left, boosting), right: withValues(tree.right, boosting) };
	return leafFrom(tree.sums, tree.sigma, boosting.targets, boosting.spec.training.learningRate);
}
