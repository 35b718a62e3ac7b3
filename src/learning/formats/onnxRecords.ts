/**
 * The way from a record as a file has it to a model's features, as an ONNX graph: what
 * data/features/featureEncoder.ts computes.
 *
 * Where the description names its columns, each is an input by that name, [batch, 1]: numbers as float32 with
 * NaN for a missing one, everything else as the text of the cell, empty for a missing one. Else there is one
 * input `features` of numbers by their place. A record that could not be trained on is answered with NaN.
 */
import { columnsOf, type FeatureColumn, type Features, wordsOf } from "../../data/features/featureColumns.ts";
import { FeatureEncoder } from "../../data/features/featureEncoder.ts";
import {
	CLASSIC_DOMAIN,
	INT64,
	type OnnxValue,
	OPERATOR_SET,
	TEXT_OPERATOR_SET,
} from "../engine/onnxProtobuf.ts";
import type { Model } from "../model.ts";
import { type DescribedRecords, outputNames } from "./describedRecords.ts";
import type { OnnxWriter } from "./onnxWriter.ts";

/** Of names within a graph whose inputs are named by people. */
export const NAME_PREFIX = "althing.";
const FLOAT = 1;
const NOT_MISSING_BUT_WRONG = Number.POSITIVE_INFINITY;

/** Dates are taken apart by operators that older runtimes lack. */
export function operatorSetFor({ features }: DescribedRecords): number {
	const hasDates = "columns" in features && features.columns.some(({ kind }) => kind === "date");
	return hasDates ? TEXT_OPERATOR_SET : OPERATOR_SET;
}

/** The graph's inputs. */
export function recordInputs({ features }: DescribedRecords): OnnxValue[] {
	if ("count" in features) return [{ name: "features", shape: ["batch", features.count] }];
	return columnsOf(features).map(({ name, kind }) => ({
		name,
		shape: ["batch", 1],
		isText: kind !== "number",
	}));
}

/** The name of the graph's output. */
export function recordOutput(model: Pick<Model, "task">, records: DescribedRecords): string {
	const names = outputNames(model, records);
	const named = names.length === 1 ? names[0]! : "probabilities";
	return recordInputs(records).some(({ name }) => name === named) ? `${named} (model)` : named;
}

/**
 * Nodes from the graph's inputs to codes, unscaled. A missing or unlisted category has the place behind its list.
 * @returns what holds them, [batch, columns]
 */
export function writeCodes(writer: OnnxWriter, { features }: DescribedRecords): string {
	if ("count" in features) return "features";
	const codes = columnsOf(features).map((column) => codeOf(writer, column));
	return concatenated(writer, codes);
}

/** Nodes from the graph's inputs to features. @returns what holds them, [batch, inputs of the model] */
export function writeFeatures(writer: OnnxWriter, { features }: DescribedRecords): string {
	const encoder = new FeatureEncoder(features);
	const { columns, layout } = encoder;
	const places = layout.map(({ kind }, place) => ({ kind, place }));
	const numeric = places.filter(({ kind }) => kind === "scaled").map(({ place }) => place);
	const codes =
		"count" in features
			? "features"
			: concatenated(
					writer,
					numeric.map((place) => codeOf(writer, columns[place]!)),
				);
	const blocks: string[] = [];
	/** Where each input of the model stands in the blocks, one after another. */
	const order: number[] = [];
	let width = 0;
	if (numeric.length > 0) {
		const parts = numeric.map((place) => layout[place]!).filter((part) => part.kind === "scaled");
		blocks.push(scaledCodes(writer, codes, parts, features.scale));
		parts.forEach(({ first }, i) => {
			order[first] = i;
		});
		width = parts.length;
		if (parts.some(({ fill }) => fill !== undefined)) {
			blocks.push(writer.emit("Cast", [writer.emit("IsNaN", [codes])], { to: FLOAT }));
			parts.forEach(({ first, fill }, i) => {
				if (fill !== undefined) order[first + 1] = width + i;
			});
			width += parts.length;
		}
	}
	for (const [place, column] of columns.entries()) {
		if (column.kind !== "category") continue;
		const { first } = layout[place]!;
		blocks.push(oneHot(writer, column));
		for (let i = 0; i <= column.values.length; i++) order[first + i] = width + i;
		width += column.values.length + 1;
	}
	const all = concatenated(writer, blocks);
	const isInOrder = width === encoder.width && order.every((from, to) => from === to);
	return isInOrder ? all : writer.emit("Gather", [all, writer.integers("records.order", order)], { axis: 1 });
}

function concatenated(writer: OnnxWriter, values: readonly string[]): string {
	return values.length === 1 ? values[0]! : writer.emit("Concat", values, { axis: 1 });
}

