/** Windows BMP, through bmp-ts. The variants that it and Pillow read differently are refused by their header. */
import { BmpCompression, decode } from "bmp-ts";
import { ImageError } from "../imageFaults.ts";
import type { Header } from "./format.ts";

const HEADER_SIZES = [40, 52, 56, 108, 124];
const MASKS_AT = 54;
/** Red, green and blue in the usual order, and then alpha. */
const USUAL_MASKS = "0000ff0000ff0000ff000000";
const ALPHA_MASK = 0xff00_0000;

export function readHeader(file: Buffer): Header {
	const headerBytes = file.readUInt32LE(14);
	if (!HEADER_SIZES.includes(headerBytes)) throw new ImageError("variant");
	const [width, height] = [file.readInt32LE(18), Math.abs(file.readInt32LE(22))];
	const [depth, compression] = [file.readUInt16LE(28), file.readUInt32LE(30)];

	const hasMasks = compression === BmpCompression.BI_BIT_FIELDS;
	const alphaMask = hasMasks && headerBytes >= 56 ? file.readUInt32LE(MASKS_AT + 12) : 0;
	const isReadable = hasMasks
		? depth === 32 &&
			file.toString("hex", MASKS_AT, MASKS_AT + 12) === USUAL_MASKS &&
			[0, ALPHA_MASK].includes(alphaMask)
		: compression === BmpCompression.NONE && [1, 4, 8, 24, 32].includes(depth);
	if (!isReadable) throw new ImageError("variant");

	const decodePixels = async () => {
		// The library would apply the masks of a long header even if they are not in use, and so are zeros.
		const copy = Buffer.from(file);
		if (depth === 32 && headerBytes > 40) copy.write(USUAL_MASKS, MASKS_AT, "hex");
		const { data } = decode(copy, { toRGBA: true });

		if (alphaMask === 0) for (let at = 3; at < data.length; at += 4) data[at] = 255;
		return { width, height, data };
	};
	return { width, height, decode: decodePixels };
}
