/** The `model` section of a job, and the network that each kind of model builds. */

import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { FeatureEncoder, inputCount, rangeOf } from "#src/data/features/featureEncoder.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { retiredSwitch } from "#src/jobs/keys/retiredSwitch.ts";
import { compactTanhNetwork, convolutionalNetwork, recurrentNetwork } from "#src/learning/architectures.ts";
import { layerSchema, MODEL_LIMITS } from "#src/learning/layers.ts";
import {
	linearRegression,
	logisticRegression,
	type Model,
	multilayerPerceptron,
	parseModel,
	softmaxRegression,
	tensorsSchema,
} from "#src/learning/model.ts";
import { TREE_KINDS } from "#src/learning/treeKinds.ts";
import { adapterSchema } from "./adapterChoice.ts";
import {
	additiveLayers,
	curveCount,
	MAX_CELLS,
	MAX_CURVES,
	MIN_CELLS,
	MIN_CELLS_FOR_TABLES,
} from "./additiveChoice.ts";
import { buffersSchema } from "./bufferChoice.ts";
import { SPLINE_KIND } from "./exactTraining.ts";
import { flowerSchema } from "./flowerConfig.ts";
import { impliedImage, impliedSequence } from "./inputShape.ts";
import { argumentsSchema } from "./scriptArguments.ts";

const activation = z.enum(["relu", "tanh", "sigmoid"]);
const size = z.int().min(1).max(MODEL_LIMITS.inputs);
const imageShape = z
	.tuple([size, size, size])
	.optional()
	.describe(
		"The height, width and channels of a record's features in row-major order, such as [28, 28, 1]. If all features have the same bounds and fill a square with 1 or 3 channels, that is the default.",
	);

const hash = z.string().regex(/^[0-9a-f]{64}$/, "a hash, 64 hexadecimal digits");
const start = z
	.string()
	.regex(/^[0-9a-f]{64}$/, "the hash on a model's card, 64 hexadecimal digits")
	.optional()
	.describe(
		"The hash of a model to continue from, as printed by `althing model import` or `model show`. By default, a regression starts from zero and a network from random parameters.",
	);

/** Jobs for Flower are marked by `model.flower`. */
const loopSchema = z
	.enum(["epoch", "flare"])
	.optional()
	.describe(
		"Present if the trainer runs its own training loop: `epoch` for `althing_node.torch.train(epoch=)`, or `flare` for FLARE's Client API. Updates are then averaged, weighted by record count, without clipping or noise. The submitting node sets this key. It sets `epoch` only if the job does not specify `training.algorithm`, the optimizer or `robustness`.",
	);

const errorReports = z
	.boolean()
	.optional()
	.describe(
		"Whether the error type and its location in the job's code are reported to the other participants when a trainer fails. It needs `privacy.mechanism: none`, and is then the default for code that is sent with the job, if all members support it.",
	);

