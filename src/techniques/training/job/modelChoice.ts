/** The models that a job file can ask for, and the network each of them stands for. */
import { z } from "zod";
import { AlthingError } from "../../../../crypto/error.ts";
import { FeatureEncoder, inputCount, rangeOf } from "../../../data/features/featureEncoder.ts";
import type { DatasetSchema } from "../../../data/schema.ts";
import {
	compactTanhNetwork,
	convolutionalNetwork,
	recurrentNetwork,
} from "../../../learning/architectures.ts";
import { layerSchema, MODEL_LIMITS } from "../../../learning/layers.ts";
import {
	linearRegression,
	logisticRegression,
	type Model,
	multilayerPerceptron,
	parseModel,
	softmaxRegression,
	tensorsSchema,
} from "../../../learning/model.ts";
import { TREE_KINDS } from "../../trees/job/treeKinds.ts";

const activation = z.enum(["relu", "tanh", "sigmoid"]);
const size = z.int().min(1).max(MODEL_LIMITS.inputs);
const imageShape = z
	.tuple([size, size, size])
	.describe("height, width and channels of a record's features, row-major: [28, 28, 1]");

const hash = z.string().regex(/^[0-9a-f]{64}$/, "a hash, 64 hexadecimal digits");
const start = z
	.string()
	.regex(/^[0-9a-f]{64}$/, "the hash on a model's card, 64 hexadecimal digits")
	.optional()
	.describe(
		"hash of a model to go on from, by `althing model import` or `model show`; random parameters without it",
	);

const networks = [
	z.strictObject({ kind: z.literal("linear_regression"), start }),
	z.strictObject({ kind: z.literal("logistic_regression"), start }),
	z.strictObject({ kind: z.literal("softmax_regression"), start }),
	z.strictObject({
		kind: z.literal("multilayer_perceptron"),
		hidden: z.array(z.int().min(1).max(4096)).min(1).max(8).describe("units of each hidden layer"),
		activation: activation.default("tanh"),
		start,
	}),
	z.strictObject({
		kind: z
			.literal("convolutional")
			.describe("5x5 convolutions, each with 2x2 max pooling, then one dense layer"),
		inputShape: imageShape,
		filters: z.array(z.int().min(1).max(512)).min(1).max(4).default([16, 32]),
		activation: activation.default("relu"),
		start,
	}),
	z.strictObject({
		kind: z
			.literal("compact_convolutional")
			.describe("two small convolutions with group normalization and tanh: made for private training"),
		inputShape: imageShape,
		start,
	}),
	z.strictObject({
		kind: z.literal("recurrent").describe("one recurrent layer, then one dense layer on its last state"),
		inputShape: z.tuple([size, size]).describe("steps and features of a record: [20, 3]"),
		cell: z.enum(["simple", "gru", "lstm"]).default("gru"),
		units: z.int().min(1).max(1024).default(32),
		start,
	}),
	z.strictObject({
		kind: z
			.literal("layers")
			.describe("any network, layer by layer; the last layer is added to fit the labels"),
		inputShape: z
			.array(size)
			.min(1)
			.max(3)
			.optional()
			.describe("how a record's features are arranged; a vector by default"),
		layers: z.array(layerSchema).max(MODEL_LIMITS.layers - 1),
		start,
	}),
	z.strictObject({
		kind: z
			.literal("trainer")
			.describe("any model of your own, trained by a process beside each organization's node"),
		name: z
			.string()
			.regex(/^[a-z0-9][a-z0-9-]{0,63}$/, "lower-case letters, digits and hyphens, at most 64 characters")
			.describe(
				"name under which every organization added the trainer; the node that submits the job fills in the other keys of `model` if you leave them out",
			),
		code: hash.describe("hash of the folder with the code, as `althing trainer show` prints it"),
		layout: tensorsSchema.describe(
			"names and shapes of the trainable parameters, in order; these are exchanged",
		),
		base: hash.describe("hash of what is not exchanged: frozen parameters and buffers"),
		start: hash.describe("hash of the initial parameters"),
	}),
] as const;

