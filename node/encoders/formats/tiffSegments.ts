/**
 * Checks a TIFF page's strips or tiles before the library decodes them. It would make up the pixels of missing ones, ignore
 * Deflate's checksum, expand without a limit, and take an undefined LZW code's pixels from the image that it decoded before.
 */
import { inflateSync } from "node:zlib";
import type { TiffIfd } from "tiff";
import { ImageError, MAX_MEGAPIXELS } from "../imageFaults.ts";

const COMPRESSION = { none: 1, lzw: 5 };
const LZW = { clear: 256, end: 257, firstEntry: 258, minBits: 9, maxBits: 12 };

/** @throws ImageError, or the errors of zlib */
export function requireWholeSegments(page: TiffIfd, file: Uint8Array): void {
	const { width, height, tiled, compression } = page;
	const [columns, rows] = tiled
		? [page.tileWidth!, page.tileHeight!]
		: [width, Math.min(height, page.rowsPerStrip)];
	const [offsets, lengths] = tiled
		? [page.tileOffsets, page.tileByteCounts]
		: [page.stripOffsets, page.stripByteCounts];
	if (columns * rows > MAX_MEGAPIXELS * 1e6) throw new ImageError("oversized");
	if (offsets.length !== Math.ceil(width / columns) * Math.ceil(height / rows))
		throw new ImageError("damaged");
	if (compression === COMPRESSION.none) return;

	const maxBytes = rows * Math.ceil((columns * page.samplesPerPixel * page.bitsPerSample) / 8);
	for (const [place, offset] of offsets.entries()) {
		const segment = file.subarray(offset, offset + lengths[place]!);
		if (compression === COMPRESSION.lzw) requireLzw(segment, maxBytes);
		else inflateSync(segment, { maxOutputLength: maxBytes });
	}
}

/** Follows the codes of TIFF 6.0, section 13, with only the length of each entry. */
function requireLzw(segment: Uint8Array, maxBytes: number): void {
	const lengths = new Array<number>(LZW.firstEntry).fill(1);
	let [bytes, previous] = [0, 0];
	for (let bit = 0; ;) {
		// Codes widen one entry early.
		const bits = Math.min(LZW.maxBits, Math.max(LZW.minBits, 32 - Math.clz32(lengths.length + 1)));
		if (bit + bits > 8 * segment.length) return;
		const at = bit >> 3;
		const window = (segment[at]! << 16) | (segment[at + 1]! << 8) | (segment[at + 2] ?? 0);
		const code = (window >> (24 - bits - (bit & 7))) & ((1 << bits) - 1);
		if (bit === 0 && code !== LZW.clear) throw new ImageError("damaged");
		bit += bits;

		if (code === LZW.end) return;
		if (code === LZW.clear && (previous > 0 || bit === bits)) {
			[lengths.length, previous] = [LZW.firstEntry, 0];
			continue;
		}

		if (previous > 0) lengths.push(previous + 1);
		if (code === LZW.clear || code >= lengths.length) throw new ImageError("damaged");
		previous = lengths[code]!;
		bytes += previous;
		if (bytes > maxBytes) throw new ImageError("damaged");
	}
}
