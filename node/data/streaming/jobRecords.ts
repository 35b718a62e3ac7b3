/** Runs a job's passes over a streamed dataset. */

import { type PassRequest, type PassResult, passOver } from "#src/data/batches/streamedPass.ts";
import type { RecordSource } from "#src/data/columns.ts";
import { noPerson } from "#src/data/persons/drawRows.ts";
import type { PersonCounts } from "#src/data/persons/personSurvey.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { Split, SplitKind } from "#src/data/split/split.ts";
import { HELD_OUT_FRACTION } from "#src/techniques/training/local/localData.ts";
import { closingAfter } from "../sources/openLocation.ts";

/** The block size for evaluation and full gradients. */
export const BLOCK_ROWS = 2048;

type Sizes = Pick<StreamedRecords, "trainingRows" | "heldOutRows">;

export interface StreamedRecords {
	readonly description: DatasetSchema;
	readonly splitKey: Uint8Array;
	readonly split: SplitKind;
	readonly trainingRows: number;
	readonly heldOutRows: number;
	/** The sizes of the whole dataset, if the counts above are a cohort's. */
	readonly registered?: Sizes;
	/** The number of rows at the location, if it is one shard of the dataset. The other counts are of the whole. */
	readonly shardRows?: number;
	/** Present if the schema names a person. */
	readonly persons?: PersonCounts | undefined;
	/** See {@link PassRequest.float32Codes}. */
	readonly float32Codes?: boolean | undefined;
}

export interface JobRecords {
	/** Opens the records for one pass. */
	readonly open: () => Promise<RecordSource>;
	readonly records: StreamedRecords;
	readonly batchMemoryMiB: number;
	/** The directory for scratch files. Defaults to the system's temporary directory. */
	readonly scratchFolder?: string | undefined;
	/** Ends every pass. */
	readonly signal: AbortSignal;
}

/**
 * Returns the sizes of the whole dataset. Passes are planned by these, so that the timing of the rounds does not reveal
 * the size of a cohort.
 */
export function registeredSizes(records: StreamedRecords): Sizes {
	return records.registered ?? records;
}

export function splitIn({ split: kind, splitKey: key }: Pick<StreamedRecords, "split" | "splitKey">): Split {
	return { kind, key, heldOutFraction: HELD_OUT_FRACTION };
}

/** @throws AlthingError `data.no_person` */
export function personCountsOf({ persons }: StreamedRecords): PersonCounts {
	if (persons === undefined) throw noPerson();
	return persons;
}

/** @throws AlthingError `data.*` */
export function passOfJob(
	{ open, records, signal }: JobRecords,
	wanted: Pick<
		PassRequest,
		"partsBy" | "plan" | "coins" | "sample" | "every" | "onLot" | "onPerson" | "signal"
	>,
): Promise<PassResult> {
	const { description, splitKey, split, trainingRows, heldOutRows, float32Codes } = records;
	// The reader compares a shard with its file's own count.
	const known = records.shardRows === undefined && { knownRows: trainingRows + heldOutRows };
	const request = { description, splitKey, split, heldOutFraction: HELD_OUT_FRACTION, float32Codes, signal };
	return closingAfter(open(), (source) => passOver({ ...request, ...known, ...wanted, source }));
}
