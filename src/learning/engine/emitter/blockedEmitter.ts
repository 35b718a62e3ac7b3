/**
 * Emits convolutions for ONNX Runtime's direct kernels, which avoid unfolding and store channels in
 * SIMD-width blocks (NCHWc). The runtime only selects them for constant weights. Ours change every step, so
 * the graph reorders them explicitly. Layers that do not fill whole blocks use the general kernels.
 *
 * Layout changes cost more than most operations. Operations that also work on blocks are therefore emitted in
 * both layouts, and the graph keeps only the nodes that its outputs need.
 */
import { sizeOf } from "../../shapes.ts";
import { BLOCKED_DOMAIN, type OnnxAttributes } from "../onnxProtobuf.ts";
import type { Convolution, ImageSize, KernelGradients } from "../operations.ts";
import { GraphEmitter } from "./graphEmitter.ts";
import type { PixelRows } from "./poolingByRows.ts";

/** Elementwise operators, which work in any layout. Their operands are scalars or images of one shape. */
const POINTWISE = new Set(["Add", "Sub", "Mul", "Relu", "Tanh", "Sigmoid", "Greater", "Cast"]);
/**
 * The kernels process windows that cross the left or right edge individually, which is only efficient with
 * many filters. Explicit zero padding is faster above this many edge windows per row and up to
 * FEW_FILTER_BLOCKS blocks of filters.
 */
const FEW_EDGE_WINDOWS = 2;
const FEW_FILTER_BLOCKS = 2;

export class BlockedEmitter extends GraphEmitter {
	readonly #block: number;
	readonly #rows: number;
	/** Maps an image to its blocked layout, and a scalar to itself. */
	readonly #inBlocks = new Map<string, string>();

	/**
	 * @param block channels per block (see channelBlock.ts)
	 * @param rows the batch size, a power of two
	 */
	constructor(block: number, rows: number) {
		super();
		this.#block = block;
		this.#rows = rows;
	}

	override constant(value: number): string {
		const scalar = super.constant(value);
		this.#inBlocks.set(scalar, scalar);
		return scalar;
	}

