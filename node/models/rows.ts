/** Converts user-supplied rows to model features, and model outputs to predictions. */

import { AlthingError } from "../../crypto/error.ts";
import {
	cohortTest,
	countOutside,
	featureCodesOf,
	featureComputation,
} from "../../src/data/derivation/modelInputs.ts";
import { type Embeddings, isEmbedded } from "../../src/data/features/embeddedColumns.ts";
import { columnsOf, type FeatureColumn, mayBeMissing } from "../../src/data/features/featureColumns.ts";
import { FeatureEncoder } from "../../src/data/features/featureEncoder.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { labelNamesOf } from "../../src/data/schema.ts";
import { unitOf } from "../../src/learning/formats/describedRecords.ts";
import { clampAll } from "../../src/statistics/clamp.ts";
import type { PredictedRow, Predictions } from "../api/jobs/models.ts";
import { type Cell, codeReader } from "./cells.ts";
import type { UsedSchema } from "./usage.ts";

/**
 * Encodes rows as a row-major [rows, inputs] matrix, in the same way as the training records. Input and
 * errors are as for {@link codesOf}.
 */
export function featuresOf(
	rows: readonly PredictedRow[],
	description: DatasetSchema,
): Float32Array<ArrayBuffer> {
	return encodedCodes(codesOf(rows, description), description);
}

/** Encodes the result of {@link codesOf}. */
export function encodedCodes(
	codes: Float64Array,
	description: DatasetSchema,
	embeddings?: Embeddings,
): Float32Array<ArrayBuffer> {
	const encoder = new FeatureEncoder(description.features, embeddings);
	const count = encoder.columns.length;
	const features = new Float32Array((codes.length / count) * encoder.width);
	for (const [i, code] of codes.entries())
		encoder.write(i % count, code, features, Math.floor(i / count) * encoder.width);
	return features;
}

/**
 * Validates rows and returns the codes of the model's features (data/features/featureEncoder.ts), derived ones
 * included, as a row-major [rows, features] matrix. Input and errors are as for {@link inputCodesOf}.
 */
export function codesOf(rows: readonly PredictedRow[], description: DatasetSchema): Float64Array {
	const given = inputCodesOf(rows, description);
	return description.derivation === undefined ? given : featureCodesOf(description, given, rows.length);
}

/**
 * Validates rows and returns the codes of the registered columns that the model reads, as a row-major
 * [rows, columns] matrix.
 * @param rows cells in schema order, or keyed by column name; null or an empty string is a missing value
 * @param rowsBefore the number of earlier rows in the same file
 * @throws AlthingError `model.bad_input`, with the row and column counted from 1
 */
export function inputCodesOf(
	rows: readonly PredictedRow[],
	description: DatasetSchema,
	rowsBefore = 0,
): Float64Array {
	if (rows.length === 0) {
		throw new AlthingError("model.bad_input", "There are no rows to predict: send at least one.", {
			rows: 0,
		});
	}
	const { inputs: columns } = featureComputation(description);
	const encoder = new FeatureEncoder({ scale: description.features.scale, columns: [...columns] });
	const readers = columns.map(codeReader);
	const count = columns.length;
	const codes = new Float64Array(rows.length * count);
	const inputs = new Float32Array(encoder.width);
	const listed = rows.findIndex((row) => Array.isArray(row));
	if (listed >= 0) requireClearOrder(columns, description, rowsBefore + listed);
	for (const [index, given] of rows.entries()) {
		const row = rowsBefore + index;
		const cells = Array.isArray(given) ? given : cellsByName(given, row, columns);
		if (cells.length !== count) throw wrongLength(row, cells.length, columns, description);
		for (const [column, cell] of cells.entries()) {
			const code = readers[column]!(cell);
			if (code === undefined || !(isEmbedded(columns[column]!) || encoder.write(column, code, inputs)))
				throw badCell(row, column, columns[column]!, code);
			codes[index * count + column] = code;
		}
	}
	return codes;
}

/**
 * Counts the rows outside the cohort that a model was trained on.
 * @param rows that {@link inputCodesOf} accepts
 * @returns undefined if the job has no `where`, or a row has no readable cell for one of its columns
 */
export function outsideCohort(rows: readonly PredictedRow[], description: DatasetSchema): number | undefined {
	const test = cohortTest(description);
	if (test === undefined) return undefined;
	const names = featureComputation(description).inputs.map(({ name }) => name);
	const codes = new Map<string, Float64Array>();
	for (const column of test.inputs) {
		const { name } = column;
		const [read, place] = [codeReader(column), names.indexOf(name)];
		const values = rows.map((row) => {
			const cell = Array.isArray(row) ? row[place] : Object.hasOwn(row, name) ? row[name] : undefined;
			return cell === undefined ? undefined : read(cell);
		});
		if (!values.every((value) => value !== undefined)) return undefined;
		codes.set(name, Float64Array.from(values));
	}
	return countOutside(test, codes, rows.length);
}

