/** Reads and decodes image files, within limits. No error quotes a file's name or contents. */
import { readFile, realpath, stat } from "node:fs/promises";
import { isAbsolute, relative, resolve, sep } from "node:path";
import { orientationOf } from "./formats/exif.ts";
import type { Format } from "./formats/format.ts";
import { ImageError, MAX_IMAGE_MIB, MAX_MEGAPIXELS, MAX_SIDE_PIXELS } from "./imageFaults.ts";
import { squareOf } from "./resizing.ts";

export const IMAGE_NAME = /\.(?:png|jpe?g|tiff?|webp)$/i;

/** Each format's first bytes, in hexadecimal. Its library is loaded when the first such file is read. */
const FORMATS: readonly (readonly [signature: RegExp, load: () => Promise<Format>])[] = [
	[/^89504e47/, () => import("./formats/png.ts")],
	[/^ffd8ff/, () => import("./formats/jpeg.ts")],
	[/^(?:49492[ab]00|4d4d002[ab])/, () => import("./formats/tiff.ts")],
	[/^52494646.{8}57454250/, () => import("./formats/webp.ts")],
];

/**
 * Reads the file that a cell names.
 * @throws ImageError, also if the name or a symbolic link leads out of the folder
 */
export async function readImage(folder: string, name: string): Promise<Buffer> {
	const absent = () => Promise.reject(new ImageError("absent"));
	const named = resolve(folder, name.replaceAll("\\", "/"));
	requireWithin(resolve(folder), named);
	const path = await realpath(named).catch(absent);
	requireWithin(await realpath(folder), path);

	const found = await stat(path).catch(absent);
	if (!found.isFile()) throw new ImageError("absent");
	if (found.size > MAX_IMAGE_MIB * 2 ** 20) throw new ImageError("oversized");
	return readFile(path).catch(absent);
}

function requireWithin(folder: string, path: string): void {
	const way = relative(folder, path);
	if (way.split(sep)[0] === ".." || isAbsolute(way)) throw new ImageError("outside");
}

/**
 * Decodes an image, turns it upright, and resizes all of it to a square. Transparency becomes white.
 * @returns [pixels, pixels, 3] in RGB
 * @throws ImageError
 */
export async function decodeImage(file: Buffer, pixels: number): Promise<Buffer> {
	const [, load] = FORMATS.find(([signature]) => signature.test(file.toString("hex", 0, 12))) ?? [];
	if (load === undefined) throw new ImageError("format");
	const format = await load();

	try {
		const { width, height, exif, decode } = format.readHeader(file);
		if (width * height > MAX_MEGAPIXELS * 1e6 || Math.max(width, height) > MAX_SIDE_PIXELS)
			throw new ImageError("oversized");
		if (!(width * height > 0)) throw new ImageError("damaged");

		return squareOf(await decode(), orientationOf(exif), pixels);
	} catch (error) {
		// The libraries' errors may quote the file.
		throw error instanceof ImageError ? error : new ImageError("damaged");
	}
}

/** Returns a small PNG file that decodes to the same pixels as the original. @throws ImageError */
export async function shrinkImage(file: Buffer, pixels: number): Promise<Buffer> {
	const { encodeSquare } = await import("./formats/png.ts");
	return encodeSquare(await decodeImage(file, pixels), pixels);
}
