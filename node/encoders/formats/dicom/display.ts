/** Turns a DICOM image's stored values into what a viewer shows (PS3.3, section C.11). predict.py has the same rules. */
import type { DataSet } from "dicom-parser";
import { ImageError } from "../../imageFaults.ts";
import { byteWithin, type Range } from "../deepSamples.ts";
import { bytesOf, decimalOf, firstItemOf, TAG } from "./attributes.ts";
import type { Layout } from "./compression.ts";

type Transform = (value: number) => number;

/** The descriptors and the data of the red, green and blue tables. */
const PALETTES = [1, 2, 3].map((color) => [`x0028110${color}`, `x0028120${color}`] as const);

/**
 * Returns the function from a stored value to its gray: rescaled, through the window, and inverted if the file asks.
 * @param values all stored values of the image
 */
export function grayOf(attributes: DataSet, layout: Layout, values: Int32Array): Transform {
	const rescale = rescaleOf(attributes, layout);
	const possible = possibleValuesOf(layout);
	const rescaled = (some: readonly number[]) => rangeOf(some.map(rescale));
	const byRange = (range: Range) => (value: number) => byteWithin(value, range);
	const window =
		windowOf(attributes, rescaled(possible)[0] < 0) ??
		byRange(rescaled(layout.bitsStored <= 8 ? possible : shownValuesOf(attributes, layout, values)));

	const isInverted =
		layout.photometricInterpretation === "MONOCHROME1" || attributes.string(TAG.presentation) === "INVERSE";
	const grays = Uint8Array.from(possible, (value) => window(rescale(value)));
	return (value) => (isInverted ? 255 - grays[value - possible[0]!]! : grays[value - possible[0]!]!);
}

/** Returns the functions from a stored value to its red, green and blue. @throws ImageError */
export function paletteOf(attributes: DataSet, { pixelRepresentation }: Layout): Transform[] {
	return PALETTES.map(([descriptor, data]) => {
		if (!(data in attributes.elements)) throw new ImageError("dicom");
		const { entryOf, range } = tableOf(attributes, pixelRepresentation === 1, descriptor, data);
		return (value) => byteWithin(entryOf(value), range);
	});
}

/** An enhanced image keeps these attributes in a functional group. */
function holderOf(attributes: DataSet, group: string): DataSet {
	const within = (groups: string) => firstItemOf(firstItemOf(attributes, groups), group);
	return within(TAG.frameGroups) ?? within(TAG.sharedGroups) ?? attributes;
}

function rescaleOf(attributes: DataSet, { pixelRepresentation }: Layout): Transform {
	const holder = holderOf(attributes, TAG.frameRescale);
	const table = firstItemOf(holder, TAG.modalityTable);
	if (table !== undefined) return tableOf(table, pixelRepresentation === 1).entryOf;

	const [slope = 1, intercept = 0] = [TAG.slope, TAG.intercept].map((tag) => decimalOf(holder, tag));
	if (slope === 0) throw new ImageError("damaged");
	return (value) => value * slope + intercept;
}

/** Takes the first window, or else the first table. Like viewers, it ignores a window without width. */
function windowOf(attributes: DataSet, isSigned: boolean): Transform | undefined {
	const holder = holderOf(attributes, TAG.frameWindow);
	const [center, width = 0] = [TAG.windowCenter, TAG.windowWidth].map((tag) => decimalOf(holder, tag));
	if (center !== undefined && width > 0) {
		const shape = holder.string(TAG.windowFunction) || "LINEAR";
		if (shape === "SIGMOID")
			return (value) => byteWithin(1 / (1 + Math.exp((-4 * (value - center)) / width)), [0, 1]);
		if (shape !== "LINEAR" && shape !== "LINEAR_EXACT") throw new ImageError("dicom");
		const range: Range = [center - width / 2, center + width / 2 - (shape === "LINEAR" ? 1 : 0)];
		return (value) => byteWithin(value, range);
	}

	const table = firstItemOf(holder, TAG.windowTable);
	if (table === undefined) return undefined;
	const { entryOf, range } = tableOf(table, isSigned);
	return (value) => byteWithin(entryOf(value), range);
}

/** Reads a lookup table. Values beyond its ends take the nearest entry. @throws ImageError */
function tableOf(
	holder: DataSet,
	isSigned: boolean,
	descriptor: string = TAG.tableDescriptor,
	data: string = TAG.tableData,
): { readonly entryOf: Transform; readonly range: Range } {
	const count = holder.uint16(descriptor, 0) || 2 ** 16;
	const first = (isSigned ? holder.int16(descriptor, 1) : holder.uint16(descriptor, 1))!;
	const bytes = bytesOf(holder, data);
	const isPacked = bytes.length < 2 * count;
	const bits = holder.uint16(descriptor, 2)!;
	if (bytes.length < count || (isPacked && bits > 8)) throw new ImageError("damaged");

	const entries = Array.from({ length: count }, (_, i) => (isPacked ? bytes[i]! : holder.uint16(data, i)!));
	// Some devices state 8 bits for entries that fill 16.
	const top = rangeOf(entries)[1] < 2 ** bits ? 2 ** bits - 1 : 0xffff;
	const entryOf = (value: number) => entries[Math.min(count - 1, Math.max(0, Math.floor(value) - first))]!;
	return { entryOf, range: [0, top] };
}

function possibleValuesOf({ bitsStored, pixelRepresentation }: Layout): number[] {
	const least = pixelRepresentation === 1 ? -(2 ** (bitsStored - 1)) : 0;
	return Array.from({ length: 2 ** bitsStored }, (_, i) => least + i);
}

/** Returns the distinct values, without those that pad the image to a rectangle. */
function shownValuesOf(attributes: DataSet, { pixelRepresentation }: Layout, values: Int32Array): number[] {
	const read = (tag: string) => (pixelRepresentation === 1 ? attributes.int16(tag) : attributes.uint16(tag));
	const [low, high] = rangeOf([TAG.padding, TAG.paddingLimit].flatMap((tag) => read(tag) ?? []));
	return [...new Set(values)].filter((value) => value < low || value > high);
}

function rangeOf(values: readonly number[]): Range {
	return [
		values.reduce((a, b) => Math.min(a, b), Number.POSITIVE_INFINITY),
		values.reduce((a, b) => Math.max(a, b), Number.NEGATIVE_INFINITY),
	];
}
