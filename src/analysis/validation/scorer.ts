/** What a validation needs from any kind of model: its predictions, and the outcomes that they predict. */
import type { Embeddings } from "../../data/features/embeddedColumns.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import type { ScoredRows } from "../../learning/performance/localRows.ts";

/** Some rows, with the codes of their registered and derived columns by name. */
export interface Block {
	readonly rows: number;
	readonly values: ReadonlyMap<string, Float64Array>;
	/** Returns a row's number in the source, from 1. */
	numberRow(row: number): number;
	readonly embeddings?: Embeddings | undefined;
}

export type PredictionTask =
	| { readonly task: "classification"; readonly classes: readonly string[] }
	| { readonly task: "regression" }
	| { readonly task: "survival"; readonly horizons: readonly number[] };

/** Returns the fields with which a report names its task. */
export function describeTask(predicts: PredictionTask) {
	const isBinary = predicts.task === "classification" && predicts.classes.length === 2;
	return { task: predicts.task, ...(isBinary && { positiveClass: predicts.classes[1]! }) };
}

export interface Scorer {
	/** Its features are the model's inputs, and its derivation has the model's cohort. */
	readonly schema: DatasetSchema;
	readonly predicts: PredictionTask;
	/** The columns from which the outcome is read. */
	readonly outcomeColumns: readonly string[];
	/** For a study's survival fit, the one of them that says whether the event occurred, if that is clear. */
	readonly statusColumn?: string | undefined;
	/** Whether the rows are intervals of follow-up. They must keep their weight, and some may lie outside the model's time. */
	readonly hasIntervals: boolean;
	/** Whether a classifier's outputs are points, and not probabilities. */
	readonly ranksOnly?: boolean;
	/** Sentences on how to read the metrics of this model. */
	readonly notes: readonly string[];
	/**
	 * Returns one entry for each row. Its outcome is NaN if it has none, and so is each prediction or score that it lacks.
	 * @throws AlthingError `model.bad_input`, `model.not_finite`
	 */
	score(block: Block): Promise<ScoredRows>;
	dispose(): Promise<void>;
}

/** Returns these columns of a block as a row-major matrix. */
export function joinColumns(
	{ rows, values }: Block,
	columns: readonly { readonly name: string }[],
): Float64Array {
	const matrix = new Float64Array(rows * columns.length);
	for (const [column, { name }] of columns.entries()) {
		const codes = values.get(name)!;
		for (let row = 0; row < rows; row++) matrix[row * columns.length + column] = codes[row]!;
	}
	return matrix;
}
