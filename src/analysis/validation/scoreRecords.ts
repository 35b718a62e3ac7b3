/** Reads a source once, and keeps the prediction and the outcome of every row that has both. */
import { AlthingError } from "#crypto/error.ts";
import type { ColumnChunk } from "../../data/columns.ts";
import { evaluate } from "../../data/expressions/evaluate.ts";
import type { Expression } from "../../data/expressions/expression.ts";
import type { Embeddings } from "../../data/features/embeddedColumns.ts";
import { columnsOf, type FeatureColumn, isLenient } from "../../data/features/featureColumns.ts";
import { PERSON_WORDS } from "../../data/persons/personIds.ts";
import { type Doubt, FarValues } from "../../data/survey/farValues.ts";
import {
	concatenateRows,
	type ScoredRows,
	selectRows,
	selectValues,
} from "../../learning/performance/localRows.ts";
import { type ColumnGaps, createGapCounter } from "./columnGaps.ts";
import type { NeededColumns } from "./neededColumns.ts";
import type { Block, Scorer } from "./scorer.ts";
import type { Subgroups } from "./subgroups.ts";
import { UnknownOutcomes } from "./unknownOutcomes.ts";

/** The rows are kept in memory, and this many numbers take 128 MiB. */
const MAX_KEPT_NUMBERS = 2 ** 24;
/** Bounds the memory of a model's encoded inputs. */
const BLOCK_ROWS = 2048;

export interface Scoring {
	readonly scorer: Scorer;
	readonly needed: NeededColumns;
	/** The columns of each chunk, followed by that of its labels if it has any. */
	readonly columns: readonly FeatureColumn[];
	/** The model's cohort, unless the source lacks its columns. */
	readonly cohort: Expression | undefined;
	readonly subgroups: Subgroups | undefined;
	/** Whether to refuse an outcome that is present but not valid. Otherwise it counts as missing, as in training. */
	readonly refusesOutcomes: boolean;
	/** As for {@link createGapCounter}. */
	readonly learnedBuckets?: readonly (readonly number[])[] | undefined;
	/** If present, only the rows of the source that have a 1 here are selected. */
	readonly wanted?: Uint8Array | undefined;
}

/** Each row is counted under the first reason that applies. */
export interface Exclusions {
	outsideCohort: number;
	notSelected: number;
	noPrediction: number;
	noLabel: number;
}

export interface ScoredRecords {
	/** The rows of the source. */
	readonly total: number;
	readonly excluded: Exclusions;
	/** The model's inputs that have gaps, in the selected rows. */
	readonly gaps: ColumnGaps[];
	/** About values far outside the range and unknown outcomes, in the selected rows. */
	readonly doubts: readonly Doubt[];
	/** Their `units` identify persons, whose rows need not be consecutive. */
	readonly rows: ScoredRows;
	/** Each row's subgroup, or -1. */
	readonly groups: Float64Array | undefined;
	/** Each row's index in the source, ascending. */
	readonly sourceRows: Uint32Array;
}

/** @throws AlthingError `model.bad_input`, `data.unknown_label`, `evaluation.*`, and as the scorer */
export async function scoreRecords(
	chunks: AsyncIterable<ColumnChunk & { readonly embeddings?: Embeddings | undefined }>,
	scoring: Scoring,
): Promise<ScoredRecords> {
	const { scorer, needed, subgroups } = scoring;
	const excluded = { outsideCohort: 0, notSelected: 0, noPrediction: 0, noLabel: 0 };
	const gaps = createGapCounter(scorer.schema, scoring.learnedBuckets);
	const inputs = needed.traceSources(columnsOf(scorer.schema.features).map(({ name }) => name));
	const far = new FarValues(
		inputs,
		needed.traceSources(scorer.outcomeColumns),
		scorer.predicts.task === "survival",
	);
	const checks = [far, new UnknownOutcomes(scorer, needed)];
	const [parts, groups, sourceRows]: [ScoredRows[], number[], number[]] = [[], [], []];
	let [total, keptNumbers] = [0, 0];

	for await (const chunk of chunks) {
		const read = new Map(scoring.columns.map(({ name }, at) => [name, chunk.columns[at] ?? chunk.labels]));
		const values = new Map(Array.from(read, ([name, codes]) => [name, codes.slice(0, chunk.rows)]));
		for (const column of scoring.columns) settleUnreadable(column, values.get(column.name)!, total);
		needed.derive(values, chunk.rows);

		const selected = selectCohort(values, { rows: chunk.rows, first: total }, scoring, excluded);
		gaps.add(read, selected);
		for (const check of checks) check.add(read, selected);
		for (let start = 0; start < selected.length; start += BLOCK_ROWS) {
			const indices = selected.subarray(start, start + BLOCK_ROWS);
			const picked = Array.from(
				values,
				([name, codes]) => [name, needed.finish(name, selectValues(codes, indices))] as const,
			);
			const block: Block = {
				rows: indices.length,
				values: new Map(picked),
				numberRow: (row) => total + indices[row]! + 1,
				embeddings: chunk.embeddings,
			};
			const scored = await scorer.score(block);
			const complete = selectComplete(scored, block, scoring, excluded);
			const part = selectRows({ ...scored, units: identifyPersons(chunk, indices) }, complete);
			const assigned = subgroups?.assign(block.values.get(subgroups.column.name)!);
			if (assigned !== undefined) for (const row of complete) groups.push(assigned[row]!);
			for (const row of complete) sourceRows.push(total + indices[row]!);

			parts.push(part);
			keptNumbers += complete.length * (part.predictions.length + 3);
			if (keptNumbers > MAX_KEPT_NUMBERS) throw refuseSize(part.predictions.length);
		}
		total += chunk.rows;
	}

	if (keptNumbers === 0) throw refuseEmpty(total, excluded);
	return {
		total,
		excluded,
		gaps: gaps.list(),
		doubts: checks.flatMap((check) => check.listDoubts()),
		rows: concatenateRows(parts),
		groups: subgroups && new Float64Array(groups),
		sourceRows: new Uint32Array(sourceRows),
	};
}