const networks = [
	z.strictObject({
		kind: z
			.literal("additive")
			.describe(
				"A calibrated generalized additive model, with a curve for each numeric column, a weight for each category and a few interactions. It is the default model of `althing train`, needs differential privacy, and supports up to 128 numeric and date columns.",
			),
		cells: z
			.int()
			.min(MIN_CELLS)
			.max(MAX_CELLS)
			.optional()
			.describe(
				`The maximum number of weights for high-cardinality code columns and for interaction tables of two columns. Interaction tables need at least ${MIN_CELLS_FOR_TABLES}. Without this key, the model has neither kind of term. \`althing train\` sets it from the number of records.`,
			),
		neutralGaps: retiredSwitch,
		start: start.describe("Not supported: an additive model cannot be initialized from an earlier model."),
	}),
	z.strictObject({
		kind: z.literal("linear_regression").describe("Linear regression, for a numeric label."),
		start,
	}),
	z.strictObject({
		kind: z.literal("logistic_regression").describe("Logistic regression, for two classes."),
		start,
	}),
	z.strictObject({
		kind: z
			.literal("softmax_regression")
			.describe("Multinomial logistic regression, for two or more classes."),
		start,
	}),
	z.strictObject({
		kind: z
			.literal("multilayer_perceptron")
			.describe("A fully connected network, for classes or a numeric label."),
		hidden: z
			.array(z.int().min(1).max(4096))
			.min(1)
			.max(8)
			.default([32])
			.describe("The number of units in each hidden layer."),
		activation: activation.default("tanh").describe("The activation function of the hidden layers."),
		start,
	}),
	z.strictObject({
		kind: z
			.literal("convolutional")
			.describe("5x5 convolutions, each followed by 2x2 max pooling, then one dense layer."),
		inputShape: imageShape,
		filters: z
			.array(z.int().min(1).max(512))
			.min(1)
			.max(4)
			.default([16, 32])
			.describe("The number of filters in each convolution."),
		activation: activation.default("relu").describe("The activation function of the hidden layers."),
		start,
	}),
	z.strictObject({
		kind: z
			.literal("compact_convolutional")
			.describe("Two small convolutions with group normalization and tanh, designed for DP-SGD."),
		inputShape: imageShape,
		start,
	}),
	z.strictObject({
		kind: z.literal("recurrent").describe("One recurrent layer, then one dense layer on its last state."),
		inputShape: z
			.tuple([size, size])
			.optional()
			.describe(
				"The time steps and features per step of a record, such as [20, 3]. If all features have the same bounds, the default is the rows of a square image, or else one feature per step.",
			),
		cell: z.enum(["simple", "gru", "lstm"]).default("gru").describe("The kind of recurrent cell."),
		units: z.int().min(1).max(1024).default(32).describe("The size of the recurrent state."),
		start,
	}),
	z.strictObject({
		kind: z
			.literal("layers")
			.describe("A network that you specify layer by layer. An output layer that fits the labels is added."),
		inputShape: z
			.array(size)
			.min(1)
			.max(3)
			.optional()
			.describe("The shape of a record's features. A flat vector by default."),
		layers: z
			.array(layerSchema)
			.max(MODEL_LIMITS.layers - 1)
			.describe("The layers in order, without the output layer."),
		start,
	}),
	z.strictObject({
		kind: z
			.literal("trainer")
			.describe("Your own model, trained by a process that runs next to each organization's node."),
		name: z
			.string()
			.regex(/^[a-z0-9][a-z0-9-]{0,63}$/, "lower-case letters, digits and hyphens, at most 64 characters")
			.describe(
				"The name under which every organization added the trainer. If you omit `code`, `layout` and `base`, the submitting node fills them in.",
			),
		code: hash.describe("The hash of the trainer's code folder, as printed by `althing trainer show`."),
		bundle: z
			.literal(true)
			.optional()
			.describe("Present if the trainer's code is sent with the job. `althing job submit --code` sets it."),
		layout: tensorsSchema.describe(
			"The names and shapes of the trainable parameters, in order. Participants exchange updates to these parameters.",
		),
		buffers: buffersSchema,
		adapter: adapterSchema,
		base: hash.describe(
			"The hash of the frozen parameters, which are not exchanged, and of the initial buffers.",
		),
		start: hash.describe(
			"The hash of the initial parameters, followed by any `buffers`. To continue from an earlier model, give its hash together with `name`.",
		),
		arguments: argumentsSchema,
		errorReports,
		loop: loopSchema,
		flower: flowerSchema
			.optional()
			.describe(
				"Present if the trainer is a Flower app, which gets secure aggregation and no record-level privacy.",
			),
	}),
] as const;

/**
 * Tree ensembles have their own schema (src/techniques/trees), but a misspelled tree kind is reported here.
 */
const KINDS = [...networks.map(({ shape }) => shape.kind.value), ...TREE_KINDS, SPLINE_KIND];

export const modelChoiceSchema = z.discriminatedUnion("kind", networks, {
	error: ({ code }) =>
		code === "invalid_union" ? `unknown kind of model; allowed: ${KINDS.join(", ")}` : undefined,
});

export type ModelChoice = z.infer<typeof modelChoiceSchema>;

/** A trainer as a job file may name it. The submitting node fills in the rest from the attached process. */
export const namedTrainerSchema = z.strictObject({
	kind: z.literal("trainer"),
	name: z.string(),
	start,
	arguments: argumentsSchema,
	errorReports,
	loop: loopSchema,
});

interface ModelAndPrivacy {
	readonly model: ModelChoice;
	readonly privacy: { readonly mechanism: string };
}

/** Returns the conflict between a trainer's arguments or error reports and a job's other keys, and how to resolve it. */
export function sentCodeContradiction({ model, privacy }: ModelAndPrivacy): string | undefined {
	if (model.kind !== "trainer") return undefined;
	if (model.arguments !== undefined && model.bundle === undefined)
		return "model.arguments requires code that is distributed with the job. Submit it with --code, or give the arguments to the script when you start it.";
	if (model.errorReports === true && privacy.mechanism !== "none")
		return "model.errorReports needs privacy.mechanism none, because the place where a script fails can depend on a single record. Remove it.";
	return undefined;
}

/** Fills in `model.errorReports` for a new job. A signed job has the key only if it is true. */
export function withErrorReports<Spec extends ModelAndPrivacy>(spec: Spec): Spec {
	if (spec.model.kind !== "trainer") return spec;
	const isUsual = spec.model.bundle === true && spec.privacy.mechanism === "none";
	const { errorReports: reports = isUsual, ...model } = spec.model;
	return { ...spec, model: reports ? { ...model, errorReports: true } : model };
}

/**
 * Refuses an embedding over scaled features. It looks up integers, so scaled values would all map to the same
 * entry.
 * @throws AlthingError `job.model_mismatch`
 */
