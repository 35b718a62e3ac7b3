/** Reads and decodes image files, within limits. No error quotes a file's name or contents. */
import { readFile, realpath, stat } from "node:fs/promises";
import { isAbsolute, relative, resolve, sep } from "node:path";
import { NEWEST_RULES, type RulesVersion } from "../../src/data/features/embeddedColumns.ts";
import { orientationOf } from "./formats/exif.ts";
import type { Format, Header } from "./formats/format.ts";
import {
	ImageError,
	type ImageFault,
	MAX_IMAGE_MIB,
	MAX_MEGAPIXELS,
	MAX_SIDE_PIXELS,
} from "./imageFaults.ts";
import { squareOf } from "./resizing.ts";

export const IMAGE_NAME = /\.(?:png|jpe?g|tiff?|webp|bmp|dcm|dicom|ima)$/i;
export const DICOM_NAME = /\.(?:dcm|dicom|ima)$/i;
/** Archives also name DICOM files like `IM0001`, or by a UID. Only their contents tell. */
export const BARE_NAME = /(?:^|[/\\])[^./\\]+$|\.\d+$/;
export const DICOM_START_BYTES = 134;

/** Each format's first bytes, in hexadecimal. Its library is loaded when the first such file is read. Some are only named. */
const FORMATS: readonly (readonly [signature: RegExp, load: (() => Promise<Format>) | ImageFault])[] = [
	[/^89504e47/, () => import("./formats/png.ts")],
	[/^ffd8ff/, () => import("./formats/jpeg.ts")],
	[/^(?:49492[ab]00|4d4d002[ab])/, () => import("./formats/tiff.ts")],
	[/^52494646.{8}57454250/, () => import("./formats/webp.ts")],
	[/^424d/, () => import("./formats/bmp.ts")],
	[/^47494638/, "gif"],
	[/^.{8}66747970(?:686569|6d696631|617669)/, "heif"],
	[/^(?:0000000c6a502020|ff4fff51)/, "jpeg2000"],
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
export function decodeImage(
	file: Buffer,
	pixels: number,
	version: RulesVersion = NEWEST_RULES,
): Promise<Buffer> {
	return withHeader(file, async ({ width, height, exif, decode }) => {
		if (width * height > MAX_MEGAPIXELS * 1e6 || Math.max(width, height) > MAX_SIDE_PIXELS)
			throw new ImageError("oversized");
		if (!(width * height > 0)) throw new ImageError("damaged");

		return squareOf(await decode(version), orientationOf(exif), pixels);
	});
}

/** Returns a small PNG file that decodes to the same pixels as the original. @throws ImageError */
export async function shrinkImage(file: Buffer, pixels: number, version: RulesVersion): Promise<Buffer> {
	const { encodeSquare } = await import("./formats/png.ts");
	return encodeSquare(await decodeImage(file, pixels, version), pixels);
}

/** Whether a file is a PNG or TIFF of 16 bits. One that cannot be read is not. */
export function isDeepImage(file: Buffer): Promise<boolean> {
	return withHeader(file, async ({ isDeep = false }) => isDeep).catch(() => false);
}

/** Whether a file begins with DICOM's preamble, prefix and first group. The preamble may imitate another format. */
export function isDicom(start: Buffer): boolean {
	return start.toString("latin1", 128, DICOM_START_BYTES) === "DICM\x02\0";
}

/** Reads a DICOM file's PatientID, and whether it holds an image. @throws ImageError */
export async function dicomFactsOf(file: Buffer): Promise<{ patient: string | undefined; isImage: boolean }> {
	if (!isDicom(file)) throw new ImageError("headless");
	const { hasImage, parseFile, patientOf } = await import("./formats/dicom/attributes.ts");
	try {
		const { attributes } = parseFile(file);
		return { patient: patientOf(attributes), isImage: hasImage(attributes) };
	} catch {
		throw new ImageError("damaged");
	}
}

async function withHeader<Result>(file: Buffer, use: (header: Header) => Promise<Result>): Promise<Result> {
	const start = file.toString("hex", 0, 12);
	const [, known = "format"] = FORMATS.find(([signature]) => signature.test(start)) ?? [];
	const load = isDicom(file) ? () => import("./formats/dicom/dicom.ts") : known;
	if (typeof load === "string") throw new ImageError(load);
	const format = await load();

	try {
		return await use(format.readHeader(file));
	} catch (error) {
		// The libraries' errors may quote the file.
		throw error instanceof ImageError ? error : new ImageError("damaged");
	}
}
