/** Opens a local file as a record source. */

import type { RecordSource } from "../../../src/data/columns.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import { fileKind } from "../files/fileKind.ts";
import { needsCopy, utf8Copy } from "../files/textBytes.ts";
import { formerFormat, type TextFormat } from "../files/textFormat.ts";
import { aligned, placesIn } from "./engine/alignment.ts";
import {
	type EngineLimits,
	type LockedEngine,
	openLockedEngine,
	type SharedEngine,
} from "./engine/lockedEngine.ts";
import { plainIndexes, type Table } from "./engine/table.ts";
import { tableTexts } from "./engine/tableTexts.ts";
import { openIdx } from "./idxSource.ts";
import type { FileLocation } from "./location.ts";
import type { FileAccess } from "./remoteSettings.ts";
import { TableSource, type TableSourceOptions } from "./tableSource.ts";
import { jsonTable } from "./tables/jsonTable.ts";
import { parquetTable } from "./tables/parquetTable.ts";
import { notAmong, type Partition, withPartition } from "./tables/partitions.ts";
import { textColumns, textTable } from "./tables/textTable.ts";

export interface FileOptions extends TableSourceOptions, FileAccess {
	readonly limits: EngineLimits;
	readonly shared?: SharedEngine;
	readonly partition?: Partition;
}

type OpenedFile = Pick<FileLocation, "kind" | "path" | "format" | "records" | "texts" | "columns">;
type PlainIndexes = (columns: ReturnType<typeof textColumns>) => ReadonlySet<number>;

/** @throws AlthingError `data.*`: see openTable, and sourceColumns */
export async function openFile(
	file: OpenedFile,
	description: DatasetSchema,
	options: FileOptions,
): Promise<RecordSource> {
	if (file.kind === "idx") return openIdx(file.path, description);
	const { partition = [] } = options;
	const { table, engine } = await openTable(file, options, (inFile) => {
		const own = [...inFile, ...notAmong(partition, inFile)];
		const places = file.columns && placesIn(own, file.columns);
		// Release 0.1 supported only numeric columns.
		const texts = file.format === undefined ? [] : file.texts?.map((place) => places?.[place] ?? place);
		return plainIndexes(description, own, `Data file ${file.path}`, texts);
	});
	try {
		return new TableSource(
			engine,
			aligned(withPartition(table, partition), file.columns),
			description,
			options,
		);
	} catch (error) {
		engine.close();
		throw error;
	}
}

/** Returns a file's own columns and its number of records. @throws AlthingError as {@link openTable} */
export async function inspected(file: OpenedFile, options: Omit<FileOptions, "raw">) {
	const { table, engine } = await openTable(file, options);
	try {
		const count = async () => {
			const result = await engine.connection
				.runAndReadAll(`SELECT count(*) FROM ${table.from}`)
				// The engine's own errors may quote a record.
				.catch((error: unknown) => Promise.reject(table.explain(error)));
			return Number(result.getRows()[0]![0]);
		};
		const { name, records = await count(), warnings = [] } = table;
		const { columns } = tableTexts(engine, withPartition(table, options.partition ?? []));
		return { name, columns, records, warnings };
	} finally {
		engine.close();
	}
}

/**
 * Opens a file of any format as an engine table. Closing the engine removes temporary copies.
 * @param plain returns the indexes of the text columns that are read as numbers
 * @throws AlthingError `data.unreadable`, `data.malformed`
 */
export async function openTable(
	{ kind, path, format: known, records }: OpenedFile,
	options: Omit<FileOptions, "raw">,
	plain: PlainIndexes = () => new Set(),
): Promise<{ readonly table: Table; readonly engine: LockedEngine }> {
	if (kind === "csv") return openText(path, known, options, plain);
	const engine = await engineFor(path, options);
	try {
		const table =
			kind === "parquet"
				? await parquetTable(engine, path, `Data file ${path}`)
				: await jsonTable(engine, path, (await fileKind(path)).gzip, records);
		return { table, engine };
	} catch (error) {
		engine.close();
		throw error;
	}
}

async function openText(
	path: string,
	known: TextFormat | undefined,
	options: Omit<FileOptions, "raw">,
	plain: PlainIndexes,
): Promise<{ readonly table: Table; readonly engine: LockedEngine }> {
	const format = known ?? (await formerFormat({ path, gzip: (await fileKind(path)).gzip }));
	const text = { ...format, path };
	const copy = needsCopy(text, format.encoding)
		? await utf8Copy(text, format.encoding, options.copiesFolder)
		: undefined;
	try {
		const engine = await engineFor(copy?.path ?? path, options);
		const close = () => {
			engine.close();
			copy?.remove();
		};
		const table = textTable(format, { path, copy: copy?.path, plain: plain(textColumns(format)) });
		return { table, engine: { ...engine, close } };
	} catch (error) {
		copy?.remove();
		throw error;
	}
}

function engineFor(path: string, { shared, limits }: Omit<FileOptions, "raw">): Promise<LockedEngine> {
	return shared?.open(path) ?? openLockedEngine([path], limits);
}
