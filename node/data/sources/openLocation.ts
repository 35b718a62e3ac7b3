/** Opens a dataset's location with the reader for its kind: a local file or folder, a Postgres table or a remote object. */

import { hasCode } from "#crypto/error.ts";
import type { RecordSource } from "#src/data/columns.ts";
import { cohortSource, type RegisteredSplit } from "#src/data/derivation/cohortSource.ts";
import type { StatedFormats } from "#src/data/features/columnFormat.ts";
import type { EmbeddedColumn } from "#src/data/features/embeddedColumns.ts";
import type { EvidenceGatherer } from "#src/data/formats/decideFormats.ts";
import { formatsIn, overriding } from "#src/data/formats/statedFormats.ts";
import { fileSchema, renamer } from "#src/data/mapping/fileSchema.ts";
import { mappedSource } from "#src/data/mapping/mappedSource.ts";
import { type DatasetSchema, isEffective } from "#src/data/schema.ts";
import { closing } from "#src/resources.ts";
import { type Durations, durationsOf } from "./durationReadings.ts";
import type { DurationReading, DurationRequest } from "./durationUnits.ts";
import type { EarlierReading } from "./earlierReading.ts";
import type { SchemaOfFile } from "./embeddedSource.ts";
import { CommonColumns, type ExpectedColumn } from "./engine/alignment.ts";
import type { SharedEngine } from "./engine/lockedEngine.ts";
import { isFolder } from "./folders/listing.ts";
import type { Examiner } from "./folders/manifest.ts";
import { requireLabels } from "./idxSource.ts";
import {
	type FileLocation,
	type FolderLocation,
	recognized,
	requireUnchanged,
	type StreamedLocation,
	type StreamSettings,
	type UnreadFile,
} from "./location.ts";
import { type EarlyPass, withFormats } from "./sourceFormats.ts";
import type { TableSourceOptions } from "./tableSource.ts";

interface Opening extends TableSourceOptions {
	readonly split?: RegisteredSplit;
	readonly embedded?: readonly EmbeddedColumn[];
	readonly signal?: AbortSignal | undefined;
	/** An engine that outlives the source, for a file that is opened several times. */
	readonly shared?: SharedEngine | undefined;
}

/**
 * Opens a location. Readers are imported lazily, so that threads which read no records do not load them.
 * @param description with a derivation, the source yields only the cohort, with the effective columns
 * @param options.split needed for a pass over a cohort's training or test set
 * @param options.embedded the text and image columns whose embeddings will be read
 * @param options.signal ends downloads from S3
 * @throws AlthingError `data.*`, including `data.changed` if a file differs from the registered one
 */
export async function openLocation(
	location: StreamedLocation | UnreadFile,
	description: DatasetSchema,
	settings: StreamSettings,
	{ split, embedded = [], ...options }: Opening = { raw: false },
): Promise<RecordSource> {
	if (isEffective(description)) {
		// A cohort depends on the other columns, even if only its keys are wanted.
		const whole = { ...options, embedded, keysOnly: false };
		return cohortSource(
			await openLocation(location, description.derivation.from, settings, whole),
			description,
			split,
		);
	}
	const found =
		location.kind === "file" ? (await examined(location, description, settings)).location : location;
	// Each delivery of a folder has its own mapping.
	const mapping = found.kind === "folder" ? undefined : found.mapping;
	if (embedded.length === 0)
		return mappedSource(description, mapping, (schema) => openReader(found, schema, settings, options));

	const { embeddedSource } = await import("./embeddedSource.ts");
	const files = { wanted: embedded, folder: settings.embeddingsFolder ?? "" };
	return embeddedSource(found, description, files, (schemaOf) =>
		mappedSource(schemaOf(), mapping, (schema) => openReader(found, schema, settings, options, schemaOf)),
	);
}

/** Reads a source, and then closes it. */
export async function closingAfter<T>(
	opening: Promise<RecordSource>,
	read: (source: RecordSource) => Promise<T>,
): Promise<T> {
	await using source = closing(await opening);
	return await read(source);
}

