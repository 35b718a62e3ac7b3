/**
 * Exports a tree model as an ONNX tree ensemble (ai.onnx.ml.TreeEnsembleRegressor), with the same inputs and
 * output as every exported model (learning/formats/onnxRecords.ts).
 */
import { columnsOf, mayBeMissing } from "#src/data/features/featureColumns.ts";
import {
	CLASSIC_DOMAIN,
	encodeOnnxModel,
	INT64,
	type OnnxAttributes,
} from "#src/learning/engine/onnxProtobuf.ts";
import { type DescribedRecords, recordMetadata } from "#src/learning/formats/describedRecords.ts";
import {
	graphColumns,
	NAME_PREFIX,
	operatorSetFor,
	recordInputs,
	recordOutput,
	writeCodes,
} from "#src/learning/formats/onnx/onnxRecords.ts";
import { OnnxWriter } from "#src/learning/formats/onnx/onnxWriter.ts";
import type { TreeModel } from "../model/treeModel.ts";
import { ensembleOf, type ListedNode, type SummedTrees, type Test } from "./ensemble.ts";

const LINK = { regression: "Identity", binary: "Sigmoid", multiclass: "Softmax" } as const;

/**
 * Returns the bytes of an `.onnx` file, which are identical at every organization.
 * @throws AlthingError `learning.not_finite`
 */
export function exportTreesOnnx(model: TreeModel, records: DescribedRecords): Uint8Array {
	const writer = new OnnxWriter(operatorSetFor(records), NAME_PREFIX);
	const { codes, nanIfUnfit } = writeCodes(writer, records);
	const scores = writeTreeScores(writer, codes, model);
	const output = recordOutput(model, records);
	const predicted = writer.clamp(writer.emit(LINK[model.task], [scores]), records.clampedTo);
	writer.emit("Add", [predicted, nanIfUnfit ?? writeUnfit(writer, codes, records)], {}, output);
	return encodeOnnxModel({
		name: "althing",
		nodes: writer.nodes,
		initializers: writer.initializers,
		inputs: recordInputs(records),
		outputs: [{ name: output, shape: ["batch", model.intercept.length] }],
		metadata: recordMetadata(model, records, graphColumns(records)),
		operatorSet: writer.operatorSet,
	});
}

/**
 * Writes the sum of a model's intercept, terms and trees.
 * @param codes float32 [batch, columns], in which a category is the index of its bin
 * @returns float32 [batch, outputs]
 * @throws AlthingError `learning.not_finite`
 */
export function writeTreeScores(writer: OnnxWriter, codes: string, model: SummedTrees): string {
	const ensemble = ensembleOf(model);
	const { features, featureOf } = writeMemberships(writer, codes, model, ensemble);
	const attributes = {
		n_targets: model.intercept.length,
		...nodeAttributes(ensemble, featureOf),
		...leafAttributes(ensemble),
	};
	return writer.emit("TreeEnsembleRegressor", [features], attributes, undefined, CLASSIC_DOMAIN);
}

/**
 * The ONNX operator cannot test set membership. This function therefore appends an indicator feature to the
 * codes for each set of categories that a split uses: 1 for members and 0 otherwise.
 * @returns the tensor of all features, [batch, columns + sets], and the feature for each membership test
 */
function writeMemberships(
	writer: OnnxWriter,
	codes: string,
	{ bins }: SummedTrees,
	ensemble: readonly ListedNode[][],
): { features: string; featureOf: ReadonlyMap<Test, number> } {
	const splits = ensemble
		.flat()
		.flatMap(({ split }) =>
			split?.test.kind === "among" ? [{ column: split.column, test: split.test }] : [],
		);
	const featureOf = new Map<Test, number>();
	const blocks = [codes];
	let width = bins.length;
	for (const [column, ofColumn] of Map.groupBy(splits, ({ column }) => column)) {
		const sets = [...Map.groupBy(ofColumn, ({ test }) => test.places.join()).values()];
		const places = bins[column]!.shares.length;
		const members = new Float32Array(places * sets.length);
		for (const [set, alike] of sets.entries()) {
			for (const place of alike[0]!.test.places) members[place * sets.length + set] = 1;
			for (const { test } of alike) featureOf.set(test, width + set);
		}
		const code = writer.emit("Gather", [codes, writer.integer(`trees.${column}.place`, column)], { axis: 1 });
		const table = writer.constant(`trees.${column}.sets`, [places, sets.length], members);
		blocks.push(writer.emit("Gather", [table, writer.emit("Cast", [code], { to: INT64 })]));
		width += sets.length;
	}
	return { features: writer.emit("Concat", blocks, { axis: 1 }), featureOf };
}

function nodeAttributes(
	ensemble: readonly ListedNode[][],
	featureOf: ReadonlyMap<Test, number>,
): OnnxAttributes {
	const nodes = ensemble.flat();
	const ofSplits = (read: (split: NonNullable<ListedNode["split"]>) => number) =>
		nodes.map(({ split }) => (split === undefined ? 0 : read(split)));
	return {
		nodes_treeids: ensemble.flatMap((tree, id) => tree.map(() => id)),
		nodes_nodeids: ensemble.flatMap((tree) => [...tree.keys()]),
		nodes_modes: { texts: nodes.map(({ split }) => (split === undefined ? "LEAF" : "BRANCH_LT")) },
		nodes_featureids: ofSplits(({ column, test }) => featureOf.get(test) ?? column),
		nodes_values: { floats: ofSplits(({ test }) => (test.kind === "below" ? test.threshold : 0.5)) },
		nodes_truenodeids: ofSplits(({ left }) => left),
		nodes_falsenodeids: ofSplits(({ left }) => left + 1),
		nodes_missing_value_tracks_true: ofSplits(({ test }) =>
			Number(test.kind === "below" && test.missingGoesLeft),
		),
	};
}

function leafAttributes(ensemble: readonly ListedNode[][]): OnnxAttributes {
	const ofValues = (read: (at: { tree: number; node: number; output: number; value: number }) => number) =>
		ensemble.flatMap((nodes, tree) =>
			nodes.flatMap(({ split, values }, node) =>
				split === undefined ? values.map((value, output) => read({ tree, node, output, value })) : [],
			),
		);
	return {
		target_treeids: ofValues(({ tree }) => tree),
		target_nodeids: ofValues(({ node }) => node),
		target_ids: ofValues(({ output }) => output),
		target_weights: { floats: ofValues(({ value }) => value) },
	};
}

/** Returns a [batch, 1] tensor that is NaN for a record that training would reject, and zero otherwise. */
function writeUnfit(writer: OnnxWriter, codes: string, { features }: DescribedRecords): string {
	const ifMissing = Float32Array.from(columnsOf(features), (column) =>
		mayBeMissing(column) ? 0 : Number.NaN,
	);
	const filled = writer.emit("Where", [
		writer.emit("IsNaN", [codes]),
		writer.constant("trees.ifMissing", [ifMissing.length], ifMissing),
		codes,
	]);
	const zeros = writer.emit("Mul", [filled, writer.constant("trees.zero", [1], Float32Array.of(0))]);
	return writer.emit("ReduceSum", [zeros, writer.integers("trees.columnAxis", [1])]);
}
