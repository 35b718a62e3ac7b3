/**
 * Encodes records as model inputs. Training, streaming, prediction and exported graphs all use this
 * computation.
 * A source yields one float64 code per column: the value in the file's unit for a number, days since
 * 1970-01-01 for a date, 0 or 1 for no or yes, and the index in the public list for a category (-1 if
 * unlisted). A timestamp adds its hour to the day as a fraction (timestamps.ts). With `codes`, an unlisted category is
 * below -1 and tells its bucket (buckets.ts). The code of a text or an image only identifies its embedding. NaN denotes a
 * missing value.
 */
import type { Floats } from "../dataset.ts";
import { BUCKET_BITS, bucketOfNumber, bucketOfText, bucketOfUnlisted } from "./buckets.ts";
import { type Embeddings, isEmbedded } from "./embeddedColumns.ts";
import {
	type Bounds,
	columnsOf,
	dayOf,
	type FeatureColumn,
	type Features,
	isDated,
	type PlainColumn,
} from "./featureColumns.ts";
import { fromSignedLog, signedLog } from "./logarithm.ts";
import { CYCLE_PLACES, type CycleName, cyclesOf, placeInCycle } from "./timestamps.ts";

/** A one-hot block for a part of a timestamp, all 0 if the cell is missing. */
export interface Cycle {
	readonly name: CycleName;
	/** The offset among the model inputs. */
	readonly first: number;
	readonly size: number;
}

/** Inputs that follow a column's own. */
interface ExtraInputs {
	/** Present for a timestamp. */
	readonly cycles?: readonly Cycle[];
	/** With `codes`, the offset of the bucket's bits, lowest first. Each is -1 or 1, and all are 0 without a bucket. */
	readonly firstBit?: number;
}

export interface ScaledInputs extends ExtraInputs {
	readonly kind: "scaled";
	readonly first: number;
	/** Like `fill`, in the units of {@link positionOf}. */
	readonly bounds: Bounds;
	readonly fill?: number;
	readonly isLogarithmic?: true;
}

/**
 * The inputs of one column: a scaled value with an optional missing indicator, a one-hot encoding, or an embedding.
 * An embedding has an L2 norm of 1 whatever the scale, and is all zeros for a missing cell.
 */
export type ColumnInputs =
	| ScaledInputs
	| (ExtraInputs & { readonly kind: "oneHot"; readonly first: number; readonly values: number })
	| (ExtraInputs & { readonly kind: "vector"; readonly first: number; readonly width: number });

export class FeatureEncoder {
	/** The columns in schema order. */
	readonly columns: readonly FeatureColumn[];
	/** Each column's encoding and offset among the model inputs. */
	readonly layout: readonly ColumnInputs[];
	/** Names of a model's inputs. */
	readonly inputs: readonly string[];
	/** The number of model inputs. */
	readonly width: number;
	readonly scale: Features["scale"];
	readonly #embeddings: Embeddings | undefined;
	/** For each category with `codes`, the buckets of its listed values. */
	readonly #listedBuckets: readonly (readonly number[] | undefined)[];

	/** @param embeddings needed to write texts and images */
	constructor(features: Features, embeddings?: Embeddings) {
		this.#embeddings = embeddings;
		this.columns = columnsOf(features);
		this.scale = features.scale;
		const inputs: string[] = [];
		this.layout = this.columns.map((column) => {
			const first = inputs.length;
			inputs.push(...inputNames(column));
			const bits = hasCodes(column) && { firstBit: inputs.length - BUCKET_BITS };
			if (column.kind === "category") return { kind: "oneHot", first, values: column.values.length, ...bits };
			if (isEmbedded(column)) return { kind: "vector", first, width: column.width };
			return { ...scaledInputs(column, first), ...bits };
		});
		this.#listedBuckets = this.columns.map((column) =>
			column.kind === "category" && column.codes ? column.values.map(bucketOfText) : undefined,
		);
		this.inputs = inputs;
		this.width = inputs.length;
	}

	/**
	 * Writes the inputs of one column of a record.
	 * @param column the column's index in the schema
	 * @param into holds the record's `width` inputs, starting at `offset`
	 * @returns false if the value is infinite, or missing without a replacement in the schema
	 */
	write(column: number, code: number, into: Floats, offset = 0): boolean {
		const part = this.layout[column]!;
		const at = offset + part.first;
		if (part.firstBit !== undefined) writeBits(this.#bucketOf(column, code), into, offset + part.firstBit);
		if (part.cycles !== undefined) writeCycles(part.cycles, code, into, offset);

		if (part.kind === "oneHot") {
			// Calling `fill` costs more than a short loop.
			if (part.values < 32) for (let i = part.values; i >= 0; i--) into[at + i] = 0;
			else into.fill(0, at, at + part.values + 1);
			into[code >= 0 && code < part.values ? at + code : at + part.values] = 1;
			return true;
		}
		if (part.kind === "vector") {
			if (Number.isNaN(code)) into.fill(0, at, at + part.width);
			else into.set(this.#embeddingOf(this.columns[column]!.name, code), at);
			return true;
		}
		const { bounds, fill } = part;
		if (Number.isFinite(code)) {
			into[at] = scaled(positionOf(part, code), bounds, this.scale);
			if (fill !== undefined) into[at + 1] = 0;
			return true;
		}
		if (fill === undefined || !Number.isNaN(code)) return false;
		into[at] = scaled(fill, bounds, this.scale);
		into[at + 1] = 1;
		return true;
	}

	/** Rounds a code to float32, as some readers always have, unless it would then fall in another bucket. */
	rounded(column: number, code: number): number {
		const near = Math.fround(code);
		return this.layout[column]!.firstBit !== undefined && Number.isInteger(near) ? code : near;
	}

	#bucketOf(column: number, code: number): number | undefined {
		const listed = this.#listedBuckets[column];
		if (listed === undefined)
			return bucketOfNumber(roundsCodes(this.columns[column]!) ? Math.floor(code + 0.5) : code);
		return code >= 0 ? listed[code] : bucketOfUnlisted(code);
	}

	#embeddingOf(column: string, code: number): Float32Array {
		if (this.#embeddings === undefined) throw new RangeError(`Column "${column}" has no embeddings.`);
		return this.#embeddings(column, code);
	}
}

