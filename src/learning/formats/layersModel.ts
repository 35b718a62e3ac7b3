/**
 * Exports the TensorFlow.js LayersModel format, which `tf.loadLayersModel` reads: `model.json` (a Keras
 * topology and a weights manifest) and `weights.bin`.
 *
 * Given a record schema, the model accepts codes of shape [batch, columns] (layersRecords.ts) and predicts in
 * the label's unit. Otherwise it accepts scaled features of shape [batch, features], [batch, steps, features]
 * or [batch, height, width, channels].
 *
 * A plain chain becomes a Sequential, and a model with residual blocks becomes a graph.
 */
import { float32AsBytes } from "../littleEndian.ts";
import { type Model, type ParameterSlot, parameterLayout } from "../model.ts";
import { chainShapes, inputShapeOf, projectionOf, type TensorShape } from "../shapes.ts";
import { type DescribedRecords, outputNames } from "./describedRecords.ts";
import { type KerasLayer, kerasWeightName, toKeras } from "./kerasLayers.ts";
import {
	featureLayers,
	type LayerWithWeights,
	labelLayers,
	RECORDS,
	recordCodes,
	takenWidth,
} from "./layersRecords.ts";
import {
	joinTensors,
	OUTPUT_FUNCTION,
	requireLayers,
	requireTrainedModel,
	type TrainedModel,
} from "./trainedModel.ts";

export interface LayersModelFiles {
	/** Text of `model.json`. */
	readonly modelJson: string;
	/** Bytes of `weights.bin`, the one file that `modelJson` names. */
	readonly weights: Uint8Array;
}

/** A Keras layer by name, and the names of the layers whose outputs go into it. */
interface Placed extends KerasLayer {
	readonly name: string;
	readonly inputs: readonly string[];
}

/** The name of the point where the model's own layers begin. */
const INPUT = "features";

/** @throws AlthingError as {@link requireTrainedModel}; `learning.unsupported_layer` for group normalization. */
export function exportLayersModel(trained: TrainedModel, records?: DescribedRecords): LayersModelFiles {
	const { model, parameters } = requireTrainedModel(trained);
	requireLayers(model);
	const outputs = records === undefined ? [] : outputNames(model, records);
	const own = placedLayers(model, outputs.length === 1 ? layerName(outputs[0]!) : "predictions");
	const classes = new Map(own.map(({ name, class_name }) => [name, class_name]));
	const inputShape = inputShapeOf(model);
	const { layers, input, added } =
		records === undefined
			? { layers: own, input: { name: INPUT, shape: inputShape }, added: [] }
			: aroundModel(own, inputShape, records);
	const isChain = model.layers.every(({ kind }) => kind !== "residual");
	const modelJson = {
		format: "layers-model",
		generatedBy: "althing",
		convertedBy: null,
		...(records === undefined ? {} : { userDefinedMetadata: recordCodes(records, outputs) }),
		modelTopology: isChain ? sequential(layers, input) : graph(layers, input),
		weightsManifest: [
			{
				paths: ["weights.bin"],
				weights: [
					...parameterLayout(model).map((slot) => {
						const owner = ownerOf(slot);
						const name = `${owner}/${kerasWeightName(classes.get(owner) ?? "", slot.role)}`;
						return { name, shape: slot.shape, dtype: "float32" };
					}),
					...added.map(({ name, shape }) => ({ name, shape, dtype: "float32" })),
				],
			},
		],
	};
	const weights = joinTensors([parameters, ...added.map(({ values }) => values)]);
	return { modelJson: JSON.stringify(modelJson), weights: float32AsBytes(weights) };
}

/** Returns a valid TensorFlow.js layer name, which may contain letters, digits and underscores. */
function layerName(output: string): string {
	return (
		output
			.normalize("NFKD")
			.replace(/[^A-Za-z0-9]+/g, "_")
			.replace(/^_/, "") || "prediction"
	);
}

/**
 * Wraps the model's layers with layers that preprocess records and convert the output to the label's unit.
 */
