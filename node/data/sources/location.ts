/** The stored location of a dataset, and the check that a file has not changed since registration. */

import { dirname } from "node:path";
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { decidedFormatsSchema, type StatedFormats } from "#src/data/features/columnFormat.ts";
import { fileSchema, leavesOrderOpen } from "#src/data/mapping/fileSchema.ts";
import { type Mapping, mappingShape } from "#src/data/mapping/keys.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { changed } from "#src/data/split/split.ts";
import { stat } from "../files/fileCalls.ts";
import { type FileKind, fileKind } from "../files/fileKind.ts";
import { countJsonRecords } from "../files/jsonScan.ts";
import type { StatisticsTable } from "../files/statistics/statisticsTable.ts";
import { type TextExpectation, type TextFormat, textFormat, textFormatSchema } from "../files/textFormat.ts";
import { storedEmbeddingsSchema } from "./embeddingFile.ts";
import { commonColumnSchema } from "./engine/alignment.ts";
import { checkFile, digestOf, FileDigests } from "./fileDigest.ts";
import type { RemoteSettings } from "./remoteSettings.ts";
import { isOnS3 } from "./s3/endpoint.ts";

/** How the cells of any source are read. */
const ofCells = {
	/** Absent if the dataset was registered with one notation for all columns. */
	formats: decidedFormatsSchema.optional(),
	/** Part of the location, so that no pass can read the source without it. `formats` names the source's own columns. */
	mapping: mappingShape.optional(),
	/** Present if the schema has text or image columns. */
	embeddings: z.array(storedEmbeddingsSchema).optional(),
};

/** What all files of a folder or a delivery have in common. */
const ofFiles = {
	/** The indices of CSV columns that are read as text, because some cells are not plain numbers. */
	texts: z.array(z.int()).optional(),
	/** The columns that every file is presented with. Absent if each has exactly those of the dataset. */
	columns: z.array(commonColumnSchema).optional(),
	...ofCells,
};

const oneFileSchema = z.strictObject({
	kind: z.enum(["csv", "json", "parquet", "idx"]),
	path: z.string(),
	/** The file's size and modification time at registration. Without a digest, they identify it. */
	sizeBytes: z.number(),
	modifiedMs: z.number(),
	/** See {@link digestOf}. Absent if an earlier release registered the file. */
	digest: z.string().optional(),
	/** The file's {@link versionOf} when it had this digest. */
	version: z.string().optional(),
	/** The record count of a JSON file. Absent if an earlier release registered it. */
	records: z.int().optional(),
	/** The dialect of a CSV file, or of one that is converted to CSV. Absent if release 0.1 registered it. */
	format: textFormatSchema.optional(),
});

export const fileLocationSchema = oneFileSchema.extend(ofFiles);
export type FileLocation = z.infer<typeof fileLocationSchema>;

/** The column names of a folder's first text file. Every file that has the same has an empty `format.columns`. */
const header = textFormatSchema.shape.columns.optional();

const folderFileSchema = oneFileSchema.required({ records: true }).extend({
	/** The file's terms in the dataset's digests of these names. They add up modulo 2^52, however the records are filed. */
	content: z.int().optional(),
	fingerprint: z.int().optional(),
	/** Present for an object on S3, whose path is s3://BUCKET/KEY and whose version is its ETag. */
	credentialsFile: z.string().optional(),
	/** In a dataset that has grown, the values of the file's own delivery. They replace the folder's. */
	delivery: z
		.strictObject({ path: z.string(), ...ofFiles, header, numbering: z.int().nullable() })
		.optional(),
});
export type FolderFile = z.infer<typeof folderFileSchema>;

export const folderLocationSchema = z.strictObject({
	kind: z.literal("folder"),
	path: z.string(),
	/** The manifest: the files that had records at registration, in reading order. */
	files: z.array(folderFileSchema).min(1),
	header,
	...ofFiles,
});
export type FolderLocation = z.infer<typeof folderLocationSchema>;

