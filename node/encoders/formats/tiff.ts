/** TIFF 6.0, through the library tiff. The variants that it refuses or misreads are refused by their header. */
import { decode, type TiffIfd } from "tiff";
import type { RulesVersion } from "#src/data/features/embeddedColumns.ts";
import { ImageError } from "../imageFaults.ts";
import { reducedToBytes } from "./deepSamples.ts";
import { firstDirectoryOf, ORIENTATION_TAG } from "./exif.ts";
import type { Header, Picture } from "./format.ts";
import { requireWholeSegments } from "./tiffSegments.ts";

const BIG_TIFF = /^(?:49492b|4d4d002b)/;
const COLORS = { whiteIsZero: 0, blackIsZero: 1, rgb: 2, palette: 3 };
/** None, LZW, and the two codes of Deflate. */
const COMPRESSIONS = [1, 5, 8, 32_946];
const UNSIGNED = 1;
/** The library refuses a page that has yet to be turned, and follows Exif and GPS directories without a limit. */
const HIDDEN_TAGS = [ORIENTATION_TAG, 0x8769, 0x8825];

export function readHeader(file: Buffer): Header {
	if (BIG_TIFF.test(file.toString("hex", 0, 4))) throw new ImageError("variant");
	if (firstDirectoryOf(file).hasNext) throw new ImageError("pages");
	const copy = withoutHiddenTags(file);
	const page = decode(copy, { ignoreImageData: true })[0]!;
	if (page.sampleFormat !== UNSIGNED || page.bitsPerSample > 16) throw new ImageError("depth");
	if (!isReadable(page)) throw new ImageError("variant");

	const decodePage = async (version: RulesVersion) => {
		requireWholeSegments(page, copy);
		return pictureOf(decode(copy)[0]!, version);
	};
	return { width: page.width, height: page.height, exif: file, isDeep: isDeep(page), decode: decodePage };
}

function colorChannelsOf({ type }: TiffIfd): number {
	return type === COLORS.rgb ? 3 : 1;
}

function isDeep({ type, bitsPerSample }: TiffIfd): boolean {
	return bitsPerSample === 16 && type !== COLORS.palette;
}

function isReadable(page: TiffIfd): boolean {
	const { type, samplesPerPixel: channels, tiled } = page;
	const extraChannels = channels - colorChannelsOf(page);
	return (
		Object.values(COLORS).includes(type) &&
		COMPRESSIONS.includes(page.compression) &&
		[1, 8, 16].includes(page.bitsPerSample) &&
		page.fillOrder === 1 &&
		(extraChannels === 0 || (extraChannels === 1 && (type === COLORS.rgb || type === COLORS.blackIsZero))) &&
		(channels === 1 || (page.planarConfiguration === 1 && !tiled)) &&
		(page.predictor === 1 || !tiled)
	);
}

/** The copy has its own memory, because the library reads a cut file's strips from the memory behind it. */
function withoutHiddenTags(file: Buffer): Uint8Array {
	const copy = new Uint8Array(file);
	// An entry of type 0 is skipped.
	for (const { tag, at } of firstDirectoryOf(file).entries)
		if (HIDDEN_TAGS.includes(tag)) copy.fill(0, at + 2, at + 4);
	return copy;
}

function pictureOf(page: TiffIfd, version: RulesVersion): Picture {
	const { width, height, data: samples, samplesPerPixel: channels, bitsPerSample: depth, alpha } = page;
	const palette = page.type === COLORS.palette ? page.palette! : undefined;
	const isGray = colorChannelsOf(page) === 1;
	const sampleAt = (at: number) => (depth === 1 ? 255 * samples[at]! : samples[at]!);
	const opaque = isDeep(page) ? 0xffff : 0xff;

	const data = new (isDeep(page) ? Uint16Array : Uint8Array)(4 * width * height);
	for (let pixel = 0; pixel < width * height; pixel++) {
		const first = pixel * channels;
		for (let color = 0; color < 3; color++)
			data[4 * pixel + color] =
				palette === undefined
					? sampleAt(first + (isGray ? 0 : color))
					: palette[samples[first]!]![color]! >> 8;
		data[4 * pixel + 3] = alpha ? sampleAt(first + channels - 1) : opaque;
	}
	return { width, height, data: data instanceof Uint16Array ? reducedToBytes(data, version) : data };
}
