/** Reads the rows of a file for prediction. */
import { open, readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { AlthingError } from "#crypto/error.ts";
import { NeededColumns } from "#src/analysis/validation/neededColumns.ts";
import { chunksUntil } from "#src/data/cancellation.ts";
import { featureComputation } from "#src/data/derivation/modelInputs.ts";
import { EmbeddedCells } from "#src/data/features/embeddedCells.ts";
import { isEmbedded } from "#src/data/features/embeddedColumns.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { type DatasetSchema, isEffective } from "#src/data/schema.ts";
import { shortList } from "#src/data/shortList.ts";
import { decodedText } from "#src/data/textEncoding.ts";
import { closing } from "#src/resources.ts";
import type { PredictedRow } from "../../api/jobs/models.ts";
import { unreadableFile } from "../../data/files/unreadableFile.ts";
import { openPrepared, type PreparedFile, prepareFile } from "../../data/modelFile.ts";
import { isFolder } from "../../data/sources/folders/listing.ts";
import { type Cell, cellWriter } from "../cells.ts";
import { describeFile, type RowsOptions } from "./tableFile.ts";

/** The name of the copy made of a JSON array of lists. */
export const WITH_HEADER = "rows";
const START_BYTES = 2 ** 16;
/** The size is limited because a JSON array is parsed in one piece. */
const MAX_JSON_MIB = 256;

/** Starts a pass over the rows, in blocks. */
export type Pass = () => AsyncIterable<PredictedRow[]> | Iterable<PredictedRow[]>;

/** @param folder the directory for copies of the file */
export async function prepareRows(
	path: string,
	folder: string,
	model: DatasetSchema,
	options: RowsOptions,
): Promise<PreparedFile> {
	const start = (await isFolder(path)) ? undefined : decodedText(await readStart(path));
	if (start !== undefined && /^\s*(?:\[\s*\]\s*)?$/.test(start)) throw refuseFile(path, "holds no rows");
	const hasLists = /^\s*\[\s*\[/.test(start ?? "");
	if (hasLists && options.mapping !== undefined)
		throw refuseFile(
			path,
			"has rows without column names, which cannot be mapped. Write objects, or pass --no-mapping",
		);
	const table = hasLists ? join(folder, WITH_HEADER) : path;
	if (hasLists) await writeFile(table, await nameJsonLists(path, model), { mode: 0o600 });

	const inputs = featureComputation(model).inputs.map(({ name }) => name);
	const needed = new NeededColumns({ schema: model, outcomeColumns: inputs }, undefined);
	return prepareFile(describeFile(table, folder, options), { needed, isPrediction: true }, options.signal);
}

/** The rows are keyed by column name if the model derives its features. */
export function createPass(file: PreparedFile, model: DatasetSchema, signal: AbortSignal | undefined): Pass {
	const { columns } = file;
	const embedded = new EmbeddedCells(file.description);
	const writers = columns.map((column) =>
		isEmbedded(column) ? (code: number) => embedded.of(column.name)[code] ?? null : cellWriter(column),
	);
	const toRow = (cells: Cell[]) =>
		isEffective(model) ? Object.fromEntries(columns.map(({ name }, i) => [name, cells[i]!])) : cells;
	return async function* () {
		await using source = closing(await openPrepared(file, embedded.schema));
		for await (const chunk of chunksUntil(source, signal))
			yield Array.from({ length: chunk.rows }, (_, row) =>
				toRow(writers.map((write, i) => write(chunk.columns[i]![row]!))),
			);
	};
}

/**
 * Reads enough of a file to cover its first line.
 * @throws AlthingError `usage.unreadable_file`
 */
async function readStart(path: string): Promise<Buffer> {
	try {
		await using file = await open(path);
		const { buffer, bytesRead } = await file.read(Buffer.alloc(START_BYTES), 0, START_BYTES, 0);
		return buffer.subarray(0, bytesRead);
	} catch (cause) {
		throw unreadableFile(path, cause);
	}
}

/** Returns JSON Lines of objects for an array of lists. */
async function nameJsonLists(path: string, model: DatasetSchema): Promise<string[]> {
	if ((await stat(path)).size > MAX_JSON_MIB * 2 ** 20)
		throw new AlthingError(
			"usage.file_too_large",
			`${path} is a JSON array of lists above the limit of ${MAX_JSON_MIB} MiB. Save it as JSON Lines, CSV or Parquet.`,
			{ path },
		);
	const text = decodedText(await readFile(path));
	let value: PredictedRow[];
	try {
		value = JSON.parse(text);
	} catch {
		// The parser's message would quote a record.
		throw refuseFile(path, "is not valid JSON");
	}
	const names = featureComputation(model).inputs.map(({ name }) => name);
	const features = columnsOf(model.features).map(({ name }) => name);
	const remedy = `Write objects with the keys ${shortList(names.map((name) => `"${name}"`))}`;
	if (features.length === names.length && !isDeepStrictEqual(features, names))
		throw refuseFile(path, `its lists could hold either the features or the registered columns. ${remedy}`);
	return value.map((row, at) => {
		if (row?.constructor === Object) return `${JSON.stringify(row)}\n`;
		if (!Array.isArray(row) || row.length !== names.length)
			throw refuseFile(path, `row ${at + 1} is not a list of ${names.length} values. ${remedy}`);
		return `${JSON.stringify(Object.fromEntries(names.map((name, i) => [name, row[i]])))}\n`;
	});
}

export function refuseFile(path: string, what: string): AlthingError {
	return new AlthingError("usage.invalid_file", `${path}: ${what}.`, { path });
}
