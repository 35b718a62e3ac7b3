/** Opens a file or folder that has no schema yet, and reads its cells as text. */
import { isDeepStrictEqual } from "node:util";
import { AlthingError, hasCode } from "../../../crypto/error.ts";
import type { SourceTexts } from "../../../src/data/columns.ts";
import type { TextExpectation, TextFormat } from "../files/textFormat.ts";
import type { EngineLimits, LockedEngine } from "../sources/engine/lockedEngine.ts";
import type { Table } from "../sources/engine/table.ts";
import { tableTexts } from "../sources/engine/tableTexts.ts";
import { openTable } from "../sources/fileSource.ts";
import { badFolder, isFolder, type ListedFile, listFolder } from "../sources/folders/listing.ts";
import { withLocalFile } from "../sources/folders/localFile.ts";
import { withoutValues } from "../sources/folders/shownPaths.ts";
import { type FileLocation, recognized, type UnreadFile } from "../sources/location.ts";
import type { FileAccess } from "../sources/remoteSettings.ts";
import { partitionOf, withPartition } from "../sources/tables/partitions.ts";

export type NamedFile = Pick<UnreadFile, "path" | "sheet" | "credentialsFile"> &
	Pick<TextExpectation, "given">;

export interface OpenedTable {
	readonly table: Table;
	readonly engine: LockedEngine;
	readonly kind: FileLocation["kind"];
	readonly format: TextFormat | undefined;
}

/** All cells of a file or folder. */
interface UndescribedTexts extends Pick<OpenedTable, "kind" | "format"> {
	readonly table: Pick<Table, "name" | "columns" | "warnings">;
	readonly texts: SourceTexts;
	readonly records: number;
	close(): void;
}

const LIMITS = { threads: 1, memoryMiB: 256 };

/**
 * Opens one file. The caller must close the engine.
 * @throws AlthingError `data.*` if the file cannot be read, `data.no_columns` for images
 */
export async function openUndescribed(
	{ path, sheet, given }: NamedFile,
	limits = LIMITS,
): Promise<OpenedTable> {
	const location = await recognized({ path, sheet, given });
	const { kind, format } = location;
	if (kind === "idx")
		throw new AlthingError(
			"data.no_columns",
			`${path} holds images, which have no column names. Give the number of pixels in the schema instead: features: { count: 784, bounds: [0, 255], scale: unit }.`,
			{ path },
		);
	return { ...(await openTable(location, { limits })), kind, format };
}

/**
 * Visits the first file with records in each group of a folder's files. Its table includes the partition columns.
 * @returns the results of `visit`, at least one
 * @throws AlthingError `data.bad_folder`, `data.empty`, and as {@link openUndescribed}
 */
export async function visitFolder<T extends object>(
	{ path: folder, sheet, given }: NamedFile,
	groups: readonly (readonly ListedFile[])[],
	access: FileAccess,
	visit: (opened: OpenedTable, file: ListedFile & { readonly records: number }) => Promise<T>,
): Promise<T[]> {
	const results: T[] = [];
	let shared: unknown;
	const read = async (file: ListedFile, path: string) => {
		const opened = await openUndescribed({ path, sheet, given });
		try {
			const { kind, format, engine } = opened;
			if (kind === "json" || format?.sheet !== undefined || format?.header === "none")
				throw badFolder(
					folder,
					`${path} is neither Parquet nor CSV with a header. Convert it, or move it out`,
				);
			const records = await recordsIn(opened);
			if (records === 0) return undefined;
			const table = withPartition(opened.table, partitionOf(folder, file.path));
			const columns = tableTexts(engine, table).columns.map(({ name, holds }) => [name, holds]);
			const traits = [kind, format?.separator, columns];
			shared ??= traits;
			if (!isDeepStrictEqual(traits, shared))
				throw badFolder(
					folder,
					`${path} differs from the files before it in its format or columns. Export all files alike, or move it out`,
				);
			return await visit({ ...opened, table }, { ...file, records });
		} finally {
			opened.engine.close();
		}
	};
	for (const group of groups)
		for (const file of group) {
			const result = await withLocalFile(file, access, (path) => read(file, path)).catch((error: unknown) => {
				// A Parquet file without bytes was cut short.
				if (hasCode(error, "data.empty") && !/\.parquet$/i.test(file.path)) return undefined;
				throw withoutValues(error, folder, file.path);
			});
			if (result === undefined) continue;
			results.push(result);
			break;
		}
	if (results.length > 0) return results;
	throw new AlthingError(
		"data.empty",
		`Data folder ${folder} has no Parquet or CSV file with records. Check the path.`,
		{
			path: folder,
		},
	);
}

/** Opens a local file or folder. @throws AlthingError as {@link visitFolder} */
export async function openTexts(file: NamedFile, limits: EngineLimits): Promise<UndescribedTexts> {
	if (await isFolder(file.path)) return folderTexts(file, limits);
	const opened = await openUndescribed(file, limits);
	const { engine, table } = opened;
	try {
		return {
			...opened,
			texts: tableTexts(engine, table),
			records: await recordsIn(opened),
			close: engine.close,
		};
	} catch (error) {
		engine.close();
		throw error;
	}
}

async function folderTexts(folder: NamedFile, limits: EngineLimits): Promise<UndescribedTexts> {
	const groups = (await listFolder(folder)).map((file) => [file]);
	let first: OpenedTable | undefined;
	const files = await visitFolder(folder, groups, {}, async (opened, file) => {
		first ??= opened;
		return { ...file, kind: opened.kind, format: opened.format };
	});
	const { kind, format, table, engine } = first!;
	async function* chunks(...asked: Parameters<SourceTexts["chunks"]>) {
		for (const file of files) {
			let own: Awaited<ReturnType<typeof openTable>> | undefined;
			try {
				own = await openTable(file, { limits });
				const whole = withPartition(
					{ ...own.table, records: file.records },
					partitionOf(folder.path, file.path),
				);
				yield* tableTexts(own.engine, whole).chunks(...asked);
			} catch (error) {
				throw withoutValues(error, folder.path, file.path);
			} finally {
				own?.engine.close();
			}
		}
	}
	return {
		kind,
		format,
		table: { name: `Data folder ${folder.path}`, columns: table.columns, warnings: table.warnings ?? [] },
		texts: { columns: tableTexts(engine, table).columns, chunks },
		records: files.reduce((sum, { records }) => sum + records, 0),
		close() {},
	};
}

async function recordsIn({ table, engine }: OpenedTable): Promise<number> {
	if (table.records !== undefined) return table.records;
	const result = await engine.connection
		.runAndReadAll(`SELECT count(*) FROM ${table.from}`)
		// The engine's own errors may quote a record.
		.catch((error: unknown) => Promise.reject(table.explain(error)));
	return Number(result.getRows()[0]?.[0]);
}
