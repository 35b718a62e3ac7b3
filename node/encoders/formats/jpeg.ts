/** JPEG (ITU-T T.81), through MozJPEG. */
import * as mozjpeg from "@jsquash/jpeg/decode.js";
import { ImageError } from "../imageFaults.ts";
import { decoderOf } from "./codec.ts";
import type { Header } from "./format.ts";

const decode = decoderOf(mozjpeg, "@jsquash/jpeg/codec/dec/mozjpeg_dec.wasm");

const MARKER = { fill: 0xff, exif: 0xe1, scan: 0xda };
/** The baseline, extended and progressive frames, and then the lossless, hierarchical and arithmetic ones. */
const USUAL_FRAMES = [0xc0, 0xc1, 0xc2];
const RARE_FRAMES = [0xc3, 0xc5, 0xc6, 0xc7, 0xc9, 0xca, 0xcb, 0xcd, 0xce, 0xcf];
/** Markers without a length. None belongs before the scan, and a decoder would find other segments after one. */
const isBare = (marker: number) => marker < 0xc0 || (marker >= 0xd0 && marker <= 0xd9);

export function readHeader(file: Buffer): Header {
	let frame: Buffer | undefined;
	let exif: Buffer | undefined;
	for (let at = 2; file.readUInt8(at + 1) !== MARKER.scan; ) {
		const marker = file.readUInt8(at + 1);
		if (file[at] !== MARKER.fill || isBare(marker)) throw new ImageError("damaged");
		if (RARE_FRAMES.includes(marker)) throw new ImageError("variant");
		if (marker === MARKER.fill) {
			at++;
			continue;
		}

		const end = at + 2 + file.readUInt16BE(at + 2);
		const segment = file.subarray(at + 4, end);
		if (USUAL_FRAMES.includes(marker)) frame ??= segment;
		if (marker === MARKER.exif && segment.toString("latin1", 0, 4) === "Exif") exif ??= segment;
		at = end;
	}

	if (frame === undefined) throw new ImageError("damaged");
	const [depth, channels] = [frame.readUInt8(0), frame.readUInt8(5)];
	if (depth !== 8 || (channels !== 1 && channels !== 3)) throw new ImageError("variant");
	return { height: frame.readUInt16BE(1), width: frame.readUInt16BE(3), exif, decode: () => decode(file) };
}
