/**
 * Recovers the train/test splits that datasets had before the ledger recorded them. The journal contains
 * every past registration.
 */

import type { Budgets } from "../budget/budgets.ts";
import { type RegisteredDataset, registeredSchema, splitIdOf } from "../data/registered.ts";
import { CHANGE_KIND, decodeChange, type Journal } from "../store/index.ts";

/** The name of the store's collection. */
const DATASETS = "datasets";

/** Returns all past splits of each dataset, by name. */
export async function earlierSplits(
	journal: Pick<Journal, "replay">,
): Promise<ReadonlyMap<string, ReadonlySet<string>>> {
	const splits = new Map<string, Set<string>>();
	for await (const { body } of journal.replay(CHANGE_KIND)) {
		const { collection, value } = decodeChange(body);
		if (collection !== DATASETS || value === undefined) continue;
		const registered = registeredSchema.safeParse(value);
		if (!registered.success) continue;
		const { name } = registered.data;
		splits.set(name, (splits.get(name) ?? new Set()).add(splitIdOf(registered.data)));
	}
	return splits;
}

/** Records the current split of each dataset that release 0.1 registered. Runs once per dataset. */
export async function registerSplits(
	budgets: Budgets,
	datasets: { get(name: string): RegisteredDataset | undefined },
): Promise<void> {
	for (const { id, kind } of budgets.ledger.accounts()) {
		const dataset = kind === "dataset" ? datasets.get(id) : undefined;
		if (dataset === undefined || budgets.ledger.registration(id) !== undefined) continue;
		await budgets.openAccount(id, { dealing: splitIdOf(dataset) });
	}
}
