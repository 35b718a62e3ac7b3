/** Damaged TIFF files that the library would decode. */
import { deflateSync } from "node:zlib";
import { expect, it } from "vitest";
import { decodeImage } from "#node/encoders/images.ts";

const TAG = {
	width: 256,
	height: 257,
	depth: 258,
	compression: 259,
	colors: 262,
	strips: 273,
	stripBytes: 279,
	tileWidth: 322,
	tileHeight: 323,
	tiles: 324,
	tileBytes: 325,
	exif: 0x8769,
	gps: 0x8825,
};
const [LZW, DEFLATE] = [5, 8];
const [CLEAR, END] = [256, 257];
const DATA_OFFSET = 8;

type Tags = Partial<Record<keyof typeof TAG, number>>;

function directoryOf(tags: Tags): Buffer {
	const entries = Object.entries(tags);
	const directory = Buffer.alloc(6 + 12 * entries.length);
	directory.writeUInt16LE(entries.length);
	for (const [place, [name, value]] of entries.entries()) {
		directory.writeUInt16LE(TAG[name as keyof Tags], 2 + 12 * place);
		directory.writeUInt16LE(4, 4 + 12 * place);
		directory.writeUInt32LE(1, 6 + 12 * place);
		directory.writeUInt32LE(value, 10 + 12 * place);
	}
	return directory;
}

/** Returns the gray levels of an image of 2 by 2 pixels, or its fault. */
function graysOf(data: Buffer, tags: Tags): Promise<number[] | string> {
	const header = Buffer.from("49492a0000000000", "hex");
	header.writeUInt32LE(DATA_OFFSET + data.length, 4);
	const directory = directoryOf({ width: 2, height: 2, depth: 8, colors: 1, ...tags });
	return decodeImage(Buffer.concat([header, data, directory]), 2).then(
		(rgb) => [...rgb].filter((_, at) => at % 3 === 0),
		({ fault }) => fault,
	);
}

const ofStrip = (data: Buffer, compression: number) =>
	graysOf(data, { compression, strips: DATA_OFFSET, stripBytes: data.length });

function ofCodes(...codes: number[]) {
	const bits = `${codes.map((code) => code.toString(2).padStart(9, "0")).join("")}0000000`;
	return ofStrip(Buffer.from(bits.match(/.{8}/g)!.map((byte) => Number.parseInt(byte, 2))), LZW);
}

it("takes no pixels from the image before", async () => {
	expect(await ofCodes(CLEAR, 10, 20, 30, 40, END)).toEqual([10, 20, 30, 40]);
	expect(await ofCodes(CLEAR, 258, CLEAR, 260, END)).toBe("damaged");
	expect(await ofCodes(CLEAR, 7, 259, 7, END)).toBe("damaged");
	expect(await ofCodes(CLEAR, 7, 258, 7, END)).toEqual([7, 7, 7, 7]);
});

it("expands no more than the header announces", async () => {
	expect(await ofCodes(CLEAR, 7, 258, 258, END)).toBe("damaged");
	expect(await ofStrip(deflateSync(Buffer.alloc(5)), DEFLATE)).toBe("damaged");
});

it("verifies the checksum of Deflate", async () => {
	const strip = deflateSync(Buffer.of(1, 2, 3, 4), { level: 0 });
	expect(await ofStrip(strip, DEFLATE)).toEqual([1, 2, 3, 4]);
	expect(await ofStrip(strip.fill(9, 7, 8), DEFLATE)).toBe("damaged");
});

it("refuses an image that lacks tiles", async () => {
	const ofTile = (tileWidth: number) =>
		graysOf(Buffer.of(1, 2, 3, 4), { tileWidth, tileHeight: 2, tiles: DATA_OFFSET, tileBytes: 4 });
	expect(await Promise.all([2, 1, 0].map(ofTile))).toEqual([[1, 2, 3, 4], "damaged", "damaged"]);
});

it("follows no directory of metadata", async () => {
	const loop = { exif: DATA_OFFSET + 4, gps: DATA_OFFSET + 4 };
	const data = Buffer.concat([Buffer.of(1, 2, 3, 4), directoryOf(loop)]);
	expect(await graysOf(data, { strips: DATA_OFFSET, stripBytes: 4, ...loop })).toEqual([1, 2, 3, 4]);
});