/** Returns what is clamped and scaled: a timestamp's day, a logarithmic number's signed logarithm, or else the code. */
export function positionOf({ cycles, isLogarithmic }: ScaledInputs, code: number): number {
	if (cycles !== undefined) return Math.floor(code);
	return isLogarithmic ? signedLog(code) : code;
}

export function writeBits(bucket: number | undefined, into: Floats, at: number): void {
	for (let bit = 0; bit < BUCKET_BITS; bit++)
		into[at + bit] = bucket === undefined ? 0 : 2 * ((bucket >> bit) & 1) - 1;
}

/** Returns a code at a position, which inverts {@link positionOf}. */
export function codeAt({ isLogarithmic }: ScaledInputs, position: number): number {
	return isLogarithmic ? fromSignedLog(position) : position;
}

function writeCycles(cycles: readonly Cycle[], code: number, into: Floats, offset: number): void {
	for (const { name, first, size } of cycles) {
		into.fill(0, offset + first, offset + first + size);
		if (Number.isFinite(code)) into[offset + first + placeInCycle(name, code)] = 1;
	}
}

/** Whether a fraction has the bucket of the nearest whole number. */
export function roundsCodes(column: FeatureColumn): boolean {
	return column.kind === "number" && column.codes === "nearest";
}

function hasCodes(column: FeatureColumn): boolean {
	return "codes" in column && column.codes !== undefined;
}

function scaledInputs(column: Exclude<PlainColumn, { kind: "category" }>, first: number): ScaledInputs {
	const isLogarithmic = column.kind === "number" && column.spacing === "logarithmic";
	const placed = (value: number) => (isLogarithmic ? signedLog(value) : value);
	const [[least, largest], fill] = [numericBounds(column), fillOf(column)];
	const part: ScaledInputs = {
		kind: "scaled",
		first,
		bounds: [placed(least), placed(largest)],
		...(fill !== undefined && { fill: placed(fill) }),
		...(isLogarithmic && { isLogarithmic }),
	};
	if (column.kind !== "timestamp") return part;

	let next = first + (fill === undefined ? 1 : 2);
	const cycles = cyclesOf(column).map((name) => {
		const size = CYCLE_PLACES[name].length;
		next += size;
		return { name, first: next - size, size };
	});
	return { ...part, cycles };
}

/** Returns the number of model inputs for these features. */
export function inputCount({ features }: { readonly features: Features }): number {
	return "count" in features ? features.count : columnsOf(features).flatMap(inputNames).length;
}

function inputNames(column: FeatureColumn): string[] {
	const { name } = column;
	const cycles = column.kind === "timestamp" ? cyclesOf(column) : [];
	return [
		...ownInputNames(column),
		...cycles.flatMap((cycle) => CYCLE_PLACES[cycle].map((place) => `${name}: ${cycle} = ${place}`)),
		...Array.from({ length: hasCodes(column) ? BUCKET_BITS : 0 }, (_, bit) => `${name}: bit ${bit}`),
	];
}

function ownInputNames(column: FeatureColumn): string[] {
	const { name } = column;
	if (column.kind === "category")
		return [...column.values.map((value) => `${name} = ${value}`), `${name}: other`];
	if (isEmbedded(column)) return Array.from({ length: column.width }, (_, place) => `${name}[${place}]`);
	const value = "spacing" in column && column.spacing === "logarithmic" ? `${name}: logarithm` : name;
	return column.missing === undefined ? [value] : [value, missingIndicator(name)];
}

/** The name of the input that is 1 where a column's value is missing. */
export function missingIndicator(column: string): string {
	return `${column}: missing`;
}

function numericBounds(column: Exclude<PlainColumn, { kind: "category" }>): Bounds {
	switch (column.kind) {
		case "number":
			return column.bounds;
		case "yes-no":
			return [0, 1];
		case "date":
		case "timestamp":
			return [dayOf(column.bounds[0]), dayOf(column.bounds[1])];
	}
}

function fillOf(column: Exclude<PlainColumn, { kind: "category" }>): number | undefined {
	const { missing } = column;
	if (typeof missing !== "string") return missing;
	return isDated(column) ? dayOf(missing) : missing === "yes" ? 1 : 0;
}

/**
 * Clamps a value to its bounds and maps it to the target range. The result is a double, to be stored as
 * float32.
 */
export function scaled(value: number, [least, largest]: Bounds, scale: Features["scale"]): number {
	const clamped = Math.max(least, Math.min(largest, value));
	if (scale === "none") return clamped;
	const unit = (clamped - least) / (largest - least);
	return scale === "unit" ? unit : 2 * unit - 1;
}

/** Scales a regression label. Labels are scaled even if the features are not. */
export function scaledLabel(value: number, bounds: Bounds, scale: Features["scale"]): number {
	return scaled(value, bounds, scale === "none" ? "symmetric" : scale);
}

/** Returns the scaled bounds. */
export function rangeOf(bounds: Bounds, scale: Features["scale"]): Bounds {
	return [scaled(bounds[0], bounds, scale), scaled(bounds[1], bounds, scale)];
}