export function requireTokens({
	model,
	data,
}: {
	readonly model: ModelChoice;
	readonly data: { readonly description: DatasetSchema };
}): void {
	if (model.kind !== "layers" || model.layers[0]?.kind !== "embedding") return;
	const { layout, scale } = new FeatureEncoder(data.description.features);
	const areTokens = layout.every(
		(part) => part.kind === "scaled" && rangeOf(part.bounds, scale).join() === part.bounds.join(),
	);
	if (areTokens) return;
	throw new AlthingError(
		"job.model_mismatch",
		`An embedding requires unscaled integer tokens that start at 0, but "${data.description.name}" scales its features. Set features.scale none in the schema.`,
	);
}

/**
 * Builds the network of a job for a dataset's schema.
 * @throws AlthingError `job.model_mismatch` naming what does not fit
 */
export function modelFor(choice: ModelChoice, description: DatasetSchema, dataSet: string): Model {
	const inputs = inputCount(description);
	const classes = description.label.kind === "class" ? description.label.classes.length : 0;
	const outputs = Math.max(1, classes);
	const refuse = (why: string): never => {
		throw new AlthingError(
			"job.model_mismatch",
			`model ${choice.kind} does not fit dataset ${dataSet}: ${why}`,
		);
	};
	// A trainer's own code defines what its model learns.
	if (description.label.kind === "none" && choice.kind !== "trainer" && inputs > 0)
		refuse(
			"its records have no label. Choose a column with data.label. To train with another organization's labels, use technique vertical_learning.",
		);
	if ("inputShape" in choice && choice.inputShape !== undefined) {
		const values = choice.inputShape.reduce((product, length) => product * length, 1);
		if (values !== inputs)
			refuse(
				`inputShape [${choice.inputShape.join(", ")}] has ${values} values, but a record has ${inputs}.`,
			);
	}
	if (choice.kind !== "trainer" && inputs === 0)
		refuse("its records are held by a trainer. Use model.kind trainer.");
	if (choice.kind === "trainer" && inputs > 0)
		refuse(
			"the node reads its records, but a trainer must load its own. Register them as trainer://NAME with `althing data add`.",
		);
	switch (choice.kind) {
		case "trainer":
			return parseModel({
				inputs,
				layers: [],
				tensors: [...choice.layout, ...(choice.buffers ?? [])],
				// The task only says whether the trainer's score is an error or an accuracy.
				task: description.label.kind === "number" ? "regression" : "multiclass",
			});
		case "additive":
			if (curveCount(description) > MAX_CURVES && description.label.kind === "survival")
				refuse(
					`it has more than ${MAX_CURVES} numeric and date columns. Choose a subset with data.features.`,
				);
			if (curveCount(description) > MAX_CURVES)
				refuse(
					`it has more than ${MAX_CURVES} numeric and date columns. Choose a subset with data.features, or use ${classes === 0 ? "linear_regression" : "softmax_regression"}.`,
				);
			return multilayerPerceptron(
				inputs,
				additiveLayers(description, outputs, choice.cells),
				outputs,
				"relu",
			);
		case "linear_regression":
			if (classes > 0) refuse("its labels are classes. Use logistic_regression or softmax_regression.");
			return linearRegression(inputs);
		case "logistic_regression":
			if (classes !== 2) refuse(`it needs 2 classes, but the dataset has ${classes}.`);
			return logisticRegression(inputs);
		case "softmax_regression":
			if (classes < 2) refuse("its labels are numbers. Use linear_regression.");
			return softmaxRegression(inputs, classes);
		case "multilayer_perceptron": {
			const { hidden, activation } = choice;
			if (classes === 0) return multilayerPerceptron(inputs, hidden, 1, activation, "regression");
			return multilayerPerceptron(inputs, hidden, classes, activation, "multiclass");
		}
		default:
			return fitting(choice, outputs, description, refuse);
	}
}

function fitting(
	choice: Extract<ModelChoice, { inputShape?: unknown }>,
	outputs: number,
	schema: DatasetSchema,
	refuse: (why: string) => never,
): Model {
	const unknown = (shape: string): never =>
		refuse(`the input shape cannot be inferred from its schema. Set model.inputShape to ${shape}.`);
	const image = () => impliedImage(schema) ?? unknown("[height, width, channels]");
	const sequence = () => impliedSequence(schema) ?? unknown("[steps, features]");
	try {
		switch (choice.kind) {
			case "convolutional":
				return convolutionalNetwork(choice.inputShape ?? image(), outputs, choice);
			case "compact_convolutional":
				return compactTanhNetwork(choice.inputShape ?? image(), outputs);
			case "recurrent":
				return recurrentNetwork(choice.inputShape ?? sequence(), choice.cell, choice.units, outputs);
			case "layers":
				return parseModel({
					inputs: inputCount(schema),
					inputShape: choice.inputShape,
					layers: [...choice.layers, { kind: "dense", units: outputs, useBias: true }],
					task: outputs === 1 ? "regression" : "multiclass",
				});
		}
	} catch (error) {
		if (error instanceof AlthingError && error.code === "learning.invalid_model") refuse(error.message);
		throw error;
	}
}
