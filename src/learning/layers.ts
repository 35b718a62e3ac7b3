/**
 * Schemas of the layers in a job file. Every number has a hard bound, so that a hostile job specification
 * cannot exhaust a node.
 *
 * Names, kernel layouts and conventions follow Keras. Images are [height, width, channels] and sequences are
 * [steps, features]. Every layer treats examples independently. Batch normalization is excluded because one
 * record would affect the gradients of all others.
 */
import { z } from "zod";

/** Hard limits on a model description. */
export const MODEL_LIMITS = {
	inputs: 1_000_000,
	units: 65_536,
	filters: 4_096,
	/** Side of a convolution kernel or pooling window. */
	window: 16,
	strides: 16,
	groups: 4_096,
	vocabulary: 1_000_000,
	/** Tokens per record. The embedding's gradient compares every pair of them. */
	tokens: 1_024,
	/** Steps of a recurrent layer, each unrolled into the compiled graph. */
	recurrentSteps: 256,
	/** Unrolled steps across all layers. Compiling 256 takes seconds. */
	unrolledSteps: 512,
	layers: 64,
	/** 1 GB of Float32 parameters, the maximum message size (network.limits.maximumPayloadMiB). */
	parameters: 250_000_000,
	/** Values between two layers for one example, 64 MB. */
	activations: 2 ** 24,
	/** Values that a DP-SGD step keeps per example, 512 MB. */
	workingValues: 2 ** 27,
} as const;

const pair = (largest: number) => z.tuple([z.int().min(1).max(largest), z.int().min(1).max(largest)]);
const padding = z
	.enum(["same", "valid"])
	.describe(
		"`valid` keeps windows inside the image. `same` pads it, which gives ceil(size / stride) windows per side.",
	);
const useBias = z.boolean().default(true).describe("Whether the layer adds a bias.");

/** x W + b on a vector. */
const denseSchema = z.strictObject({
	kind: z.literal("dense").describe("A fully connected layer."),
	units: z.int().min(1).max(MODEL_LIMITS.units).describe("The number of output units."),
	useBias,
});

/** A convolution of an image: one filter of all channels for each output channel. */
const conv2dSchema = z.strictObject({
	kind: z.literal("conv2d").describe("A 2D convolution."),
	filters: z.int().min(1).max(MODEL_LIMITS.filters).describe("The number of output channels."),
	kernelSize: pair(MODEL_LIMITS.window).describe("The kernel's height and width."),
	strides: pair(MODEL_LIMITS.strides).default([1, 1]).describe("The vertical and horizontal stride."),
	padding: padding.default("valid"),
	useBias,
});

/** One filter for each channel of an image. */
const depthwiseConv2dSchema = z.strictObject({
	kind: z.literal("depthwiseConv2d").describe("A 2D convolution with one filter per channel."),
	kernelSize: pair(MODEL_LIMITS.window).describe("The kernel's height and width."),
	strides: pair(MODEL_LIMITS.strides).default([1, 1]).describe("The vertical and horizontal stride."),
	padding: padding.default("valid"),
	useBias,
});

/** Windows default to tiling the image: strides equal to the window. */
const pooling = {
	poolSize: pair(MODEL_LIMITS.window).default([2, 2]).describe("The window's height and width."),
	strides: pair(MODEL_LIMITS.strides)
		.optional()
		.describe("The vertical and horizontal stride. Defaults to `poolSize`."),
	padding: padding.default("valid"),
};
const maxPool2dSchema = z.strictObject({ kind: z.literal("maxPool2d").describe("Max pooling."), ...pooling });
/** The mean of each window; padding does not count. */
const averagePool2dSchema = z.strictObject({
	kind: z.literal("averagePool2d").describe("Average pooling. Padding does not count toward the mean."),
	...pooling,
});
/** The mean of each channel of an image, or of each feature over a sequence's steps. */
const globalAveragePoolSchema = z.strictObject({
	kind: z.literal("globalAveragePool").describe("The mean over an image's pixels or a sequence's steps."),
});
/** An image or a sequence as a vector, row-major. */
const flattenSchema = z.strictObject({
	kind: z.literal("flatten").describe("Flattens an image or sequence in row-major order."),
});

const activationSchema = z.strictObject({
	kind: z.literal("activation").describe("An elementwise activation."),
	function: z.enum(["relu", "tanh", "sigmoid"]).describe("The activation function."),
});