/** Refuses a list of cells that could just as well hold the model's features, which are other columns. */
function requireClearOrder(columns: readonly FeatureColumn[], schema: DatasetSchema, row: number): void {
	const features = columnsOf(schema.features);
	if (features.length !== columns.length || features.every(({ name }, at) => name === columns[at]!.name))
		return;
	throw new AlthingError(
		"model.bad_input",
		`Row ${row + 1} is a list, which could hold either the model's features or the registered columns. Send an object with the keys ${quotedNames(columns)}.`,
		{ row: row + 1 },
	);
}

function wrongLength(
	row: number,
	actual: number,
	columns: readonly FeatureColumn[],
	{ name, derivation }: DatasetSchema,
): AlthingError {
	const expected = columns.length;
	const wanted =
		derivation === undefined
			? `the features of "${name}" in column order, without the label`
			: quotedNames(columns);
	return new AlthingError(
		"model.bad_input",
		`Row ${row + 1} has ${actual} values, but the model requires ${expected}: ${wanted}.`,
		{ row: row + 1, column: Math.min(actual, expected) + 1, expected, actual },
	);
}

function cellsByName(
	given: Readonly<Record<string, Cell>>,
	row: number,
	columns: readonly FeatureColumn[],
): Cell[] {
	const missing = columns.filter(({ name }) => !Object.hasOwn(given, name));
	if (missing.length === 0) return columns.map(({ name }) => given[name]!);
	const required = missing.filter((column) => !mayBeMissing(column));
	const remedy =
		required.length === 0
			? "Use null for a missing value."
			: `Give a value for ${quotedNames(required)}, which the model's schema does not allow to be missing.`;
	throw new AlthingError("model.bad_input", `Row ${row + 1} lacks ${quotedNames(missing)}. ${remedy}`, {
		row: row + 1,
		column: columns.indexOf(missing[0]!) + 1,
	});
}

function quotedNames(columns: readonly FeatureColumn[]): string {
	return columns.map(({ name }) => `"${name}"`).join(", ");
}

const WANTED = {
	number: "a finite float32 number",
	date: "a date such as 1980-12-31",
	timestamp: "a timestamp such as 1980-12-31 23:59",
	"yes-no": "yes or no",
	category: "a text",
	text: "a text",
	image: "an image",
} as const;

function badCell(
	row: number,
	column: number,
	described: FeatureColumn,
	code: number | undefined,
): AlthingError {
	const what =
		code === undefined
			? `is not ${WANTED[described.kind]}`
			: "is missing, and the schema defines no replacement value";
	return new AlthingError(
		"model.bad_input",
		`Row ${row + 1}, column ${column + 1} ("${described.name}") ${what}.`,
		{
			row: row + 1,
			column: column + 1,
		},
	);
}

/**
 * Like {@link namedPredictions}, but first converts a network's regression outputs from the training scale to
 * the label's unit.
 */
export function predictionsOf(outputs: Float32Array, rows: number, description: UsedSchema): Predictions {
	const { factor, offset } = unitOf(description) ?? { factor: 1, offset: 0 };
	const inUnit = Float64Array.from(outputs, (value) => factor * value + offset);
	return namedPredictions(inUnit, rows, description);
}

/**
 * Formats outputs as class probabilities with the most likely class, or as values in the label's unit.
 * @param outputs [rows, output units]: probabilities, or values in the label's unit
 * @throws AlthingError `model.not_finite` if the model has diverged
 */
export function namedPredictions(outputs: Float64Array, rows: number, description: UsedSchema): Predictions {
	if (!outputs.every(Number.isFinite)) {
		throw new AlthingError(
			"model.not_finite",
			"The model's predictions for these rows are not finite, because its training diverged. Train it again with a lower learning rate.",
		);
	}
	const { label } = description;
	const width = outputs.length / rows;
	const bounded = clampAll(outputs, description.clampedTo);
	const perRow = Array.from({ length: rows }, (_, row) => [
		...bounded.subarray(row * width, (row + 1) * width),
	]);
	if (label.kind === "number") return { names: [label.column], outputs: perRow };
	const classes = labelNamesOf(label);
	const probabilities = perRow.map((values) => {
		const [one = 0] = values;
		// A binary model outputs only the probability of class 1.
		return width === 1 ? [1 - one, one] : values;
	});
	const likeliest = (values: readonly number[]) => classes[values.indexOf(Math.max(...values))] ?? "";
	return { names: [...classes], outputs: probabilities, classes: probabilities.map(likeliest) };
}
