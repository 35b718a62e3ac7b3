/** PNG (https://www.w3.org/TR/png-3/), through pngjs. */
import { PNG } from "pngjs";
import { ImageError } from "../imageFaults.ts";
import { reducedToBytes } from "./deepSamples.ts";
import type { Header } from "./format.ts";

/** The critical chunks and transparency. pngjs would refuse an image for a fault in the others, such as edited text. */
const PIXEL_CHUNK = /^(?:[A-Z]|tRNS)/;

export function readHeader(file: Buffer): Header {
	const { chunks, pixelParts } = chunksOf(file);
	const [header, another] = chunks.get("IHDR") ?? [];
	if (header === undefined || another !== undefined) throw new ImageError("damaged");
	if ((chunks.get("acTL")?.[0]?.readUInt32BE() ?? 1) > 1) throw new ImageError("pages");

	const [width, height, depth] = [header.readUInt32BE(0), header.readUInt32BE(4), header.readUInt8(8)];
	const decode: Header["decode"] = async (version) => {
		const image = Buffer.concat(pixelParts);
		if (depth !== 16) return { width, height, data: PNG.sync.read(image).data };
		const { data } = PNG.sync.read(image, { skipRescale: true });
		return { width, height, data: reducedToBytes(data, version) };
	};
	return { width, height, exif: chunks.get("eXIf")?.[0], isDeep: depth === 16, decode };
}

/** Returns the contents of the chunks by their type, and the parts of the file that determine its pixels. */
function chunksOf(file: Buffer) {
	const chunks = new Map<string, Buffer[]>();
	const pixelParts = [file.subarray(0, 8)];
	let at = 8;
	while (!chunks.has("IEND")) {
		const [length, type] = [file.readUInt32BE(at), file.toString("latin1", at + 4, at + 8)];
		if (!/^[a-z]{4}$/i.test(type)) throw new ImageError("damaged");
		if (!chunks.has(type)) chunks.set(type, []);
		chunks.get(type)!.push(file.subarray(at + 8, at + 8 + length));
		if (PIXEL_CHUNK.test(type)) pixelParts.push(file.subarray(at, at + 12 + length));
		at += 12 + length;
	}
	return { chunks, pixelParts };
}

/** @param rgb [pixels, pixels, 3] */
export function encodeSquare(rgb: Buffer, pixels: number): Buffer {
	const png = Object.assign(new PNG(), { width: pixels, height: pixels, data: rgb });
	return PNG.sync.write(png, { colorType: 2, inputColorType: 2, inputHasAlpha: false });
}
