/** Converts user-supplied rows to model features, and model outputs to predictions. */
import { AlthingError } from "../../crypto/error.ts";
import { codeOf } from "../../src/data/features/cellCodes.ts";
import type { FeatureColumn } from "../../src/data/features/featureColumns.ts";
import { FeatureEncoder } from "../../src/data/features/featureEncoder.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { unitOf } from "../../src/learning/formats/describedRecords.ts";
import type { PredictedRow, Predictions } from "../api/jobs/models.ts";

export type Cell = string | number | boolean | null;

/** Rows x inputs, row-major, as the training records were brought into shape. Takes and throws as {@link codesOf}. */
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
 * Rows x columns, row-major: the codes of data/features/featureEncoder.ts, of rows that could have been trained on.
 * @param rows cells in the order of the description's columns, or by their names; null or an empty text for a missing one
 * @param rowsBefore rows of the same file that came before these
 * @throws AlthingError `model.bad_input` naming row and column, both counted from 1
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

/** What a code stands for, as the RPC takes it. */
export function cellOf(column: FeatureColumn, code: number): Cell {
	if (Number.isNaN(code)) return null;
	// A text that means nothing in its column: no value of it either.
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

/** Reads a cell as a file's cell is read where no format is known; undefined for one that means nothing in its column. */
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

/** As {@link namedPredictions}, of a network: its regression answers on the scale that labels were trained in. */
export function predictionsOf(outputs: Float32Array, rows: number, description: DatasetSchema): Predictions {
	const { factor, offset } = unitOf(description) ?? { factor: 1, offset: 0 };
	const inUnit = Float64Array.from(outputs, (value) => factor * value + offset);
	return namedPredictions(inUnit, rows, description);
}

/**
 * The answer for people: a probability for each class and the likeliest class, or the value
 * in the label's own unit.
 * @param outputs rows x output units: probabilities, or values in the label's unit
 * @throws AlthingError `model.not_finite` for a model that diverged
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
		// A binary model says only how likely class 1 is.
		return width === 1 ? [1 - one, one] : values;
	});
	const likeliest = (values: readonly number[]) => classes[values.indexOf(Math.max(...values))] ?? "";
	return { names: [...classes], outputs: probabilities, classes: probabilities.map(likeliest) };
}
