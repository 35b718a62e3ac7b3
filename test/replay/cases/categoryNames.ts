/**
 * The names of categories that a member sends with its acceptance of a training without noise. The job is aborted before it
 * starts, because its statement lets any record change every later message.
 */
import { join } from "node:path";
import { DEFAULT_SMALLEST_CELL } from "#src/jobs/traits.ts";
import type { Pair } from "../harness/neighbours.ts";
import { type Node, TABLE_FILE, until } from "../harness/nodes.ts";
import type { Run } from "../harness/run.ts";
import { caseOf } from "./case.ts";
import { clinic, firstUnits, type Table } from "./tables.ts";
import { train } from "./train.ts";

/** The proposer's file has neither ward. */
const [FREQUENT, RARE] = ["hospice", "isolation"];
const RECORDS = 84;

/** Gives the frequent ward just enough records to be named, and the rare one this many. */
function withUnlistedWards(table: Table, rareRecords: number): Table {
	const wards = [...Array(DEFAULT_SMALLEST_CELL).fill(FREQUENT), ...Array(rareRecords).fill(RARE)];
	const place = table.header.indexOf("ward");
	const { rows } = firstUnits(table, RECORDS);
	return { ...table, rows: rows.map((row, at) => row.with(place, wards[at] ?? row[place])) };
}

async function listPairs(table: Table): Promise<Pair[]> {
	return [
		{
			name: "a category that is one record short of being named",
			dataset: withUnlistedWards(table, 0),
			neighbour: withUnlistedWards(table, DEFAULT_SMALLEST_CELL - 1),
			steps: 2,
			// Other values may move a record to the other part.
			changesPublicSize: true,
		},
	];
}

/** @returns the job's id, once every node has the second one's names */
async function acceptWithFile(nodes: readonly Node[]): Promise<string> {
	const { admin, directory } = nodes[1]!;
	const job = await until("the proposal", async () => (await admin.call("job.list", {})).jobs[0]?.id);
	// A job leaves the inbox while the node judges it.
	await until("the request", () => admin.call("inbox.show", { request: job }).catch(() => undefined));
	await admin.call("job.file", { job, path: join(directory, TABLE_FILE) });
	await admin.call("job.approve", { job });

	for (const node of nodes)
		await until("the names", async () => {
			const { participants } = await node.admin.call("job.show", { job });
			return JSON.stringify(participants).includes(FREQUENT);
		});
	return job;
}

async function proposeAndAbort(run: Run): Promise<void> {
	const training = train(run, ["--exact", "--federation", "--leave-sites-out"]);
	const endsEarly = training.then((refusal) => Promise.reject(new Error(refusal)));
	const job = await Promise.race([acceptWithFile(run.nodes), endsEarly]);
	await run.nodes[0]!.admin.call("job.abort", { job });
	await training;
	await run.observeJob(job, "aborted");
}

export const categoryNamesCase = caseOf("althing train/names of categories", clinic(), proposeAndAbort, {
	changed: 1,
	isRegistered: false,
	pairs: listPairs,
});
