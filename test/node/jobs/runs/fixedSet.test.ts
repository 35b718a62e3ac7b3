/** Four nodes run a technique with a fixed set that finishes early. The last node approves jobs manually. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { Budgets } from "#node/budget/budgets.ts";
import { Jobs } from "#node/jobs/jobs.ts";
import { failureOf } from "#node/jobs/runs/training/fixedSet.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { keysForTests } from "#test/protocols/aggregation/cohortSimulation.ts";
import { realClock, SimulatedWorld } from "#testnet/simulate/network.ts";
import { jobsOptions, NO_TRAINERS } from "../jobsOptions.ts";
import { charterOf } from "../oneNode.ts";

vi.mock("#src/catalog/allTechniques.ts", async (original) => ({
	...(await original<object>()),
	...(await import("./fixedSetTechnique.ts")),
}));

const keys = keysForTests(4);
const charter = charterOf(keys, {
	privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] },
	dataRequirements: { minimumRecords: 1 },
});
const description = { label: { kind: "none" }, features: { count: 1 } };
const dataset = { description, trainingRows: 80, heldOutRows: 20, content: "same" };
const nodes: { jobs: Jobs; readonly store: Store; reopen(): Promise<Jobs> }[] = [];
const events: { readonly type: string; readonly job?: string; readonly data: object }[] = [];
const fatal: unknown[] = [];
let directory: string;

beforeAll(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-fixed-"));
	const world = new SimulatedWorld({ clock: realClock, seed: 1 });
	for (const [place, self] of keys.entries()) {
		const store = await openStore({ directory: join(directory, `${place}`), key: new Uint8Array(32) });
		const defaults = { epsilon: 1, delta: 1e-6 };
		const budgets = new Budgets({ journal: store.journal, records: [], defaults });
		await budgets.openAccount("patients");
		const options = jobsOptions({
			self,
			network: world.join(self.peer, { classify: () => "member" }),
			store,
			budgets,
			charter,
			directory,
			technique: "tally",
			datasets: {
				get: () => dataset,
				forAdmission: () => ({ ...dataset, exactSizes: dataset }),
				streamed: () => undefined,
				requireUnchanged: async () => {},
				records: async () => ({}),
				streams: { forget: async () => {} },
				attachedJobs: NO_TRAINERS,
				deliveries: { pin: async () => {}, rangeOf: () => undefined },
			} as never,
			publish: (event) => void (place === 0 && events.push(event)),
			onFatal: (error) => fatal.push(error),
		});
		const policy = { ...options.policy, autoApproveJobs: place < 3 };
		const reopen = async () => {
			const records = new Map<string, Uint8Array[]>();
			for await (const { kind, body } of store.journal.replay())
				records.set(kind, [...(records.get(kind) ?? []), body]);
			return Jobs.open({ ...options, policy, records });
		};
		nodes.push({ jobs: await reopen(), store, reopen });
	}
});

afterAll(async () => {
	await Promise.all(nodes.map(({ jobs }) => jobs.stop()));
	for (const { store } of nodes) await store.close();
	await rm(directory, { recursive: true });
	expect(fatal).toEqual([]);
});

const specOf = (name: string) => ({ name, technique: "tally", data: { set: "patients" } });
const WARNINGS = ["Too few records.", expect.stringMatching(/assumes 400 records: .*\(100\) at each of 4/)];

/** Submits a job, approves it at the last node, and waits until it has the state everywhere. */
async function run(name: string, state: string): Promise<string> {
	const approver = nodes[3]!.jobs;
	const { id: job, notices } = await nodes[0]!.jobs.submit({ spec: specOf(name) });
	expect(notices).toEqual(WARNINGS);
	await vi.waitUntil(() => approver.waitingForPerson().length > 0, { timeout: 30_000 });
	expect((await approver.show({ job })).notices).toEqual(WARNINGS);
	await approver.approve({ job });
	for (const { jobs } of nodes)
		await vi.waitUntil(async () => (await jobs.status({ job })).state === state, { timeout: 30_000 });
	return job;
}

it("checks a job with the technique's warnings", async () => {
	expect(await nodes[0]!.jobs.judge(specOf("checked"))).toMatchObject({
		problems: [],
		notices: WARNINGS,
		cost: { rounds: 4, finishesEarly: true },
	});
});

it("shows a job that finished early as complete", { tags: "slow" }, async () => {
	const job = await run("short", "completed");
	for (const { jobs, store } of nodes) {
		const shown = await jobs.show({ job });
		expect(shown).toMatchObject({ round: 2, rounds: 2, answer: { places: 0b1111 } });
		expect(shown.secureSum?.minimumSurvivors).toBe(4);
		expect(await store.audit.latest(9, { job, types: ["release.made"] })).toMatchObject([
			{ facts: { round: 0, contributors: 4 } },
			{ facts: { round: 1, contributors: 4 } },
		]);
	}
	expect(events.filter((event) => event.type === "job.round" && event.job === job)).toMatchObject([
		{ data: { round: 0, rounds: 4 } },
		{ data: { round: 1, rounds: 2 } },
	]);
});

it("names a member that the job runs without, and aborts while one decides", { tags: "slow" }, async () => {
	const [submitter, approver] = [nodes[0]!.jobs, nodes[3]!.jobs];
	const proposed = async (name: string) => {
		const { id: job } = await submitter.submit({ spec: specOf(name) });
		await vi.waitUntil(() => approver.waitingForPerson().length > 0, { timeout: 30_000 });
		return job;
	};
	const until = (jobs: Jobs, job: string, state: string) =>
		vi.waitUntil(async () => (await jobs.status({ job })).state === state, { timeout: 30_000 });

	const aborted = await proposed("aborted");
	await submitter.abort({ job: aborted });
	for (const { jobs } of nodes) await until(jobs, aborted, "aborted");

	const job = await proposed("refused");
	await approver.reject({ job, reason: "not this year" });
	await until(submitter, job, "completed");
	expect(await submitter.show({ job })).toMatchObject({
		answer: {
			places: 0b111,
			warnings: [{ message: expect.stringMatching(/lacks the records of .*\(refused\)/) }],
		},
		coverage: { summary: expect.stringContaining("Covers 3 of 4 organizations") },
	});
});

it("fails a job whose rounds run out before it has an answer", { tags: "slow" }, async () => {
	const job = await run("endless", "failed");
	expect((await nodes[1]!.jobs.show({ job })).reason).toContain("no result after its 4 rounds");
});

it("shows the answer of a last state that is kept on disk, also after a restart", {
	tags: "slow",
}, async () => {
	const job = await run("large", "completed");
	for (const { jobs } of nodes) expect((await jobs.show({ job })).answer).toEqual({ places: 0b1111 });

	const node = nodes[1]!;
	await node.jobs.stop();
	node.jobs = await node.reopen();
	expect((await node.jobs.show({ job })).answer).toEqual({ places: 0b1111 });
});

it.each([
	["excluded", "job.participant_excluded"],
	["noised_sum_lost", "job.sum_lost"],
] as const)("explains the breakdown %s", (breakdown, code) => {
	expect(failureOf(charter, { breakdown, lastRound: undefined, round: 3 }, false)).toMatchObject({ code });
});
