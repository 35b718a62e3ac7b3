/** Tells whether a dataset still has the train/test split under which a job trained on it. */
import type { Registration } from "../../src/privacy/budget/tree.ts";
import { filesOf } from "./deliveries/joined.ts";
import { accountOf, type RegisteredDataset, splitIdOf } from "./registered.ts";

/** What the node knows about the records that a job trained on. */
export interface Training {
	/** From the job's charges. A job without noise has none. */
	readonly charged: Registration | undefined;
	/** What is now registered under the name of the job's dataset. */
	readonly dataset: RegisteredDataset | undefined;
	readonly finishedAt: string;
}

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

export function registrationOf({ charged, dataset }: Training): Registration | undefined {
	return charged ?? (dataset && { account: accountOf(dataset), dealing: splitIdOf(dataset) });
}
