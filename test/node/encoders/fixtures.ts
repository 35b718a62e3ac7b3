/** The files that imageFixtures.py and dicomFixtures.py have written, in Base64. */
import { readFileSync } from "node:fs";
import { PNG } from "pngjs";

interface Fixtures {
	/** `earlier` is the square of version 1, if it differs. */
	readonly read: Record<string, { file: string; square: string; earlier?: string }>;
	readonly refused: Record<string, { file: string; fault: string }>;
}

const fixturesIn = (name: string) => JSON.parse(readFileSync(new URL(name, import.meta.url), "utf8"));

export const IMAGES: Fixtures & { readonly processed: Record<string, string> } =
	fixturesIn("imageFixtures.json");
export const DICOM: Fixtures = fixturesIn("dicomFixtures.json");
/** The side of the squares. */
export const PIXELS = 6;

export const bytesOf = (text: string) => Buffer.from(text, "base64");

/**
 * Returns an uncompressed DICOM file.
 * @param patient four characters, which may be spaces
 * @param shade the first pixel, up to 4095
 */
export function dicomOf(patient: string, shade = 0): Buffer {
	const file = bytesOf(DICOM.read["with a window"]!.file);
	file.write(patient, file.indexOf("P-01"), 4);
	file.writeUInt16LE(shade, file.length - 2 * PIXELS * PIXELS);
	return file;
}

/** Returns a PNG file of four 16-bit grays. */
export function deepPng(values: readonly number[]): Buffer {
	const png = Object.assign(new PNG(), {
		width: 2,
		height: 2,
		data: Buffer.from(Uint16Array.from(values).buffer),
	});
	return PNG.sync.write(png, { bitDepth: 16, colorType: 0, inputColorType: 0, inputHasAlpha: false });
}

/** Returns the largest difference between two squares of one size. */
export function gapBetween(one: Buffer, other: Buffer): number {
	if (one.length !== other.length) return Number.POSITIVE_INFINITY;
	return Math.max(...Array.from(one, (byte, at) => Math.abs(byte - other[at]!)));
}