	override convolve(x: string, kernel: string, bias: string | undefined, convolution: Convolution): string {
		const { windows, shape, filters } = convolution;
		const [block, channels] = [this.#block, shape[2]];
		if (!this.#fits(channels, filters)) return super.convolve(x, kernel, bias, convolution);
		// Images with fewer channels than one block keep the planar layout.
		const inner = channels < block ? 1 : block;
		const split = this.reshape(kernel, [-1, channels / inner, inner, filters / block, block]);
		const weights = this.reshape(this.transpose(split, [3, 1, 0, 2, 4]), [
			filters,
			channels,
			...windows.size,
		]);
		const [top, left, bottom, right] = windows.padding;
		const writesZeros =
			(left + right) / windows.strides[1] > FEW_EDGE_WINDOWS && filters <= FEW_FILTER_BLOCKS * block;
		const images = this.#widened(x, shape, inner, writesZeros ? [left, right] : [0, 0]);
		const output = this.emit(
			"Conv",
			[images, weights, ...(bias === undefined ? [] : [bias])],
			{ strides: windows.strides, pads: writesZeros ? [top, 0, bottom, 0] : windows.padding },
			BLOCKED_DOMAIN,
		);
		return this.#fromBlocks(output, filters);
	}

	/** Without strides, the transpose is a convolution with the flipped kernel. */
	override convolveTransposed(error: string, kernel: string, convolution: Convolution): string {
		const { windows, shape, filters } = convolution;
		const [height, width, channels] = shape;
		const { size, strides, count, padding } = windows;
		if (sizeOf(strides) > 1 || !this.#fits(filters, channels))
			return super.convolveTransposed(error, kernel, convolution);
		const backwards = Array.from({ length: sizeOf(size) }, (_, offset) => offset).reverse();
		const turned = this.takeRows(this.reshape(kernel, [backwards.length, -1]), backwards);
		const swapped = this.transpose(this.reshape(turned, [...size, channels, filters]), [0, 1, 3, 2]);
		const rest = (edge: number) => size[edge % 2]! - 1 - padding[edge]!;
		return this.convolve(error, swapped, undefined, {
			windows: { size, strides, count: [height, width], padding: [rest(0), rest(1), rest(2), rest(3)] },
			shape: [...count, filters],
			filters: channels,
		});
	}

	/**
	 * An example's gradient is the convolution of each of its channels with its errors as filters. Channels
	 * therefore act as the batch. Each example gets its own convolution, because the runtime refuses groups of one
	 * channel with several filters. A block of channels is treated as one plane that is wider by the block size, and
	 * dilation spreads the errors across it.
	 */
	kernelGradients(
		x: string,
		error: string,
		{ windows, shape, filters }: Convolution,
	): KernelGradients<string> | undefined {
		const { size, strides, count, padding } = windows;
		if (!this.#fits(1, filters)) return undefined;
		const [rows, block, channels] = [this.#rows, this.#block, shape[2]];
		const inner = channels % block === 0 ? block : 1;
		const planes = channels / inner;
		// Negative if the last windows leave pixels uncovered. Those pixels are cropped.
		const beyond = (side: 0 | 1) =>
			(count[side] - 1) * strides[side] + size[side] - padding[side] - shape[side];
		const widened = this.#widened(x, shape, inner, [padding[1], beyond(1)]);
		let images = this.reshape(widened, [rows * planes, 1, shape[0], -1]);
		if (beyond(0) < 0) images = this.slice(images, 2, 0, shape[0] + beyond(0));
		const errors = this.reshape(this.#toBlocks(error), [rows * filters, 1, ...count]);
		const attributes = {
			dilations: [strides[0], strides[1] * inner],
			pads: [padding[0], 0, Math.max(0, beyond(0)), 0],
		};
		const examples = Array.from({ length: rows }, (_, row) => {
			const take = (all: string, each: number) => this.slice(all, 0, row * each, each);
			return this.emit("Conv", [take(images, planes), take(errors, filters)], attributes, BLOCKED_DOMAIN);
		});
		const blocks = this.concat(examples, 0);
		return {
			each: () => this.reshape(blocks, [rows, -1, filters]),
			total: () =>
				this.sumSteps(this.reshape(blocks, [1, rows, -1]), rows, sizeOf(size) * channels * filters),
			asKernel: (sum) => {
				const split = this.reshape(sum, [planes, filters / block, sizeOf(size), inner, block]);
				return this.reshape(this.transpose(split, [2, 0, 3, 1, 4]), [...size, channels, filters]);
			},
		};
	}

	pixelSums(images: string, channels: number, pixels: number): string | undefined {
		const blocks = this.#inBlocks.get(images);
		return blocks && this.sumSteps(this.reshape(blocks, [-1, pixels, this.#block]), pixels, channels);
	}

	/** In the blocked layout, each channel block of an example is already a group. */
	protected override pixelRowsOf(images: string): PixelRows<string> {
		if (!this.#inBlocks.has(images)) return super.pixelRowsOf(images);
		return {
			columns: this.#block,
			to: (x, [height, width]) => this.reshape(this.#toBlocks(x), [-1, height * width, this.#block]),
			from: (rows, [height, width, channels]) =>
				this.#fromBlocks(this.reshape(rows, [-1, channels, height, width]), channels),
		};
	}

	protected override emit(
		opType: string,
		inputs: readonly string[],
		attributes?: OnnxAttributes,
		domain?: string,
	): string {
		const output = super.emit(opType, inputs, attributes, domain);
		const blocks = inputs.map((input) => this.#inBlocks.get(input));
		if (POINTWISE.has(opType) && blocks.every((input) => input !== undefined))
			this.#inBlocks.set(output, super.emit(opType, blocks, attributes));
		return output;
	}

	#fits(channels: number, filters: number): boolean {
		return filters % this.#block === 0 && (channels < this.#block || channels % this.#block === 0);
	}

	/**
	 * Returns images in blocks of `inner` channels, padded with zero columns on both sides. Negative padding
	 * crops columns.
	 */
	#widened(
		x: string,
		[height, width, channels]: ImageSize,
		inner: number,
		[left, right]: readonly [number, number],
	): string {
		const images = inner === 1 ? x : this.#toBlocks(x);
		if (left === 0 && right === 0) return images;
		const lines = this.reshape(images, [1, 1, -1, width * inner]);
		const padded = this.padImage(lines, [0, left * inner, 0, right * inner]);
		return this.reshape(padded, [-1, channels, height, left + width + right]);
	}

	#toBlocks(images: string): string {
		return this.#inBlocks.get(images) ?? this.emit("ReorderInput", [images], {}, BLOCKED_DOMAIN);
	}

	#fromBlocks(blocks: string, channels: number): string {
		const images = this.emit("ReorderOutput", [blocks], { channels }, BLOCKED_DOMAIN);
		this.#inBlocks.set(images, blocks);
		return images;
	}
}
