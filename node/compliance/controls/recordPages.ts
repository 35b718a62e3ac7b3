/** Paginated listing of a node's stored records (node/store/records.ts). */
import type { z } from "zod";
import { historyOf } from "#src/compliance/registers/history.ts";
import { missedIn, missedMark } from "#src/compliance/registers/restores.ts";
import type { recordPage, recordsRequest } from "../../api/compliance/controls.ts";
import type { Store } from "../../store/index.ts";
import type { MechanismExecution } from "../../store/records.ts";
import { complianceRecordsIn } from "./jobRecords.ts";

type Page = z.infer<typeof recordPage>;

/**
 * Returns a page of records in id order. An id starts with its job's id, except that a budget's is
 * `ACCOUNT/JOB`.
 */
export async function pageOfRecords(
	store: Store,
	{ kind, job = "", after = "", limit }: z.infer<typeof recordsRequest>,
): Promise<Page> {
	const { jobs, budgets, mechanismExecutions: executions, participants, sessions } = store;
	const compliance = complianceRecordsIn(store);
	const collection = { jobs, budgets, executions, participants, sessions, compliance }[kind];
	const records: Page["records"] = [];
	const missed = kind === "jobs" ? await missedJobs(store, job) : undefined;
	const stored = collection.keys(kind === "budgets" ? "" : job);
	const ids = missed?.size
		? [...new Set([...(await Array.fromAsync(stored)), ...missed.keys()])].sort()
		: stored;

	for await (const id of ids) {
		if (id <= after || (kind === "budgets" && !id.includes(`/${job}`))) continue;
		if (records.length === limit) return { records, next: records.at(-1)?.id };
		const record = await collection.get(id);
		const reported = missed?.get(id);
		if (reported !== undefined) records.push({ ...reported.basics, ...record, ...reported.state });
		else if (record !== undefined) records.push("mechanism" in record ? withoutEarlyOutcome(record) : record);
	}
	return { records };
}

/**
 * Shows a tuning run as still running until its outcome is due, as `tuning.show` does. The time at which the outcome
 * was stored would reveal the number of trials, and the run's epsilon holds only while that number is secret.
 */
function withoutEarlyOutcome(execution: MechanismExecution): MechanismExecution {
	const { hiddenUntil, ...parameters } = execution.parameters;
	if (typeof hiddenUntil !== "string" || Date.parse(hiddenUntil) <= Date.now()) return execution;
	return { ...execution, parameters: { ...parameters, outcome: { state: "running", toldAt: hiddenUntil } } };
}

/** Returns, by id, what the log says of the jobs that went on after a backup. Their stored record is absent or stale. */
async function missedJobs({ audit }: Store, prefix: string) {
	const history = await historyOf(audit.entries({ types: ["backup.restored", "backup.job_missed"] }));
	return new Map(
		missedIn(history).flatMap((missed) => {
			const { job: id = "", dataset = null, facts } = missed.reported;
			const basics = { id, name: facts.name, dataSet: { set: dataset } };
			const state = { status: "missed", completedAt: null, ...missedMark(missed) };
			return id.startsWith(prefix) ? [[id, { basics, state }] as const] : [];
		}),
	);
}
