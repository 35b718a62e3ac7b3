/** What data scientists and auditors do not see of this organization's own records, and the data's owner does. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import type { Role } from "#node/api/common.ts";
import { type Dataset, dataset } from "#node/api/data/datasets.ts";
import type { JobDetail, RoundView } from "#node/api/jobs/jobs.ts";
import type { Services } from "#node/api/services.ts";
import { createRpcClient, type RpcClient } from "#node/rpc/client.ts";
import { localRpc } from "#node/rpc/localRpc.ts";
import { withPublicCounts, withPublicRecords } from "#node/rpc/visibility/publicValues.ts";
import { visibleResult } from "#node/rpc/visibility/visibility.ts";
import { type Harness, startHarness } from "./harness.ts";

let one: Harness;
let scientist: RpcClient;
let auditor: RpcClient;
let officer: RpcClient;

const round = {
	round: 0,
	attempt: 0,
	cohort: [],
	survivors: [],
	evaluationLoss: 0.123,
	accuracy: 0.75,
	meanError: 4.56,
	epsilonSpent: 1,
	bytesSent: 0,
	bytesReceived: 0,
	seconds: 1,
	finishedAt: "2026-01-02T03:04:05.000Z",
} satisfies RoundView;

/** As a node has them, exact. */
function exact({ services }: Harness["fakes"]): Services {
	const { data, jobs, trainers } = services;
	const sized = <T extends Dataset>(set: T): T => ({ ...set, rows: 1437, heldOutRows: 287 });
	return {
		...services,
		data: {
			...data,
			list: async (context) => (await data.list(context)).map(sized),
			show: async (params, context) => sized(await data.show(params, context)),
		},
		jobs: {
			...jobs,
			showsMetrics: async ({ job }, { caller }) => {
				if (job === "gone") throw new AlthingError("job.not_found", "There is no such job.");
				return job !== "gossip" || caller.role !== "data_scientist";
			},
			rounds: async ({ job }) => ({ history: [round], ownFigures: job === "gossip" }),
			show: async (params, context): Promise<JobDetail> => {
				const localMetrics = params.job === "gossip" || undefined;
				return { ...(await jobs.show({ job: "job-0001" }, context)), localMetrics, history: [round] };
			},
		},
		trainers: {
			...trainers,
			list: async () => (await trainers.list()).map((trainer) => ({ ...trainer, records: 1437 })),
			show: async (params) => ({ ...(await trainers.show(params)), records: 1437 }),
			check: async () => ({ norm: 1, largest: 0.123 }),
		},
	};
}

beforeAll(async () => {
	one = await startHarness({ services: exact });
	const endpoint = { socketPath: one.socketPath };
	scientist = createRpcClient({ endpoint, token: await one.token("data_scientist") });
	auditor = createRpcClient({ endpoint, token: await one.token("auditor") });
	officer = createRpcClient({ endpoint, token: await one.token("privacy_officer") });
});
afterAll(() => one?.stop());

it("sees counts of records rounded", async () => {
	expect(await scientist.call("data.passes", {})).toEqual({ passes: [] });
	const [set] = (await scientist.call("data.list", {})).datasets;
	expect(set).toMatchObject({ rows: 1500, heldOutRows: 290 });
	const { name } = set as Dataset;
	expect(await scientist.call("data.show", { name })).toMatchObject({ rows: 1500, heldOutRows: 290 });
	expect(await auditor.call("data.show", { name })).toMatchObject({ rows: 1500, heldOutRows: 290 });
	expect(await officer.call("data.show", { name })).toMatchObject({ rows: 1437, heldOutRows: 287 });
});

it("is told that rows count persons", async () => {
	const [set] = (await officer.call("data.list", {})).datasets;
	const visits = withPublicCounts({ ...set!, persons: 100, heldOutPersons: 20, rowsUnit: "record" });
	const seenBy = (role: Role) => visibleResult({ name: "data.show", result: dataset }, visits, role);

	expect(seenBy("data_scientist")).toMatchObject({ rows: 100, persons: 100, rowsUnit: "person" });
	expect(seenBy("privacy_officer")).toMatchObject({ rows: 1437, persons: 100, rowsUnit: "record" });
});