/** In training each value is zero with this probability and scaled by 1 / (1 - rate) otherwise. */
const dropoutSchema = z.strictObject({
	kind: z.literal("dropout").describe("Dropout, active only during training."),
	rate: z.number().gt(0).max(0.95).describe("The probability that a value is set to zero during training."),
});

const epsilon = z
	.number()
	.min(1e-6)
	.max(1)
	.default(1e-3)
	.describe("Added to the variance for numerical stability.");
/**
 * Normalizes each vector, or each step of a sequence, to mean 0 and variance 1, then applies a scale and bias
 * per feature.
 */
const layerNormSchema = z.strictObject({
	kind: z.literal("layerNorm").describe("Layer normalization of a vector or sequence."),
	epsilon,
});
/**
 * Normalizes each group of an image's channels, over all pixels, to mean 0 and variance 1, then applies a
 * scale and bias per channel.
 */
const groupNormSchema = z.strictObject({
	kind: z.literal("groupNorm").describe("Group normalization of an image."),
	groups: z
		.int()
		.min(1)
		.max(MODEL_LIMITS.groups)
		.describe("The number of channel groups. It must divide the number of channels."),
	epsilon,
});

/**
 * Looks up a table row for each token of a record. Tokens are integers from 0. This is the first layer of a
 * text model.
 */
const embeddingSchema = z.strictObject({
	kind: z.literal("embedding").describe("A token embedding."),
	vocabulary: z
		.int()
		.min(1)
		.max(MODEL_LIMITS.vocabulary)
		.describe("The number of distinct tokens, numbered from 0."),
	units: z.int().min(1).max(MODEL_LIMITS.units).describe("The number of output units."),
});

/**
 * A recurrent layer over a sequence: `simple` h' = tanh(x W + h U + b), `gru` (Cho et al. 2014, the
 * reset gate before the product) or `lstm`; gates are logistic, in Keras' order.
 */
const recurrentSchema = z.strictObject({
	kind: z.literal("recurrent").describe("A recurrent layer over a sequence."),
	cell: z.enum(["simple", "gru", "lstm"]).describe("The type of recurrent cell."),
	units: z.int().min(1).max(MODEL_LIMITS.units).describe("The number of output units."),
	sequences: z
		.boolean()
		.default(false)
		.describe("Whether to output the state of every step instead of only the last."),
});

const kinds = [
	denseSchema,
	conv2dSchema,
	depthwiseConv2dSchema,
	maxPool2dSchema,
	averagePool2dSchema,
	globalAveragePoolSchema,
	flattenSchema,
	activationSchema,
	dropoutSchema,
	layerNormSchema,
	groupNormSchema,
	embeddingSchema,
	recurrentSchema,
] as const;

const innerLayerSchema = z.discriminatedUnion("kind", [...kinds], { error: explainKind });

/**
 * The input plus the output of inner layers. With `projection` the input goes through a dense layer
 * (vectors) or a 1x1 convolution (images, strided as the shapes require), without bias.
 */
const residualSchema = z.strictObject({
	kind: z.literal("residual").describe("A residual block."),
	layers: z
		.array(innerLayerSchema)
		.min(1)
		.max(MODEL_LIMITS.layers)
		.describe("The inner layers, whose output is added to the block's input."),
	projection: z
		.boolean()
		.default(false)
		.describe(
			"Whether the input first passes through a dense layer or 1x1 convolution to match the output's shape.",
		),
});

/** Any layer of a model. */
export const layerSchema = z.discriminatedUnion("kind", [...kinds, residualSchema], { error: explainKind });

export type Layer = z.infer<typeof layerSchema>;
export type LayerKind = Layer["kind"];
export type LayerOf<K extends LayerKind> = Extract<Layer, { kind: K }>;
export type ActivationFunction = LayerOf<"activation">["function"];
export type PoolingLayer = LayerOf<"maxPool2d"> | LayerOf<"averagePool2d">;

/** Returns the error message for an unknown layer kind. */
function explainKind(issue: {
	readonly code?: string | undefined;
	readonly input?: unknown;
}): string | undefined {
	if (issue.code !== "invalid_union") return undefined;
	const kind = (issue.input as { kind?: unknown } | null | undefined)?.kind;
	if (typeof kind === "string" && /^batch_?norm/i.test(kind)) {
		return "batch normalization mixes the records of a batch, so no bound on one record's gradient would hold: use groupNorm (images) or layerNorm instead";
	}
	const known = [...kinds, residualSchema].map((schema) => schema.shape.kind.value).join(", ");
	return `the kind must be one of ${known}`;
}
