/** Reads and decodes image files, within limits. No error quotes a file's name or contents. */
import { readFile, realpath, stat } from "node:fs/promises";
import { isAbsolute, relative, resolve, sep } from "node:path";
import { AlthingError } from "../../crypto/error.ts";

export const MAX_IMAGE_MIB = 128;
export const MAX_MEGAPIXELS = 100;

export const IMAGE_NAME = /\.(?:png|jpe?g|tiff?|webp)$/i;

/** Each completes "the image ...". */
export const IMAGE_FAULTS = {
	outside: "is outside the folder of its table",
	absent: "does not exist, or cannot be opened",
	format: "is not a PNG, JPEG, TIFF or WebP file",
	oversized: `has more than ${MAX_MEGAPIXELS} megapixels or ${MAX_IMAGE_MIB} MiB`,
	pages: "has several pages or frames",
	depth: "has samples other than unsigned integers of up to 16 bits",
	damaged: "is damaged",
} as const;
export type ImageFault = keyof typeof IMAGE_FAULTS;

export class ImageError extends AlthingError {
	readonly fault: ImageFault;

	constructor(fault: ImageFault) {
		super("data.bad_image", `The image ${IMAGE_FAULTS[fault]}.`);
		this.fault = fault;
	}
}

/** The first bytes of the four formats, in hexadecimal. libvips would also render SVG, which can refer to other files. */
const SIGNATURE = /^(?:89504e47|ffd8ff|49492[ab]00|4d4d002[ab]|52494646.{8}57454250)/;

/**
 * Loads the decoder. The main thread must do so before any other, or the library is unloaded with the first thread that
 * ends, and crashes the process. The package does not install sharp, because its libvips is under the LGPL.
 * @throws AlthingError `encoder.no_decoder`
 */
export async function loadDecoder() {
	const { default: sharp } = await import("sharp").catch((cause: unknown) => {
		throw new AlthingError(
			"encoder.no_decoder",
			"Images need the library sharp. Run `npm install sharp` where Althing is installed, with --global if Althing is.",
			{},
			{ cause },
		);
	});
	// The cache would keep records in memory.
	sharp.cache(false);
	return sharp;
}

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
 * @returns [pixels, pixels, 3] in sRGB
 * @throws ImageError
 */
export async function decodeImage(file: Buffer, pixels: number): Promise<Buffer> {
	if (!SIGNATURE.test(file.toString("hex", 0, 12))) throw new ImageError("format");
	const sharp = await loadDecoder();
	const damaged = () => Promise.reject(new ImageError("damaged"));

	// This reads only the header.
	const {
		width,
		height,
		depth,
		pages = 1,
	} = await sharp(file, { limitInputPixels: false }).metadata().catch(damaged);
	if (width * height > MAX_MEGAPIXELS * 1e6) throw new ImageError("oversized");
	if (pages > 1) throw new ImageError("pages");
	// Other samples have no known range, and the conversion to 8 bits would clip them.
	if (depth !== "uchar" && depth !== "ushort") throw new ImageError("depth");

	return sharp(file, { autoOrient: true })
		.flatten({ background: "white" })
		.resize(pixels, pixels, { fit: "fill", kernel: "cubic", fastShrinkOnLoad: false })
		.toColourspace("srgb")
		.raw({ depth: "uchar" })
		.toBuffer()
		.catch(damaged);
}

/** Returns a small PNG file that decodes to the same pixels as the original. @throws ImageError */
export async function shrinkImage(file: Buffer, pixels: number): Promise<Buffer> {
	const sharp = await loadDecoder();
	const raw = { width: pixels, height: pixels, channels: 3 } as const;
	return sharp(await decodeImage(file, pixels), { raw })
		.png()
		.toBuffer();
}
