/** Reads files in this thread, as the threads of a node do. */
import type { FileLocation, StreamedLocation, UnreadFile } from "#node/data/sources/location.ts";
import { openLocation } from "#node/data/sources/openLocation.ts";
import type { Surveyed } from "#node/data/streaming/streamTasks.ts";
import { surveySet } from "#node/data/streaming/surveySet.ts";
import { collectParts, collectRecords } from "#src/data/collect.ts";
import type { CodedRecords } from "#src/data/dataset.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { SplitDataset } from "#src/data/split/partition.ts";
import { neededFor, type SplitKind } from "#src/data/split/split.ts";
import { HELD_OUT_FRACTION } from "#src/techniques/training/local/localData.ts";

export const SETTINGS = { engineThreads: 1, engineMemoryMiB: 256, batchMemoryMiB: 8 };

/** A file as it is given to `data add`. */
export function unread(path: string, decimal?: "." | ","): UnreadFile {
	return { kind: "file", path, decimal };
}

export function surveyed(
	location: UnreadFile | StreamedLocation,
	description: DatasetSchema,
	splitKey: Uint8Array = new Uint8Array(32),
	split: SplitKind = "occurrences",
): Promise<Surveyed> {
	const set = { location, description, splitKey, split, settings: SETTINGS };
	return surveySet(set, new AbortController().signal);
}

/** All records, in the codes of their columns. */
export async function recordsIn(
	location: UnreadFile | FileLocation,
	description: DatasetSchema,
): Promise<CodedRecords> {
	const source = await openLocation(location, description, SETTINGS);
	try {
		return await collectRecords(source, description);
	} finally {
		await source.close();
	}
}

/** Both parts, as a model takes them. */
export async function partsIn(
	location: UnreadFile | FileLocation,
	description: DatasetSchema,
	splitKey: Uint8Array,
	kind: SplitKind = "occurrences",
): Promise<SplitDataset> {
	return partsOf(await surveyed(location, description, splitKey, kind), description, splitKey, kind);
}

export async function partsOf(
	{ location, trainingRows, heldOutRows }: Surveyed,
	description: DatasetSchema,
	splitKey: Uint8Array,
	kind: SplitKind = "occurrences",
): Promise<SplitDataset> {
	const source = await openLocation(location, description, SETTINGS, neededFor(kind));
	const split = { kind, key: splitKey, heldOutFraction: HELD_OUT_FRACTION };
	try {
		return await collectParts({ source, description, split, trainingRows, heldOutRows });
	} finally {
		await source.close();
	}
}
