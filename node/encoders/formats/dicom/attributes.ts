/** The attributes of a DICOM file (PS3.10), through dicom-parser. Any error but an ImageError means that it is damaged. */
import { inflateRawSync } from "node:zlib";
import parser, { type DataSet } from "dicom-parser";
import { ImageError, MAX_IMAGE_MIB } from "../../imageFaults.ts";

export const TAG = {
	transferSyntax: "x00020010",
	characterSet: "x00080005",
	patientId: "x00100020",
	samplesPerPixel: "x00280002",
	photometric: "x00280004",
	planar: "x00280006",
	frames: "x00280008",
	rows: "x00280010",
	columns: "x00280011",
	bitsAllocated: "x00280100",
	bitsStored: "x00280101",
	highBit: "x00280102",
	signed: "x00280103",
	padding: "x00280120",
	paddingLimit: "x00280121",
	windowCenter: "x00281050",
	windowWidth: "x00281051",
	intercept: "x00281052",
	slope: "x00281053",
	windowFunction: "x00281056",
	modalityTable: "x00283000",
	tableDescriptor: "x00283002",
	tableData: "x00283006",
	windowTable: "x00283010",
	frameWindow: "x00289132",
	frameRescale: "x00289145",
	presentation: "x20500020",
	sharedGroups: "x52009229",
	frameGroups: "x52009230",
	pixelData: "x7fe00010",
} as const;

export interface DicomFile {
	readonly attributes: DataSet;
	/** The UID of its transfer syntax. */
	readonly syntax: string;
}

export function parseFile(file: Buffer): DicomFile {
	const inflater = (bytes: Uint8Array, start: number) =>
		inflateRawSync(bytes.subarray(start), { maxOutputLength: MAX_IMAGE_MIB * 2 ** 20 });
	const syntax = parser.readPart10Header(file).string(TAG.transferSyntax) ?? "";
	return { attributes: parser.parseDicom(file, { inflater }), syntax };
}

/** Reports, plans and directories have no image. */
export function hasImage(attributes: DataSet): boolean {
	return TAG.rows in attributes.elements || TAG.pixelData in attributes.elements;
}

/** Returns undefined if PatientID is absent or empty. */
export function patientOf(attributes: DataSet): string | undefined {
	const id = attributes.string(TAG.patientId) || undefined;
	const isUtf8 = attributes.string(TAG.characterSet) === "ISO_IR 192";
	return id && isUtf8 ? bytesOf(attributes, TAG.patientId).toString().replaceAll("\0", "").trim() : id;
}

export function firstItemOf(attributes: DataSet | undefined, tag: string): DataSet | undefined {
	return attributes?.elements[tag]?.items?.[0]?.dataSet;
}

/** Returns the first value of a decimal string, or undefined if it has none. @throws ImageError */
export function decimalOf(attributes: DataSet, tag: string): number | undefined {
	const text = attributes.string(tag, 0);
	if (!text) return undefined;
	// The library would read `0,5` as 0.
	if (!Number.isFinite(Number(text))) throw new ImageError("damaged");
	return Number(text);
}

/** Returns an attribute's value as it is stored. @throws ImageError */
export function bytesOf({ byteArray, elements }: DataSet, tag: string): Buffer {
	const { dataOffset, length } = elements[tag]!;
	if (dataOffset + length > byteArray.length) throw new ImageError("damaged");
	return Buffer.from(byteArray.buffer, byteArray.byteOffset + dataOffset, length);
}

/** Returns the compressed bytes of the only frame. */
export function frameOf(attributes: DataSet): Uint8Array {
	const element = attributes.elements[TAG.pixelData]!;
	return parser.readEncapsulatedPixelDataFromFragments(attributes, element, 0, element.fragments!.length);
}
