/**
 * The tensor operations that the layer rules are written against, and the backend interface.
 *
 * `T` is a backend's tensor: a live tfjs tensor in the tests' reference, the name of a value in a
 * graph under construction for ONNX. All tensors are float32 and the first dimension of everything
 * but parameters is the batch, one example a row: vectors are [rows, features], sequences [rows,
 * steps, features], images [rows, channels, height, width]. Arithmetic broadcasts as in NumPy.
 * Shapes given to an operation may hold one -1, which stands for the batch.
 *
 * An operation's result for one example must not depend, not even in its last bit, on the other
 * examples or on the example's place among them: a neighbour's last bit can decide on which side of
 * zero an activation falls, and then its clipped gradient moves by far more than rounding. Only
 * `matmul` of a transposed batch, `wideMatmul`, `sumOverRows` and `scatterAdd` join examples.
 */
import type { ActivationFunction } from "../layers.ts";
import type { Windows } from "../shapes.ts";

export interface TensorOperations<T> {
	/** A scalar known when the program is built. */
	constant(value: number): T;
	/** A tensor known when the program is built. */
	table(shape: readonly number[], values: Float32Array): T;

	add(a: T, b: T): T;
	subtract(a: T, b: T): T;
	multiply(a: T, b: T): T;
	divide(a: T, b: T): T;
	minimum(a: T, b: T): T;
	squareRoot(a: T): T;
	activate(activation: ActivationFunction, a: T): T;
	/** 1 where a > 0, else 0. */
	isPositive(a: T): T;
	/** 1 where a = b, else 0; 0 where either is NaN. */
	isEqual(a: T, b: T): T;
	/** Softmax of each row of a matrix. */
	softmax(a: T): T;
	/** [rows, 1] class numbers to [rows, classes] of 0 and 1. */
	oneHot(labels: T, classes: number): T;

	/** Sums over the last axis, which has size `length` and is kept with size 1. */
	sumLast(a: T, length: number): T;
	/** Sums the squares over the last axis, which is kept with length 1. */
	squaredNorm(a: T, length: number): T;
	/** Sums over the steps of sequences: [rows, steps, features] to [rows, features]. */
	sumSteps(a: T, steps: number, features: number): T;
	/** Sum over the rows of a matrix, [columns]. */
	sumOverRows(a: T): T;
	/** `value` in the rows where the [rows, 1] `test` is finite, 0 in the others (also where they hold NaN). */
	keepFiniteRows(test: T, value: T): T;

	/** The matrix product a b, with either operand optionally transposed. */
	matmul(a: T, b: T, transposed?: Transposed): T;
	/** a^T b of two matrices, accumulated in double precision and rounded once. */
	wideMatmul(a: T, b: T): T;
	/** The batched product of [rows, m, k] and [rows, k, n], with either operand optionally transposed. */
	batchMatmul(a: T, b: T, transposed?: Transposed): T;
	/** x weights + bias, the bias added to each row. */
	affine(x: T, weights: T, bias: T | undefined): T;

	reshape(a: T, shape: readonly number[]): T;
	transpose(a: T, permutation: readonly number[]): T;
	concat(parts: readonly T[], axis: number): T;
	/** Selects `length` entries along one axis, starting at `start`. */
	slice(a: T, axis: number, start: number, length: number): T;
	/** Pads images with zeros: top, left, bottom, right. */
	padImage(a: T, padding: readonly [number, number, number, number]): T;
	/** Returns the pixel at one (row, column) offset of every window of padded images. */
	windowPixels(a: T, windows: Windows, offset: readonly [number, number]): T;