/** Makes unreadable cells missing if the schema says so, and otherwise refuses the first. */
function settleUnreadable(column: FeatureColumn, codes: Float64Array, rowsBefore: number): void {
	for (let row = 0; row < codes.length; row++) {
		if (Math.abs(codes[row]!) !== Number.POSITIVE_INFINITY) continue;
		if (!isLenient(column))
			throw new AlthingError(
				"model.bad_input",
				`Row ${rowsBefore + row + 1}, column "${column.name}" does not hold a valid ${column.kind} value. Correct it, or declare it as missing with --missing-values.`,
				{ row: rowsBefore + row + 1, column: column.name },
			);
		codes[row] = Number.NaN;
	}
}

function selectCohort(
	values: ReadonlyMap<string, Float64Array>,
	{ rows, first }: { readonly rows: number; readonly first: number },
	{ cohort, wanted, needed: { condition } }: Scoring,
	excluded: Exclusions,
): Uint32Array {
	const [inCohort, isSelected] = [cohort, condition].map((one) => one && evaluate(one, values, rows));
	const selected: number[] = [];
	for (let row = 0; row < rows; row++)
		if (inCohort !== undefined && inCohort[row] !== 1) excluded.outsideCohort++;
		else if (isSelected !== undefined && isSelected[row] !== 1) excluded.notSelected++;
		else if (wanted !== undefined && wanted[first + row] !== 1) excluded.notSelected++;
		else selected.push(row);
	return new Uint32Array(selected);
}

function selectComplete(
	{ predictions, scores, outcomes }: ScoredRows,
	block: Block,
	{ scorer, refusesOutcomes }: Scoring,
	excluded: Exclusions,
): Uint32Array {
	const outputs = scores === undefined ? predictions : [scores, ...predictions];
	const sources = scorer.outcomeColumns.map((name) => block.values.get(name)!);
	const isUnpredicted = new Uint8Array(block.rows);
	for (const output of outputs)
		for (let row = 0; row < block.rows; row++) if (!Number.isFinite(output[row])) isUnpredicted[row] = 1;

	const complete: number[] = [];
	for (let row = 0; row < block.rows; row++)
		if (isUnpredicted[row] === 1) excluded.noPrediction++;
		else if (!Number.isNaN(outcomes[row])) complete.push(row);
		else if (refusesOutcomes && sources.every((codes) => !Number.isNaN(codes[row])))
			throw refuseOutcome(block.numberRow(row), scorer);
		else excluded.noLabel++;
	return new Uint32Array(complete);
}

/** Returns 53 bits of the hash of each row's person. */
function identifyPersons({ persons }: ColumnChunk, rows: Uint32Array): Float64Array | undefined {
	if (persons === undefined) return undefined;
	return Float64Array.from(
		rows,
		(row) => persons[row * PERSON_WORDS]! * 2 ** 21 + (persons[row * PERSON_WORDS + 1]! >>> 11),
	);
}

function refuseOutcome(row: number, { predicts, outcomeColumns }: Scorer): AlthingError {
	const columns = outcomeColumns.map((name) => `"${name}"`).join(" and ");
	const problems = {
		classification: `a label in ${columns} that is not one of the model's classes`,
		regression: `a value in ${columns} from which the model's response cannot be computed`,
		survival: `a negative time or an unknown status in ${columns}`,
	};
	const classes = predicts.task === "classification" ? ` (${predicts.classes.join(", ")})` : "";
	return new AlthingError(
		"data.unknown_label",
		`Row ${row} has ${problems[predicts.task]}${classes}. Correct it, translate it with --mapping, or declare it as missing with --missing-values.`,
		{ record: row },
	);
}

function refuseSize(outputs: number): AlthingError {
	const maxRows = Math.floor(MAX_KEPT_NUMBERS / (outputs + 3));
	return new AlthingError(
		"evaluation.too_large",
		`This model can be evaluated on at most ${maxRows.toLocaleString("en")} rows. Select fewer with --where.`,
	);
}

function refuseEmpty(total: number, excluded: Exclusions): AlthingError {
	const { outsideCohort, notSelected, noPrediction, noLabel } = excluded;
	return new AlthingError(
		"evaluation.no_records",
		`None of the ${total} rows can be evaluated: ${outsideCohort} are outside the model's cohort, ${notSelected} do not meet --where, ${noPrediction} have no prediction, and ${noLabel} have no label. Choose other records.`,
	);
}
