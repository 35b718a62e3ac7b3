/** Predicts the rows of a file in several calls, and collects the warnings of all of them. */
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import { cohortTest, featureComputation } from "#src/data/derivation/modelInputs.ts";
import { embeddedColumnsOf } from "#src/data/features/featureColumns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { PredictedRow, Predictions } from "../../api/jobs/models.ts";
import { gapsWarning } from "../inputGaps.ts";
import type { CheckedRows } from "./rowsFile.ts";

/** Limits on the size of one RPC call. */
const CELLS_A_CALL = 30_000;
const ROWS_A_CALL = 10_000;
/** A call has at most 1 MiB, and its texts and images must be embedded before it times out. */
const BYTES_A_CALL = 900_000;
const EMBEDDED_ROWS_A_CALL = 64;
/** The length of the longest number in JSON. */
const CELL_BYTES = 25;

/** What is known about a file's rows before they are predicted. */
export interface CountedRows extends Omit<CheckedRows, "blocks" | "names"> {
	readonly schema: DatasetSchema;
	/** Whether the model is a study's fit, which leaves out the rows that it cannot predict. */
	readonly isFit?: boolean;
}

/** Whether the rows certainly fit in one call. */
export function fitsOneCall({ count, schema }: CountedRows): boolean {
	return !hasEmbeddings(schema) && count <= countRowsPerCall(schema);
}

/** Yields the rows of each call of `model.predict`. */
export async function* splitIntoCalls(
	{ blocks }: Pick<CheckedRows, "blocks">,
	schema: DatasetSchema,
): AsyncIterable<PredictedRow[]> {
	const [perCall, areLong] = [countRowsPerCall(schema), hasEmbeddings(schema)];
	const waiting: PredictedRow[] = [];
	let bytes = 0;
	for await (const block of blocks())
		for (const row of block) {
			const rowBytes = areLong ? Buffer.byteLength(JSON.stringify(row)) : 0;
			if (waiting.length === perCall || (bytes > 0 && bytes + rowBytes > BYTES_A_CALL)) {
				yield waiting.splice(0);
				bytes = 0;
			}
			waiting.push(row);
			bytes += rowBytes;
		}
	if (waiting.length > 0) yield waiting;
}

/** Yields the answer to each call. The warnings about the whole file follow the last one. */
export async function* predictInCalls(
	calls: AsyncIterable<PredictedRow[]> | Iterable<PredictedRow[]>,
	counted: CountedRows,
	predict: (rows: PredictedRow[]) => Promise<Predictions>,
	warn: (warning: string) => void,
): AsyncIterable<Predictions> {
	let unpredicted = 0;
	const [warned, learned] = [new Set<string>(), new Map<string, number>()];
	for await (const rows of calls) {
		const answer = await predict(rows);
		unpredicted += answer.unpredicted ?? 0;
		for (const gap of answer.inputGaps ?? [])
			if (gap.learned !== undefined) learned.set(gap.column, gap.learned + (learned.get(gap.column) ?? 0));
		if (answer.warning !== undefined && !warned.has(answer.warning)) {
			warned.add(answer.warning);
			warn(answer.warning);
		}
		yield answer;
	}

	// Only the node knows which unlisted categories the model has learned.
	const inputGaps = counted.inputGaps?.map((gap) => ({ ...gap, learned: learned.get(gap.column) }));
	warnAboutGaps({ ...counted, inputGaps }, warn);
	if (unpredicted > 0) warn(describeUnpredicted(unpredicted, counted));
}

export function warnAboutGaps(
	{ count, schema, isFit, inputGaps = [] }: CountedRows,
	warn: (warning: string) => void,
): void {
	const warning = isFit ? "" : gapsWarning(inputGaps, count, schema);
	if (warning !== "") warn(warning);
}

export function describeCohort({ schema, count, outsideCohort }: CountedRows): string | undefined {
	const test = cohortTest(schema);
	if (test === undefined || outsideCohort === 0) return undefined;
	const trained = `The model was trained on rows where ${test.condition.text}.`;
	// A positional file's label is never read, so adding it would not help.
	if (outsideCohort === undefined && "count" in registeredSchemaOf(schema).features) return trained;
	return outsideCohort === undefined
		? `${trained} To count the rows outside this cohort, the file needs readable columns ${test.inputs.map(({ name }) => name).join(", ")}.`
		: `${trained} Rows outside this cohort: ${outsideCohort} of ${count}. These rows are not excluded.`;
}

function describeUnpredicted(unpredicted: number, { count, inputGaps = [] }: CountedRows): string {
	const columns =
		inputGaps.length === 0
			? ""
			: ` Columns with missing or unexpected values: ${inputGaps.map(({ column }) => column).join(", ")}.`;
	return `${unpredicted} of ${count} rows have no prediction, because a value that the formula needs is missing, is not among the fitted levels, or makes a term infinite.${columns}`;
}

function hasEmbeddings({ features }: DatasetSchema): boolean {
	return embeddedColumnsOf(features).length > 0;
}

function countRowsPerCall(schema: DatasetSchema): number {
	const maxRows = hasEmbeddings(schema) ? EMBEDDED_ROWS_A_CALL : ROWS_A_CALL;
	return Math.min(maxRows, Math.ceil(CELLS_A_CALL / rowSizeCells(schema)));
}

/** With a derivation, rows are keyed by name, and the names count too. */
function rowSizeCells(schema: DatasetSchema): number {
	const { inputs } = featureComputation(schema);
	if (schema.derivation === undefined) return inputs.length;
	const names = new Set([...inputs, ...(cohortTest(schema)?.inputs ?? [])].map(({ name }) => name));
	return names.size + Buffer.byteLength(JSON.stringify([...names])) / CELL_BYTES;
}
