/** Opens and sizes a registered dataset for a schema that may select a cohort. */

import type { RecordSource } from "#src/data/columns.ts";
import { cohortSizes } from "#src/data/derivation/cohortSource.ts";
import { embeddedColumnsOf } from "#src/data/features/featureColumns.ts";
import { neededFor } from "#src/data/split/split.ts";
import type { HeldOutRecords } from "#src/techniques/evaluation/heldOutBlocks.ts";
import { closingAfter, openLocation } from "../sources/openLocation.ts";
import { type JobRecords, registeredSizes, splitIn } from "./jobRecords.ts";
import type { ShardedSet } from "./shardedSet.ts";
import type { RegisteredStream, StreamedSet } from "./streamTasks.ts";

/**
 * Opens a dataset for a pass over its training or test set.
 * @throws AlthingError `data.*`
 */
function openWithSplit(set: RegisteredStream, signal?: AbortSignal): Promise<RecordSource> {
	const { location, description, settings } = set;
	const { trainingRows, heldOutRows } = registeredSizes(set);
	const split = { ...splitIn(set), rows: set.shardRows ?? trainingRows + heldOutRows };
	const embedded = embeddedColumnsOf(description.features);
	return openLocation(location, description, settings, { ...neededFor(set.split), split, embedded, signal });
}

/** Runs one pass on {@link openWithSplit}'s source, and closes it. */
export function readingWithSplit<T>(
	set: RegisteredStream,
	read: (source: RecordSource) => Promise<T>,
	signal?: AbortSignal,
): Promise<T> {
	return closingAfter(openWithSplit(set, signal), read);
}

/**
 * Replaces a dataset's row counts with those of its cohort, which takes one pass. Without a derivation, and for a
 * shard, it returns the set itself.
 * @throws AlthingError `data.*`
 */
export async function withCohortSizes(
	set: RegisteredStream,
	signal: AbortSignal,
	shards?: ShardedSet,
): Promise<RegisteredStream> {
	if (set.description.derivation === undefined || set.shardRows !== undefined) return set;
	const { trainingRows, heldOutRows } = set;
	const sizes = await (shards?.cohortSizes() ??
		readingWithSplit(set, (source) => cohortSizes(source, signal), signal));
	return { ...set, ...sizes, registered: { trainingRows, heldOutRows } };
}

/** Runs one pass over all records, regardless of the split. */
export function reading<T>(
	{ location, description, settings }: StreamedSet,
	read: (source: RecordSource) => Promise<T>,
	options: Partial<Parameters<typeof openLocation>[3]> = {},
): Promise<T> {
	return closingAfter(openLocation(location, description, settings, { raw: false, ...options }), read);
}

export function recordsOf(set: RegisteredStream, signal: AbortSignal): JobRecords {
	return {
		open: () => openWithSplit(set, signal),
		records: set,
		batchMemoryMiB: set.settings.batchMemoryMiB,
		scratchFolder: set.settings.copiesFolder,
		signal,
	};
}

export function groupingOf({ settings }: StreamedSet) {
	return { memoryMiB: settings.batchMemoryMiB, folder: settings.copiesFolder };
}

/** Runs one pass over the test set. */
export function readingHeldOut<T>(
	set: RegisteredStream,
	read: (records: HeldOutRecords) => Promise<T>,
	signal: AbortSignal,
): Promise<T> {
	const { description, heldOutRows } = set;
	const isShard = set.shardRows !== undefined;
	const records = {
		description,
		split: splitIn(set),
		heldOutRows,
		isShard,
		signal,
		grouping: groupingOf(set),
	};
	return readingWithSplit(set, (source) => read({ ...records, source }), signal);
}
