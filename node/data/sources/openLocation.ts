/** Opens a dataset's location with the reader for its kind: a local file or folder, a Postgres table or a remote object. */

import type { RecordSource } from "../../../src/data/columns.ts";
import { cohortSource, type RegisteredSplit } from "../../../src/data/derivation/cohortSource.ts";
import type { StatedFormats } from "../../../src/data/features/columnFormat.ts";
import type { EvidenceGatherer } from "../../../src/data/formats/decideFormats.ts";
import { fileSchema } from "../../../src/data/mapping/fileSchema.ts";
import { mappedSource } from "../../../src/data/mapping/mappedSource.ts";
import { type DatasetSchema, isEffective } from "../../../src/data/schema.ts";
import { isFolder } from "./folders/listing.ts";
import type { Examiner } from "./folders/manifest.ts";
import {
	type FolderLocation,
	recognized,
	requireUnchanged,
	type StreamedLocation,
	type StreamSettings,
	type UnreadFile,
} from "./location.ts";
import { withFormats } from "./sourceFormats.ts";
import type { TableSourceOptions } from "./tableSource.ts";

/**
 * Opens a location. Readers are imported lazily, so that threads which read no records do not load them.
 * @param description with a derivation, the source yields only the cohort, with the effective columns
 * @param options.split needed for a pass over a cohort's training or test set
 * @param options.signal ends downloads from S3
 * @throws AlthingError `data.*`, including `data.changed` if a file differs from the registered one
 */
export async function openLocation(
	location: StreamedLocation | UnreadFile,
	description: DatasetSchema,
	settings: StreamSettings,
	{
		split,
		...options
	}: TableSourceOptions & { readonly split?: RegisteredSplit; readonly signal?: AbortSignal | undefined } = {
		raw: false,
	},
): Promise<RecordSource> {
	if (isEffective(description)) {
		// A cohort depends on the other columns, even if only its keys are wanted.
		const whole = { ...options, keysOnly: false };
		return cohortSource(
			await openLocation(location, description.derivation.from, settings, whole),
			description,
			split,
		);
	}
	const found =
		location.kind === "file" ? (await examined(location, description, settings)).location : location;
	const open = (schema: DatasetSchema) => openReader(found, schema, settings, options);
	return found.mapping === undefined ? open(description) : mappedSource(description, found.mapping, open);
}

/** @param description in the source's own names, units and codes */
async function openReader(
	location: StreamedLocation,
	description: DatasetSchema,
	settings: StreamSettings,
	options: TableSourceOptions,
): Promise<RecordSource> {
	const limits = limitsOf(settings);
	const { copiesFolder, remote } = settings;
	const reading = { ...options, formats: location.formats, limits, copiesFolder, remote };
	switch (location.kind) {
		case "postgres":
			return (await import("./postgres/postgresSource.ts")).openPostgres(location, description);
		case "remote":
			return (await import("./remoteSource.ts")).openRemote(location, description, reading);
		case "folder":
			await requireUnchanged(location);
			return (await import("./folders/folderSource.ts")).openFolder(location, description, reading);
		default:
			await requireUnchanged(location);
			return (await import("./fileSource.ts")).openFile(location, description, reading);
	}
}

/** Reads a folder on other threads or machines. */
export interface ExaminingPasses {
	readonly examine: Examiner;
	readonly gather: (folder: FolderLocation) => EvidenceGatherer;
}

interface Examining {
	readonly stated?: StatedFormats | undefined;
	readonly signal?: AbortSignal | undefined;
	/** The paths of a folder's files to leave out. */
	readonly except?: readonly string[] | undefined;
	readonly passes?: ExaminingPasses | undefined;
}

/**
 * Determines how to read an unregistered source: its file type and the format of each column in the schema.
 * @param stated formats that override those of the schema and the mapping, by the source's own column names
 * @throws AlthingError `data.*`: see {@link recognized} and decideFormats
 */
export async function examined(
	unread: StreamedLocation | UnreadFile,
	description: DatasetSchema,
	settings: StreamSettings,
	{ stated = statedOf(unread), signal, except, passes }: Examining = {},
): ReturnType<typeof withFormats> {
	if (unread.kind === "file" && (await isFolder(unread.path))) {
		const { manifestOf } = await import("./folders/manifest.ts");
		const listed = await manifestOf(unread, description, examiningOptions(settings, signal), {
			except,
			examine: passes?.examine,
		});
		const { location, warnings } = await examined(listed.location, description, settings, {
			stated,
			signal,
			passes,
		});
		return { location, warnings: [...listed.warnings, ...warnings] };
	}
	const found = unread.kind === "file" ? await recognized(unread, description) : unread;
	if (found.kind === "idx") return { location: found, warnings: [] };
	const source = await openLocation(found, description, settings, { raw: false, signal });
	const local = fileSchema(description, found.mapping);
	const gather = found.kind === "folder" ? passes?.gather(found) : undefined;
	return withFormats(found, source, local, stated, signal, gather).finally(() => source.close());
}

export function examiningOptions(settings: StreamSettings, signal: AbortSignal | undefined) {
	return { ...settings, limits: limitsOf(settings), signal };
}

function limitsOf({ engineThreads, engineMemoryMiB }: StreamSettings) {
	return { threads: engineThreads, memoryMiB: engineMemoryMiB };
}

function statedOf(unread: StreamedLocation | UnreadFile): StatedFormats {
	if (unread.kind !== "file") return {};
	const { decimal, stated } = unread;
	return { ...(decimal && { decimal: decimal === "," ? "comma" : "point" }), ...stated };
}
