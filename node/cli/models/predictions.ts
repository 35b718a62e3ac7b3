/** Streams a model's predictions, or its normalized inputs, for a file of records. */

import { AlthingError } from "#crypto/error.ts";
import { featureComputation } from "#src/data/derivation/modelInputs.ts";
import { listOpenCategories } from "#src/data/features/codeNames.ts";
import { EmbeddedCells } from "#src/data/features/embeddedCells.ts";
import { isEmbedded } from "#src/data/features/embeddedColumns.ts";
import { columnsOf, type FeatureColumn, wordsOf } from "#src/data/features/featureColumns.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import type { PredictedRow, Predictions } from "../../api/jobs/models.ts";
import { cellOf, cellWriter } from "../../models/cells.ts";
import type { InputGaps } from "../../models/inputGaps.ts";
import {
	type CountedRows,
	describeCohort,
	fitsOneCall,
	predictInCalls,
	splitIntoCalls,
	warnAboutGaps,
} from "../../models/predictionFiles/predictionCalls.ts";
import {
	addDecisions,
	formatPredictionsCsv,
	pairWithNames,
} from "../../models/predictionFiles/predictionTable.ts";
import type { CheckedRows } from "../../models/predictionFiles/rowsFile.ts";
import { codesOf, inputCodesOf } from "../../models/rows.ts";
import type { RpcClient } from "../../rpc/client.ts";
import type { ParamsOf } from "../../rpc/methods/index.ts";
import { jsonText, type Output } from "../common/output.ts";
import { figure, printable } from "../common/text.ts";
import type { InputFlags } from "../data/formatOptions.ts";
import { rowsOfImages, withImages } from "./imageRows.ts";
import { warnAboutModel } from "./modelWarnings.ts";
import { predictionFormats } from "./predictionFormats.ts";
import { withRows } from "./rowsFile.ts";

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

interface OpenedRows extends CheckedRows, CountedRows {
	readonly modelId: string;
	/** The name of each row, if the rows are image files. */
	readonly files?: readonly string[];
}

/** @throws AlthingError `model.bad_threshold`, and the errors of `withRows` and of the RPC method `model.predict` */
export function printPredictions(
	request: Request,
	{
		threshold,
		csv,
		...choice
	}: ModelChoice & { readonly threshold?: number | undefined; readonly csv?: boolean | undefined },
): Promise<void> {
	const { node, out, job } = request;
	return withModelRows(request, async (opened) => {
		const sent = await withImages(opened, request.file, opened.schema);
		// The rows are scored with the model that the warnings describe. Of a personalized one, only the latest exists.
		const model = choice.personal && fitsOneCall(opened) ? job : opened.modelId;
		const predict = async (rows: PredictedRow[]) => {
			const params = {
				job: model,
				rows,
				...choice,
				...(opened.isFit && { allowMissing: true }),
				// The range of the whole file has been checked.
				accept: true,
			};
			return addDecisions(await node.call("model.predict", params), threshold);
		};
		const answers = predictInCalls(splitIntoCalls(sent, opened.schema), opened, predict, createWarner(out));

		if (out.json) return printJson(answers, opened, out);
		if (!csv) return printTable(answers, opened, out);
		for await (const text of formatPredictionsCsv(answers, opened.names, printable)) await out.write(text);
	});
}

function createWarner(out: Output): (warning: string) => void {
	return (warning) => out.note(`warning: ${printable(warning)}`);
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
		const unhashed = inputGaps.map((gap) => (isHashed(gap) ? { ...gap, unknown: 0 } : gap));
		warnAboutGaps({ ...opened, inputGaps: unhashed }, createWarner(request.out));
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
	if ("heldBy" in schema.features)
		throw new AlthingError(
			"model.cannot_predict",
			`The node has only the weights of model ${shown.id}, so it cannot prepare its inputs or make its predictions. Export the weights with \`althing model export ${shown.id} --format safetensors --output FOLDER\`, and use them in the model's trainer.`,
			{ model: shown.id },
		);
	const warn = (warning: string) => out.note(`warning: ${warning}`);
	const images = await rowsOfImages(file, schema, out);
	if (images !== undefined) return use({ ...images, modelId: shown.id, schema });

	const formats = await predictionFormats(node, { job: shown.job, schema }, file, flags, warn);
	await withRows(file, schema, { sheet, accept: flags.accept, ...formats, warn }, (rows) => {
		const warning = describeCohort({ ...rows, schema });
		if (warning !== undefined) warn(printable(warning));
		return use({ ...rows, modelId: shown.id, schema, isFit: shown.analysis !== undefined });
	});
}

/** Prints one JSON document. `classes` comes after `outputs`, so the classes are buffered as indices. */
async function printJson(
	answers: AsyncIterable<Predictions>,
	{ outsideCohort, inputGaps, files, names: rowNames }: OpenedRows,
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
	let separator = '\n\t],\n\t"rows": [';
	for await (const cells of rowNames.read()) {
		const row = Object.fromEntries(rowNames.columns.map((column, at) => [column, cells[at]]));
		await out.write(`${separator}\n${itemLines([row])}`);
		separator = ",";
	}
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

/** Prints predictions as a table. Column widths are fixed by the first answer. */
async function printTable(
	answers: AsyncIterable<Predictions>,
	{ count, names: rowNames }: OpenedRows,
	out: Output,
): Promise<void> {
	const titles = rowNames.columns.map((name) => (["file", "row"].includes(name) ? name.toUpperCase() : name));
	let widths: number[] | undefined;
	for await (const [{ names = ["OUTPUTS"], outputs, classes }, rows] of pairWithNames(answers, rowNames)) {
		const header = [...titles, ...(classes ? ["CLASS"] : []), ...names];
		const lines = outputs.map((values, i) => [
			...rows[i]!.map(String),
			...(classes ? [values.length === 0 ? MISSING : String(classes[i])] : []),
			...(values.length === 0 ? names.map(() => MISSING) : values.map((value) => figure(value, 7)!)),
		]);
		const isFirst = widths === undefined;
		widths ??= [
			...titles.map((title, at) =>
				measureTexts([title, title === "ROW" ? count : "", ...rows.map((cells) => cells[at]!)]),
			),
			...(classes ? [measureTexts(["CLASS", ...names])] : []),
			...names.map((name) => Math.max(NUMBER_WIDTH, measureTexts([name]))),
		];
		const formatLine = (cells: readonly string[]) =>
			cells
				.map((cell, at) => printable(cell)[titles[at] === "ROW" ? "padStart" : "padEnd"](widths![at] ?? 0))
				.join("  ")
				.trimEnd();
		if (isFirst) await out.write(`${out.colors.bold(formatLine(header))}\n`);
		await out.write(`${lines.map(formatLine).join("\n")}\n`);
	}
}

function measureTexts(texts: readonly (string | number)[]): number {
	return texts.reduce<number>((width, text) => Math.max(width, printable(String(text)).length), 0);
}
