/** The stored location of a dataset, and the check that a file has not changed since registration. */
import { stat } from "node:fs/promises";
import { z } from "zod";
import { AlthingError } from "../../../crypto/error.ts";
import { decidedFormatsSchema, type StatedFormats } from "../../../src/data/features/columnFormat.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import { changed } from "../../../src/data/split/split.ts";
import { fileKind } from "../files/fileKind.ts";
import { countJsonRecords } from "../files/jsonScan.ts";
import { textFormat, textFormatSchema } from "../files/textFormat.ts";
import type { RemoteSettings } from "./remoteSource.ts";

/** Absent where the dataset was registered with one notation for all its columns. */
const formats = decidedFormatsSchema.optional();

const fileLocationSchema = z.strictObject({
	kind: z.enum(["csv", "json", "parquet", "idx"]),
	path: z.string(),
	/** Of the file when it was registered: another size or time means other records. */
	sizeBytes: z.number(),
	modifiedMs: z.number(),
	/** Of a JSON file: absent where an earlier release registered it. */
	records: z.int().optional(),
	/** Of a CSV file, which a workbook is read as too: absent where release 0.1 registered it. */
	format: textFormatSchema.optional(),
	/** Of a CSV file: places of columns that are read as texts, since some of their cells are no plain numbers. */
	texts: z.array(z.int()).optional(),
	formats,
});
export type FileLocation = z.infer<typeof fileLocationSchema>;

export const locationSchema = z.discriminatedUnion("kind", [
	fileLocationSchema,
	z.strictObject({
		kind: z.literal("postgres"),
		host: z.string(),
		port: z.int(),
		database: z.string(),
		schema: z.string(),
		table: z.string(),
		credentialsFile: z.string(),
		formats,
	}),
	z.strictObject({
		kind: z.literal("remote"),
		url: z.string(),
		credentialsFile: z.string().optional(),
		formats,
	}),
]);
export type StreamedLocation = z.infer<typeof locationSchema>;

/** A file that nobody has looked into yet. */
export interface UnreadFile {
	readonly kind: "file";
	readonly path: string;
	/** As the operator says it, where the file does not tell. */
	readonly decimal?: "." | "," | undefined;
	readonly stated?: StatedFormats | undefined;
	/** Of a workbook; required if several sheets may hold the table. */
	readonly sheet?: string | undefined;
}

/** What reading may take of this machine, from the node's configuration. */
export interface StreamSettings {
	/** For the batches of one job. */
	readonly batchMemoryMiB: number;
	/** For one reading engine. */
	readonly engineMemoryMiB: number;
	readonly engineThreads: number;
	/** Left out where nothing remote may be read. */
	readonly remote?: RemoteSettings | undefined;
	/** Where copies of texts in other encodings stand while they are read; the system's temporary folder by default. */
	readonly copiesFolder?: string | undefined;
}

/**
 * Looks into a file, all of it unless it is Parquet or IDX.
 * @throws AlthingError `data.*`: see fileKind, findSheet, textFormat and countJsonRecords
 */
export async function recognized(
	{ path, decimal, sheet: name }: Omit<UnreadFile, "kind">,
	description?: DatasetSchema,
): Promise<FileLocation> {
	const { kind, gzip } = await fileKind(path);
	if (name !== undefined && kind !== "zip")
		throw new AlthingError("data.choose_sheet", `Data file ${path} is not an Excel workbook. Omit --sheet.`, {
			path,
		});
	const file = { path, ...(await stampOf(path)) };
	if (kind === "json") return { kind, ...file, records: await countJsonRecords({ path, gzip }) };
	if (kind === "parquet" || kind === "idx") return { kind, ...file };
	const sheet =
		kind === "zip"
			? await (await import("../files/workbook/sheetText.ts")).findSheet(path, name, description)
			: undefined;
	return { kind: "csv", ...file, format: await textFormat({ path, gzip, sheet }, { description, decimal }) };
}

/** Of a file on this machine; elsewhere the number of records tells. @throws AlthingError `data.changed` */
export async function requireUnchanged(location: StreamedLocation): Promise<void> {
	if (location.kind === "postgres" || location.kind === "remote") return;
	const found = await stampOf(location.path).catch(() => undefined);
	if (found?.sizeBytes !== location.sizeBytes || found.modifiedMs !== location.modifiedMs)
		throw changed(`Data file ${location.path}`);
}

/** Size and time of a file. */
export async function stampOf(
	path: string,
): Promise<{ readonly sizeBytes: number; readonly modifiedMs: number }> {
	const { size, mtimeMs } = await stat(path);
	return { sizeBytes: size, modifiedMs: mtimeMs };
}
