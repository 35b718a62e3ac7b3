/**
 * The first pass over a new dataset. It counts and sketches the records, assigns the train/test split, and
 * decides between memory and streaming.
 */

import { equalBytes } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { privacyUnitOf } from "../../src/data/schema.ts";
import type { SplitKind } from "../../src/data/split/split.ts";
import { type DataSummary, withWarnings } from "../../src/data/survey/recordSurvey.ts";
import { countedByNode } from "../trainers/appRecords.ts";
import type { HeldSurvey } from "../trainers/attachedJobs.ts";
import { type HeldSplit, type HeldUnit, heldSplitName, heldSplitOf } from "../trainers/heldRecords.ts";
import { createUnitError, findRepeatedId } from "./describing/personChoice.ts";
import { personSketchOfDigests } from "./overlap/personSketch.ts";
import { type Sketch, sketchOfDigests } from "./overlap/sketch.ts";
import { locationOf, type RegisteredDataset } from "./registered.ts";
import { type EarlierReading, readingAt } from "./sources/earlierReading.ts";
import { type StreamSettings, textFormatsOf } from "./sources/location.ts";
import {
	type DatasetVersion,
	newSplit,
	nextSplit,
	revised,
	samePersonsAs,
	splitName,
	twinOf,
} from "./splitChoice.ts";
import { splitWarnings } from "./splitWarnings.ts";
import type { DataStreams } from "./streaming/streams.ts";
import type { StreamedSet, Surveyed } from "./streaming/streamTasks.ts";

export type UnreadDataset = Pick<
	RegisteredDataset,
	| "name"
	| "path"
	| "source"
	| "description"
	| "columnDescriptions"
	| "splitKey"
	| "addedAt"
	| "statedRecords"
	| "capacity"
	| "safeHarbor"
	| "isPerRow"
	| "stated"
>;

export interface StreamingConfig extends StreamSettings {
	readonly thresholdMiB: number;
}

/** A dataset that has been read and has no budget account yet. */
export interface ReadDataset {
	readonly dataset: RegisteredDataset;
	readonly sketch: Sketch;
	/** A dataset with a different name and exactly the same records. */
	readonly twin: RegisteredDataset | undefined;
}

interface ReadingContext {
	/** The latest registration under each name, removed or not, the newest first. */
	readonly registered: () => readonly RegisteredDataset[];
	/** The node's secret 32-byte key for sketches. */
	readonly sketchKey: Uint8Array;
}

interface TableReading extends ReadingContext {
	readonly streams: DataStreams;
	readonly settings: StreamingConfig;
	readonly location: StreamedSet["location"];
	/** Stream the dataset regardless of its size. */
	readonly stream: boolean;
	/** See `SurveyedSet`. */
	readonly seeksImages?: boolean;
	readonly signal?: AbortSignal | undefined;
	/** The grown datasets, once for each set of their records that may have been copied. */
	readonly copiable: () => readonly RegisteredDataset[];
	/** Finds the versions of datasets that share person ids with a sketch. */
	readonly withSamePersons: (sketch: Sketch) => Promise<readonly DatasetVersion[]>;
}

interface HeldReading extends ReadingContext {
	readonly jobs: {
		survey(
			trainer: string,
			split: HeldSplit,
			unit: HeldUnit,
		): Promise<HeldSurvey & { readonly digests?: Uint32Array }>;
	};
}

/**
 * Reads a file or table. An exact copy of another dataset, or a table of the same persons, inherits its split, so that
 * no record or person is on both sides.
 * @throws AlthingError `data.*`
 */
export async function readTable(
	unread: UnreadDataset,
	{
		registered,
		copiable,
		sketchKey,
		streams,
		settings,
		location,
		stream,
		seeksImages = false,
		signal,
		withSamePersons,
	}: TableReading,
): Promise<ReadDataset & { readonly summary: DataSummary }> {
	const { name, path, description, stated } = unread;
	const declared = { ...unread, isMapped: location.mapping !== undefined };
	const before = registered().find((other) => other.name === name);
	const reading = earlierReading(registered().find((other) => other.path === path) ?? before);
	const survey = (splitKey: Uint8Array, split: SplitKind) =>
		streams.survey(
			{
				location,
				description,
				splitKey,
				split,
				settings,
				sketchKey,
				stated,
				seeksImages,
				earlier: reading,
			},
			signal,
		);
	const splitLike = async (earlier: RegisteredDataset | undefined) => {
		const { splitKey } = earlier ?? unread;
		const surveyed = await survey(splitKey, nextSplit(earlier, declared));
		// With different columns, every row is rehashed, so there is no legacy split to keep.
		const isLost =
			surveyed.split === "raw" && splitName("raw", unread, surveyed.splitColumnsDigest) !== earlier?.split;
		return isLost ? await survey(splitKey, newSplit(unread)) : surveyed;
	};
	const first = await splitLike(before);
	const repeated = unread.isPerRow ? undefined : findRepeatedId(first.summary.repetitions);
	if (repeated !== undefined) throw createUnitError(repeated.problem, repeated.column);
	const { twin, earlier: byRecords } = twinOf({ ...first, name, path }, [...registered(), ...copiable()]);
	const byPersons = samePersonsAs(name, await withSamePersons(first.sketch!), registered());
	const earlier = byPersons ?? byRecords;
	const { splitKey } = earlier ?? unread;
	const isDone =
		equalBytes(splitKey, (before ?? unread).splitKey) &&
		nextSplit(earlier, declared) === nextSplit(before, declared);
	const surveyed = isDone ? first : await splitLike(earlier);
	const { trainingRows, heldOutRows, columns, content, fingerprint, occurrences, persons } = surveyed;
	const split = splitName(surveyed.split, unread, surveyed.splitColumnsDigest);
	const counted = { content, fingerprint, ...occurrences, trainingRows, heldOutRows, columns: [...columns] };
	const dataset = revised(
		{
			...unread,
			splitKey,
			split,
			...counted,
			...(persons && { persons }),
			...placed(surveyed, stream, settings),
		},
		earlier,
		byPersons !== undefined,
	);
	const sketch = surveyed.sketch!;
	return {
		dataset,
		sketch,
		twin,
		summary: withWarnings(surveyed.summary, splitWarnings(dataset, sketch, earlier)),
	};
}