async function openReader(
	location: StreamedLocation,
	description: DatasetSchema,
	settings: StreamSettings,
	options: TableSourceOptions,
	schemaOf?: SchemaOfFile,
): Promise<RecordSource> {
	const limits = limitsOf(settings);
	const { copiesFolder, remote, authorities } = settings;
	const reading = { ...options, formats: location.formats, limits, copiesFolder, remote };
	switch (location.kind) {
		case "postgres":
			return (await import("./postgres/postgresSource.ts")).openPostgres(
				location,
				description,
				authorities,
				options.written,
			);
		case "remote":
			return (await import("./remoteSource.ts")).openRemote(location, description, reading);
		case "folder":
			await requireUnchanged(location);
			return (await import("./folders/folderSource.ts")).openFolder(location, description, reading, schemaOf);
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

interface Examining extends Pick<Opening, "signal" | "shared"> {
	readonly stated?: StatedFormats | undefined;
	/** The paths of a folder's files to leave out. */
	readonly except?: readonly string[] | undefined;
	/** How the dataset's earlier files are read. */
	readonly earlier?: EarlierReading | undefined;
	/** Set if the file is that of a registered dataset with this schema. */
	readonly isRegistered?: boolean | undefined;
	/** Set for a prediction: how the model's dataset reads durations, as far as that is known. */
	readonly trainedOn?: readonly DurationReading[] | undefined;
	readonly passes?: ExaminingPasses | undefined;
	readonly earlyPass?: EarlyPass | undefined;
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
	{ stated = statedOf(unread), ...how }: Examining = {},
): ReturnType<typeof withFormats> {
	const { signal, shared, passes, earlier, earlyPass, isRegistered } = how;
	const listed: Parts =
		unread.kind === "file"
			? await partsOf({ ...unread, stated, inherited: earlier?.text }, description, settings, how)
			: { location: unread };
	const { location: found, warnings: ofFiles = [] } = listed;
	if (found.kind === "idx") {
		if (unread.kind === "file") await requireLabels(found.path);
		return { location: found, warnings: [] };
	}

	const precedent = await precedentOf(description, settings, how);
	const local = fileSchema(description, found.mapping);
	const opening = { stated: overriding(formatsIn(local), stated), signal };
	const source = await openLocation(found, description, settings, { ...opening, raw: false, shared });
	const gather = found.kind === "folder" ? passes?.gather(found) : undefined;
	const { location, warnings } = await withFormats(found, source, local, {
		...{ ...opening, gather, earlyPass, isRegistered, earlier },
		...precedent,
	}).finally(() => source.close());
	return { location, warnings: [...ofFiles, ...warnings] };
}

/** Returns the durations of a registered location. @throws AlthingError as {@link openLocation} */
export function durationsAt(
	location: StreamedLocation,
	description: DatasetSchema,
	settings: StreamSettings,
): Promise<Durations> {
	return closingAfter(openLocation(firstFileOf(location), description, settings), async (source) =>
		durationsOf(location, description, source),
	);
}

function firstFileOf(location: StreamedLocation): StreamedLocation {
	return location.kind === "folder" ? { ...location, files: location.files.slice(0, 1) } : location;
}

/** Finds out how the durations were read that new ones will be used with. Earlier releases converted none. */
async function precedentOf(
	description: DatasetSchema,
	settings: StreamSettings,
	{ earlier, trainedOn, isRegistered }: Examining,
): Promise<Pick<DurationRequest, "kept" | "doubt">> {
	const doubtAbout = (what: string, remedy: string) =>
		`If an earlier release registered ${what} with durations, it read them as the raw numbers stored in the files: ${remedy}.`;
	if (trainedOn !== undefined || isRegistered)
		return { kept: trainedOn, doubt: doubtAbout("the model's dataset", "train the model again") };
	if (earlier?.typed === undefined) return {};
	if (earlier.location === undefined) {
		const hasUnits = earlier.formats.some(({ durationUnit }) => durationUnit !== undefined);
		return hasUnits ? {} : { doubt: doubtAbout("this dataset", "train its models again") };
	}

	return durationsAt(earlier.typed, description, settings).then(
		({ readings }) => ({ kept: readings }),
		(error: unknown) => {
			if (!hasCode(error, "data.changed")) throw error;
			return {
				doubt: doubtAbout("the earlier files", "register the dataset again, and train its models again"),
			};
		},
	);
}

interface Parts {
	readonly location: StreamedLocation;
	readonly warnings?: readonly string[];
}

/** Recognizes a file, or each file of a folder, and matches their columns. */
async function partsOf(
	unread: UnreadFile,
	description: DatasetSchema,
	settings: StreamSettings,
	{ signal, except, earlier, passes }: Examining,
): Promise<Parts> {
	const options = examiningOptions(settings, signal);
	const expected =
		earlier?.location && (await expectedColumns(earlier.location, unread, description, settings));
	if (await isFolder(unread.path)) {
		const { manifestOf } = await import("./folders/manifest.ts");
		const how = { except, expected, examine: passes?.examine };
		return manifestOf(unread, description, options, how);
	}

	const location = await recognized(unread, description);
	if (expected === undefined || location.kind === "idx") return { location };
	const columns = new CommonColumns(expected);
	columns.add((await (await import("./fileSource.ts")).inspected(location, options)).columns);
	return { location: { ...location, ...columns.field } };
}

/** Returns a dataset's columns under the names that new files have for them, or undefined if its files are gone. */
async function expectedColumns(
	location: FileLocation | FolderLocation,
	{ mapping }: UnreadFile,
	description: DatasetSchema,
	settings: StreamSettings,
): Promise<ExpectedColumn[] | undefined> {
	const source = await openLocation(firstFileOf(location), description, settings).catch((error: unknown) => {
		if (!hasCode(error, "data.changed")) throw error;
	});
	await source?.close();

	const renamed = renamer(description, location.mapping, mapping);
	return source?.texts?.columns.flatMap(({ name: before, isRowNames, hashedAs = before }) => {
		const name = renamed(before);
		if (hashedAs === null) return [];
		return { name, ...(isRowNames && { isRowNames }), ...(hashedAs !== name && { hashedAs }) };
	});
}

export function examiningOptions(settings: StreamSettings, signal: AbortSignal | undefined) {
	return { ...settings, limits: limitsOf(settings), signal };
}

export function limitsOf({ engineThreads, engineMemoryMiB, isUnconfigured }: StreamSettings) {
	return { threads: engineThreads, memoryMiB: engineMemoryMiB, isUnconfigured };
}

function statedOf(unread: StreamedLocation | UnreadFile): StatedFormats {
	if (unread.kind !== "file") return {};
	const { decimal, stated } = unread;
	return { ...(decimal && { decimal: decimal === "," ? "comma" : "point" }), ...stated };
}
