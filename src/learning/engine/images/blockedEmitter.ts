/**
 * Convolutions by ONNX Runtime's direct kernels, which copy no windows. They take channels in blocks as wide
 * as the processor's vectors (NCHWc). The runtime chooses them by itself only for constant weights; ours
 * change with every step, so the graph reorders them. Layers that fill no whole blocks go the general way.
 */
import { sizeOf } from "../../shapes.ts";
import { GraphEmitter } from "../graphEmitter.ts";
import { BLOCKED_DOMAIN } from "../onnxProtobuf.ts";
import type { Convolution } from "../operations.ts";

export class BlockedEmitter extends GraphEmitter {
	readonly #block: number;
	readonly #rows: number;

	/**
	 * @param block channels, see channelBlock.ts
	 * @param rows of the batch, a power of two
	 */
	constructor(block: number, rows: number) {
		super();
		this.#block = block;
		this.#rows = rows;
	}

	override convolve(x: string, kernel: string, bias: string | undefined, convolution: Convolution): string {
		const { windows, shape, filters } = convolution;
		const [block, channels] = [this.#block, shape[2]];
		if (!this.#fits(channels, filters)) return super.convolve(x, kernel, bias, convolution);
		// Fewer channels than a block stay planes.
		const inner = channels < block ? 1 : block;
		const split = this.reshape(kernel, [-1, channels / inner, inner, filters / block, block]);
		const weights = this.reshape(this.transpose(split, [3, 1, 0, 2, 4]), [
			filters,
			channels,
			...windows.size,
		]);
		const inputs = [inner === 1 ? x : this.#toBlocks(x), weights, ...(bias === undefined ? [] : [bias])];
		const output = this.emit(
			"Conv",
			inputs,
			{ strides: windows.strides, pads: windows.padding },
			BLOCKED_DOMAIN,
		);
		return this.emit("ReorderOutput", [output], { channels: filters }, BLOCKED_DOMAIN);
	}

	/** Without strides it is a convolution with the kernel turned round. */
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
	 * An example's gradient is the convolution of each of its channels with its errors as the filters. So
	 * channels are the batch here, and each example is a group, which sees nothing of the others.
	 */
	kernelGradients(x: string, error: string, { windows, shape, filters }: Convolution): string | undefined {
		const { size, strides, count, padding } = windows;
		if (!this.#fits(1, filters)) return undefined;
		const rows = this.#rows;
		// Negative where the last windows leave pixels over, which are cut off.
		const beyond = (side: 0 | 1) =>
			(count[side] - 1) * strides[side] + size[side] - padding[side] - shape[side];
		const planes = this.padImage(this.transpose(x, [1, 0, 2, 3]), [
			padding[0],
			padding[1],
			beyond(0),
			beyond(1),
		]);
		const errors = this.reshape(this.#toBlocks(error), [rows * filters, 1, ...count]);
		const blocks = this.emit("Conv", [planes, errors], { dilations: strides, group: rows }, BLOCKED_DOMAIN);
		const sums = this.emit(
			"ReorderOutput",
			[blocks],
			{ channels: rows * filters, channels_last: 1 },
			BLOCKED_DOMAIN,
		);
		const byExample = this.transpose(this.reshape(sums, [shape[2], -1, rows, filters]), [2, 1, 0, 3]);
		return this.reshape(byExample, [rows, -1, filters]);
	}

	#fits(channels: number, filters: number): boolean {
		return filters % this.#block === 0 && (channels < this.#block || channels % this.#block === 0);
	}

	#toBlocks(images: string): string {
		return this.emit("ReorderInput", [images], {}, BLOCKED_DOMAIN);
	}
}