/** Models for tables have job files of their own (src/techniques/trees); a misspelt kind of theirs ends up here. */
const KINDS = [...networks.map(({ shape }) => shape.kind.value), ...TREE_KINDS];

export const modelChoiceSchema = z.discriminatedUnion("kind", networks, {
	error: ({ code }) =>
		code === "invalid_union" ? `unknown kind of model; allowed: ${KINDS.join(", ")}` : undefined,
});

export type ModelChoice = z.infer<typeof modelChoiceSchema>;

/** In a job's file: the node that proposes the job fills in the rest, as the attached process has it. */
export const namedTrainerSchema = z.strictObject({ kind: z.literal("trainer"), name: z.string() });

/**
 * An embedding looks up whole numbers; scaled ones would all be the same to it.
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
		`an embedding takes tokens as they are, whole numbers from 0, and "${data.description.name}" scales its features: describe the records with features.scale none`,
	);
}

/**
 * The network of a choice for records of a data description.
 * @throws AlthingError `job.model_mismatch` naming what does not fit
 */
export function modelFor(choice: ModelChoice, description: DatasetSchema, dataSet: string): Model {
	const inputs = inputCount(description);
	const classes = description.label.kind === "class" ? description.label.classes.length : 0;
	const outputs = Math.max(1, classes);
	const refuse = (why: string): never => {
		throw new AlthingError(
			"job.model_mismatch",
			`model ${choice.kind} does not fit data set ${dataSet}: ${why}`,
		);
	};
	if (description.label.kind === "none")
		refuse(
			"its records have no label; technique vertical_learning trains with the labels of another organization",
		);
	if ("inputShape" in choice && choice.inputShape !== undefined) {
		const values = choice.inputShape.reduce((product, length) => product * length, 1);
		if (values !== inputs)
			refuse(`inputShape [${choice.inputShape.join(", ")}] has ${values} values, a record has ${inputs}`);
	}
	if (choice.kind !== "trainer" && inputs === 0)
		refuse("its records are held by a trainer: take model.kind trainer");
	if (choice.kind === "trainer" && inputs > 0)
		refuse(
			"the node has its records, and a trainer brings its own; register them as trainer://NAME (`althing data add`)",
		);
	switch (choice.kind) {
		case "trainer":
			return parseModel({
				inputs,
				layers: [],
				tensors: choice.layout,
				task: classes === 0 ? "regression" : "multiclass",
			});
		case "linear_regression":
			if (classes > 0) refuse("its labels are classes; use logistic_regression or softmax_regression");
			return linearRegression(inputs);
		case "logistic_regression":
			if (classes !== 2) refuse(`it needs 2 classes, the data has ${classes}`);
			return logisticRegression(inputs);
		case "softmax_regression":
			if (classes < 2) refuse("its labels are numbers; use linear_regression");
			return softmaxRegression(inputs, classes);
		case "multilayer_perceptron": {
			const { hidden, activation } = choice;
			if (classes === 0) return multilayerPerceptron(inputs, hidden, 1, activation, "regression");
			return multilayerPerceptron(inputs, hidden, classes, activation, "multiclass");
		}
		default:
			return fitting(choice, outputs, inputs, refuse);
	}
}

function fitting(
	choice: Extract<ModelChoice, { inputShape?: unknown }>,
	outputs: number,
	inputs: number,
	refuse: (why: string) => never,
): Model {
	try {
		switch (choice.kind) {
			case "convolutional":
				return convolutionalNetwork(choice.inputShape, outputs, choice);
			case "compact_convolutional":
				return compactTanhNetwork(choice.inputShape, outputs);
			case "recurrent":
				return recurrentNetwork(choice.inputShape, choice.cell, choice.units, outputs);
			case "layers":
				return parseModel({
					inputs,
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
