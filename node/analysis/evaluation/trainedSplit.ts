/**
 * Finds test records that a model has not trained on. A record's side is a keyed hash of all its cells, so a copy of a file,
 * or the file with a new column of scores, puts most of the old training records among its test records.
 */
import { type RegisteredDataset, splitIdOf, splitOf } from "../../data/registered.ts";
import { type EarlierSplit, otherSplit } from "../../data/streaming/earlierSplit.ts";
import { mayHaveTrainedOn, registrationOf, type Training } from "../../data/trainingSplit.ts";

interface UnseenRecords {
	/** Present if the dataset's own split will not do. */
	readonly earlier?: EarlierSplit;
	readonly notes: string[];
}

const MAY_HAVE_MOVED =
	"The dataset has changed since the job. A record that was edited may have moved into the test set, which would make the job's model look better than it is.";
const JOBS_SPLIT =
	"This dataset splits the records differently than the job did. The comparison uses the job's test set, and the other metrics use the dataset's test set.";

/** @throws AlthingError `evaluation.other_split` */
export function unseenRecords(set: RegisteredDataset, training: Training): UnseenRecords {
	if (!mayHaveTrainedOn(set, training)) return { notes: [] };
	const [kind, columnsDigest, keyHash] = registrationOf(training)!.dealing.split("/");
	// A restored node may not know the split of a job that it missed.
	if (keyHash === undefined) return { notes: [MAY_HAVE_MOVED] };

	const keyed = [set, training.dataset].find((one) => one && splitIdOf(one).split("/")[2] === keyHash);
	const isSameRule = splitOf(set) === `${kind}/${columnsDigest}`;
	if (keyed === set && isSameRule) return { notes: [MAY_HAVE_MOVED] };

	const byCells =
		(kind === "occurrences" || kind === "cells") && ({ kind, columnsDigest: columnsDigest! } as const);
	if (keyed === undefined || !(isSameRule || byCells)) throw otherSplit();
	return { earlier: { key: keyed.splitKey, ...(byCells && { byCells }) }, notes: [JOBS_SPLIT] };
}