it("sees nothing but the public size, also of a trainer's records", () => {
	const set = {
		name: "held",
		path: "trainer://ward",
		description: "inline",
		features: 0,
		addedAt: round.finishedAt,
	};
	const trainer = { name: "ward", folder: "/", code: "", addedAt: round.finishedAt, attached: true };
	for (const rows of [100, 101]) {
		const declared = { ...set, rows, heldOutRows: 15, capacity: 200 };
		expect(withPublicCounts(declared)).toHaveProperty("publicValues", { rows: 200, heldOutRows: 40 });
		expect(withPublicRecords({ ...trainer, records: rows }, [declared])).toHaveProperty(
			"publicValues.records",
			200,
		);
		expect(withPublicCounts({ ...set, rows, heldOutRows: 15 })).toHaveProperty("publicValues", {
			rows: 110,
			heldOutRows: 20,
		});
	}
});

it("sees of trainers how many records they have, rounded, and nothing of single ones", async () => {
	const [trainer] = (await scientist.call("trainer.list", {})).trainers;
	const name = trainer?.name as string;
	expect(trainer).toMatchObject({ records: 1500 });
	expect(await scientist.call("trainer.show", { name })).toMatchObject({ records: 1500 });
	expect(await scientist.call("trainer.check", { name })).toEqual({ norm: 1, largest: 1 });
	expect(await auditor.call("trainer.show", { name })).toMatchObject({ records: 1500 });
	expect(await officer.call("trainer.show", { name })).toMatchObject({ records: 1437 });
});

it("sees the losses of sums, which carry noise, and not those of its own records alone", async () => {
	const lossOf = async (client: RpcClient, job: string) =>
		(await client.call("job.show", { job })).history[0]?.evaluationLoss;
	expect(await lossOf(scientist, "gossip")).toBeUndefined();
	expect(await lossOf(officer, "gossip")).toBe(0.123);
	expect(await lossOf(scientist, "synchronous")).toBe(0.123);
	const roundOf = async (job: string) => (await scientist.call("job.rounds", { job })).history[0];
	expect(await roundOf("gossip")).not.toHaveProperty("evaluationLoss");
	expect(await roundOf("synchronous")).toHaveProperty("evaluationLoss");
});

it("is told of rounds without them", async () => {
	const stop = new AbortController();
	const connected = Promise.withResolvers<void>();
	const events = scientist.events({ connected: connected.resolve, signal: stop.signal });
	const first = events.next();
	await connected.promise;
	one.events.publish({ type: "job.round", job: "gossip", data: round });
	one.events.publish({ type: "job.round", job: "other", data: round });
	one.events.publish({ type: "job.round", job: "gone", data: round });
	expect((await first).value?.data).not.toHaveProperty("meanError");
	expect((await first).value?.data).not.toHaveProperty("accuracy");
	expect((await events.next()).value?.data).toMatchObject({ accuracy: 0.75 });
	expect((await events.next()).value?.data).not.toHaveProperty("accuracy");
	stop.abort();
});

it.each([
	["data_scientist", [{ state: "running" }]],
	["auditor", [{ state: "running" }]],
	["privacy_officer", [{ rows: 1437 }, { state: "running", rows: 1437 }]],
] as const)("gives an integration with the role %s its events", async (role, expected) => {
	const stop = new AbortController();
	const after = one.events.newest;
	one.events.publish({ type: "job.unclassified", data: { rows: 1437 } });
	one.events.publish({ type: "job.state", data: { state: "running", rows: 1437 } });
	const rpc = localRpc(
		{ services: one.fakes.services, tokens: one.tokens, events: one.events },
		role,
		stop.signal,
	);
	const seen = [];
	for await (const { type, data } of rpc.events(stop.signal, { after })) {
		seen.push(data);
		if (type === "job.state") stop.abort();
	}
	expect(seen).toEqual(expected);
});
