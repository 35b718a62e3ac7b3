/**
 * Feature encoding (data/features/featureEncoder.ts) as an ONNX graph.
 *
 * If the schema names its columns, each column is a [batch, 1] input of that name. Numbers are floats with
 * NaN for a missing value, and all other columns are strings. A text or an image is its embedding, [batch, width]. Otherwise the graph has one numeric input,
 * `features`. A record that training would reject yields NaN.
 *
 * A model with derived features takes the registered columns that they read, with numbers in float64. A number with
 * `codes` is float64 too, because float32 would merge large codes.
 */

import { featureComputation } from "#src/data/derivation/modelInputs.ts";
import { isEmbedded } from "#src/data/features/embeddedColumns.ts";
import { columnsOf, type FeatureColumn, type Features, isRich } from "#src/data/features/featureColumns.ts";
import { FeatureEncoder } from "#src/data/features/featureEncoder.ts";
import {
	DOUBLE,
	FLOAT,
	type OnnxValue,
	OPERATOR_SET,
	TEXT,
	TEXT_OPERATOR_SET,
} from "../../engine/onnxProtobuf.ts";
import type { Model } from "../../model.ts";
import { needsDerivation } from "../derivationJson.ts";
import { type DescribedRecords, outputNames } from "../describedRecords.ts";
import { writeTextBuckets } from "./onnxBuckets.ts";
import { writeCells, writeExactCells } from "./onnxCells.ts";
import { type FeatureCodes, writeDerivation, zeroIfFit } from "./onnxDerivation.ts";
import { writeRichInputs } from "./onnxRichInputs.ts";
import type { OnnxWriter } from "./onnxWriter.ts";

/** Prefixes internal names, so that they cannot collide with user-defined column names. */
export const NAME_PREFIX = "althing.";

/** Returns the columns that the graph takes. */
export function graphColumns(records: DescribedRecords): Features {
	if (!needsDerivation(records)) return records.features;
	const columns = featureComputation(records).inputs.map(({ otherCode: _, ...column }) => column);
	return { scale: records.features.scale, columns };
}

/** Returns the required operator set. String inputs need operators that older runtimes lack. */
export function operatorSetFor(records: DescribedRecords): number {
	return columnsOf(graphColumns(records)).some((column) => column.kind !== "number" && !isEmbedded(column))
		? TEXT_OPERATOR_SET
		: OPERATOR_SET;
}

/**
 * Returns the graph's inputs.
 * @param offsets from `offsetsOf`; a column with an offset is float64
 */
export function recordInputs(records: DescribedRecords, offsets: readonly number[] = []): OnnxValue[] {
	const features = graphColumns(records);
	const isDerived = needsDerivation(records);
	if ("count" in features)
		return [
			{ name: "features", shape: ["batch", features.count], type: offsets.some(Boolean) ? DOUBLE : FLOAT },
		];
	return columnsOf(features).map((column, index) => {
		const { name, kind } = column;
		if (isEmbedded(column)) return { name, shape: ["batch", column.width], type: FLOAT };
		const numberType = isDerived || isExact(column, offsets[index]) ? DOUBLE : FLOAT;
		return { name, shape: ["batch", 1], type: kind === "number" ? numberType : TEXT };
	});
}

/** Whether a model without derived features takes this column in float64. */
function isExact(column: FeatureColumn, offset = 0): boolean {
	return column.kind === "number" && (offset !== 0 || column.codes !== undefined);
}

/**
 * Returns the inputs whose texts the graph hashes, for which it needs ONNX Runtime's own operators.
 * @param bucketed the features whose unlisted `codes` the model tells apart
 */
export function hashedInputs(records: DescribedRecords, bucketed: readonly FeatureColumn[]): string[] {
	const features = new Set(bucketed.map(({ name }) => name));
	return columnsOf(graphColumns(records)).flatMap((column) =>
		column.kind === "category" && (column.hashed || (column.codes && features.has(column.name)))
			? column.name
			: [],
	);
}

/** The name of the graph's output. */
export function recordOutput(model: Pick<Model, "task">, records: DescribedRecords): string {
	const names = outputNames(model, records);
	const named = names.length === 1 ? names[0]! : "probabilities";
	return recordInputs(records).some(({ name }) => name === named) ? `${named} (model)` : named;
}