/** Codes filled where missing, clamped and scaled; what is no finite number stays none. */
function scaledCodes(
	writer: OnnxWriter,
	codes: string,
	parts: readonly { readonly bounds: readonly [number, number]; readonly fill?: number }[],
	scale: Features["scale"],
): string {
	const row = (name: string, values: readonly number[]) =>
		writer.constant(`records.${name}`, [values.length], Float32Array.from(values));
	const least = row(
		"least",
		parts.map(({ bounds }) => bounds[0]),
	);
	const largest = row(
		"largest",
		parts.map(({ bounds }) => bounds[1]),
	);
	const range = row(
		"range",
		parts.map(({ bounds }) => bounds[1] - bounds[0]),
	);
	const fills = parts.map(({ fill }) => fill ?? Number.NaN);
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
	// Zero for a finite number; runtimes differ in what they make of NaN between two bounds.
	return writer.emit("Add", [scaled, writer.emit("Mul", [filled, row("zero", [0])])]);
}

function codeOf(writer: OnnxWriter, column: FeatureColumn): string {
	switch (column.kind) {
		case "yes-no": {
			const { yes, no } = wordsOf(column);
			const isUsual = column.yes === undefined && column.no === undefined;
			const spellings = (words: readonly string[]) => words.flatMap(isUsual ? inAnyCase : inEitherForm);
			const codes = new Map([
				["", Number.NaN],
				...spellings(no).map((word) => [word, 0] as const),
				...spellings(yes).map((word) => [word, 1] as const),
			]);
			return looked(writer, column.name, codes, NOT_MISSING_BUT_WRONG);
		}
		case "date":
			return dayOfText(writer, column.name);
		case "category": {
			const { name, values } = column;
			const places = new Map(
				values.flatMap((value, place) => inEitherForm(value).map((text) => [text, place])),
			);
			return looked(writer, name, places, values.length);
		}
		case "number":
			return column.name;
	}
}

function oneHot(writer: OnnxWriter, column: Extract<FeatureColumn, { kind: "category" }>): string {
	const { name, values } = column;
	const place = codeOf(writer, column);
	const all = Float32Array.from({ length: values.length + 1 }, (_, i) => i);
	const each = writer.constant(`records.${name}.places`, [all.length], all);
	return writer.emit("Cast", [writer.emit("Equal", [place, each])], { to: FLOAT });
}

function looked(
	writer: OnnxWriter,
	input: string,
	codes: ReadonlyMap<string, number>,
	otherwise: number,
): string {
	return writer.emit(
		"LabelEncoder",
		[input],
		{
			keys_strings: { texts: [...codes.keys()] },
			values_floats: { floats: [...codes.values()] },
			default_float: { float: otherwise },
		},
		undefined,
		CLASSIC_DOMAIN,
	);
}

/** Days of the year before each month; January is the first. */
const DAYS_BEFORE = [0, 0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334];
/** 1970-01-01 by the count of {@link dayOfText}. */
const EPOCH = 719_528;

/** Days since 1970-01-01 of texts as 1980-12-31, without a time behind a T or a blank; NaN of empty ones. */
function dayOfText(writer: OnnxWriter, name: string): string {
	const constants = new Map<number, string>();
	const number = (value: number): string => {
		const known = constants.get(value) ?? writer.integer(`records.${name}.${value}`, value);
		constants.set(value, known);
		return known;
	};
	const split = (text: string, delimiter: string) => {
		const parts = writer.fresh();
		writer.emit("StringSplit", [text], { delimiter }, [parts, writer.fresh()]);
		return parts;
	};
	const part = (parts: string, place: number) => writer.emit("Gather", [parts, number(place)], { axis: -1 });
	const isEmpty = writer.emit("Equal", [name, writer.text(`records.${name}.empty`, "")]);
	const given = writer.emit("Where", [isEmpty, writer.text(`records.${name}.epoch`, "1970-01-01"), name]);
	const date = part(split(part(split(given, "T"), 0), " "), 0);
	const parts = writer.emit("Cast", [split(date, "-")], { to: INT64 });
	const [year, month, day] = [part(parts, 0), part(parts, 1), part(parts, 2)];
	// The leap day of a year counts from its March on.
	const isEarly = writer.emit("Cast", [writer.emit("Less", [month, number(3)])], { to: INT64 });
	const leapYear = writer.emit("Sub", [year, isEarly]);
	const every = (years: number) => writer.emit("Div", [leapYear, number(years)]);
	const before = writer.emit("Gather", [writer.integers(`records.${name}.months`, DAYS_BEFORE), month]);
	const counted = [writer.emit("Mul", [year, number(365)]), every(4), every(400), before, day].reduce(
		(sum, days) => writer.emit("Add", [sum, days]),
	);
	const days = writer.emit("Sub", [counted, writer.emit("Add", [every(100), number(EPOCH)])]);
	const missing = writer.constant(`records.${name}.missing`, [1], Float32Array.of(Number.NaN));
	return writer.emit("Where", [isEmpty, missing, writer.emit("Cast", [days], { to: FLOAT })]);
}

/** Unicode stores the same letters in two ways. */
function inEitherForm(text: string): string[] {
	return [...new Set([text, text.normalize("NFD")])];
}

function inAnyCase(word: string): string[] {
	return [...word].reduce<string[]>(
		(starts, letter) => [
			...new Set(starts.flatMap((start) => [start + letter.toLowerCase(), start + letter.toUpperCase()])),
		],
		[""],
	);
}
