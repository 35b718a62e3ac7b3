/** Opens a local file as a record source. */
import type { RecordSource } from "#src/data/columns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { closing } from "#src/resources.ts";
import { fileKind } from "../files/fileKind.ts";
import { buildCommaTest } from "../files/storedNumbers.ts";
import { needsCopy, writeUtf8Copy } from "../files/textBytes.ts";
import { formerFormat, type TextFormat } from "../files/textFormat.ts";
import { aligned, placesIn } from "./engine/alignment.ts";
import {
	type EngineLimits,
	type LockedEngine,
	openLockedEngine,
	type SharedEngine,
} from "./engine/lockedEngine.ts";
import { sqlList, sqlText } from "./engine/sql.ts";
import { plainIndexes, type Table } from "./engine/table.ts";
import { tableTexts } from "./engine/tableTexts.ts";
import { openIdx } from "./idxSource.ts";
import type { FileLocation } from "./location.ts";
import type { FileAccess } from "./remoteSettings.ts";
import { TableSource, type TableSourceOptions } from "./tableSource.ts";
import { jsonTable } from "./tables/jsonTable.ts";
import { type Footer, parquetTable } from "./tables/parquetTable.ts";
import { notAmong, type Partition, withPartition } from "./tables/partitions.ts";
import { textColumns, textTable } from "./tables/textTable.ts";

export interface FileOptions extends TableSourceOptions, FileAccess {
	readonly limits: EngineLimits;
	readonly shared?: SharedEngine | undefined;
	readonly partition?: Partition;
	readonly footer?: Footer | undefined;
	/** Files of the shared engine that are read after this one, by the same statement: see folders/runs.ts. */
	readonly later?: readonly {
		readonly path: string;
		readonly records: number;
		readonly partition: Partition;
	}[];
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
	const { partition = [], later = [] } = options;
	const { table, engine } = await openTable(file, options, (inFile) => {
		const own = [...inFile, ...notAmong(partition, inFile)];
		const places = file.columns && placesIn(own, file.columns);
		// Release 0.1 supported only numeric columns.
		const texts = file.format === undefined ? [] : file.texts?.map((place) => places?.[place] ?? place);
		return plainIndexes(description, own, `Data file ${file.path}`, texts);
	});
	try {
		const partitions = later.map((other) => other.partition);
		const whole = withPartition(followedBy(table, file, later), partition, partitions);
		return new TableSource(engine, aligned(whole, file.columns), description, options);
	} catch (error) {
		engine.close();
		throw error;
	}
}

function followedBy(table: Table, { path }: OpenedFile, later: NonNullable<FileOptions["later"]>): Table {
	if (later.length === 0) return table;
	const { seekable: _, from, records, ...rest } = table;
	return {
		...rest,
		from: from.replace(sqlText(path), () => sqlList([path, ...later.map((file) => file.path)])),
		records: later.reduce((sum, file) => sum + file.records, records!),
	};
}

/** Returns a file's own columns and its number of records. @throws AlthingError as {@link openTable} */
export async function inspected(file: OpenedFile, options: Omit<FileOptions, "raw">) {
	const { partition = [] } = options;
	// The scan of a text has found all this, so it needs neither an engine nor a copy.
	const text = file.format && withPartition(textTable(file.format, file), partition);
	if (text?.records !== undefined) {
		const columns = text.columns.map(({ name, isRowNames }) => ({
			name,
			isRowNames,
			holds: "texts" as const,
		}));
		return { name: text.name, columns, records: text.records, warnings: text.warnings ?? [] };
	}

	const { table, engine } = await openTable(file, options);
	await using _engine = closing(engine);
	const count = async () => {
		await engine.allowColumns(table.columns.length);
		const result = await engine.connection
			.runAndReadAll(`SELECT count(*) FROM ${table.from}`)
			// The engine's own errors may quote a record.
			.catch((error: unknown) => Promise.reject(table.explain(error)));
		return Number(result.getRows()[0]![0]);
	};
	const { name, records = await count(), warnings = [] } = table;
	const { columns } = tableTexts(engine, withPartition(table, partition));
	return { name, columns, records, warnings };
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
				? await parquetTable(engine, path, `Data file ${path}`, options.footer)
				: await jsonTable(engine, path, (await fileKind(path)).gzip, records, buildCommaTest(options));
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
	const copy = needsCopy(format)
		? await writeUtf8Copy(text, format.encoding, options.copiesFolder)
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
