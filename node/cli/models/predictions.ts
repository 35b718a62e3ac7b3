/** Streams a model's predictions, or its normalized inputs, for a file of records. */

import { registeredSchemaOf } from "../../../src/data/derivation/effectiveSchema.ts";
import { cohortTest, featureComputation } from "../../../src/data/derivation/modelInputs.ts";
import { listOpenCategories } from "../../../src/data/features/codeNames.ts";
import { EmbeddedCells } from "../../../src/data/features/embeddedCells.ts";
import { isEmbedded } from "../../../src/data/features/embeddedColumns.ts";
import {
	columnsOf,
	embeddedColumnsOf,
	type FeatureColumn,
	wordsOf,
} from "../../../src/data/features/featureColumns.ts";
import { type DatasetSchema, datasetSchemaShape } from "../../../src/data/schema.ts";
import type { PredictedRow, Predictions } from "../../api/jobs/models.ts";
import { cellOf, cellWriter } from "../../models/cells.ts";
import { gapsWarning, type InputGaps } from "../../models/inputGaps.ts";
import { codesOf, inputCodesOf } from "../../models/rows.ts";
import type { RpcClient } from "../../rpc/client.ts";
import type { ParamsOf } from "../../rpc/methods/index.ts";
import { jsonText, type Output } from "../common/output.ts";
import { figure, printable } from "../common/text.ts";
import type { InputFlags } from "../data/formatOptions.ts";
import { rowsOfImages, withImages } from "./imageRows.ts";
import { warnAboutModel } from "./modelWarnings.ts";
import { predictionFormats } from "./predictionFormats.ts";
import { type CheckedRows, withRows } from "./rowsFile.ts";

/** Limits on the size of one RPC call. */
const CELLS_A_CALL = 30_000;
const ROWS_A_CALL = 10_000;
/** A call has at most 1 MiB, and its texts and images must be embedded before it times out. */
const BYTES_A_CALL = 900_000;
const EMBEDDED_ROWS_A_CALL = 64;
/** The length of the longest number in JSON. */
const CELL_BYTES = 25;
/** The width of a number with seven significant digits, such as `0.000001234567`. */
const NUMBER_WIDTH = 14;
/** Stands for the outputs of a row that has no prediction. */
const MISSING = "NA";

const HASHES_NOTE =
	'A category that the schema does not list is printed as its hash, such as "#2929". The exported model gives the same prediction for the hash as for the text.';

export type FileOptions = InputFlags & { readonly sheet?: string };

interface Request {
	readonly node: RpcClient;
	readonly out: Output;
	readonly job: string;
	readonly file: string;
	readonly options: FileOptions;
}

/** The parameters of `model.predict` that say which predictions are wanted. */
type ModelChoice = Omit<ParamsOf<"model.predict">, "job" | "rows">;

interface OpenedRows extends CheckedRows {
	readonly modelId: string;
	/** Whether the model is a study's fit, which leaves out the rows that it cannot predict. */
	readonly isFit?: boolean;
	/** The name of each row, if the rows are image files. */
	readonly files?: readonly string[];
	readonly schema: DatasetSchema;
}

/** @throws AlthingError the errors of `withRows` and of the RPC method `model.predict` */
export function printPredictions(request: Request, choice: ModelChoice): Promise<void> {
	const { node, out, job } = request;
	return withModelRows(request, async (opened) => {
		const hasEmbeddings = embeddedColumnsOf(opened.schema.features).length > 0;
		const maxRows = hasEmbeddings ? EMBEDDED_ROWS_A_CALL : ROWS_A_CALL;
		const perCall = Math.min(maxRows, Math.ceil(CELLS_A_CALL / rowSizeCells(opened.schema)));
		const sent = await withImages(opened, request.file, opened.schema);
		// Pin the model, so that a job that is still training does not score one file with two models.
		const model = hasEmbeddings || opened.count > perCall ? opened.modelId : job;
		let unpredicted = 0;
		const [warned, learned] = [new Set<string>(), new Map<string, number>()];
		async function* answers(): AsyncIterable<Predictions> {
			for await (const rows of inCalls(sent, perCall, hasEmbeddings)) {
				const answer = await node.call("model.predict", {
					job: model,
					rows,
					...choice,
					...(opened.isFit && { allowMissing: true }),
				});
				unpredicted += answer.unpredicted ?? 0;
				for (const gap of answer.inputGaps ?? [])
					if (gap.learned !== undefined)
						learned.set(gap.column, gap.learned + (learned.get(gap.column) ?? 0));
				if (answer.warning !== undefined && !warned.has(answer.warning)) {
					warned.add(answer.warning);
					out.note(`warning: ${printable(answer.warning)}`);
				}
				yield answer;
			}
		}
		await (out.json ? printJson(answers(), opened, out) : printTable(answers(), opened, out));
		// Only the node knows which unlisted categories the model has learned.
		warnAboutGaps(
			out,
			opened,
			(opened.inputGaps ?? []).map((gap) => ({ ...gap, learned: learned.get(gap.column) })),
		);
		if (unpredicted > 0) out.note(`warning: ${printable(describeUnpredicted(unpredicted, opened))}`);
	});
}

