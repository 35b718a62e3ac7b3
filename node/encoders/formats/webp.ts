/** WebP (RFC 9649), through libwebp. */
import * as libwebp from "@jsquash/webp/decode.js";
import { ImageError } from "../imageFaults.ts";
import { decoderOf } from "./codec.ts";
import type { Header } from "./format.ts";

const decode = decoderOf(libwebp, "@jsquash/webp/codec/dec/webp_dec.wasm");

/** The lossy and the lossless format store each side in 14 bits. */
const SIDE_MASK = 0x3fff;

export function readHeader(file: Buffer): Header {
	let size: { width: number; height: number } | undefined;
	let exif: Buffer | undefined;
	for (let at = 12; at < 8 + file.readUInt32LE(4); ) {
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
