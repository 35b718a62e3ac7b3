/** Runs studies on real daemons, with the generated tables of the pinned studies (test/released/studies). */
import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { JobDetail } from "../../node/api/jobs/jobs.ts";
import { addDataset } from "../../node/rpc/addDataset.ts";
import type { StudyAnswer } from "../../src/techniques/study/contract/answer.ts";
import { CASES } from "../released/studies/cases.ts";
import { describeTable, generateRows, type Layout } from "../released/studies/tables.ts";
import type { Fleet, FleetNode } from "./fleet.ts";
import { EXACT_RESULTS } from "./smallStudy.ts";

const ENDS = ["completed", "failed", "rejected", "aborted"];

/** The rules of a charter that allows these studies. */
export const STUDY_RULES = { privacyFloor: { ...EXACT_RESULTS.privacyFloor, maximumEpsilon: 100 } };

/** The settings of a node that takes part in many such studies. */
export const STUDY_SETTINGS = {
	policy: { maximumEpsilon: 100, exactResultsPerYear: 100 },
	budgets: { epsilon: 24 },
};

interface Column {
	readonly kind: string;
	readonly values?: readonly string[];
	readonly missing?: number | string;
	readonly bounds?: readonly number[];
}

interface Description {
	readonly person?: string;
	readonly clusters: readonly string[];
	readonly features: { readonly columns: Record<string, Column> };
}

/** A file with gaps needs a replacement for them in its schema. Studies do not use it. */
function describeWithGaps(layout: Layout): Description {
	const description = describeTable(layout) as Description;
	const { columns } = description.features;
	for (const [name, column] of Object.entries(columns))
		if (column.kind !== "category") columns[name] = { ...column, missing: column.bounds?.[0] ?? "no" };
	return description;
}

/** Gives each node its rows of a generated table. The layout must have one entry for each node. */
async function addGeneratedTable({ nodes }: Fleet, name: string, layout: Layout): Promise<void> {
	const description = { ...describeWithGaps(layout), name };
	const { person, clusters, features } = description;
	const header = [...Object.keys(features.columns), ...clusters, ...(person === undefined ? [] : [person])];
	const formatCell = (column: string, code: number) =>
		Number.isNaN(code) ? "" : (features.columns[column]?.values?.[code] ?? code);

	const added = generateRows(layout).map(async (rows, index) => {
		const node = nodes[index]!;
		const path = join(node.directory, `${name}.csv`);
		const lines = rows.map((row) => header.map((column) => formatCell(column, row[column]!)));
		await writeFile(path, [header, ...lines].join("\n"));
		await addDataset(node.client, { name, path, description: description as never });
	});
	await Promise.all(added);
}

/** Approves a job if the node's trial on its own records leaves it to a person. Resolves once the node has decided. */
export async function approveIfHeld(node: FleetNode, job: string): Promise<void> {
	const isAsked = () => node.eventsOf("job.approval_wanted", job).length > 0;
	const { decision } = await node.untilJob(job, ({ decision }) => decision !== "pending" || isAsked());
	if (decision === "pending") await node.call("job.approve", { job });
}

/** Each round has its own deadline, so a slow job passes and a stalled one fails. */
async function untilEnded(node: FleetNode, job: string): Promise<void> {
	const findEnd = () => node.eventsOf("job.state", job).find(({ data }) => ENDS.includes(String(data.state)));
	while (findEnd() === undefined) {
		const rounds = node.eventsOf("job.round", job).length;
		await node.until(`round ${rounds + 1}`, () => findEnd() ?? node.eventsOf("job.round", job)[rounds]);
	}
}

/** Runs a job that all nodes must complete without a split, and returns each node's view of it. */
export async function completeEverywhere(
	{ nodes }: Fleet,
	submitter: FleetNode,
	spec: Record<string, unknown>,
): Promise<JobDetail[]> {
	const { id, name } = await submitter.call("job.submit", { spec: { ...spec, waitFor: "all" } });
	await Promise.all(nodes.map((node) => approveIfHeld(node, id)));

	const views: JobDetail[] = [];
	for (const node of nodes) {
		await untilEnded(node, id);
		views.push(await node.call("job.show", { job: id }));
	}
	for (const [index, { state, reason, resultSplit, history }] of views.entries()) {
		assert.equal(state, "completed", `${name} is ${state} at ${nodes[index]!.organization}: ${reason}`);
		assert.equal(resultSplit, undefined, `${name} has different results: ${JSON.stringify(resultSplit)}`);
		assert.equal(history.at(-1)?.survivors.length, nodes.length);
	}
	return views;
}

/** Returns the hash of the state that a completed job has certified last. The node must not have restarted since. */
function findFinalStateHash(node: FleetNode, job: string): string {
	const hash = node.eventsOf("job.round", job).at(-1)?.data.stateHash;
	assert.ok(typeof hash === "string", `${node.organization} has not reported a round of job ${job}.`);
	return hash;
}

export interface CompletedStudy {
	readonly isExact: boolean;
	/** What each node shows. */
	readonly answers: readonly StudyAnswer[];
}

/**
 * Runs a pinned study on four nodes, which must all certify the same final state.
 * @param set the name of a new dataset, so that no earlier study affects the budget or the trial
 */
export async function completePinnedStudy(
	fleet: Fleet,
	submitter: FleetNode,
	caseName: string,
	set: string,
): Promise<CompletedStudy> {
	const { job, sites, rowsPerPerson } = CASES.findLast(({ name }) => name === caseName)!;
	// The pinned studies have three organizations.
	await addGeneratedTable(fleet, set, {
		sites: [...sites, sites[0]!],
		...(rowsPerPerson && { rowsPerPerson }),
	});
	const views = await completeEverywhere(fleet, submitter, {
		name: set,
		technique: "study",
		data: { set },
		...job,
	});

	const { id, promise } = views[0]!;
	const hashes = new Set(fleet.nodes.map((node) => findFinalStateHash(node, id)));
	assert.equal(hashes.size, 1, `The study "${caseName}" has different final states.`);
	return {
		isExact: promise === undefined,
		answers: views.map(({ answer }) => answer as unknown as StudyAnswer),
	};
}

/** Returns an answer without the sentences of its warnings and refusals, which each build words for itself. */
export function omitSentences(answer: unknown): unknown {
	return JSON.parse(JSON.stringify(answer), (key, value) =>
		["message", "reason", "explanation"].includes(key) ? undefined : value,
	);
}
