/** Builds the manifest of a new folder, and checks that its files form one table. */

import { basename } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { Encodable } from "#crypto/encoding/cborWriter.ts";
import { AlthingError, hasCode } from "#crypto/error.ts";
import { passEnded } from "#src/data/cancellation.ts";
import { caseless } from "#src/data/features/text.ts";
import { fileSchema } from "#src/data/mapping/fileSchema.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { shortList } from "#src/data/shortList.ts";
import { changed } from "#src/data/split/split.ts";
import { closing } from "#src/resources.ts";
import { fileKind } from "../../files/fileKind.ts";
import { type CommonColumn, CommonColumns, type ExpectedColumn, placesIn } from "../engine/alignment.ts";
import { SharedEngine } from "../engine/lockedEngine.ts";
import { describedColumns } from "../engine/rowNames.ts";
import { digestOf, versionOf } from "../fileDigest.ts";
import { type FileOptions, inspected } from "../fileSource.ts";
import { dialectOf, type FolderFile, type FolderLocation, recognized, type UnreadFile } from "../location.ts";
import { footersOf } from "../tables/parquetTable.ts";
import { partitionOf } from "../tables/partitions.ts";
import { FolderLayout } from "./layout.ts";
import { badFolder, type ListedFile, listFolder } from "./listing.ts";
import { withLocalFile } from "./localFile.ts";
import { batchesOf } from "./runs.ts";
import { fileName, shownFile, withoutValues } from "./shownPaths.ts";

type Options = Omit<FileOptions, "raw"> & { readonly signal?: AbortSignal | undefined };