export const locationSchema = z.discriminatedUnion("kind", [
	fileLocationSchema,
	folderLocationSchema,
	z.strictObject({
		kind: z.literal("postgres"),
		host: z.string(),
		port: z.int(),
		database: z.string(),
		schema: z.string(),
		table: z.string(),
		credentialsFile: z.string(),
		...ofCells,
	}),
	z.strictObject({
		kind: z.literal("remote"),
		url: z.string(),
		credentialsFile: z.string().optional(),
		...ofCells,
	}),
]);
export type StreamedLocation = z.infer<typeof locationSchema>;

/** Returns the dialect of each text file at a location. */
export function textFormatsOf(location: StreamedLocation): TextFormat[] {
	const files = location.kind === "folder" ? location.files : location.kind === "csv" ? [location] : [];
	return files.flatMap(({ format }) => format ?? []);
}

/** Names the kind of file and its separator. Files of different programs may mean different numbers by 2.117. */
export function dialectOf(location: StreamedLocation | FolderFile): string {
	const { kind, format } = {
		format: undefined,
		...(location.kind === "folder" ? location.files[0]! : location),
	};
	return JSON.stringify([kind, format?.sheet === undefined, format?.separator, format?.blankSeparated]);
}

/** Returns a location with the versions that a later one has for the same files. Nothing else is taken from that. */
export function withVersions<Location extends StreamedLocation | UnreadFile>(
	location: Location,
	later: Location,
): Location {
	if (location.kind !== "folder" || later.kind !== "folder") return location;
	const files = location.files.map((file, index) => {
		const { path, digest, version } = later.files[index] ?? file;
		return path === file.path && digest === file.digest ? { ...file, version } : file;
	});
	return { ...location, files };
}

/** Whether all records are in local files, which can be checked without a pass. */
export function isOnDisk(location: StreamedLocation | undefined): boolean {
	if (location?.kind === "folder") return !location.files.some(({ path }) => isOnS3(path));
	return location !== undefined && "path" in location;
}

/** A file or folder whose format has not been detected yet. */
export interface UnreadFile {
	readonly kind: "file";
	readonly path: string;
	/** Present for a folder on S3. */
	readonly credentialsFile?: string | undefined;
	/** The decimal mark declared by the operator. */
	readonly decimal?: "." | "," | undefined;
	readonly stated?: StatedFormats | undefined;
	readonly mapping?: Mapping | undefined;
	/** The worksheet to read. Required if several may hold the table. */
	readonly sheet?: string | undefined;
	/** Chooses between the labels and the codes of an SPSS, Stata or SAS file that is opened without its schema. */
	readonly labelsFor?: { readonly schema: DatasetSchema; readonly mapping?: Mapping | undefined } | undefined;
	/** The stored conversion of such a file. Its choice of labels and codes is kept. */
	readonly convertedAs?: StatisticsTable | undefined;
	/** Identifies the header of a file without a schema. */
	readonly given?: TextExpectation["given"];
	/** The format of the dataset's earlier text files. */
	readonly inherited?: TextExpectation["inherited"];
}

/** Resource limits for reading, from the node's configuration. */
export interface StreamSettings {
	/** The memory limit for one job's batches. */
	readonly batchMemoryMiB: number;
	/** The limits of one DuckDB instance. */
	readonly engineMemoryMiB: number;
	readonly engineThreads: number;
	/** Set if these are not from node.yaml. The engine may then use half of the machine's memory. */
	readonly isUnconfigured?: boolean | undefined;
	/** The number of files of a folder that are read at once. Defaults to the number of cores. */
	readonly parallelFiles?: number | undefined;
	/** The certificates of `outbound.certificateAuthorities`, as PEM. Postgres needs them without `remote`. */
	readonly authorities?: readonly string[];
	/** Absent if remote sources are not allowed. */
	readonly remote?: RemoteSettings | undefined;
	/** The directory for temporary copies. Defaults to the system's temporary directory. */
	readonly copiesFolder?: string | undefined;
	/** The node's encoders, and the embeddings of its datasets. */
	readonly encodersFolder?: string | undefined;
	readonly embeddingsFolder?: string | undefined;
}

/**
 * Detects a file's format. This reads the whole file, unless it is Parquet or IDX.
 * @throws AlthingError `data.*`: see fileKind, findSheet, surveyTable, textFormat and countJsonRecords
 */
