/** Builds the manifest of a new folder, and checks that its files form one table. */

import { isDeepStrictEqual } from "node:util";
import { encodeCanonical } from "../../../../crypto/encoding/cbor.ts";
import type { Encodable } from "../../../../crypto/encoding/cborWriter.ts";
import { AlthingError, hasCode } from "../../../../crypto/error.ts";
import { passEnded } from "../../../../src/data/cancellation.ts";
import { caseless } from "../../../../src/data/features/text.ts";
import type { DatasetSchema } from "../../../../src/data/schema.ts";
import { changed } from "../../../../src/data/split/split.ts";
import { SharedEngine } from "../engine/lockedEngine.ts";
import { tableTexts } from "../engine/tableTexts.ts";
import { digestOf } from "../fileDigest.ts";
import { type FileOptions, openTable } from "../fileSource.ts";
import { type FolderFile, type FolderLocation, recognized, type UnreadFile } from "../location.ts";
import { partitionOf } from "../tables/partitions.ts";
import { badFolder, type ListedFile, listFolder } from "./listing.ts";
import { withLocalFile } from "./localFile.ts";
import { shownPath, withoutValues } from "./shownPaths.ts";

type Options = Omit<FileOptions, "raw"> & { readonly signal?: AbortSignal | undefined };

export interface Examined {
	readonly file: FolderFile;
	/** What all files must share, by its name in messages. */
	readonly traits: Readonly<Record<string, unknown>>;
	readonly warnings: readonly string[];
}

/** Consecutive files of a listing, from the one at index `first`. */
export interface FileRun {
	readonly files: readonly ListedFile[];
	readonly first: number;
}

/** Runs {@link examinedFiles} on all files, and hands over the answers in their order. */
export type Examiner = (
	folder: UnreadFile,
	files: readonly ListedFile[],
	take: (found: readonly (Examined | undefined)[]) => void,
) => Promise<void>;

const MAX_FILE_WARNINGS = 10;
/** A stored value has at most 16 MiB, and also holds the schema and the digests of each file's records. */
const MAX_MANIFEST_BYTES = 15 * 2 ** 20;
const BLANK_ROWS =
	"Rows that have only empty cells are left out, although their partition has values. If they are records, export the table as Parquet.";

/** @throws AlthingError `data.bad_folder`, `data.empty`, `data.pass_ended`, and the errors of a single file */
export async function manifestOf(
	unread: UnreadFile,
	description: DatasetSchema,
	options: Options,
	{
		except,
		examine,
	}: { readonly except?: readonly string[] | undefined; readonly examine?: Examiner | undefined } = {},
): Promise<{ readonly location: FolderLocation; readonly warnings: readonly string[] }> {
	const { path: folder, mapping } = unread;
	const known = new Set(except);
	const paths = (await listFolder(unread, options)).filter(({ path }) => !known.has(path));
	const files: FolderFile[] = [];
	const doubts: string[] = [];
	let shared: Examined["traits"] | undefined;
	let header: string[] | undefined;
	let seen = 0;
	const add = (found: Examined | undefined) => {
		seen++;
		if (found === undefined || found.file.records === 0) return;
		const shown = `${shownPath(folder, found.file.path)} (file ${seen})`;
		shared ??= found.traits;
		for (const [trait, value] of Object.entries(shared))
			if (!isDeepStrictEqual(value, found.traits[trait]))
				throw badFolder(
					folder,
					`${shown} differs from the files before it in its ${trait}. Export all files alike, or move it out`,
				);
		const { format } = found.file;
		header ??= format?.columns;
		files.push({ ...found.file, ...(format && { format: { ...format, columns: [] } }) });
		doubts.push(...found.warnings.map((warning) => `${shown}: ${warning}`));
	};
	const take = (found: readonly (Examined | undefined)[]) => found.forEach(add);
	await (examine?.(unread, paths, take) ??
		examinedFiles(unread, { files: paths, first: 0 }, description, options).then(take));
	if (files.length === 0)
		throw new AlthingError(
			"data.empty",
			`Data folder ${folder} has no ${except ? "new " : ""}Parquet or CSV file with records. Check the path.`,
			{ path: folder },
		);
	if (encodeCanonical(files as Encodable).length > MAX_MANIFEST_BYTES)
		throw badFolder(folder, "the list of its files is too long to store. Merge them, or shorten their paths");
	const distinct = new Set(
		files.map(({ path, digest }) => JSON.stringify([partitionOf(folder, path), digest])),
	);
	const counted = [
		["Further warnings about single files", doubts.length - MAX_FILE_WARNINGS],
		["Files that have no records and are left out", paths.length - files.length],
		["Files that are copies of another, so that their records count again", files.length - distinct.size],
	] as const;
	return {
		location: { kind: "folder", path: folder, files, ...(header && { header }), ...(mapping && { mapping }) },
		warnings: [
			...doubts.slice(0, MAX_FILE_WARNINGS),
			...counted.filter(([, count]) => count > 0).map(([what, count]) => `${what}: ${count}.`),
		],
	};
}