export interface Examined {
	readonly file: FolderFile;
	readonly columns: readonly CommonColumn[];
	/** The names of those that the schema reads as features. */
	readonly features: readonly string[];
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

interface Choice {
	/** The paths of files to leave out. */
	readonly except?: readonly string[] | undefined;
	/** The columns of the dataset that the files join. */
	readonly expected?: readonly ExpectedColumn[] | undefined;
	readonly examine?: Examiner | undefined;
}

export interface Manifest {
	readonly location: FolderLocation;
	readonly columns: readonly CommonColumn[];
	readonly warnings: readonly string[];
}

const MAX_FILE_WARNINGS = 10;
/** A stored value has at most 16 MiB, and also holds the schema and the digests of each file's records. */
const MAX_MANIFEST_BYTES = 15 * 2 ** 20;
const DOCUMENT = /readme|licen[cs]e|\.(?:txt|md|log|pdf|docx?|html?|ya?ml)$/i;
const BLANK_ROWS =
	"Rows that have only empty cells are left out, although their partition has values. If they are records, export the table as Parquet.";

/**
 * @param description undefined for a folder that has no schema yet
 * @throws AlthingError `data.bad_folder`, `data.empty`, `data.pass_ended`, and the errors of a single file
 */
export async function manifestOf(
	unread: UnreadFile,
	description: DatasetSchema | undefined,
	options: Options,
	{ except, expected, examine }: Choice = {},
): Promise<Manifest> {
	const { path: folder, mapping } = unread;
	const known = new Set(except);
	const layout = new FolderLayout(folder, known);
	const paths = (await listFolder(unread, options, layout)).filter(({ path }) => !known.has(path));
	const files: FolderFile[] = [];
	const columns = new CommonColumns(expected);
	const doubts: string[] = [];
	let header: string[] | undefined;
	let features: readonly string[] | undefined;
	const empty: string[] = [];
	const add = (found: Examined | undefined) => {
		// A refusal counts every listed file, and a dataset only its own.
		const listed = files.length + empty.length;
		if (!found?.file.records) return void empty.push(fileName(folder, paths[listed]!.path, listed));
		const { file } = found;
		const shown = shownFile(folder, file.path, listed);
		if (dialectOf(file) !== dialectOf(files[0] ?? file))
			throw badFolder(
				folder,
				`${shown} differs from the files before it in its file format or separator. Move it out, and add it with \`althing data extend\``,
			);

		// Such a file probably has no header, and no message may show its first record.
		if (files.length > 0 && placesIn(found.columns, columns.all).every((place) => place === -1))
			throw badFolder(
				folder,
				`${shown} has no column name in common with the files before it. Give each file the same header`,
			);

		// A schema that counts its features would take any columns, in the first file's order.
		features ??= found.features.map(caseless);
		const other = found.features.find((name, place) => features![place] !== caseless(name));
		if (other !== undefined) {
			const where = features.includes(caseless(other)) ? "have in a different position. Order" : "lack. Name";
			throw badFolder(
				folder,
				`${shown} has the feature "${other}", which the files before it ${where} the columns the same way in every file`,
			);
		}

		const { format } = file;
		header ??= format?.columns;
		const hasHeader = format !== undefined && isDeepStrictEqual(format.columns, header);
		files.push(hasHeader ? { ...file, format: { ...format, columns: [] } } : file);
		columns.add(found.columns);
		const kept = shownFile(folder, file.path, files.length - 1);
		doubts.push(...found.warnings.map((warning) => `${kept}: ${warning}`));
	};
	const take = (found: readonly (Examined | undefined)[]) => found.forEach(add);
	await (examine?.(unread, paths, take) ??
		examinedFiles(unread, { files: paths, first: 0 }, description, options).then(take));

	if (files.length === 0)
		throw new AlthingError(
			"data.empty",
			`Data folder ${folder} has no ${except ? "new " : ""}file with records. Check the path.`,
			{ path: folder },
		);
	const location = {
		kind: "folder",
		path: folder,
		files,
		...(header && { header }),
		...columns.field,
	} as const;
	if (encodeCanonical(location as Encodable).length > MAX_MANIFEST_BYTES)
		throw badFolder(folder, "the list of its files is too long to store. Merge them, or shorten their paths");

	const further = doubts.length - MAX_FILE_WARNINGS;
	const warnings = doubts.slice(0, MAX_FILE_WARNINGS);
	if (further > 0) warnings.push(`Additional warnings about individual files: ${further}.`);
	if (empty.length > 0) warnings.push(`Files that have no records are left out: ${shortList(empty)}.`);
	const skipped = layout.skippedWarning();
	if (skipped !== undefined) warnings.push(skipped);
	return { location: { ...location, ...(mapping && { mapping }) }, columns: columns.all, warnings };
}

/**
 * Recognizes, counts and hashes each file.
 * @returns undefined for an empty file
 * @throws AlthingError as {@link manifestOf}
 */
export async function examinedFiles(
	unread: UnreadFile,
	{ files, first }: FileRun,
	description: DatasetSchema | undefined,
	options: Options,
): Promise<(Examined | undefined)[]> {
	const found: (Examined | undefined)[] = [];
	await using shared = closing(new SharedEngine(files, options.limits));
	for (const batch of batchesOf(files)) {
		const footers = await footersAhead(batch, shared);
		for (const [i, listed] of batch.entries()) {
			if (options.signal?.aborted) throw passEnded(unread.path);
			const examine = (path: string, version: string | undefined) => {
				const footer = footers[i]?.version === version ? footers[i] : undefined;
				return examinedFile(unread, listed, path, description, { ...options, shared, footer });
			};
			try {
				found.push(await withLocalFile(listed, options, examine));
			} catch (error) {
				// A Parquet file without bytes was cut short.
				if (!hasCode(error, "data.empty") || /\.parquet$/i.test(listed.path))
					throw withoutValues(asDocument(error, listed.path), unread.path, listed.path, first + found.length);
				found.push(undefined);
			}
		}
	}
	return found;
}

function asDocument(error: unknown, path: string): unknown {
	if (!(error instanceof AlthingError) || !DOCUMENT.test(basename(path))) return error;
	return new AlthingError(
		error.code,
		`${error.message} If the file holds no records, move it out of the folder.`,
		error.facts,
	);
}

/** Reads the footers of a batch, each with its file's version beforehand. Returns none unless all are sound Parquet. */
async function footersAhead(batch: readonly ListedFile[], shared: SharedEngine) {
	const found = batch.length > 1 ? await fileKind(batch[0]!.path).catch(() => undefined) : undefined;
	if (found?.kind !== "parquet") return [];

	const versions = await Promise.all(batch.map(({ path }) => versionOf({ kind: "file", path })));
	const footers = await shared.tryWith(batch, (engine, paths) => footersOf(engine, paths, "A file"));
	return footers?.map((footer, i) => ({ ...footer, version: versions[i] })) ?? [];
}

async function examinedFile(
	unread: UnreadFile,
	listed: ListedFile,
	path: string,
	description: DatasetSchema | undefined,
	options: Options,
): Promise<Examined> {
	const folder = unread.path;
	const unsupported = () =>
		badFolder(
			folder,
			`${path} is neither Parquet, JSON nor a table with a header. Convert it, or move it out`,
		);
	const { mapping, ...file } = await recognized({ ...unread, path }, description).catch((error: unknown) =>
		Promise.reject(hasCode(error, "data.no_header") ? unsupported() : error),
	);
	const { kind, format } = file;
	if (kind === "idx" || format?.header === "none") throw unsupported();
	const partition = partitionOf(folder, listed.path);
	if (new Set(partition.map(({ name }) => caseless(name))).size < partition.length)
		throw badFolder(folder, `${path} has a partition column twice. Rename one`);

	const { name, columns, records, warnings } = await inspected(file, { ...options, partition });
	const described =
		description && records > 0
			? describedColumns(fileSchema(description, mapping), columns, name)
			: undefined;
	const digest = await digestOf(file, options.signal);
	if (options.signal?.aborted) throw passEnded(folder);
	if (digest === undefined) throw changed(name);

	const losesRows = partition.length > 0 && format !== undefined && format.blankRows !== "none";
	return {
		file: { ...file, ...listed, records, digest },
		columns,
		features: described?.features.map((one) => one.name) ?? [],
		warnings: [...warnings, ...(losesRows ? [BLANK_ROWS] : [])],
	};
}
