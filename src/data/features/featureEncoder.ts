/**
 * Encodes records as model inputs. Training, streaming, prediction and exported graphs all use this
 * computation.
 * A source yields one float64 code per column: the value in the file's unit for a number, days since
 * 1970-01-01 for a date, 0 or 1 for no or yes, and the index in the public list for a category (-1 if
 * unlisted). The code of a text or an image only identifies its embedding. NaN denotes a missing value.
 */
import type { Floats } from "../dataset.ts";
import { type Embeddings, isEmbedded } from "./embeddedColumns.ts";
import {
	type Bounds,
	columnsOf,
	dayOf,
	type FeatureColumn,
	type Features,
	type PlainColumn,
} from "./featureColumns.ts";

/**
 * The inputs of one column: a scaled value with an optional missing indicator, a one-hot encoding, or an embedding.
 * An embedding has an L2 norm of 1 whatever the scale, and is all zeros for a missing cell.
 */
export type ColumnInputs =
	| { readonly kind: "scaled"; readonly first: number; readonly bounds: Bounds; readonly fill?: number }
	| { readonly kind: "oneHot"; readonly first: number; readonly values: number }
	| { readonly kind: "vector"; readonly first: number; readonly width: number };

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

	/** @param embeddings needed to write texts and images */
	constructor(features: Features, embeddings?: Embeddings) {
		this.#embeddings = embeddings;
		this.columns = columnsOf(features);
		this.scale = features.scale;
		const inputs: string[] = [];
		this.layout = this.columns.map((column) => {
			const first = inputs.length;
			inputs.push(...inputNames(column));
			if (column.kind === "category") return { kind: "oneHot", first, values: column.values.length };
			if (isEmbedded(column)) return { kind: "vector", first, width: column.width };
			const fill = fillOf(column);
			return {
				kind: "scaled",
				first,
				bounds: numericBounds(column),
				...(fill === undefined ? {} : { fill }),
			};
		});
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
		if (part.kind === "oneHot") {
			into.fill(0, at, at + part.values + 1);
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
			into[at] = scaled(code, bounds, this.scale);
			if (fill !== undefined) into[at + 1] = 0;
			return true;
		}
		if (fill === undefined || !Number.isNaN(code)) return false;
		into[at] = scaled(fill, bounds, this.scale);
		into[at + 1] = 1;
		return true;
	}

	#embeddingOf(column: string, code: number): Float32Array {
		if (this.#embeddings === undefined) throw new RangeError(`Column "${column}" has no embeddings.`);
		return this.#embeddings(column, code);
	}
}

/** Returns the number of model inputs for these features. */
export function inputCount({ features }: { readonly features: Features }): number {
	return "count" in features ? features.count : columnsOf(features).flatMap(inputNames).length;
}

function inputNames(column: FeatureColumn): string[] {
	const { name } = column;
	if (column.kind === "category")
		return [...column.values.map((value) => `${name} = ${value}`), `${name}: other`];
	if (isEmbedded(column)) return Array.from({ length: column.width }, (_, place) => `${name}[${place}]`);
	return column.missing === undefined ? [name] : [name, missingIndicator(name)];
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
			return [dayOf(column.bounds[0]), dayOf(column.bounds[1])];
	}
}

function fillOf(column: Exclude<PlainColumn, { kind: "category" }>): number | undefined {
	const { missing } = column;
	if (typeof missing !== "string") return missing;
	return column.kind === "date" ? dayOf(missing) : missing === "yes" ? 1 : 0;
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