	/** Convolution of images (without kernel flip), kernel [height, width, channels, filters], bias [filters]. */
	convolve(x: T, kernel: T, bias: T | undefined, convolution: Convolution): T;
	/** The transpose of `convolve`: maps output errors to input errors. */
	convolveTransposed(error: T, kernel: T, convolution: Convolution): T;
	/** Returns the per-example kernel gradients, if the backend can compute them without unfolding. */
	kernelGradients?(x: T, error: T, convolution: Convolution): KernelGradients<T> | undefined;
	/** Sums over the pixels of each channel, [rows, channels], if there is a faster way than `sumLast`. */
	pixelSums?(images: T, channels: number, pixels: number): T | undefined;
	/** Convolution of each channel with its own filter, kernel [height, width, channels, 1]. */
	convolveDepthwise(x: T, kernel: T, windows: Windows, shape: ImageSize): T;
	convolveDepthwiseTransposed(error: T, kernel: T, windows: Windows, shape: ImageSize): T;
	/** The maximum of each window. In a tie, only one of the values receives the gradient. */
	maxPool(x: T, windows: Windows, shape: ImageSize): Pooled<T>;
	/** The mean of each window's pixels inside the image. */
	averagePool(x: T, windows: Windows, shape: ImageSize): Pooled<T>;

	/**
	 * Looks up rows of a [count, features] table by [rows, tokens] integer indices, clamped to its range.
	 * Returns [rows, tokens, features].
	 */
	gather(table: T, indices: T, count: number): T;
	/**
	 * The transpose of `gather`: adds [rows, tokens, features] into a table of `count` rows, with indices as in
	 * `gather`.
	 */
	scatterAdd(values: T, indices: T, count: number, features: number): T;
	/** 0 where a holds a whole number from 0 to count - 1, NaN elsewhere. */
	nanUnlessIndex(a: T, count: number): T;
}

/** Height, width, channels. */
export type ImageSize = readonly [number, number, number];

export interface Convolution {
	readonly windows: Windows;
	/** The shape of the input. */
	readonly shape: ImageSize;
	readonly filters: number;
}

/** Per-example gradients in a backend-specific order. Only their sum needs to be reordered. */
export interface KernelGradients<T> {
	/** Returns the per-example gradients, of size [rows, window values, filters]. */
	each(): T;
	/** Their sum. */
	total(): T;
	/** Reorders a sum of gradients to [height, width, channels, filters]. */
	asKernel(sum: T): T;
}

interface Transposed {
	readonly a?: boolean;
	readonly b?: boolean;
}

export interface Pooled<T> {
	readonly output: T;
	/** Maps output errors to input errors. */
	backward(error: T): T;
}

/**
 * The kind of program: logits, the gradient sum, or a clipped gradient sum in one of the clipping modes. See
 * programs.ts.
 */
export type ProgramKind = "logits" | "gradient" | "flat" | "perLayer" | "automatic";

/**
 * One padded batch and the parameters to evaluate it at. The `logits` program uses only the features and
 * parameters.
 */
export interface ProgramInputs {
	/** Rows after padding; one compiled graph per size. */
	readonly size: number;
	/** size x inputs, row-major. */
	readonly features: Float32Array;
	readonly labels: Float32Array;
	/** A real row's weight in its example's gradient, and 0 for padding. */
	readonly weights: Float32Array;
	/** The number of consecutive rows that are clipped as one example. It divides `size`, and is 1 by default. */
	readonly rowsPerExample?: number;
	/** One norm for each clipping group; unused by `logits` and `gradient`. */
	readonly clippingNorms: Float32Array;
	/** For each dropout layer in order, size x values of 0 or 1 / (1 - rate); none for `logits`. */
	readonly dropoutMasks: readonly Float32Array[];
	/** The flat parameter vector. */
	readonly parameters: Float32Array;
}

/** The caller owns the returned arrays. */
export interface ProgramOutputs {
	/** size x outputs, row-major. */
	readonly logits: Float32Array;
	/** One array for each slot of the parameter layout, in order; none for `logits`. The caller owns them. */
	readonly gradients: readonly Float32Array[];
	/** examples x clipping groups, the gradient's squared norms before clipping; empty without clipping. */
	readonly squaredNorms: Float32Array;
}

/** Runs programs of one model. */
export interface Backend {
	/** The runtime's name, for `doctor` and the model card. */
	readonly name: string;
	run(kind: ProgramKind, inputs: ProgramInputs): Promise<ProgramOutputs>;
	dispose(): Promise<void>;
}
