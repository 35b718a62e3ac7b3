/** Forward pass, backward pass and per-example gradients of convolutions. */
import { ghostIsCheaper } from "../../gradientCost.ts";
import type { LayerOf } from "../../layers.ts";
import { type Windows, windowsOf } from "../../shapes.ts";
import type { ImageSize, TensorOperations } from "../operations.ts";
import type { Examples, LayerContext, LayerPass, ParameterGradient } from "./layerRule.ts";
import { instantiated, positional } from "./perExample.ts";

/**
 * A convolution is the product of its kernel with the image's unfolded windows. U is d x T, for d = height x
 * width x channels of a window and T positions, and e is p x T, for p filters. The gradient is G = U e^T, a
 * sum over positions.
 */
export function conv2d<T>(layer: LayerOf<"conv2d">, context: LayerContext<T>): LayerPass<T> {
	const { ops, input, parameters } = context;
	const shape = context.shape as ImageSize;
	const [kernel, bias] = parameters;
	const windows = windowsOf(layer, shape);
	const convolution = { windows, shape, filters: layer.filters };
	const size = {
		positions: windows.count[0] * windows.count[1],
		d: windows.size[0] * windows.size[1] * shape[2],
		p: layer.filters,
	};
	const kernelShape = [...windows.size, shape[2], layer.filters];

	const kernelGradient = (error: T): ParameterGradient<T> => {
		const unfolded = () => unfold(ops, input, windows, shape);
		const errors = () => ops.reshape(error, [-1, size.p, size.positions]);
		if (ghostIsCheaper(size)) {
			const byPosition = (matrix: T) => ops.transpose(matrix, [0, 2, 1]);
			return positional(context, byPosition(unfolded()), byPosition(errors()), size, kernelShape);
		}
		const tensor = { shape: kernelShape, columns: size.p };
		const direct = ops.kernelGradients?.(input, error, convolution);
		if (direct === undefined)
			return instantiated(context, () => ops.batchMatmul(unfolded(), errors(), { b: true }), tensor);
		const { squaredNorm, sum } = instantiated(context, direct.each, tensor, direct.total);
		return { squaredNorm, sum: (rows) => sum(rows).map(direct.asKernel) };
	};
	return {
		output: ops.convolve(input, kernel!, bias, convolution),
		backward: (error) => ({
			input: () => ops.convolveTransposed(error, kernel!, convolution),
			parameters:
				bias === undefined
					? [kernelGradient(error)]
					: [
							kernelGradient(error),
							channelSums(context, () => error, { channels: layer.filters, pixels: size.positions }),
						],
		}),
	};
}

/**
 * With one filter per channel, G is the product of each window offset's pixels with e, summed over positions.
 */
export function depthwiseConv2d<T>(
	layer: LayerOf<"depthwiseConv2d">,
	context: LayerContext<T>,
): LayerPass<T> {
	const { ops, input, parameters } = context;
	const shape = context.shape as ImageSize;
	const [kernel, bias] = parameters;
	const windows = windowsOf(layer, shape);
	const channels = shape[2];
	const positions = windows.count[0] * windows.count[1];
	const output = ops.convolveDepthwise(input, kernel!, windows, shape);

	const kernelGradient = (error: T): ParameterGradient<T> =>
		instantiated(
			context,
			() => {
				// [rows, offsets x channels, positions] and [rows, channels, positions], by channel.
				const offsets = windows.size[0] * windows.size[1];
				const unfolded = unfold(ops, input, windows, shape);
				const byChannel = ops.transpose(
					ops.reshape(unfolded, [-1, offsets, channels, positions]),
					[0, 2, 1, 3],
				);
				const sums = ops.batchMatmul(
					ops.reshape(byChannel, [-1, offsets, positions]),
					ops.reshape(error, [-1, positions, 1]),
				);
				return ops.transpose(ops.reshape(sums, [-1, channels, offsets]), [0, 2, 1]);
			},
			{ shape: [...windows.size, channels, 1], columns: channels },
		);
	return {
		output: bias === undefined ? output : ops.add(output, ops.reshape(bias, [1, channels, 1, 1])),
		backward: (error) => ({
			input: () => ops.convolveDepthwiseTransposed(error, kernel!, windows, shape),
			parameters:
				bias === undefined
					? [kernelGradient(error)]
					: [kernelGradient(error), channelSums(context, () => error, { channels, pixels: positions })],
		}),
	};
}

/** The gradient with respect to a value added at every pixel of a channel, or that multiplies them. */
export function channelSums<T>(
	examples: Examples<T>,
	terms: () => T,
	{ channels, pixels }: { readonly channels: number; readonly pixels: number },
): ParameterGradient<T> {
	const { ops } = examples;
	const sums = (images: T) =>
		ops.pixelSums?.(images, channels, pixels) ??
		ops.reshape(ops.sumLast(ops.reshape(images, [-1, channels, pixels]), pixels), [-1, channels]);
	return instantiated(examples, () => sums(terms()), { shape: [channels], columns: channels });
}

/** Every window as a column: [rows, d, positions], d running over window rows, columns, then channels. */
function unfold<T>(ops: TensorOperations<T>, input: T, windows: Windows, shape: ImageSize): T {
	const { size, strides, count, padding } = windows;
	const padded = padding.every((pixels) => pixels === 0) ? input : ops.padImage(input, padding);
	const stacked = (length: number, part: (offset: number) => T) =>
		length === 1
			? part(0)
			: ops.concat(
					Array.from({ length }, (_, offset) => part(offset)),
					1,
				);
	// Unfold one axis at a time, so that short row segments are sliced only once per window column and most
	// data is copied in whole planes.
	const height = padding[0] + shape[0] + padding[2];
	const across: Windows = { ...windows, strides: [1, strides[1]], count: [height, count[1]] };
	const down: Windows = { ...windows, strides: [strides[0], 1] };
	const columns = stacked(size[1], (column) => ops.windowPixels(padded, across, [0, column]));
	const all = stacked(size[0], (row) => ops.windowPixels(columns, down, [row, 0]));
	return ops.reshape(all, [-1, size[0] * size[1] * shape[2], count[0] * count[1]]);
}
