/**
 * Max pooling on matrices with one row per pixel, [groups, pixels, columns].
 *
 * ONNX Runtime finds the indices of maxima, and scatters to them, one value at a time. With one row per
 * pixel, moving a window copies whole rows and the rest is vector arithmetic. Groups and columns never
 * interact, so neither do examples. Pixels, windows and offsets within a window are all numbered in row-major
 * order.
 */
import { sizeOf, type Windows } from "../../shapes.ts";
import type { ImageSize, Pooled, TensorOperations } from "../operations.ts";

export interface RowOperations<T> extends TensorOperations<T> {
	/** Selects rows of each matrix by indices known when the program is built. */
	takeRows(a: T, rows: readonly number[]): T;
	/** [groups, rows, columns] with a last row of zeros added to each group. */
	withZeroRow(a: T): T;
	/** NaN where either is. */
	maximum(a: T, b: T): T;
	/** 1 where a > b, else 0. */
	isGreater(a: T, b: T): T;
}

/** Each pixel of a window requires six nodes and two matrices. */
const MAX_WINDOW_PIXELS = 9;
/**
 * A chunk holds few images larger than this, so their rows are too short to benefit and their index tables
 * are long.
 */
const MAX_IMAGE_PIXELS = 2 ** 14;

/**
 * Whether to pool by rows. This depends only on the layer, so that results do not vary with the batch size.
 */
export function poolsByRows({ size }: Windows, [height, width]: ImageSize): boolean {
	return sizeOf(size) <= MAX_WINDOW_PIXELS && height * width <= MAX_IMAGE_PIXELS;
}

/** Converts images to [groups, pixels, columns] and back. */
export interface PixelRows<T> {
	/** The number of columns, unless it depends on the batch. */
	readonly columns?: number;
	to(images: T, shape: ImageSize): T;
	from(rows: T, shape: ImageSize): T;
}

/** One group, with a column for each channel of each example. */
export function transposedPlanes<T>(ops: TensorOperations<T>): PixelRows<T> {
	const transposed = (a: T, shape: readonly number[]) => ops.transpose(ops.reshape(a, shape), [1, 0]);
	return {
		to: (images, [height, width]) =>
			ops.reshape(transposed(images, [-1, height * width]), [1, height * width, -1]),
		from: (rows, [height, width, channels]) =>
			ops.reshape(transposed(rows, [height * width, -1]), [-1, channels, height, width]),
	};
}

/** Max-pools by rows. Ties send the gradient to the first maximum. */
export function maxPoolByRows<T>(
	ops: RowOperations<T>,
	layout: PixelRows<T>,
	x: T,
	windows: Windows,
	shape: ImageSize,
): Pooled<T> {
	const pooled: ImageSize = [...windows.count, shape[2]];
	const image = layout.to(x, shape);
	const pixels = pixelsByOffset(windows, shape);
	const values = pixels.map((rows) => ops.takeRows(image, rows));
	const largestSoFar: T[] = [values[0]!];
	for (const value of values.slice(1)) largestSoFar.push(ops.maximum(largestSoFar.at(-1)!, value));
	return {
		output: layout.from(largestSoFar.at(-1)!, pooled),
		backward: (error) => {
			// The last offset that exceeded all earlier ones receives the error, leaving exactly zero for the
			// others.
			let left = layout.to(error, pooled);
			const parts: T[] = [];
			for (let offset = values.length - 1; offset > 0; offset--) {
				const part = ops.multiply(left, ops.isGreater(values[offset]!, largestSoFar[offset - 1]!));
				parts.unshift(part);
				left = ops.subtract(left, part);
			}
			const byOffset = [left, ...parts];
			const rows =
				layout.columns !== undefined && tiles(windows, shape)
					? interleaved(ops, byOffset, windows, layout.columns)
					: addedUp(ops, byOffset, pixels, shape[0] * shape[1]);
			return layout.from(rows, shape);
		},
	};
}

/** Whether every pixel lies in exactly one window. */
function tiles({ size, strides, count }: Windows, shape: ImageSize): boolean {
	return [0, 1].every((side) => strides[side] === size[side] && count[side]! * size[side]! === shape[side]);
}

/** Reorders the per-offset errors of tiling windows into pixel order. */
function interleaved<T>(
	ops: RowOperations<T>,
	byOffset: readonly T[],
	{ size, count }: Windows,
	columns: number,
): T {
	const lines = Array.from({ length: size[0] }, (_, line) => {
		const across = ops.concat(byOffset.slice(line * size[1], (line + 1) * size[1]), 2);
		return ops.reshape(across, [-1, count[1] * size[1] * columns]);
	});
	return ops.concat(lines, 1);
}

/** Accumulates the per-offset errors into their pixels. */
function addedUp<T>(
	ops: RowOperations<T>,
	[first, ...others]: readonly T[],
	pixels: readonly number[][],
	count: number,
): T {
	const rows = ops.concat([ops.withZeroRow(first!), ...others], 1);
	return sourceRows([pixels[0]!, undefined, ...pixels.slice(1)].flat(), count)
		.map((term) => ops.takeRows(rows, term))
		.reduce((total, term) => ops.add(total, term));
}

/**
 * Returns the pixel at each [offset][window]. Padding is replaced by the nearest pixel, which is in the same
 * window and so changes no maximum.
 */
function pixelsByOffset({ size, strides, count, padding }: Windows, shape: ImageSize): number[][] {
	const place = (side: 0 | 1, window: number, offset: number) =>
		Math.min(Math.max(window * strides[side] + offset - padding[side], 0), shape[side] - 1);
	return Array.from({ length: sizeOf(size) }, (_, offset) =>
		Array.from({ length: sizeOf(count) }, (_, window) => {
			const row = place(0, Math.floor(window / count[1]), Math.floor(offset / size[1]));
			return row * shape[1] + place(1, window % count[1], offset % size[1]);
		}),
	);
}

/**
 * Turns a scatter-add of rows into a sum of gathers, whose order is the same for any number of threads.
 * @param targets the pixel that each row is added to; undefined for the row of zeros
 * @returns the row to gather, indexed [term][pixel]
 */
function sourceRows(targets: readonly (number | undefined)[], pixels: number): number[][] {
	const terms: number[][] = [];
	const taken = new Uint32Array(pixels);
	targets.forEach((pixel, row) => {
		if (pixel === undefined) return;
		const term = taken[pixel]!++;
		terms[term] ??= new Array<number>(pixels).fill(targets.indexOf(undefined));
		terms[term][pixel] = row;
	});
	return terms;
}