/**
 * Recognizes, counts and hashes each file.
 * @returns undefined for an empty file
 * @throws AlthingError as {@link manifestOf}
 */
export async function examinedFiles(
	unread: UnreadFile,
	{ files, first }: FileRun,
	description: DatasetSchema,
	options: Options,
): Promise<(Examined | undefined)[]> {
	const found: (Examined | undefined)[] = [];
	const shared = new SharedEngine(files, options.limits);
	try {
		for (const [i, listed] of files.entries()) {
			if (options.signal?.aborted) throw passEnded(unread.path);
			try {
				found.push(
					await withLocalFile(listed, options, (local) =>
						examinedFile(unread, listed, local, description, { ...options, shared }),
					),
				);
			} catch (error) {
				// A Parquet file without bytes was cut short.
				if (!hasCode(error, "data.empty") || /\.parquet$/i.test(listed.path))
					throw withoutValues(error, unread.path, listed.path, first + i);
				found.push(undefined);
			}
		}
	} finally {
		await shared.close();
	}
	return found;
}

async function examinedFile(
	unread: UnreadFile,
	listed: ListedFile,
	path: string,
	description: DatasetSchema,
	options: Options,
): Promise<Examined> {
	const folder = unread.path;
	const unsupported = () =>
		badFolder(folder, `${path} is neither Parquet nor CSV with a header. Convert it, or move it out`);
	const { mapping: _, ...file } = await recognized({ ...unread, path }, description).catch((error: unknown) =>
		Promise.reject(hasCode(error, "data.no_header") ? unsupported() : error),
	);
	const { kind, format } = file;
	if (kind !== "parquet" && (kind !== "csv" || format?.sheet !== undefined || format?.header === "none"))
		throw unsupported();
	const keys = partitionOf(folder, listed.path).map(({ name }) => caseless(name));
	if (new Set(keys).size < keys.length)
		throw badFolder(folder, `${path} has a partition column twice. Rename one`);
	const { table, engine } = await openTable(file, options);
	try {
		const count = async () => {
			const result = await engine.connection
				.runAndReadAll(`SELECT count(*) FROM ${table.from}`)
				.catch((error: unknown) => Promise.reject(table.explain(error)));
			return Number(result.getRows()[0]![0]);
		};
		const records = table.records ?? (await count());
		const digest = await digestOf(file, options.signal);
		if (options.signal?.aborted) throw passEnded(folder);
		if (digest === undefined) throw changed(table.name);
		const { columns } = tableTexts(engine, table);
		const traits = {
			"file format": kind,
			separator: [format?.separator, format?.blankSeparated],
			"partition columns": keys,
			"column names or their order": columns.map(({ name, isRowNames = false }) => [name, isRowNames]),
			"column types": columns.map(({ holds }) => holds),
			// Only the first file's columns are warned about.
			"timestamps of unknown time zone": columns.map(({ warning }) => warning !== undefined),
		};
		const losesRows = keys.length > 0 && format !== undefined && format.blankRows !== "none";
		const warnings = [...(table.warnings ?? []), ...(losesRows ? [BLANK_ROWS] : [])];
		return { file: { ...file, ...listed, records, digest }, traits, warnings };
	} finally {
		engine.close();
	}
}