/**
 * Writes the nodes from the graph's inputs to unscaled codes. A missing or unlisted category gets the index
 * after the last listed one.
 * @returns the name of the resulting [batch, columns] value, and {@link FeatureCodes.nanIfUnfit}
 */
export function writeCodes(
	writer: OnnxWriter,
	records: DescribedRecords,
): { readonly codes: string; readonly nanIfUnfit?: string } {
	if ("count" in records.features) return { codes: "features" };
	const { write, nanIfUnfit } = featureCodes(writer, records, [], []);
	const codes = columnsOf(records.features).map((column) => write(column));
	return { codes: concatenated(writer, codes), ...(nanIfUnfit !== undefined && { nanIfUnfit }) };
}

/**
 * Writes the nodes from the graph's inputs to the codes that the node has, as `writeExactCells` describes them.
 * @param bucketed as for {@link hashedInputs}. In any other category, every unlisted value has the code -1
 * @returns a float64 [batch, 1] value for each feature, and {@link FeatureCodes.nanIfUnfit}
 */
export function writeExactCodes(
	writer: OnnxWriter,
	records: DescribedRecords,
	bucketed: readonly FeatureColumn[],
): { readonly codes: readonly string[]; readonly nanIfUnfit: string } {
	const columns = columnsOf(records.features);
	const checked = (codes: readonly string[]) => {
		const floats = codes.map((code) => writer.emit("Cast", [code], { to: FLOAT }));
		const zeros = floats.map((code, at) => zeroIfFit(writer, columns[at]!, code));
		return { codes, nanIfUnfit: writer.emit("Sum", zeros) };
	};
	if ("count" in records.features) {
		const all = writer.emit("Cast", ["features"], { to: DOUBLE });
		const select = (at: number) => writer.integers(`records.column${at}`, [at]);
		return checked(columns.map((_, at) => writer.emit("Gather", [all, select(at)], { axis: 1 })));
	}

	const { writeExact, nanIfUnfit } = featureCodes(writer, records, [], bucketed);
	const codes = columns.map((column) => writeExact(column));
	return nanIfUnfit === undefined ? checked(codes) : { codes, nanIfUnfit };
}

function featureCodes(
	writer: OnnxWriter,
	records: DescribedRecords,
	offsets: readonly number[],
	bucketed: readonly FeatureColumn[],
): FeatureCodes {
	const buckets = writeTextBuckets(writer, hashedInputs(records, bucketed));
	if (needsDerivation(records)) return writeDerivation(writer, featureComputation(records), buckets);

	const offsetOf = new Map(columnsOf(records.features).map(({ name }, at) => [name, offsets[at]]));
	const writeExact = (column: FeatureColumn) =>
		column.kind === "number" && !isExact(column, offsetOf.get(column.name))
			? writer.emit("Cast", [writeCells(writer, column, column.name)], { to: DOUBLE })
			: writeExactCells(writer, column, buckets.get(column.name));
	const write = (column: FeatureColumn, offset = 0) => {
		if (!isRich(column)) return writeCells(writer, column, shifted(writer, column.name, [offset]), offset);
		const codes = writer.emit("Cast", [writeExact(column)], { to: FLOAT });
		if (column.kind !== "category") return codes;
		const isListed = writer.emit("Greater", [codes, writer.floats([-1])]);
		return writer.emit("Where", [isListed, codes, writer.floats([column.values.length])]);
	};
	return { write, writeExact };
}

/**
 * Writes the nodes from the graph's inputs to features.
 * @param offsets as for {@link recordInputs}
 * @returns the name of the resulting [batch, model inputs] value
 */
export function writeFeatures(
	writer: OnnxWriter,
	records: DescribedRecords,
	offsets: readonly number[],
): string {
	const { nanIfUnfit, ...codes } = featureCodes(writer, records, offsets, columnsOf(records.features));
	const encoded = writeEncoding(writer, records.features, offsets, codes);
	return nanIfUnfit === undefined ? encoded : writer.emit("Add", [encoded, nanIfUnfit]);
}

