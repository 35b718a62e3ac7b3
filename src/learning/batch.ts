/** Batches of records in the trainer's input format. */
import { AlthingError } from "../../crypto/error.ts";
import { type Model, outputUnits } from "./model.ts";

/**
 * `features` is rows x inputs, row-major. `labels` has one value per row: a class index, 0 or 1, or a
 * regression target.
 */
export interface Batch {
	readonly features: Float32Array;
	readonly labels: Float32Array;
	readonly rows: number;
	/**
	 * If present, an example is a person instead of a row, for clipping and evaluation. Person p has the rows from
	 * `personStarts[p]` up to `personStarts[p + 1]`, at least one, and the last entry is `rows`.
	 */
	readonly personStarts?: Uint32Array;
}

/**
 * Returns the selected rows of a batch, in the given order and not grouped by person.
 * @throws AlthingError `learning.invalid_argument` for a row that is out of range.
 */
export function takeRows(data: Batch, rows: Uint32Array): Batch {
	const inputs = data.rows === 0 ? 0 : data.features.length / data.rows;
	const features = new Float32Array(rows.length * inputs);
	const labels = new Float32Array(rows.length);
	rows.forEach((row, i) => {
		if (row >= data.rows) {
			throw new AlthingError("learning.invalid_argument", `Row ${row} was drawn from ${data.rows} rows.`, {
				row,
			});
		}
		features.set(data.features.subarray(row * inputs, (row + 1) * inputs), i * inputs);
		labels[i] = data.labels[row]!;
	});
	return { features, labels, rows: rows.length };
}

/**
 * @throws AlthingError `learning.invalid_batch` for wrong lengths, persons that do not partition the rows, or a label
 *   that is not one of the model's classes.
 */
export function requireBatch(model: Model, { features, labels, rows, personStarts }: Batch): void {
	if (personStarts !== undefined && !partitions(personStarts, rows))
		throw new AlthingError(
			"learning.invalid_batch",
			"Each row of a batch must belong to exactly one person.",
		);
	if (!Number.isSafeInteger(rows) || features.length !== rows * model.inputs || labels.length !== rows) {
		throw new AlthingError(
			"learning.invalid_batch",
			`A batch of ${rows} rows needs ${model.inputs} features and one label per row, but has ${features.length} features and ${labels.length} labels in total.`,
			{ rows, inputs: model.inputs, features: features.length, labels: labels.length },
		);
	}
	if (model.task === "regression") return;
	const classes = model.task === "binary" ? 2 : outputUnits(model);
	const row = labels.findIndex((label) => !Number.isInteger(label) || label < 0 || label >= classes);
	if (row >= 0) {
		throw new AlthingError(
			"learning.invalid_batch",
			`The label of row ${row} is not a class number from 0 to ${classes - 1}. Check the label column and the model's classes.`,
			{ row, classes },
		);
	}
}

function partitions(starts: Uint32Array, rows: number): boolean {
	return (
		starts.at(-1) === rows && starts.every((start, i) => (i === 0 ? start === 0 : start > starts[i - 1]!))
	);
}
