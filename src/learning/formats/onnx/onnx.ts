/**
 * Exports and imports ONNX inference models with a dynamic batch size.
 *
 * Given a record schema, the model accepts raw records (onnxRecords.ts). It outputs a value in the label's
 * unit, the probability of the second of two classes, or the probability of each class. Without a schema, the
 * input is scaled `features` [batch, inputs] and the output is `predictions` [batch, outputs].
 *
 * The metadata holds the model description and the schema, which allows an exact import. Files from other
 * programs are imported as a chain of layers (onnxChain.ts).
 */

import { boundsSchema } from "#src/data/features/featureColumns.ts";
import { parseJson } from "#src/json.ts";
import {
	decodeOnnxModel,
	encodeOnnxModel,
	floatValues,
	invalidOnnx,
	type OnnxGraph,
	type OnnxNode,
	type OnnxValue,
} from "../../engine/onnxProtobuf.ts";
import { type Model, outputUnits, parameterCount, parameterLayout, parseModel } from "../../model.ts";
import { DERIVATION_KEY } from "../derivationJson.ts";
import {
	BOUNDS_KEY,
	type DescribedRecords,
	describedRecordsSchema,
	hasRehearsalMark,
	offsetsOf,
	RECORDS_KEY,
	recordMetadata,
	SURVIVAL_KEY,
	unitOf,
} from "../describedRecords.ts";
import { requireLayers, requireTrainedModel, type TrainedModel } from "../trainedModel.ts";
import { importOnnxChain } from "./onnxChain.ts";
import { ModelWriter } from "./onnxGraph.ts";
import {
	graphColumns,
	NAME_PREFIX,
	operatorSetFor,
	recordInputs,
	recordOutput,
	writeFeatures,
} from "./onnxRecords.ts";
import { weightFromOnnx } from "./onnxWeights.ts";

const MODEL = "althing.model";

/** Writes the nodes that follow a network, and returns the graph's output with the metadata that describes it. */
type WriteEnding = (
	writer: ModelWriter,
	networkOutput: string,
	inputs: readonly OnnxValue[],
) => { readonly output: OnnxValue; readonly metadata: Record<string, string> };

/**
 * Returns the bytes of an `.onnx` file.
 * @param writeEnding for a survival model, turns the network's score into risks
 * @throws AlthingError as {@link requireTrainedModel}, and what `writeEnding` throws.
 */
export function exportOnnx(
	trained: TrainedModel,
	records?: DescribedRecords,
	writeEnding?: WriteEnding,
): Uint8Array {
	return encodeOnnxModel(graphOf(requireTrainedModel(trained), records, writeEnding));
}

function graphOf(
	{ model, parameters }: TrainedModel,
	records: DescribedRecords | undefined,
	writeEnding?: WriteEnding,
): OnnxGraph {
	requireLayers(model);
	const metadata = { [MODEL]: JSON.stringify(model) };
	if (records === undefined) {
		const writer = new ModelWriter(model, parameters);
		writer.model({ input: "features", output: "predictions" });
		return {
			name: "althing",
			nodes: writer.nodes,
			initializers: writer.initializers,
			inputs: [{ name: "features", shape: ["batch", model.inputs] }],
			outputs: [{ name: "predictions", shape: ["batch", outputUnits(model)] }],
			metadata,
		};
	}
	const writer = new ModelWriter(model, parameters, operatorSetFor(records), NAME_PREFIX);
	const offsets = offsetsOf(records);
	const inputs = recordInputs(records, offsets);
	const output = writeNetwork(writer, writeFeatures(writer, records, offsets), model, records);
	const ending = writeEnding?.(writer, output, inputs);
	return {
		name: "althing",
		nodes: writer.nodes,
		initializers: writer.initializers,
		inputs,
		outputs: [ending?.output ?? { name: output, shape: ["batch", outputUnits(model)] }],
		metadata: {
			...metadata,
			...recordMetadata(model, records, graphColumns(records)),
			...ending?.metadata,
		},
		operatorSet: writer.operatorSet,
	};
}

/**
 * Writes the nodes from the features to the prediction in the label's unit.
 * @returns the name of the graph's output
 */
function writeNetwork(writer: ModelWriter, input: string, model: Model, records: DescribedRecords): string {
	const output = recordOutput(model, records);
	const unit = unitOf(records);
	const predicted = unit === undefined ? output : writer.fresh();
	writer.model({ input, output: predicted });
	if (unit === undefined) return output;
	const constant = (name: string, value: number) =>
		writer.constant(`records.${name}`, [1], Float32Array.of(value));
	const scaled = writer.emit("Mul", [predicted, constant("factor", unit.factor)]);
	const terms = [scaled, constant("offset", unit.offset)];
	if (records.clampedTo === undefined) return writer.emit("Add", terms, {}, output);
	return writer.emit("Identity", [writer.clamp(writer.emit("Add", terms), records.clampedTo)], {}, output);
}

