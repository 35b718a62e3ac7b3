/**
 * Exports a tree model in XGBoost's JSON format, for `xgboost.Booster` and its scikit-learn classes. The
 * model accepts feature codes (data/features/featureEncoder.ts) or a data frame with categorical columns.
 */
import { columnsOf, type FeatureColumn } from "#src/data/features/featureColumns.ts";
import { needsDerivation } from "#src/learning/formats/derivationJson.ts";
import { type DescribedRecords, recordMetadata } from "#src/learning/formats/describedRecords.ts";
import { gainOf } from "../explanation/leafWeights.ts";
import type { TreeModel } from "../model/treeModel.ts";
import { startsOf } from "../state/step.ts";
import { ensembleOf, type ListedNode } from "./ensemble.ts";

/** The first XGBoost version that keeps category names. Earlier versions ignore them. */
const VERSION = [3, 1, 0];
const NO_PARENT = 2 ** 31 - 1;
const NO_CHILD = -1;

/**
 * Returns the text of the model file, which is identical at every organization.
 * @throws AlthingError `learning.not_finite`
 */
export function exportXgboost(model: TreeModel, records: DescribedRecords): string {
	const { task, intercept } = model;
	const columns = columnsOf(records.features);
	const isNamed = "columns" in records.features;
	const ensemble = ensembleOf(model);
	const outputs = intercept.length;
	const trees = ensemble.flatMap((nodes, round) => {
		const structure = structureOf(nodes, columns.length);
		return intercept.map((_, output) => ({
			id: round * outputs + output,
			...structure,
			...valuesOf(nodes, output),
		}));
	});
	const learner = {
		attributes: {
			...recordMetadata(model, records, needsDerivation(records) ? undefined : records.features),
			scikit_learn: JSON.stringify({ _estimator_type: task === "regression" ? "regressor" : "classifier" }),
		},
		feature_names: isNamed ? featureNames(columns) : [],
		feature_types: isNamed ? columns.map(({ kind }) => (kind === "category" ? "c" : "float")) : [],
		gradient_booster: {
			name: "gbtree",
			model: {
				cats: categoryNames(columns),
				gbtree_model_param: { num_parallel_tree: "1", num_trees: String(trees.length) },
				iteration_indptr: startsOf(ensemble.map(() => outputs)),
				tree_info: trees.map(({ id }) => id % outputs),
				trees,
			},
		},
		learner_model_param: {
			// Use a base score of zero and store the intercept as the first tree, because XGBoost versions
			// interpret this field differently.
			base_score: task === "binary" ? "5E-1" : "0E0",
			boost_from_average: "0",
			num_class: String(task === "multiclass" ? outputs : 0),
			num_feature: String(columns.length),
			num_target: "1",
		},
		objective: objectiveOf(model),
	};
	return `${jsonText({ learner, version: VERSION })}\n`;
}

function objectiveOf({ task, intercept }: TreeModel): object {
	if (task === "multiclass")
		return { name: "multi:softprob", softmax_multiclass_param: { num_class: String(intercept.length) } };
	const name = task === "binary" ? "binary:logistic" : "reg:squarederror";
	return { name, reg_loss_param: { scale_pos_weight: "1" } };
}

/** XGBoost rejects names that contain `[`, `]` or `<`. */
function featureNames(columns: readonly FeatureColumn[]): string[] {
	const taken = new Set(columns.map(({ name }) => name));
	return columns.map(({ name }) => {
		let allowed = name.replace(/[[\]<]/g, "_");
		while (allowed !== name && taken.has(allowed)) allowed += "_";
		taken.add(allowed);
		return allowed;
	});
}

/**
 * Returns the names that let XGBoost match a data frame's categories in any order. Its Python package (3.2)
 * splits non-ASCII names at the wrong bytes, so a model with such a name uses only indices.
 */
function categoryNames(columns: readonly FeatureColumn[]): object {
	const lists = columns.map((column) => (column.kind === "category" ? column.values : []));
	if (!/^[ -~]+$/.test(lists.flat().join(""))) return { enc: [], feature_segments: [], sorted_idx: [] };
	return {
		enc: lists.map((names) => ({
			offsets: names.length === 0 ? [] : startsOf(names.map(({ length }) => length)),
			values: [...new TextEncoder().encode(names.join(""))],
		})),
		feature_segments: startsOf(lists.map(({ length }) => length)),
		sorted_idx: lists.flatMap((names) => [...names.keys()].sort((a, b) => (names[a]! < names[b]! ? -1 : 1))),
	};
}

/** Returns the structure that the trees of all outputs share. */
function structureOf(nodes: readonly ListedNode[], columns: number): object {
	const parents = nodes.map(() => NO_PARENT);
	for (const [id, { split }] of nodes.entries())
		if (split !== undefined) parents.fill(id, split.left, split.left + 2);
	const sets = nodes.flatMap(({ split }, id) =>
		split?.test.kind === "among" ? [{ id, ...split.test }] : [],
	);
	const sizes = sets.map(({ places }) => places.length);
	return {
		tree_param: {
			num_deleted: "0",
			num_feature: String(columns),
			num_nodes: String(nodes.length),
			size_leaf_vector: "1",
		},
		parents,
		left_children: nodes.map(({ split }) => (split === undefined ? NO_CHILD : split.left)),
		right_children: nodes.map(({ split }) => (split === undefined ? NO_CHILD : split.left + 1)),
		split_indices: nodes.map(({ split }) => split?.column ?? 0),
		split_type: nodes.map(({ split }) => Number(split?.test.kind === "among")),
		default_left: nodes.map(({ split }) =>
			Number(split !== undefined && (split.test.kind === "among" || split.test.missingGoesLeft)),
		),
		categories: sets.flatMap(({ places }) => places),
		categories_nodes: sets.map(({ id }) => id),
		categories_segments: startsOf(sizes).slice(0, -1),
		categories_sizes: sizes,
		// SHAP values weight the two sides of a split by this.
		sum_hessian: Float32Array.from(nodes, ({ records }) => records),
	};
}

function valuesOf(nodes: readonly ListedNode[], output: number): object {
	return {
		base_weights: Float32Array.from(nodes, ({ values }) => values[output]!),
		split_conditions: Float32Array.from(nodes, ({ split, values }) => {
			if (split === undefined) return values[output]!;
			return split.test.kind === "below" ? split.test.threshold : 0;
		}),
		loss_changes: Float32Array.from(nodes, ({ split }) =>
			split === undefined ? 0 : gainOf(nodes[split.left]!, nodes[split.left + 1]!, output),
		),
	};
}

/** XGBoost distinguishes floats from integers by their notation. Nine digits round-trip a float32 exactly. */
function jsonText(value: unknown): string {
	if (value instanceof Float32Array)
		return `[${Array.from(value, (one) => Number(one.toPrecision(9)).toExponential()).join()}]`;
	if (Array.isArray(value)) return `[${value.map(jsonText).join()}]`;
	if (typeof value !== "object" || value === null) return JSON.stringify(value);
	const members = Object.entries(value).map(([key, one]) => `${JSON.stringify(key)}:${jsonText(one)}`);
	return `{${members.join()}}`;
}