/** A file that is registered again, or a new export under the same name, inherits the formats that it leaves open. */
function earlierReading(dataset: RegisteredDataset | undefined): EarlierReading | undefined {
	const location = dataset && locationOf(dataset);
	return location && readingAt(location);
}

/**
 * Asks a trainer for the number and the digests of its records, which are persons if the schema names a person.
 * @throws AlthingError `trainer.away`, `trainer.not_found`, `trainer.other_unit`
 */
export async function readHeld(
	unread: UnreadDataset,
	trainer: string,
	{ registered, sketchKey, jobs }: HeldReading,
): Promise<ReadDataset> {
	const unit = privacyUnitOf(unread.description);
	const splitLike = async (earlier: RegisteredDataset | undefined) => {
		const chosen = { splitKey: (earlier ?? unread).splitKey, split: heldSplitName(unit, earlier?.split) };
		return { ...chosen, ...(await jobs.survey(trainer, heldSplitOf(chosen), unit)) };
	};
	const before = registered().find(({ name }) => name === unread.name);
	const first = await splitLike(before);
	const twin = registered().find(({ name, content }) => name !== unread.name && content === first.content);
	const { digests = new Uint32Array(), ...surveyed } = twin === undefined ? first : await splitLike(twin);
	const { statedRecords } = unread;
	if (statedRecords !== undefined && digests.length > 0) throw countedByNode();
	const stated = statedRecords !== undefined && { statedRecords };
	const dataset = revised({ ...unread, ...surveyed, ...stated, columns: [] }, twin ?? before);
	const persons = unit === "person" && { persons: await personSketchOfDigests(sketchKey, digests) };
	return { dataset, sketch: { ...(await sketchOfDigests(sketchKey, digests)), ...persons }, twin };
}

/**
 * Chooses between memory and streaming, by the decompressed size of a text file or the in-memory size of
 * other formats. Other members can learn that a dataset is streamed, and one person's rows could tip the size over the
 * threshold, so a file of persons is streamed only if the operator asks.
 * @throws AlthingError `data.needs_stream`, `data.cannot_stream`
 */
export function placed(
	{
		location,
		columns,
		summary,
		persons,
	}: Pick<Surveyed, "location" | "columns"> &
		Pick<RegisteredDataset, "persons"> & { readonly summary: Pick<DataSummary, "rows"> },
	stream: boolean,
	{ thresholdMiB }: StreamingConfig,
): Pick<RegisteredDataset, "streamed" | "inMemory"> {
	const texts = textFormatsOf(location);
	const bytes =
		texts.length === (location.kind === "folder" ? location.files.length : 1)
			? texts.reduce((sum, text) => sum + text.bytes, 0)
			: summary.rows * (columns.length + 1) * Float32Array.BYTES_PER_ELEMENT;
	const isFile = "path" in location;
	if (isFile && !stream && bytes < thresholdMiB * 2 ** 20) return { inMemory: location };
	if (isFile && !stream && persons !== undefined)
		throw new AlthingError(
			"data.needs_stream",
			`Data ${location.kind === "folder" ? "folder" : "file"} ${location.path} is too large to hold in memory (data.streaming.thresholdMiB is ${thresholdMiB}). Add it with --stream, or raise the threshold. The node does not stream a dataset with a person column automatically, because other members can see whether it is streamed, and that would depend on the number of rows.`,
			{ path: location.path },
		);
	if (location.kind === "idx")
		throw new AlthingError(
			"data.cannot_stream",
			`IDX files cannot be streamed. Convert ${location.path} to Parquet or CSV.`,
			{ path: location.path },
		);
	return { streamed: location };
}
