/** PNG (https://www.w3.org/TR/png-3/), through pngjs. */
import { inflateSync } from "node:zlib";
import { PNG } from "pngjs";
import { ImageError } from "../imageFaults.ts";
import { reducedToBytes } from "./deepSamples.ts";
import type { Header } from "./format.ts";

const CHANNELS_BY_COLOR_TYPE: Readonly<Record<number, number>> = { 0: 1, 2: 3, 3: 1, 4: 2, 6: 4 };
/** For each pass of an interlaced image: its first column and row, and its steps across and down. */
const ADAM7_PASSES = [
	[0, 0, 8, 8],
	[4, 0, 8, 8],
	[0, 4, 4, 8],
	[2, 0, 4, 4],
	[0, 2, 2, 4],
	[1, 0, 2, 2],
	[0, 1, 1, 2],
] as const;
const SINGLE_PASS = [[0, 0, 1, 1]] as const;

export function readHeader(file: Buffer): Header {
	const { chunks, end } = chunksOf(file);
	const [header, another] = chunks.get("IHDR") ?? [];
	if (header === undefined || another !== undefined) throw new ImageError("damaged");
	if ((chunks.get("acTL")?.[0]?.readUInt32BE() ?? 1) > 1) throw new ImageError("pages");

	const [width, height, depth] = [header.readUInt32BE(0), header.readUInt32BE(4), header.readUInt8(8)];
	const pixelBits = depth * CHANNELS_BY_COLOR_TYPE[header.readUInt8(9)]!;
	const inflatedBytes = (header.readUInt8(12) === 0 ? SINGLE_PASS : ADAM7_PASSES)
		.map(([left, top, across, down]) => [
			Math.ceil((width - left) / across),
			Math.ceil((height - top) / down),
		])
		.reduce(
			(sum, [columns, rows]) =>
				sum + (columns! > 0 ? rows! * (1 + Math.ceil((columns! * pixelBits) / 8)) : 0),
			0,
		);

	const decode: Header["decode"] = async (version) => {
		// pngjs would inflate an interlaced image without a limit, and would not notice that rows are missing.
		const { length } = inflateSync(Buffer.concat(chunks.get("IDAT") ?? []), {
			maxOutputLength: inflatedBytes,
		});
		if (length !== inflatedBytes) throw new ImageError("damaged");

		const { data } = PNG.sync.read(file.subarray(0, end), { skipRescale: depth === 16 });
		return { width, height, data: depth === 16 ? reducedToBytes(data, version) : data };
	};
	return { width, height, exif: chunks.get("eXIf")?.[0], isDeep: depth === 16, decode };
}

/** Returns the contents of the chunks by their type, and where the last one ends. */
function chunksOf(file: Buffer) {
	const chunks = new Map<string, Buffer[]>();
	let at = 8;
	while (!chunks.has("IEND")) {
		const [length, type] = [file.readUInt32BE(at), file.toString("latin1", at + 4, at + 8)];
		if (!/^[a-z]{4}$/i.test(type)) throw new ImageError("damaged");
		chunks.getOrInsert(type, []).push(file.subarray(at + 8, at + 8 + length));
		at += 12 + length;
	}
	return { chunks, end: at };
}

/** @param rgb [pixels, pixels, 3] */
export function encodeSquare(rgb: Buffer, pixels: number): Buffer {
	const png = Object.assign(new PNG(), { width: pixels, height: pixels, data: rgb });
	return PNG.sync.write(png, { colorType: 2, inputColorType: 2, inputHasAlpha: false });
}
