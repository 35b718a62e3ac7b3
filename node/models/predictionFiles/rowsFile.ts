/** Reads any number of records for prediction, from a data file, headerless rows or JSON. */

import { createReadStream } from "node:fs";
import { open, readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { AlthingError, hasCode } from "../../../crypto/error.ts";
import { chunksUntil } from "../../../src/data/cancellation.ts";
import { unlabelled } from "../../../src/data/columnOrder.ts";
import {
	cohortSchema,
	formatsFor,
	inputSchema,
	strictColumn,
	strictSchema,
} from "../../../src/data/derivation/inputSchemas.ts";
import { codeOf } from "../../../src/data/features/cellCodes.ts";
import type { StatedFormats } from "../../../src/data/features/columnFormat.ts";
import { EmbeddedCells } from "../../../src/data/features/embeddedCells.ts";
import { isEmbedded } from "../../../src/data/features/embeddedColumns.ts";
import { columnsOf } from "../../../src/data/features/featureColumns.ts";
import { caseless } from "../../../src/data/features/text.ts";
import { formatsByColumn } from "../../../src/data/formats/statedFormats.ts";
import { fileSchema } from "../../../src/data/mapping/fileSchema.ts";
import { type DatasetSchema, isEffective } from "../../../src/data/schema.ts";
import { shortList } from "../../../src/data/shortList.ts";
import { decodedText, encodingOf } from "../../../src/data/textEncoding.ts";
import type { PredictedRow } from "../../api/jobs/models.ts";
import { unreadableFile } from "../../data/files/unreadableFile.ts";
import { isFolder } from "../../data/sources/folders/listing.ts";
import { type Cell, cellWriter } from "../cells.ts";
import { GapCounter, type InputGaps } from "../inputGaps.ts";
import { inputCodesOf, outsideCohort } from "../rows.ts";
import { type RowsOptions, tableOpener } from "./tableFile.ts";

/** The name of the copy made of a file that has no header. */
const WITH_HEADER = "rows";
const START_BYTES = 2 ** 16;
/** The size is limited because a JSON array is parsed in one piece. */
const MAX_JSON_MIB = 256;

/** Starts a pass over the rows, in blocks. */
type Pass = () => AsyncIterable<PredictedRow[]> | Iterable<PredictedRow[]>;

/** Validated input rows for a model. */
export interface CheckedRows {
	readonly count: number;
	readonly blocks: Pass;
	/** The number of rows outside the model's cohort, if it has one and the file has the columns to test it. */
	readonly outsideCohort: number | undefined;
	readonly inputGaps?: InputGaps | undefined;
}

interface Reading extends RowsOptions {
	/** Whether a table's rows are keyed by column name. */
	readonly isNamed?: boolean;
	/** Whether to refuse a file whose column order would have to be assumed. */
	readonly needsHeader?: boolean;
}

export interface RowsFile {
	/**
	 * A data file (with or without its label), headerless rows in the schema's order, or JSON
	 * (`[[...], ...]` or `[{column: value}, ...]`).
	 */
	readonly path: string;
	/** What errors call the file. */
	readonly name: string;
	/** A private directory for copies of the file. The caller removes it. */
	readonly folder: string;
	readonly maxRows?: number;
}

/**
 * Validates every row of a file before `use` reads them, so that a bad row is found before any output.
 * @throws AlthingError `usage.invalid_file`, `usage.unreadable_file`, `usage.file_too_large`, `data.*`
 */
export async function withCheckedRows<T>(
	file: RowsFile,
	description: DatasetSchema,
	options: RowsOptions,
	use: (rows: CheckedRows) => Promise<T>,
): Promise<T> {
	const { path, name, folder } = file;
	const read = async (schema: DatasetSchema, reading: Reading) =>
		checked(await passOf(path, folder, schema, reading), description, file);
	try {
		return await use(await rowsFor(description, options, read));
	} catch (error) {
		if (!(error instanceof AlthingError && error.message.includes(folder))) throw error;
		const message = error.message
			.replaceAll(path, () => name)
			.replaceAll(join(folder, WITH_HEADER), () => name);
		throw new AlthingError(error.code, message, { path: name }, { cause: error });
	}
}

/** Reads the columns that a model needs, and those of its cohort if the file has them. */
async function rowsFor(
	model: DatasetSchema,
	options: RowsOptions,
	read: (schema: DatasetSchema, reading: Reading) => Promise<CheckedRows>,
): Promise<CheckedRows> {
	if (!isEffective(model)) return read(unlabelled(model), options);
	const readNamed = (schema: DatasetSchema, more: Reading = {}) =>
		read(schema, {
			...options,
			stated: formatsFor(fileSchema(schema, options.mapping), options.stated),
			isNamed: true,
			...more,
		});
	const { from } = model.derivation;
	// A file's own names mean nothing to a positional schema, so the file needs all its columns.
	if ("count" in from.features) return readNamed(unlabelled(from));
	const withCohort = cohortSchema(model);
	if (withCohort !== undefined)
		try {
			const warnings: string[] = [];
			const rows = await readNamed(withCohort, { needsHeader: true, warn: (text) => warnings.push(text) });
			for (const warning of warnings) options.warn?.(warning);
			return rows;
		} catch (error) {
			// If the fault is not in the cohort's columns, the next reading reports it.
			if (!(error instanceof AlthingError)) throw error;
		}
	return readNamed(inputSchema(model));
}

async function checked(
	blocks: Pass,
	description: DatasetSchema,
	{ name: path, maxRows = Infinity }: RowsFile,
): Promise<CheckedRows> {
	const counter = new GapCounter(description);
	let count = 0;
	let outside: number | undefined = 0;
	for await (const rows of blocks()) {
		if (rows.length === 0) continue;
		try {
			inputCodesOf(rows, description, count);
		} catch (cause) {
			throw cause instanceof AlthingError ? invalid(path, cause.message.replace(/\.$/, "")) : cause;
		}
		count += rows.length;
		if (count > maxRows)
			throw new AlthingError(
				"usage.file_too_large",
				`${path} has more than the limit of ${maxRows.toLocaleString("en")} rows for this model. Split it into smaller files.`,
				{ path, limit: maxRows },
			);
		counter.add(rows);
		const more = outsideCohort(rows, description);
		outside = outside === undefined || more === undefined ? undefined : outside + more;
	}
	if (count === 0) throw invalid(path, "holds no rows");
	return { count, blocks, outsideCohort: outside, inputGaps: counter.gaps };
}

/** @param folder the directory for copies of the file */
async function passOf(
	path: string,
	folder: string,
	description: DatasetSchema,
	options: Reading,
): Promise<Pass> {
	if (await isFolder(path)) return tablePass(path, folder, description, options);
	const start = await startOf(path);
	const text = decodedText(start);
	if (text.trim() === "") return () => [];
	// The table reader applies a mapping. It takes JSON objects, and rows without a header in the dataset's own order.
	if (options.mapping !== undefined) {
		if (/^\s*\[\s*\[/.test(text))
			throw invalid(
				path,
				"has rows without column names, which cannot be mapped. Write objects, or pass --no-mapping",
			);
		return tablePass(path, folder, description, options);
	}
	if (/^\s*\[/.test(text)) return jsonPass(path, description, options);
	const [first = ""] = text.split(/\r?\n/, 1);
	if (!("count" in description.features && first !== "" && isNumbers(first)))
		try {
			return await tablePass(path, folder, description, options);
		} catch (error) {
			if (!hasCode(error, "data.no_header") || options.sheet !== undefined || options.needsHeader)
				throw error;
		}
	const names = columnsOf(description.features).map(({ name }) => `"${name.replaceAll('"', '""')}"`);
	const cells = first.split(separatorIn(first)).length;
	if (isNumbers(first) && cells !== names.length)
		throw invalid(path, `has ${cells} cells in its first row, but the model expects ${names.length} columns`);
	const copy = join(folder, WITH_HEADER);
	await writeFile(copy, textBelow(names.join(separatorIn(first)), path, start), { mode: 0o600 });
	return tablePass(copy, folder, description, options);
}

async function* textBelow(header: string, path: string, start: Buffer): AsyncIterable<string> {
	yield `${header}\n`;
	const decoder = new TextDecoder(encodingOf(start), { fatal: true });
	try {
		for await (const bytes of createReadStream(path)) yield decoder.decode(bytes, { stream: true });
		yield decoder.decode();
	} catch (cause) {
		throw unreadableFile(path, cause);
	}
}

async function tablePass(
	path: string,
	folder: string,
	description: DatasetSchema,
	options: Reading,
): Promise<Pass> {
	const embedded = new EmbeddedCells(description);
	const openTable = await openDespiteFurtherColumns(path, folder, embedded.schema, options);
	const columns = columnsOf(description.features);
	const writers = columns.map((column) =>
		isEmbedded(column) ? (code: number) => embedded.of(column.name)[code] ?? null : cellWriter(column),
	);
	const rowOf = (cells: Cell[]) =>
		options.isNamed ? Object.fromEntries(columns.map(({ name }, i) => [name, cells[i]!])) : cells;
	return async function* () {
		const source = await openTable();
		try {
			for await (const chunk of chunksUntil(source, options.signal))
				yield Array.from({ length: chunk.rows }, (_, row) =>
					rowOf(writers.map((write, i) => write(chunk.columns[i]![row]!))),
				);
		} finally {
			await source.close();
		}
	};
}

/** Ignores the columns that the schema does not know, with a warning, unless one that it needs is missing. */
async function openDespiteFurtherColumns(
	path: string,
	folder: string,
	schema: DatasetSchema,
	options: Reading,
): ReturnType<typeof tableOpener> {
	// A column of the schema is unexpected only if the mapping says that the file lacks it or has it under another name.
	const known = [...columnsOf(schema.features).map(({ name }) => name), ...(schema.ignore ?? [])];
	const excluded = new Set(known.map(caseless));
	const further: string[] = [];
	// Each file of a folder may have other further columns.
	for (;;) {
		const widened =
			further.length === 0 ? schema : { ...schema, ignore: [...(schema.ignore ?? []), ...further] };
		try {
			const opener = await tableOpener(path, folder, widened, options, strictSchema(widened));
			const names = shortList(further.map((name) => `"${name}"`));
			if (further.length > 0)
				options.warn?.(`These columns are not in the model's schema, and were ignored: ${names}.`);
			return opener;
		} catch (error) {
			if (!hasCode(error, "data.wrong_columns")) throw error;
			const { missing = [], extra = [] } = error.facts as { missing?: string[]; extra?: string[] };
			const added = extra.filter((name) => !excluded.has(caseless(name)));
			if (missing.length > 0 || added.length === 0) throw error;
			further.push(...added);
			for (const name of added) excluded.add(caseless(name));
		}
	}
}

async function jsonPass(path: string, description: DatasetSchema, options: RowsOptions): Promise<Pass> {
	if ((await stat(path)).size > MAX_JSON_MIB * 2 ** 20)
		throw new AlthingError(
			"usage.file_too_large",
			`${path} is a JSON array above the limit of ${MAX_JSON_MIB} MiB. Save it as JSON Lines, CSV or Parquet.`,
			{ path },
		);
	const rows = asStated(
		parseJson(decodedText(await readFile(path)), path),
		description,
		options.stated ?? {},
	);
	return () => [rows];
}

/**
 * Reads enough of a file to cover its first line.
 * @throws AlthingError `usage.unreadable_file`
 */
async function startOf(path: string): Promise<Buffer> {
	try {
		const file = await open(path);
		try {
			const { buffer, bytesRead } = await file.read(Buffer.alloc(START_BYTES), 0, START_BYTES, 0);
			return buffer.subarray(0, bytesRead);
		} finally {
			await file.close();
		}
	} catch (cause) {
		throw unreadableFile(path, cause);
	}
}

function separatorIn(line: string): string {
	return [",", ";", "\t", "|"].reduce((most, other) =>
		line.split(other).length > line.split(most).length ? other : most,
	);
}

function isNumbers(line: string): boolean {
	return line.split(separatorIn(line)).every((cell) => /^\s*(?:[+-]?[\d.,]+(?:e[+-]?\d+)?)?\s*$/i.test(cell));
}

function parseJson(text: string, path: string): PredictedRow[] {
	let value: unknown;
	try {
		value = JSON.parse(text);
	} catch {
		// The parser's message would quote a record.
		throw invalid(path, "is not valid JSON");
	}
	if (!Array.isArray(value)) throw invalid(path, "must hold an array of rows");
	const wrong = value.findIndex((row) => typeof row !== "object" || row === null);
	if (wrong >= 0) throw invalid(path, `row ${wrong + 1} is neither an array nor an object`);
	return value;
}

/**
 * Applies the stated formats and missing-value codes to JSON rows, because the RPC method does not know them.
 */
function asStated(rows: PredictedRow[], { features }: DatasetSchema, stated: StatedFormats): PredictedRow[] {
	const columns = columnsOf(features);
	const formats = formatsByColumn(
		stated,
		columns.map((as, place) => ({ as, place, name: as.name })),
	);
	const readers = columns.map(strictColumn).map((column, place) => {
		const format = formats[place]!;
		const ofText = codeOf(column, format);
		const ofNumber = codeOf(column, { ...format, decimal: "point" });
		const write = cellWriter(column);
		return (cell: Cell): Cell => {
			if (cell === null || typeof cell === "boolean" || isEmbedded(column)) return cell;
			return write(typeof cell === "number" ? ofNumber(String(cell)) : ofText(cell));
		};
	});
	const byName = new Map(columns.map(({ name }, place) => [name, readers[place]!]));
	const read = (reader: ((cell: Cell) => Cell) | undefined, cell: Cell) =>
		reader === undefined || typeof cell === "object" ? cell : reader(cell);
	return rows.map((row) =>
		Array.isArray(row)
			? row.map((cell, place) => read(readers[place], cell))
			: Object.fromEntries(Object.entries(row).map(([name, cell]) => [name, read(byName.get(name), cell)])),
	);
}

function invalid(path: string, what: string): AlthingError {
	return new AlthingError("usage.invalid_file", `${path}: ${what}.`, { path });
}
