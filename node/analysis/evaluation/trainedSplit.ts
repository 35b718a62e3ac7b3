/**
 * Finds test records that a model has not trained on. A record's side is a keyed hash of all its cells, so a copy of a file,
 * or the file with a new column of scores, puts most of the old training records among its test records.
 */
import type { Registration } from "../../../src/privacy/budget/tree.ts";
import { filesOf } from "../../data/deliveries/joined.ts";
import { accountOf, type RegisteredDataset, splitIdOf, splitOf } from "../../data/registered.ts";
import { type EarlierSplit, otherSplit } from "../../data/streaming/earlierSplit.ts";

/** What the node knows about the records that a job trained on. */
export interface Training {
	/** From the job's charges. A job without noise has none. */
	readonly charged: Registration | undefined;
	/** What is now registered under the name of the job's dataset. */
	readonly dataset: RegisteredDataset | undefined;
	readonly finishedAt: string;
}

interface UnseenRecords {
	/** Present if the dataset's own split will not do. */
	readonly earlier?: EarlierSplit;
	readonly notes: string[];
}

const MAY_HAVE_MOVED =
	"The dataset has changed since the job. A record that was edited may have moved into the test set, which would flatter the job's model.";
const JOBS_SPLIT =
	"This dataset splits the records differently than the job did. The comparison uses the job's test set, and the other metrics use the dataset's.";

/** Whether the dataset's test set may hold records that the job trained on. */
export function mayHaveTrainedOn(set: RegisteredDataset, training: Training): boolean {
	const trained = registrationOf(training);
	if (trained === undefined || trained.account !== accountOf(set)) return false;
	const isReplaced = training.charged === undefined && wasReplaced(training.dataset!, training.finishedAt);
	return isReplaced || trained.dealing !== splitIdOf(set);
}

/** Whether a dataset was registered again after a time, or one of the deliveries that it had then got newer files. */
function wasReplaced({ addedAt, deliveries = [] }: RegisteredDataset, since: string): boolean {
	const isNewer = ({ modifiedMs }: { readonly modifiedMs: number }) => modifiedMs > Date.parse(since);
	return addedAt > since || deliveries.some((one) => one.addedAt <= since && filesOf(one).some(isNewer));
}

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

function registrationOf({ charged, dataset }: Training): Registration | undefined {
	return charged ?? (dataset && { account: accountOf(dataset), dealing: splitIdOf(dataset) });
}