export async function recognized(
	unread: Omit<UnreadFile, "kind"> & Pick<TextExpectation, "checkHeader">,
	shared?: DatasetSchema,
): Promise<FileLocation> {
	const { path, decimal, sheet: name, mapping, given, stated, inherited, checkHeader } = unread;
	const { kind, gzip, statistics } = await fileKind(path, stated?.encoding);
	if (name !== undefined && kind !== "zip")
		throw new AlthingError("data.choose_sheet", `Data file ${path} is not an Excel workbook. Omit --sheet.`, {
			path,
		});
	const isConfirmed = kind === "statistics" && given?.line === 1;
	if (given?.line !== undefined && kind !== "text" && kind !== "zip" && !isConfirmed)
		throw new AlthingError("data.no_header", `Data file ${path} has no header line. Omit --header-line.`, {
			path,
		});
	if (mapping !== undefined && kind === "idx")
		throw new AlthingError(
			"data.bad_mapping",
			`Data file ${path} holds images, which have no columns to map. Omit the mapping.`,
			{ path },
		);
	const description = shared && fileSchema(shared, mapping);
	const file = { path, ...(await stampOf(path)), ...(mapping && { mapping }) };
	if (kind === "json") return { kind, ...file, records: await countJsonRecords({ path, gzip }) };
	if (kind === "parquet" || kind === "idx") return { kind, ...file };
	const sheet =
		kind === "zip"
			? await (await import("../files/workbook/sheetText.ts")).findSheet(path, name, description)
			: statistics && (await planConversion(unread, statistics, shared));
	const format = await textFormat(
		{ path, gzip, sheet },
		statistics
			? { description, given: { line: 1 } }
			: {
					description,
					given,
					decimal,
					encoding: stated?.encoding,
					layout: stated?.layout,
					inherited,
					checkHeader,
				},
	);
	if (format.header === "none" && shared && mapping && leavesOrderOpen(shared, mapping))
		throw new AlthingError(
			"data.no_header",
			`Data file ${path} has no header, and the mapping gives the positions of only some of its columns. Add a header line, or map every column to its position: V1, V2 and so on.`,
			{ path },
		);
	return { kind: "csv", ...file, format };
}

/** Decides how an SPSS, Stata or SAS file becomes text. */
async function planConversion(
	{ path, stated, mapping: own, labelsFor, convertedAs }: Omit<UnreadFile, "kind">,
	statistics: NonNullable<FileKind["statistics"]>,
	shared: DatasetSchema | undefined,
): Promise<StatisticsTable> {
	const { surveyTable } = await import("../files/statistics/statisticsText.ts");
	const { schema, mapping } =
		shared === undefined && labelsFor ? labelsFor : { schema: shared, mapping: own };
	const found = await surveyTable(path, statistics, {
		schema: schema && fileSchema(schema, mapping),
		mapping,
		stated,
	});
	if (convertedAs === undefined) return found;
	return { ...found, labelled: convertedAs.labelled, respelled: convertedAs.respelled };
}

/** Of this thread. A job's thread keeps its first location, so it meets files that are replaced while it runs. */
const digests = new FileDigests(digestOf);

/**
 * Checks local files before a pass. Objects on S3 are checked as they are downloaded, and other sources by their
 * record count during the pass.
 * @throws AlthingError `data.changed`
 */
export async function requireUnchanged(location: StreamedLocation): Promise<void> {
	if (location.kind === "postgres" || location.kind === "remote") return;
	const isFolder = location.kind === "folder";
	for (const file of isFolder ? location.files : [location])
		if (!isOnS3(file.path) && (await checkFile(file, digests)).fault !== undefined)
			throw changed(`Data ${isFolder ? "folder" : "file"} ${location.path}`);
}

/** Returns a file's size and modification time. */
export async function stampOf(
	path: string,
): Promise<{ readonly sizeBytes: number; readonly modifiedMs: number }> {
	const { size, mtimeMs } = await stat(path);
	return { sizeBytes: size, modifiedMs: mtimeMs };
}

/** Returns the folder to which a table's names of images are relative, or undefined if the table is not on disk. */
export function imageFolderOf(location: StreamedLocation): string | undefined {
	if (!isOnDisk(location) || !("path" in location)) return undefined;
	return location.kind === "folder" ? location.path : dirname(location.path);
}