function describeUnpredicted(unpredicted: number, { count, inputGaps = [] }: OpenedRows): string {
	const columns =
		inputGaps.length === 0 ? "" : ` Columns with gaps: ${inputGaps.map(({ column }) => column).join(", ")}.`;
	return `${unpredicted} of ${count} rows have no prediction, because a value that the formula needs is missing, is not among the fitted levels, or makes a term infinite.${columns}`;
}

/** With a derivation, rows are keyed by name, and the names count too. */
function rowSizeCells(schema: DatasetSchema): number {
	const { inputs } = featureComputation(schema);
	if (schema.derivation === undefined) return inputs.length;
	const names = new Set([...inputs, ...(cohortTest(schema)?.inputs ?? [])].map(({ name }) => name));
	return names.size + Buffer.byteLength(JSON.stringify([...names])) / CELL_BYTES;
}

/**
 * Prints one JSON object per record. As in a CSV file, every value is a string, and a missing value is empty.
 * @param derived whether to print the model's features instead of the columns that they are computed from
 */
export function printInputs(request: Request, derived = false): Promise<void> {
	return withModelRows(request, async (opened) => {
		const { blocks, schema, inputGaps = [] } = opened;
		const open = new Set(listOpenCategories(schema).map(({ name }) => name));
		const isHashed = ({ column, unknown }: InputGaps[number]) => open.has(column) && unknown > 0;
		warnAboutGaps(
			request.out,
			opened,
			inputGaps.map((gap) => (isHashed(gap) ? { ...gap, unknown: 0 } : gap)),
		);
		if (inputGaps.some(isHashed)) request.out.note(HASHES_NOTE);

		const columns = derived ? columnsOf(schema.features) : featureComputation(schema).inputs;
		for await (const rows of blocks()) {
			const embedded = new EmbeddedCells(schema);
			const writers = columns.map((column) =>
				isEmbedded(column)
					? (code: number) => embedded.of(column.name)[code] ?? ""
					: textWriter(column, schema),
			);
			const codes = (derived ? codesOf : inputCodesOf)(rows, embedded.schema);
			const lines = rows.map((_, row) => {
				const cells = columns.map(({ name }, i) => [name, writers[i]!(codes[row * columns.length + i]!)]);
				return `${jsonText(Object.fromEntries(cells))}\n`;
			});
			await request.out.write(lines.join(""));
		}
	});
}

function textWriter(column: FeatureColumn, { derivation }: DatasetSchema): (code: number) => string {
	const write = derivation === undefined ? (code: number) => cellOf(column, code) : cellWriter(column);
	return (code) => {
		if (column.kind !== "yes-no" || Number.isNaN(code)) return String(write(code) ?? "");
		return wordsOf(column)[code === 1 ? "yes" : "no"][0]!;
	};
}

async function withModelRows(
	{ node, out, job, file, options: { sheet, ...flags } }: Request,
	use: (rows: OpenedRows) => Promise<void>,
): Promise<void> {
	const shown = await node.call("model.show", { job });
	warnAboutModel(out, shown);
	const schema = datasetSchemaShape.parse(shown.records);
	const warn = (warning: string) => out.note(`warning: ${warning}`);
	const images = await rowsOfImages(file, schema, out);
	if (images !== undefined) return use({ ...images, modelId: shown.id, schema });

	const formats = await predictionFormats(node, { job: shown.job, schema }, file, flags, warn);
	await withRows(file, schema, { sheet, ...formats, warn }, (rows) => {
		const warning = cohortWarning(schema, rows);
		if (warning !== undefined) warn(printable(warning));
		return use({ ...rows, modelId: shown.id, schema, isFit: shown.analysis !== undefined });
	});
}

function warnAboutGaps(out: Output, { count, schema, isFit }: OpenedRows, gaps: InputGaps): void {
	const warning = isFit ? "" : gapsWarning(gaps, count, schema);
	if (warning !== "") out.note(`warning: ${printable(warning)}`);
}

