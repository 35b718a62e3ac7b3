/** Compressed DICOM, through dcmjs-codecs, which holds C libraries compiled to WebAssembly. */
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { compileFunction } from "node:vm";
import type * as Codecs from "dcmjs-codecs";
import { ImageError } from "../../imageFaults.ts";

/** How a frame's samples are stored, under the library's names. */
export interface Layout {
	readonly width: number;
	readonly height: number;
	readonly bitsAllocated: number;
	readonly bitsStored: number;
	readonly samplesPerPixel: number;
	readonly pixelRepresentation: number;
	readonly planarConfiguration: number;
	readonly photometricInterpretation: string;
}

export interface Frame extends Layout {
	/** The samples, with the less significant byte first. */
	readonly bytes: Uint8Array;
}

/** By transfer syntax. */
const DECODERS = new Map(
	(
		[
			["decodeRle", ["5"]],
			["decodeJpeg", ["4.50", "4.51", "4.57", "4.70"]],
			["decodeJpegLs", ["4.80", "4.81"]],
			["decodeJpeg2000", ["4.90", "4.91"]],
			["decodeHtJpeg2000", ["4.201", "4.202", "4.203"]],
		] as const
	).flatMap(([decoder, ends]) => ends.map((end) => [`1.2.840.10008.1.2.${end}` as string, decoder] as const)),
);

/** The baseline, extended, progressive and lossless frames of JPEG, and that of JPEG-LS. */
const FRAME_MARKERS = [0xffc0, 0xffc1, 0xffc2, 0xffc3, 0xfff7];

let codecs: typeof Codecs | undefined;

export function canDecompress(syntax: string): boolean {
	return DECODERS.has(syntax);
}

/** @throws ImageError, or the library's errors */
export async function decompress(encodedBuffer: Uint8Array, syntax: string, layout: Layout): Promise<Frame> {
	codecs ??= loadCodecs();
	const { Context, NativeCodecs } = codecs;
	const decoder = DECODERS.get(syntax)!;
	if (decoder !== "decodeRle") requireWhole(Buffer.from(encodedBuffer), layout, decoder.endsWith("2000"));

	// Each file gets a new instance, so a damaged one cannot show the pixels of another.
	await NativeCodecs.initializeAsync();
	const convertColorspaceToRgb = layout.photometricInterpretation.startsWith("YBR");
	const decoded = NativeCodecs[decoder](new Context({ ...layout, encodedBuffer }), {
		convertColorspaceToRgb,
	});

	// JPEG 2000 undoes its own color transforms.
	const colors = decoded.getPhotometricInterpretation()!.replace(/^YBR_[IR]CT$/, "RGB");
	return {
		...layout,
		photometricInterpretation: colors,
		planarConfiguration: decoded.getPlanarConfiguration() ?? 0,
		bytes: decoded.getDecodedBuffer()!,
	};
}

/**
 * The decoders make up the rest of a stream that is cut, and do not compare its size with the file's.
 * @throws ImageError, or a RangeError
 */
function requireWhole(stream: Buffer, { width, height, samplesPerPixel }: Layout, isJpeg2000: boolean): void {
	const size = isJpeg2000 ? sizeOfJpeg2000(stream) : sizeOfJpeg(stream);
	// Padding may follow the last marker.
	const hasEnd = stream.subarray(-8).includes("ffd9", 0, "hex");
	if (!hasEnd || size.join() !== [width, height, samplesPerPixel].join()) throw new ImageError("damaged");
}

/** Returns the width, height and channels of a JPEG or JPEG-LS stream. */
function sizeOfJpeg(stream: Buffer): number[] {
	let at = 2;
	while (!FRAME_MARKERS.includes(stream.readUInt16BE(at)))
		at += stream[at + 1] === 0xff ? 1 : 2 + stream.readUInt16BE(at + 2);
	return [stream.readUInt16BE(at + 7), stream.readUInt16BE(at + 5), stream.readUInt8(at + 9)];
}

function sizeOfJpeg2000(stream: Buffer): number[] {
	const segment = stream.subarray(stream.indexOf("ff4fff51", 0, "hex"));
	const sideAt = (at: number) => segment.readUInt32BE(at) - segment.readUInt32BE(at + 8);
	return [sideAt(8), sideAt(12), segment.readUInt16BE(40)];
}

/**
 * Runs the library's script, which is shipped as it is, because it finds its WebAssembly file through `eval` and
 * `__dirname`. It also imports dcmjs, which is 30 MB with its dependencies, but the decoders do not use that.
 */
function loadCodecs(): typeof Codecs {
	const require = createRequire(import.meta.url);
	const shipped = join(import.meta.dirname, "dcmjs-codecs.min.js");
	const filename = existsSync(shipped) ? shipped : require.resolve("dcmjs-codecs");
	const module = { exports: {} as typeof Codecs };
	const scope = {
		module,
		exports: module.exports,
		require: (name: string) => (name === "dcmjs" ? { data: {} } : require(name)),
		__dirname: dirname(filename),
	};
	compileFunction(readFileSync(filename, "utf8"), Object.keys(scope), { filename })(...Object.values(scope));
	// Its messages may quote the file.
	module.exports.log.setLevel("silent", false);
	return module.exports;
}