function aroundModel(own: readonly Placed[], inputShape: TensorShape, records: DescribedRecords) {
	const before = featureLayers(records, inputShape);
	const after = labelLayers(records);
	const input = { name: `${RECORDS}codes`, shape: [takenWidth(records)] };
	const chained = (layers: readonly LayerWithWeights[], from: string) =>
		layers.map(({ name, class_name, config }, i) => ({
			name,
			class_name,
			config: { name, trainable: false, ...config },
			inputs: [layers[i - 1]?.name ?? from],
		}));
	// An identity layer that marks where the trainable model begins, and its input shape.
	const boundary = {
		name: INPUT,
		class_name: "Activation",
		config: { name: INPUT, activation: "linear", batch_input_shape: [null, ...inputShape] },
		inputs: [before.at(-1)!.name],
	};
	return {
		input,
		layers: [...chained(before, input.name), boundary, ...own, ...chained(after, own.at(-1)!.name)],
		added: [...before, ...after].flatMap((layer) =>
			layer.weights.map((weight) => ({ ...weight, name: `${layer.name}/${weight.name}` })),
		),
	};
}

/** @param output name of the last layer */
function placedLayers(model: Model, output: string): Placed[] {
	const placed: Placed[] = [];
	const place = (name: string, layer: KerasLayer, inputs: readonly string[]): string => {
		placed.push({ ...layer, config: { name, trainable: true, ...layer.config }, name, inputs });
		return name;
	};
	const shapes = chainShapes(model.layers, inputShapeOf(model));
	let value = INPUT;
	model.layers.forEach((layer, index) => {
		const shape = shapes[index]!;
		if (layer.kind !== "residual") {
			value = place(`layer_${index}`, toKeras(layer, shape.length), [value]);
			return;
		}
		const block = value;
		const inner = chainShapes(layer.layers, shape);
		layer.layers.forEach((inside, i) => {
			value = place(`layer_${index}_${i}`, toKeras(inside, inner[i]!.length), [value]);
		});
		const projection = projectionOf(layer, shape, inner.at(-1)!);
		const shortcut =
			projection === undefined
				? block
				: place(`layer_${index}_projection`, toKeras(projection, shape.length), [block]);
		value = place(`layer_${index}_sum`, { class_name: "Add", config: {} }, [shortcut, value]);
	});
	place(output, { class_name: "Activation", config: { activation: OUTPUT_FUNCTION[model.task] } }, [value]);
	return placed;
}

/** The layer that a tensor belongs to, by the name that {@link placedLayers} gives it. */
function ownerOf({ name }: ParameterSlot): string {
	return name
		.split(".")
		.slice(1, -1)
		.filter((part) => part !== "layers")
		.reduce((owner, part) => `${owner}_${part}`, "layer");
}

interface ModelInput {
	readonly name: string;
	/** Without the batch. */
	readonly shape: readonly number[];
}

function sequential(layers: readonly Placed[], { shape }: ModelInput): object {
	const [first, ...rest] = layers.map(({ class_name, config }) => ({ class_name, config }));
	const input = { batch_input_shape: [null, ...shape], dtype: "float32" };
	const opened = { ...first, config: { ...first?.config, ...input } };
	return { class_name: "Sequential", config: { name: "althing", layers: [opened, ...rest] } };
}

function graph(layers: readonly Placed[], { name: from, shape }: ModelInput): object {
	const input = {
		class_name: "InputLayer",
		name: from,
		config: { name: from, batch_input_shape: [null, ...shape], dtype: "float32", sparse: false },
		inbound_nodes: [],
	};
	const nodes = layers.map(({ class_name, name, config, inputs }) => ({
		class_name,
		name,
		config,
		inbound_nodes: [inputs.map((source) => [source, 0, 0, {}])],
	}));
	return {
		class_name: "Model",
		config: {
			name: "althing",
			layers: [input, ...nodes],
			input_layers: [[from, 0, 0]],
			output_layers: [[layers.at(-1)!.name, 0, 0]],
		},
	};
}
