/** JPEG (ITU-T T.81), through MozJPEG. */
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import decodeJpeg, { init } from "@jsquash/jpeg/decode.js";
import { ImageError } from "../imageFaults.ts";
import type { Header, Picture } from "./format.ts";

const MOZJPEG = new WebAssembly.Module(readFileSync(locateDecoder()));

const MARKER = { fill: 0xff, exif: 0xe1, scan: 0xda };
/** The baseline, extended and progressive frames, and then the lossless, hierarchical and arithmetic ones. */
const USUAL_FRAMES = [0xc0, 0xc1, 0xc2];
const RARE_FRAMES = [0xc3, 0xc5, 0xc6, 0xc7, 0xc9, 0xca, 0xcb, 0xcd, 0xce, 0xcf];
/** Markers without a length. None belongs before the scan, and a decoder would find other segments after one. */
const isBare = (marker: number) => marker < 0xc0 || (marker >= 0xd0 && marker <= 0xd9);

export function readHeader(file: Buffer): Header {
	let frame: Buffer | undefined;
	let exif: Buffer | undefined;
	for (let at = 2; file.readUInt8(at + 1) !== MARKER.scan;) {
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

/** The package has the WebAssembly file beside its scripts. */
function locateDecoder(): string {
	const bundled = join(import.meta.dirname, "mozjpeg_dec.wasm");
	if (existsSync(bundled)) return bundled;
	return createRequire(import.meta.url).resolve("@jsquash/jpeg/codec/dec/mozjpeg_dec.wasm");
}

/** Each file gets a new instance, so a damaged one cannot affect the next. */
async function decode(file: Buffer): Promise<Picture> {
	// libjpeg only warns of a file that is cut or corrupt, and fills the rest with gray.
	let isDamaged = false;
	const printErr = () => {
		isDamaged = true;
	};

	// jSquash passes `printErr` on to Emscripten, although its declarations omit that option.
	const options = { module: MOZJPEG, printErr };
	// No other call can replace the instance between these two.
	const started = init(options);
	const [picture] = await Promise.all([decodeJpeg(new Uint8Array(file).buffer), started]);
	if (isDamaged) throw new ImageError("damaged");
	return picture;
}
