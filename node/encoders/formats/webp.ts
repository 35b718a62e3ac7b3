/** WebP (RFC 9649), through libwebp, which scripts/libwebp compiles to WebAssembly. */
import { readFileSync } from "node:fs";
import { ImageError } from "../imageFaults.ts";
import type { Header, Picture } from "./format.ts";

/** All addresses are in `memory`. A function that fails returns 0. */
interface Libwebp {
	readonly memory: WebAssembly.Memory;
	_initialize(): void;
	malloc(sizeBytes: number): number;
	WebPDecodeRGBA(file: number, sizeBytes: number, width: number, height: number): number;
}

const LIBWEBP = new WebAssembly.Module(readFileSync(new URL("./libwebp.wasm", import.meta.url)));

/** The lossy and the lossless format store each side in 14 bits. */
const SIDE_MASK = 0x3fff;

export function readHeader(file: Buffer): Header {
	let size: { width: number; height: number } | undefined;
	let exif: Buffer | undefined;
	for (let at = 12; at < 8 + file.readUInt32LE(4);) {
		const [type, length] = [file.toString("latin1", at, at + 4), file.readUInt32LE(at + 4)];
		const chunk = file.subarray(at + 8, at + 8 + length);
		if (type === "ANIM") throw new ImageError("pages");
		if (type === "EXIF") exif ??= chunk;
		if (type === "VP8 ")
			size ??= { width: chunk.readUInt16LE(6) & SIDE_MASK, height: chunk.readUInt16LE(8) & SIDE_MASK };
		if (type === "VP8L") {
			const sides = chunk.readUInt32LE(1);
			size ??= { width: 1 + (sides & SIDE_MASK), height: 1 + ((sides >> 14) & SIDE_MASK) };
		}
		at += 8 + length + (length % 2);
	}

	if (size === undefined) throw new ImageError("damaged");
	return { ...size, exif, decode: () => decode(file) };
}

/** Each file gets a new instance, so a damaged one cannot affect the next. */
async function decode(file: Buffer): Promise<Picture> {
	const libwebp = new WebAssembly.Instance(LIBWEBP).exports as unknown as Libwebp;
	const { memory } = libwebp;
	libwebp._initialize();

	// The width and the height take 4 bytes each, before the file.
	const sides = requireAddress(libwebp.malloc(8 + file.length));
	new Uint8Array(memory.buffer).set(file, sides + 8);
	const pixels = requireAddress(libwebp.WebPDecodeRGBA(sides + 8, file.length, sides, sides + 4));

	const view = new DataView(memory.buffer);
	const [width, height] = [view.getUint32(sides, true), view.getUint32(sides + 4, true)];
	return { width, height, data: new Uint8Array(memory.buffer, pixels, width * height * 4).slice() };
}

/** WebAssembly returns an address as a signed number. */
function requireAddress(result: number): number {
	if (result === 0) throw new ImageError("damaged");
	return result >>> 0;
}