function writeEncoding(
	writer: OnnxWriter,
	features: Features,
	offsets: readonly number[],
	{ write, writeExact }: FeatureCodes,
): string {
	const encoder = new FeatureEncoder(features);
	const { columns, layout } = encoder;
	const parts = layout.flatMap((part, index) =>
		part.kind === "scaled" && !isRich(columns[index]!)
			? [{ ...part, column: columns[index]!, offset: offsets[index]! }]
			: [],
	);
	const codes =
		"count" in features
			? shifted(writer, "features", offsets)
			: parts.map(({ column, offset }) => write(column, offset));
	const blocks: string[] = [];
	/** The position of each model input in the concatenated blocks. */
	const order: number[] = [];
	let width = 0;
	if (parts.length > 0) {
		const numbers = concatenated(writer, [codes].flat());
		blocks.push(scaledCodes(writer, numbers, parts, features.scale));
		parts.forEach(({ first }, i) => {
			order[first] = i;
		});
		width = parts.length;
		if (parts.some(({ fill }) => fill !== undefined)) {
			blocks.push(writer.emit("Cast", [writer.emit("IsNaN", [numbers])], { to: FLOAT }));
			parts.forEach(({ first, fill }, i) => {
				if (fill !== undefined) order[first + 1] = width + i;
			});
			width += parts.length;
		}
	}
	for (const [place, column] of columns.entries()) {
		const { first } = layout[place]!;
		if (isEmbedded(column)) {
			blocks.push(column.name);
			for (let i = 0; i < column.width; i++) order[first + i] = width++;
		}
		if (isRich(column)) {
			blocks.push(writeRichInputs(writer, encoder, place, writeExact(column)));
			for (let at = first; at < (layout[place + 1]?.first ?? encoder.width); at++) order[at] = width++;
			continue;
		}
		if (column.kind !== "category") continue;
		const indices = writer.floats([...column.values.keys(), column.values.length]);
		const isThis = writer.emit("Equal", [write(column), indices]);
		blocks.push(writer.emit("Cast", [isThis], { to: FLOAT }));
		for (let i = 0; i <= column.values.length; i++) order[first + i] = width + i;
		width += column.values.length + 1;
	}
	const all = concatenated(writer, blocks);
	const isInOrder = width === encoder.width && order.every((from, to) => from === to);
	return isInOrder ? all : writer.emit("Gather", [all, writer.integers("records.order", order)], { axis: 1 });
}

/** Subtracts the offsets from a float64 input and casts it to float32. Other inputs are unchanged. */
function shifted(writer: OnnxWriter, input: string, offsets: readonly number[]): string {
	if (!offsets.some(Boolean)) return input;
	return writer.emit("Cast", [writer.emit("Sub", [input, writer.doubles(offsets)])], { to: FLOAT });
}

function concatenated(writer: OnnxWriter, values: readonly string[]): string {
	return values.length === 1 ? values[0]! : writer.emit("Concat", values, { axis: 1 });
}

/** Fills in missing codes, then clamps and scales them. Other non-finite values stay non-finite. */
function scaledCodes(
	writer: OnnxWriter,
	codes: string,
	parts: readonly {
		readonly bounds: readonly [number, number];
		readonly fill?: number;
		readonly offset: number;
	}[],
	scale: Features["scale"],
): string {
	const row = (name: string, values: readonly number[]) =>
		writer.constant(`records.${name}`, [values.length], Float32Array.from(values));
	const least = row(
		"least",
		parts.map(({ bounds, offset }) => bounds[0] - offset),
	);
	const largest = row(
		"largest",
		parts.map(({ bounds, offset }) => bounds[1] - offset),
	);
	const range = row(
		"range",
		parts.map(({ bounds }) => bounds[1] - bounds[0]),
	);
	const fills = parts.map(({ fill = Number.NaN, offset }) => fill - offset);
	const filled = fills.every(Number.isNaN)
		? codes
		: writer.emit("Where", [writer.emit("IsNaN", [codes]), row("fill", fills), codes]);
	const clamped = writer.emit("Max", [writer.emit("Min", [filled, largest]), least]);
	const unit = () => writer.emit("Div", [writer.emit("Sub", [clamped, least]), range]);
	const scaled = {
		none: () => clamped,
		unit,
		symmetric: () => writer.emit("Sub", [writer.emit("Mul", [unit(), row("two", [2])]), row("one", [1])]),
	}[scale]();
	// The added term is zero for a finite number. It is needed because runtimes differ in how they clamp NaN.
	return writer.emit("Add", [scaled, writer.emit("Mul", [filled, row("zero", [0])])]);
}
