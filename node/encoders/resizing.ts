/**
 * Turns a decoded picture into an encoder's square. Hugging Face's processors resize with Pillow, so this has Pillow's
 * arithmetic and gives the same bytes: a cubic kernel that widens with the reduction, in fixed point, rows before columns.
 */
import type { Picture } from "./formats/format.ts";

const PRECISION_BITS = 22;
const KERNEL_RADIUS = 2;

/** The weights of the consecutive source pixels that make up one pixel of the result. */
interface Taps {
	readonly first: number;
	readonly weights: Int32Array;
}

/**
 * Turns a picture upright, puts it on white, and resizes all of it.
 * @param orientation as in Exif
 * @returns [pixels, pixels, 3]
 */
export function squareOf(picture: Picture, orientation: number, pixels: number): Buffer {
	const { width, height, origin, across, down } = uprightView(picture, orientation);
	const [ofRows, ofColumns] = [tapsOf(width, pixels), tapsOf(height, pixels)];

	const row = new Uint8Array(3 * width);
	const narrow = new Uint8ClampedArray(3 * pixels * height);
	for (let y = 0; y < height; y++) {
		for (let x = 0; x < width; x++)
			writeOnWhite(picture.data, 4 * (origin + y * down + x * across), row, 3 * x);
		resizeLine(ofRows, row, narrow.subarray(3 * pixels * y), 3);
	}

	const square = new Uint8ClampedArray(3 * pixels * pixels);
	for (let x = 0; x < pixels; x++)
		resizeLine(ofColumns, narrow.subarray(3 * x), square.subarray(3 * x), 3 * pixels);
	return Buffer.from(square.buffer);
}

/** Returns the upright size, the index of the top left pixel, and the steps to the pixels right of it and below it. */
function uprightView({ width, height }: Picture, orientation: number) {
	const isMirrored = [2, 3, 7, 8].includes(orientation);
	const isUpsideDown = [3, 4, 6, 7].includes(orientation);
	const origin = (isMirrored ? width - 1 : 0) + (isUpsideDown ? (height - 1) * width : 0);
	const [inRow, inColumn] = [isMirrored ? -1 : 1, isUpsideDown ? -width : width];
	return orientation < 5
		? { width, height, origin, across: inRow, down: inColumn }
		: { width: height, height: width, origin, across: inColumn, down: inRow };
}

function writeOnWhite(rgba: Picture["data"], from: number, rgb: Uint8Array, to: number): void {
	const alpha = rgba[from + 3]!;
	for (let color = 0; color < 3; color++)
		rgb[to + color] = (rgba[from + color]! * alpha + 255 * (255 - alpha) + 127) / 255;
}

/** Keys's cubic convolution kernel, with a = -0.5. */
function cubic(distance: number): number {
	const x = Math.abs(distance);
	if (x < 1) return (1.5 * x - 2.5) * x * x + 1;
	return x < KERNEL_RADIUS ? -0.5 * (((x - 5) * x + 8) * x - 4) : 0;
}

function tapsOf(fromPixels: number, toPixels: number): Taps[] {
	const step = fromPixels / toPixels;
	const widening = Math.max(1, step);
	return Array.from({ length: toPixels }, (_, pixel) => {
		const center = (pixel + 0.5) * step;
		const first = Math.max(0, Math.trunc(center - KERNEL_RADIUS * widening + 0.5));
		const end = Math.min(fromPixels, Math.trunc(center + KERNEL_RADIUS * widening + 0.5));

		const shares = Array.from({ length: end - first }, (_, i) =>
			cubic((first + i - center + 0.5) / widening),
		);
		const total = shares.reduce((sum, share) => sum + share, 0);
		const fixed = (share: number) =>
			Math.sign(share) * Math.round(Math.abs(share / total) * 2 ** PRECISION_BITS);
		return { first, weights: Int32Array.from(shares, fixed) };
	});
}

/** Resizes a row or a column, whose pixels are `stride` bytes apart. */
function resizeLine(
	taps: readonly Taps[],
	from: ArrayLike<number>,
	into: Uint8ClampedArray,
	stride: number,
): void {
	for (const [pixel, { first, weights }] of taps.entries())
		for (let color = 0; color < 3; color++) {
			let sum = 1 << (PRECISION_BITS - 1);
			for (let i = 0; i < weights.length; i++) sum += weights[i]! * from[(first + i) * stride + color]!;
			into[pixel * stride + color] = sum >> PRECISION_BITS;
		}
}
