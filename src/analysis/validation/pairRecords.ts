/** Joins a model's scored rows with what another model, or a column of scores, predicts for the same rows. */
import { AlthingError } from "#crypto/error.ts";
import { type ScoredRows, selectValues } from "../../learning/performance/localRows.ts";
import { type RecordsToMeasure, selectRecords } from "./measureRecords.ts";
import { readScoresOfOwnRows } from "./scoreColumn.ts";
import type { ScoredRecords } from "./scoreRecords.ts";
import type { PredictionTask, Scorer } from "./scorer.ts";

export interface PairedRecords extends RecordsToMeasure {
	/** Sentences on how the other model's predictions were read. */
	readonly notes: readonly string[];
}

/** A label may pass through a 32-bit float for one model only. */
const OUTCOME_TOLERANCE = 1e-6;

/** @throws AlthingError `evaluation.other_records` unless both models predict the same kind of outcome */
export function requireSameTask(own: Scorer, other: Scorer): void {
	const describe = ({ predicts, hasIntervals }: Scorer) =>
		JSON.stringify([predicts.task, hasIntervals, "classes" in predicts && predicts.classes.length]);
	if (describe(own) !== describe(other)) throw refuseOutcomes();
}

/** @throws AlthingError `evaluation.bad_column` if one column cannot stand for a model of this outcome */
export function requireScorable({ predicts, outcomeColumns }: Scorer, column: string): void {
	if (outcomeColumns.some((name) => name.toLowerCase() === column.toLowerCase()))
		throw new AlthingError(
			"evaluation.bad_column",
			`Column "${column}" is the label. Name a column that holds the scores of another model.`,
			{ column },
		);
	if (predicts.task === "classification" && predicts.classes.length > 2)
		throw new AlthingError(
			"evaluation.bad_column",
			`One column cannot hold the scores of ${predicts.classes.length} classes. Compare with another job's model instead.`,
			{ column },
		);
}

/**
 * @param other was scored on some of the rows of `own`
 * @throws AlthingError `evaluation.other_records` if the models read different outcomes from a row
 */
export function pairWithModel(own: ScoredRecords, other: ScoredRecords): RecordsToMeasure {
	const indices = new Uint32Array(other.sourceRows.length);
	for (let [at, row] = [0, 0]; row < indices.length; at++)
		if (own.sourceRows[at] === other.sourceRows[row]) indices[row++] = at;

	const common = selectRecords(own, indices);
	for (let row = 0; row < indices.length; row++)
		if (!haveSameOutcome(common.rows, other.rows, row)) throw refuseOutcomes(other.sourceRows[row]! + 1);
	return { ...common, other: { predictions: other.rows.predictions, scores: other.rows.scores } };
}

/** Two survival models may end their follow-up at different times, so one may censor a row that the other follows on. */
function haveSameOutcome(one: ScoredRows, other: ScoredRows, row: number): boolean {
	const isClose = (a: number, b: number) => Math.abs(a - b) <= OUTCOME_TOLERANCE * Math.abs(a);
	const [first, second] = [one.times?.[row] ?? 0, other.times?.[row] ?? 0];
	if (isClose(first, second)) return isClose(one.outcomes[row]!, other.outcomes[row]!);
	return (first < second ? one : other).outcomes[row] === 0;
}

/**
 * @param column one score for each row of the source, or NaN
 * @throws AlthingError `evaluation.bad_column`, `evaluation.no_records`
 */
export function pairWithColumn(
	own: ScoredRecords,
	predicts: PredictionTask,
	{ name, column }: { readonly name: string; readonly column: Float64Array },
): PairedRecords {
	const all = selectValues(column, own.sourceRows);
	const unreadable = all.findIndex((score) => Math.abs(score) === Number.POSITIVE_INFINITY);
	if (unreadable >= 0) {
		const record = own.sourceRows[unreadable]! + 1;
		throw new AlthingError(
			"evaluation.bad_column",
			`Row ${record}, column "${name}": the score is not a number. Correct it, or leave the cell empty.`,
			{ column: name, record },
		);
	}

	const indices = Uint32Array.from(all.keys()).filter((row) => !Number.isNaN(all[row]));
	if (indices.length === 0) throw refuseNoCommonRows();
	const common = selectRecords(own, indices);
	const { notes, ...other } = readScoresOfOwnRows(predicts, common.rows, selectValues(all, indices));
	return { ...common, other, notes };
}

export function refuseNoCommonRows(): AlthingError {
	return new AlthingError(
		"evaluation.no_records",
		"The other model has no prediction for any of the rows that this model can be evaluated on. Evaluate each model on its own.",
	);
}

function refuseOutcomes(row?: number): AlthingError {
	const evidence = row === undefined ? "" : `, as row ${row} shows`;
	return new AlthingError(
		"evaluation.other_records",
		`The two models do not predict the same outcome${evidence}. They need the same label, with its classes in the same order. Evaluate each model on its own.`,
	);
}
