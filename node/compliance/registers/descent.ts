/** Records model lineage in the audit log: the model that each job produced, and the one it started from. */
import type { NewEntry } from "#src/audit/entry.ts";
import { DESCENT_TYPES, type History, historyOf } from "#src/compliance/registers/history.ts";
import { factsOf } from "../../models/records.ts";
import type { Model, Store } from "../../store/index.ts";

export type DescentStore = Pick<Store, "audit" | "jobs" | "models">;

/**
 * Logs a job's model after a round, because participants can export and build on any recorded model. The
 * round does not wait for the write: a journal failure stops the node, and {@link completedDescent} restores
 * a lost entry.
 */
export function logModel(audit: DescentStore["audit"], model: Model, dataset: string): void {
	audit.append(entryOf(model, dataset)).catch(() => undefined);
}

function entryOf(model: Model, dataset: string | undefined): NewEntry {
	const facts = { hash: factsOf(model).canonicalHash, rounds: model.round };
	return { type: "model.recorded", job: model.jobId, dataset, facts };
}

/**
 * Logs the lineage that only the store knows, and returns the history. This covers starting models, including
 * those of refused jobs, and models that predate the log.
 */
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
