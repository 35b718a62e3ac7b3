/** Opens a pass over the rows of a file for prediction: a data file, rows without a header, or a JSON array. */
import { createReadStream } from "node:fs";
import { open, readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { AlthingError, hasCode } from "#crypto/error.ts";
import { chunksUntil } from "#src/data/cancellation.ts";
import { strictColumn, strictSchema } from "#src/data/derivation/inputSchemas.ts";
import { codeOf } from "#src/data/features/cellCodes.ts";
import type { StatedFormats } from "#src/data/features/columnFormat.ts";
import { EmbeddedCells } from "#src/data/features/embeddedCells.ts";
import { isEmbedded } from "#src/data/features/embeddedColumns.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { caseless } from "#src/data/features/text.ts";
import { formatsByColumn } from "#src/data/formats/statedFormats.ts";
import { explainForModel } from "#src/data/mapping/mappedSource.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { shortList } from "#src/data/shortList.ts";
import { decodedText } from "#src/data/textEncoding.ts";
import type { PredictedRow } from "../../api/jobs/models.ts";
import { chooseEncoding } from "../../data/files/encodingChoice.ts";
import { unreadableFile } from "../../data/files/unreadableFile.ts";
import { isFolder } from "../../data/sources/folders/listing.ts";
import { type Cell, cellWriter } from "../cells.ts";
import { type RowsOptions, tableOpener } from "./tableFile.ts";

/** The name of the copy made of a file that has no header. */
export const WITH_HEADER = "rows";
const START_BYTES = 2 ** 16;
/** The size is limited because a JSON array is parsed in one piece. */
const MAX_JSON_MIB = 256;

/** Starts a pass over the rows, in blocks. */
export type Pass = () => AsyncIterable<PredictedRow[]> | Iterable<PredictedRow[]>;

export interface Reading extends RowsOptions {
	/** Whether a table's rows are keyed by column name. */
	readonly isNamed?: boolean;
	/** Whether to refuse a file whose column order would have to be assumed. */
	readonly needsHeader?: boolean;
}

/** @param folder the directory for copies of the file */
export async function openPass(
	path: string,
	folder: string,
	description: DatasetSchema,
	options: Reading,
): Promise<Pass> {
	if (await isFolder(path)) return openTablePass(path, folder, description, options);
	const start = await readStart(path);
	const text = decodedText(start);
	if (text.trim() === "") return () => [];
	// The table reader applies a mapping. It takes JSON objects, and rows without a header in the dataset's own order.
	if (options.mapping !== undefined) {
		if (/^\s*\[\s*\[/.test(text))
			throw refuseFile(
				path,
				"has rows without column names, which cannot be mapped. Write objects, or pass --no-mapping",
			);
		return openTablePass(path, folder, description, options);
	}
	if (/^\s*\[/.test(text)) return openJsonPass(path, description, options);
	const [first = ""] = text.split(/\r?\n/, 1);
	if (!("count" in description.features && first !== "" && isNumbers(first)))
		try {
			return await openTablePass(path, folder, description, options);
		} catch (error) {
			if (!hasCode(error, "data.no_header") || options.sheet !== undefined || options.needsHeader)
				throw error;
		}
	const names = columnsOf(description.features).map(({ name }) => `"${name.replaceAll('"', '""')}"`);
	const cells = first.split(detectSeparator(first)).length;
	if (isNumbers(first) && cells !== names.length)
		throw refuseFile(
			path,
			`has ${cells} cells in its first row, but the model expects ${names.length} columns`,
		);
	const copy = join(folder, WITH_HEADER);
	const header = names.join(detectSeparator(first));
	await writeFile(copy, prependHeader(header, path, options.stated), { mode: 0o600 });
	return openTablePass(copy, folder, description, options);
}

async function* prependHeader(
	header: string,
	path: string,
	stated: StatedFormats = {},
): AsyncIterable<string> {
	// The byte order mark keeps the copy from being read in the stated encoding.
	yield `\ufeff${header}\n`;
	const { encoding } = await chooseEncoding({ path, gzip: false }, stated.encoding);
	const decoder = new TextDecoder(encoding, { fatal: true });
	try {
		for await (const bytes of createReadStream(path)) yield decoder.decode(bytes, { stream: true });
		yield decoder.decode();
	} catch (cause) {
		throw unreadableFile(path, cause);
	}
}

async function openTablePass(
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
	const toRow = (cells: Cell[]) =>
		options.isNamed ? Object.fromEntries(columns.map(({ name }, i) => [name, cells[i]!])) : cells;
	return async function* () {
		const source = await openTable();
		try {
			for await (const chunk of chunksUntil(source, options.signal))
				yield Array.from({ length: chunk.rows }, (_, row) =>
					toRow(writers.map((write, i) => write(chunk.columns[i]![row]!))),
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
			if (missing.length > 0 || added.length === 0) throw explainForModel(error, options.mapping);
			further.push(...added);
			for (const name of added) excluded.add(caseless(name));
		}
	}
}

async function openJsonPass(path: string, description: DatasetSchema, options: RowsOptions): Promise<Pass> {
	if ((await stat(path)).size > MAX_JSON_MIB * 2 ** 20)
		throw new AlthingError(
			"usage.file_too_large",
			`${path} is a JSON array above the limit of ${MAX_JSON_MIB} MiB. Save it as JSON Lines, CSV or Parquet.`,
			{ path },
		);
	const rows = applyStatedFormats(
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
async function readStart(path: string): Promise<Buffer> {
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

function detectSeparator(line: string): string {
	return [",", ";", "\t", "|"].reduce((most, other) =>
		line.split(other).length > line.split(most).length ? other : most,
	);
}

function isNumbers(line: string): boolean {
	return line
		.split(detectSeparator(line))
		.every((cell) => /^\s*(?:[+-]?[\d.,]+(?:e[+-]?\d+)?)?\s*$/i.test(cell));
}

function parseJson(text: string, path: string): PredictedRow[] {
	let value: unknown;
	try {
		value = JSON.parse(text);
	} catch {
		// The parser's message would quote a record.
		throw refuseFile(path, "is not valid JSON");
	}
	if (!Array.isArray(value)) throw refuseFile(path, "must hold an array of rows");
	const wrong = value.findIndex((row) => typeof row !== "object" || row === null);
	if (wrong >= 0) throw refuseFile(path, `row ${wrong + 1} is neither an array nor an object`);
	return value;
}

/**
 * Applies the stated formats and missing-value codes to JSON rows, because the RPC method does not know them.
 */
function applyStatedFormats(
	rows: PredictedRow[],
	{ features }: DatasetSchema,
	stated: StatedFormats,
): PredictedRow[] {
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

export function refuseFile(path: string, what: string): AlthingError {
	return new AlthingError("usage.invalid_file", `${path}: ${what}.`, { path });
}
