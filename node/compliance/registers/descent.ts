/** Writes to the log which model each job has made, and which one it started from. */
import type { NewEntry } from "../../../src/audit/entry.ts";
import { DESCENT_TYPES, type History, historyOf } from "../../../src/compliance/registers/history.ts";
import { factsOf } from "../../models/records.ts";
import type { Model, Store } from "../../store/index.ts";

export type DescentStore = Pick<Store, "audit" | "jobs" | "models">;

/**
 * After every round: each participant can export the model of any round, and go on from it. The round does not wait
 * for the disk: a journal that fails ends the node, and {@link completedDescent} makes up for an entry that was lost.
 */
export async function logModel({ audit, models }: DescentStore, job: string, dataset: string): Promise<void> {
	const model = await models.get(job);
	if (model !== undefined) audit.append(entryOf(model, dataset)).catch(() => undefined);
}

function entryOf(model: Model, dataset: string | undefined): NewEntry {
	const facts = { hash: factsOf(model).canonicalHash, rounds: model.round };
	return { type: "model.recorded", job: model.jobId, dataset, facts };
}

/** Adds what the store knows and the log does not: starts, also of jobs refused here, and models older than the log. */
export async function completedDescent(store: DescentStore): Promise<History> {
	const { audit } = store;
	const to = audit.size;
	const history = await historyOf(audit.entries({ types: DESCENT_TYPES, to }));
	for (const { id, dataSet, modelConfig } of await store.jobs.list()) {
		const known = history.jobs.get(id);
		const dataset = typeof dataSet.set === "string" ? dataSet.set : undefined;
		const { start } = modelConfig;
		if (typeof start === "string" && known?.start === undefined)
			await audit.append({ type: "model.continued", job: id, dataset, facts: { start } });
		const model = await store.models.get(id);
		if (model !== undefined && model.round > (known?.model?.facts.rounds ?? 0))
			await audit.append(entryOf(model, dataset));
	}
	for await (const entry of audit.entries({ types: DESCENT_TYPES, from: to })) history.add(entry);
	return history;
}
