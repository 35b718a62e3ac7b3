/** Paginated listing of a node's stored records (node/store/records.ts). */
import type { z } from "zod";
import type { recordPage, recordsRequest } from "../../api/compliance/controls.ts";
import type { Store } from "../../store/index.ts";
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
	for await (const id of collection.keys(kind === "budgets" ? "" : job)) {
		if (id <= after || (kind === "budgets" && !id.includes(`/${job}`))) continue;
		if (records.length === limit) return { records, next: records.at(-1)?.id };
		const record = await collection.get(id);
		if (record !== undefined) records.push(record);
	}
	return { records };
}
