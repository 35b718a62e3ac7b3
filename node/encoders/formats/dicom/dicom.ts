/** A DICOM image of one frame, in gray or color. */
import type { DataSet } from "dicom-parser";
import { ImageError } from "../../imageFaults.ts";
import type { Header } from "../format.ts";
import { bytesOf, type DicomFile, decimalOf, frameOf, hasImage, parseFile, TAG } from "./attributes.ts";
import { canDecompress, decompress, type Frame, type Layout } from "./compression.ts";
import { grayOf, paletteOf } from "./display.ts";

const BIG_ENDIAN = "1.2.840.10008.1.2.2";
/** Implicit, explicit, deflated and big-endian. */
const PLAIN_SYNTAXES = ["1.2.840.10008.1.2", "1.2.840.10008.1.2.1", "1.2.840.10008.1.2.1.99", BIG_ENDIAN];
const ONE_SAMPLE = ["MONOCHROME1", "MONOCHROME2", "PALETTE COLOR"];
const THREE_SAMPLES = ["RGB", "YBR_FULL", "YBR_FULL_422", "YBR_ICT", "YBR_RCT"];

export function readHeader(file: Buffer): Header {
	const parsed = parseFile(file);
	const { attributes, syntax } = parsed;
	if (!hasImage(attributes)) throw new ImageError("report");
	if ((decimalOf(attributes, TAG.frames) ?? 1) > 1) throw new ImageError("pages");
	const layout = layoutOf(attributes);
	if (!PLAIN_SYNTAXES.includes(syntax) && !canDecompress(syntax)) throw new ImageError("dicom");

	const { width, height } = layout;
	const decode = async () => ({ width, height, data: pixelsOf(attributes, await frameIn(parsed, layout)) });
	return { width, height, decode };
}

function layoutOf(attributes: DataSet): Layout {
	const integerOf = (tag: string) => attributes.uint16(tag) ?? 0;
	const layout = {
		width: integerOf(TAG.columns),
		height: integerOf(TAG.rows),
		bitsAllocated: integerOf(TAG.bitsAllocated),
		bitsStored: integerOf(TAG.bitsStored),
		samplesPerPixel: integerOf(TAG.samplesPerPixel),
		pixelRepresentation: integerOf(TAG.signed),
		planarConfiguration: integerOf(TAG.planar),
		photometricInterpretation: attributes.string(TAG.photometric) ?? "",
	};

	const { bitsAllocated, bitsStored, samplesPerPixel, photometricInterpretation: colors } = layout;
	if (bitsStored === 0 || bitsStored > bitsAllocated) throw new ImageError("damaged");
	const isGray = samplesPerPixel === 1 && ONE_SAMPLE.includes(colors) && [8, 16].includes(bitsAllocated);
	const isColor =
		samplesPerPixel === 3 && THREE_SAMPLES.includes(colors) && bitsAllocated === 8 && bitsStored === 8;
	if (!(isGray || isColor) || integerOf(TAG.highBit) !== bitsStored - 1) throw new ImageError("dicom");
	return layout;
}

async function frameIn({ attributes, syntax }: DicomFile, layout: Layout): Promise<Frame> {
	if (canDecompress(syntax)) return decompress(frameOf(attributes), syntax, layout);
	const { vr, hadUndefinedLength } = attributes.elements[TAG.pixelData]!;
	if (hadUndefinedLength) throw new ImageError("damaged");

	const bytes = bytesOf(attributes, TAG.pixelData);
	const isSwapped = syntax === BIG_ENDIAN && (vr === "OW" || layout.bitsAllocated === 16);
	return { ...layout, bytes: isSwapped ? Buffer.from(bytes).swap16() : bytes };
}

/** @returns [height, width, 4] */
function pixelsOf(attributes: DataSet, frame: Frame): Uint8ClampedArray {
	const { width, height, samplesPerPixel, photometricInterpretation: colors } = frame;
	if (samplesPerPixel === 3 && colors !== "RGB" && colors !== "YBR_FULL") throw new ImageError("dicom");
	const values = storedValuesOf(frame);
	const area = width * height;
	const rgba = new Uint8ClampedArray(4 * area).fill(255);

	if (samplesPerPixel === 1) {
		const gray = colors === "PALETTE COLOR" ? undefined : grayOf(attributes, frame, values);
		for (const [color, byteOf] of (gray ? [gray, gray, gray] : paletteOf(attributes, frame)).entries())
			for (let pixel = 0; pixel < area; pixel++) rgba[4 * pixel + color] = byteOf(values[pixel]!);
		return rgba;
	}

	const [toPixel, toColor] = frame.planarConfiguration === 1 ? [1, area] : [3, 1];
	for (let pixel = 0; pixel < area; pixel++)
		for (let color = 0; color < 3; color++)
			rgba[4 * pixel + color] = values[pixel * toPixel + color * toColor]!;
	if (colors === "YBR_FULL") convertFromYbr(rgba);
	return rgba;
}

/** The bits above the stored ones may hold an overlay, or anything. */
function storedValuesOf({
	bytes,
	bitsAllocated,
	bitsStored,
	pixelRepresentation,
	...size
}: Frame): Int32Array {
	const count = size.width * size.height * size.samplesPerPixel;
	const frameBytes = (count * bitsAllocated) / 8;
	if (bytes.length < frameBytes) throw new ImageError("damaged");
	if (bytes.length >= 2 * frameBytes && frameBytes > 1) throw new ImageError("pages");

	const unused = 32 - bitsStored;
	return new Int32Array(count).map((_, i) => {
		const sample = (bitsAllocated === 8 ? bytes[i]! : bytes[2 * i]! | (bytes[2 * i + 1]! << 8)) << unused;
		return pixelRepresentation === 1 ? sample >> unused : sample >>> unused;
	});
}

/** PS3.3, section C.7.6.3.1.2. */
function convertFromYbr(pixels: Uint8ClampedArray): void {
	for (let at = 0; at < pixels.length; at += 4) {
		const [luma, blue, red] = [pixels[at]!, pixels[at + 1]! - 128, pixels[at + 2]! - 128];
		pixels[at] = luma + 1.402 * red;
		pixels[at + 1] = luma - 0.344136 * blue - 0.714136 * red;
		pixels[at + 2] = luma + 1.772 * blue;
	}
}