/**
 * Reads a model from the bytes of an `.onnx` file, ours or a chain of common layers.
 * @throws AlthingError `learning.invalid_onnx`, `learning.invalid_model`, `learning.not_finite`.
 */
export function importOnnx(bytes: Uint8Array): TrainedModel & { readonly isRehearsed?: true } {
	const graph = decodeOnnxModel(bytes);
	if (graph.metadata?.[SURVIVAL_KEY] !== undefined)
		throw invalidOnnx("it contains a survival model, which cannot be used as a starting model");
	if (graph.nodes.some(({ opType }) => opType.startsWith("TreeEnsemble")))
		throw invalidOnnx("it contains trees, and a job can only start from a neural network");
	const { [MODEL]: model, [RECORDS_KEY]: records, [BOUNDS_KEY]: bounds } = graph.metadata ?? {};
	const trained = requireTrainedModel(
		model === undefined
			? importOnnxChain(graph)
			: importDescribed(
					graph,
					parseModel(jsonOf(model)),
					records === undefined ? undefined : recordsOf(records, bounds),
				),
	);
	return { ...trained, ...(hasRehearsalMark(graph.metadata) && { isRehearsed: true }) };
}

/**
 * Returns the unchecked derivation in a file's metadata, if it has one.
 * @throws AlthingError `learning.invalid_onnx`
 */
export function derivationInOnnx(bytes: Uint8Array): unknown {
	const text = decodeOnnxModel(bytes).metadata?.[DERIVATION_KEY];
	return text === undefined ? undefined : jsonOf(text);
}

function jsonOf(text: string): unknown {
	return parseJson(text, (cause) => invalidOnnx("the description in its metadata is not JSON", cause));
}

function recordsOf(text: string, bounds: string | undefined): DescribedRecords {
	const parsed = describedRecordsSchema.safeParse(jsonOf(text));
	const clampedTo = boundsSchema.optional().safeParse(bounds && jsonOf(bounds));
	if (parsed.success && clampedTo.success) return { ...parsed.data, clampedTo: clampedTo.data };
	throw invalidOnnx("the record schema in its metadata is not valid");
}

/**
 * Imports a network only if it still matches its metadata, so that the imported model is the one that other
 * runtimes execute. The preceding nodes parse cells, differ between releases, and are not imported.
 */
function importDescribed(
	graph: OnnxGraph,
	model: Model,
	records: DescribedRecords | undefined,
): TrainedModel {
	const stored = new Map(graph.initializers.map((tensor) => [tensor.name, tensor]));
	const prefix = records === undefined ? "" : NAME_PREFIX;
	const parameters = new Float32Array(parameterCount(model));
	for (const slot of parameterLayout(model)) {
		const tensor = stored.get(prefix + slot.name);
		if (tensor === undefined) throw invalidOnnx(`the weights ${slot.name} are not stored in it`);
		const values = weightFromOnnx(model, slot, floatValues(tensor));
		if (values.length !== slot.length) throw invalidOnnx(`the weights ${slot.name} have the wrong shape`);
		parameters.set(values, slot.offset);
	}
	const expected = networkNodes({ model, parameters }, records, graph.operatorSet);
	const actual = records === undefined ? graph.nodes : graph.nodes.slice(-expected.length);
	if (nodesText(expected) !== nodesText(actual)) {
		throw invalidOnnx("its nodes do not match the model that its metadata describes");
	}
	return { model, parameters };
}

function networkNodes(
	trained: TrainedModel,
	records: DescribedRecords | undefined,
	operatorSet: number | undefined,
): readonly OnnxNode[] {
	if (records === undefined) return graphOf(trained, records).nodes;
	requireLayers(trained.model);
	const writer = new ModelWriter(trained.model, trained.parameters, operatorSet, NAME_PREFIX);
	writeNetwork(writer, writer.fresh(), trained.model, records);
	return writer.nodes;
}

/** Numbers the unnamed values in their order of appearance, since their names depend on the nodes before. */
function nodesText(nodes: readonly OnnxNode[]): string {
	const numbers = new Map<string, number>();
	return nodes
		.map(nodeText)
		.join("\n")
		.replace(/value\d+/g, (name) => `value${numbers.get(name) ?? numbers.set(name, numbers.size).get(name)}`);
}

function nodeText({ opType, input, output, attribute }: OnnxNode): string {
	const bytes = (text: Uint8Array | undefined) => [...(text ?? [])];
	const values = attribute.map(({ name, type, f = 0, i, s, ints, floats = [], strings = [] }) => [
		name,
		{ 1: Math.fround(f), 2: i, 3: bytes(s), 6: floats.map(Math.fround), 7: ints, 8: strings.map(bytes) }[
			type
		],
	]);
	return JSON.stringify([opType, input, output, values]);
}
