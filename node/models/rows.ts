/** Converts user-supplied rows to model features, and model outputs to predictions. */
import { AlthingError } from "../../crypto/error.ts";
import { codeOf } from "../../src/data/features/cellCodes.ts";
import type { FeatureColumn } from "../../src/data/features/featureColumns.ts";
import { FeatureEncoder } from "../../src/data/features/featureEncoder.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { unitOf } from "../../src/learning/formats/describedRecords.ts";
import type { PredictedRow, Predictions } from "../api/jobs/models.ts";

export type Cell = string | number | boolean | null;

/**
 * Encodes rows as a row-major [rows, inputs] matrix, in the same way as the training records. Input and
 * errors are as for {@link codesOf}.
 */
export function featuresOf(
	rows: readonly PredictedRow[],
	description: DatasetSchema,
): Float32Array<ArrayBuffer> {
	const encoder = new FeatureEncoder(description.features);
	const count = encoder.columns.length;
	const features = new Float32Array(rows.length * encoder.width);
	for (const [i, code] of codesOf(rows, description).entries())
		encoder.write(i % count, code, features, Math.floor(i / count) * encoder.width);
	return features;
}

/**
 * Validates rows and returns their codes (data/features/featureEncoder.ts) as a row-major [rows, columns]
 * matrix.
 * @param rows cells in schema order, or keyed by column name; null or an empty string is a missing value
 * @param rowsBefore the number of earlier rows in the same file
 * @throws AlthingError `model.bad_input`, with the row and column counted from 1
 */
export function codesOf(
	rows: readonly PredictedRow[],
	description: DatasetSchema,
	rowsBefore = 0,
): Float64Array {
	if (rows.length === 0) {
		throw new AlthingError("model.bad_input", "There are no rows to predict: send at least one.", {
			rows: 0,
		});
	}
	const encoder = new FeatureEncoder(description.features);
	const readers = encoder.columns.map(codeReader);
	const codes = new Float64Array(rows.length * readers.length);
	const inputs = new Float32Array(encoder.width);
	for (const [index, given] of rows.entries()) {
		const row = rowsBefore + index;
		const cells = Array.isArray(given) ? given : cellsByName(given, row, encoder.columns);
		const count = encoder.columns.length;
		if (cells.length !== count) {
			throw new AlthingError(
				"model.bad_input",
				`Row ${row + 1} has ${cells.length} values, but the model requires ${count}: the features of "${description.name}" in column order, without the label.`,
				{ row: row + 1, column: Math.min(cells.length, count) + 1, expected: count, actual: cells.length },
			);
		}
		for (const [column, cell] of cells.entries()) {
			const code = readers[column]!(cell);
			if (code === undefined || !encoder.write(column, code, inputs))
				throw badCell(row, column, encoder.columns[column]!, code);
			codes[index * count + column] = code;
		}
	}
	return codes;
}

/** Converts a code back to a cell in the RPC's format. */
export function cellOf(column: FeatureColumn, code: number): Cell {
	if (Number.isNaN(code)) return null;
	// The original text was invalid for its column, so return text that is invalid too.
	if (!Number.isFinite(code)) return "(unreadable)";
	switch (column.kind) {
		case "number":
			return code;
		case "yes-no":
			return code === 1;
		case "category":
			return column.values[code] ?? null;
		case "date":
			return new Date(code * 86_400_000).toISOString().slice(0, 10);
	}
}

function cellsByName(
	given: Readonly<Record<string, Cell>>,
	row: number,
	columns: readonly FeatureColumn[],
): Cell[] {
	const missing = columns.filter(({ name }) => !Object.hasOwn(given, name));
	if (missing.length === 0) return columns.map(({ name }) => given[name]!);
	throw new AlthingError(
		"model.bad_input",
		`Row ${row + 1} lacks ${missing.map(({ name }) => `"${name}"`).join(", ")}. Use null for a missing value.`,
		{ row: row + 1, column: columns.indexOf(missing[0]!) + 1 },
	);
}

/** Returns a parser that reads a cell as in an untyped file, and yields undefined for an invalid one. */
function codeReader(column: FeatureColumn): (cell: Cell) => number | undefined {
	const read = codeOf(column);
	return (cell) => {
		if (cell === null) return Number.NaN;
		if (column.kind === "yes-no" && typeof cell === "boolean") return Number(cell);
		const code = read(String(cell));
		return code === Number.POSITIVE_INFINITY ? undefined : code;
	};
}

const WANTED = {
	number: "a finite float32 number",
	date: "a date such as 1980-12-31",
	"yes-no": "yes or no",
	category: "a text",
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
export function predictionsOf(outputs: Float32Array, rows: number, description: DatasetSchema): Predictions {
	const { factor, offset } = unitOf(description) ?? { factor: 1, offset: 0 };
	const inUnit = Float64Array.from(outputs, (value) => factor * value + offset);
	return namedPredictions(inUnit, rows, description);
}

/**
 * Formats outputs as class probabilities with the most likely class, or as values in the label's unit.
 * @param outputs [rows, output units]: probabilities, or values in the label's unit
 * @throws AlthingError `model.not_finite` if the model has diverged
 */
export function namedPredictions(
	outputs: Float64Array,
	rows: number,
	description: DatasetSchema,
): Predictions {
	if (!outputs.every(Number.isFinite)) {
		throw new AlthingError(
			"model.not_finite",
			"The model's predictions for these rows are not finite, because its training diverged. Train it again with a lower learning rate.",
		);
	}
	const { label } = description;
	const width = outputs.length / rows;
	const perRow = Array.from({ length: rows }, (_, row) => [
		...outputs.subarray(row * width, (row + 1) * width),
	]);
	if (label.kind === "number") return { names: [label.column], outputs: perRow };
	const classes = label.kind === "class" ? label.classes : [];
	const probabilities = perRow.map((values) => {
		const [one = 0] = values;
		// A binary model outputs only the probability of class 1.
		return width === 1 ? [1 - one, one] : values;
	});
	const likeliest = (values: readonly number[]) => classes[values.indexOf(Math.max(...values))] ?? "";
	return { names: [...classes], outputs: probabilities, classes: probabilities.map(likeliest) };
}