function cohortWarning(schema: DatasetSchema, { count, outsideCohort }: CheckedRows): string | undefined {
	const test = cohortTest(schema);
	if (test === undefined || outsideCohort === 0) return undefined;
	const trained = `The model was trained on rows where ${test.condition.text}.`;
	// A positional file's label is never read, so adding it would not help.
	if (outsideCohort === undefined && "count" in registeredSchemaOf(schema).features) return trained;
	return outsideCohort === undefined
		? `${trained} To count the rows outside this cohort, the file needs readable columns ${test.inputs.map(({ name }) => name).join(", ")}.`
		: `${trained} Rows outside this cohort: ${outsideCohort} of ${count}. None is left out.`;
}

/** @param areLong whether cells can have any length */
async function* inCalls(
	{ blocks }: CheckedRows,
	perCall: number,
	areLong: boolean,
): AsyncIterable<PredictedRow[]> {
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

/** Prints one JSON document. `classes` comes after `outputs`, so the classes are buffered as indices. */
async function printJson(
	answers: AsyncIterable<Predictions>,
	{ outsideCohort, inputGaps, files }: OpenedRows,
	out: Output,
): Promise<void> {
	const classNumbers = new Map<string | number, number>();
	const numberOf = (name: string | number) =>
		classNumbers.get(name) ?? classNumbers.set(name, classNumbers.size).get(name)!;
	const waiting: Uint32Array[] = [];
	let isFirst = true;
	let unpredicted = 0;
	for await (const { names, horizons, outputs, classes, ...answer } of answers) {
		unpredicted += answer.unpredicted ?? 0;
		const cells = outputs.map((values) => (values.length > 0 ? values : names?.map(() => null)));
		const head = Object.entries({ names, horizons }).map(([key, value]) =>
			value === undefined ? "" : `\t"${key}": ${jsonText(value)},\n`,
		);
		const start = `{\n${head.join("")}\t"outputs": [\n`;
		await out.write(`${isFirst ? start : ",\n"}${itemLines(cells)}`);
		if (classes !== undefined) waiting.push(Uint32Array.from(classes, numberOf));
		isFirst = false;
	}
	const names = [...classNumbers.keys()];
	for (const [i, block] of waiting.entries())
		await out.write(
			`${i === 0 ? '\n\t],\n\t"classes": [' : ","}\n${itemLines(Array.from(block, (number) => (names[number] === "" && unpredicted > 0 ? null : names[number])))}`,
		);
	if (inputGaps !== undefined) await out.write(`\n\t],\n\t"inputGaps": [\n${itemLines(inputGaps)}`);
	if (files !== undefined) await out.write(`\n\t],\n\t"files": [\n${itemLines(files)}`);
	const counts = Object.entries({ outsideCohort, unpredicted: unpredicted || undefined }).map(
		([key, value]) => (value === undefined ? "" : `,\n\t"${key}": ${value}`),
	);
	await out.write(`\n\t]${counts.join("")}\n}\n`);
}

function itemLines(items: readonly unknown[]): string {
	return items.map((item) => `\t\t${jsonText(item)}`).join(",\n");
}

/** Prints predictions as a table. Column widths are fixed before the first row. */
async function printTable(
	answers: AsyncIterable<Predictions>,
	{ count, files }: OpenedRows,
	out: Output,
): Promise<void> {
	const title = files ? "FILE" : "ROW";
	const rowWidth = (files ?? [String(count)]).reduce(
		(width, { length }) => Math.max(width, length),
		title.length,
	);
	let row = 0;
	for await (const { names = ["OUTPUTS"], outputs, classes } of answers) {
		const headers = names.map(printable);
		const classWidth = headers.reduce((width, { length }) => Math.max(width, length), "CLASS".length);
		const line = (number: string, name: string | number | undefined, values: readonly string[]) =>
			[
				files ? printable(number).padEnd(rowWidth) : number.padStart(rowWidth),
				...(name === undefined ? [] : [printable(String(name)).padEnd(classWidth)]),
				...values.map((value, i) => value.padEnd(Math.max(NUMBER_WIDTH, headers[i]?.length ?? 0))),
			]
				.join("  ")
				.trimEnd();
		if (row === 0) await out.write(`${out.colors.bold(line(title, classes && "CLASS", headers))}\n`);
		const lines = outputs.map((values, i) =>
			line(
				files?.[row + i] ?? String(row + i + 1),
				classes && (values.length === 0 ? MISSING : classes[i]),
				values.length === 0 ? headers.map(() => MISSING) : values.map((value) => figure(value, 7)!),
			),
		);
		await out.write(`${lines.join("\n")}\n`);
		row += outputs.length;
	}
}
