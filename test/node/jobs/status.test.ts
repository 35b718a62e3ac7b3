/** Four members' jobs over a simulated network: what each says that a job waits for. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { generateIdentitySeed, type SigningKey, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { jobStatusText } from "#node/cli/jobs/jobText.ts";
import { Jobs } from "#node/jobs/jobs.ts";
import type { WorkerTask } from "#node/jobs/tasks/trainingTasks.ts";
import { openStore } from "#node/store/index.ts";
import { realClock, SimulatedWorld } from "#testnet/simulate/network.ts";
import { jobsOptions, NO_TRAINERS, onThisThread } from "./jobsOptions.ts";
import { charterOf } from "./oneNode.ts";

vi.mock("#src/catalog/allTechniques.ts", async (original) => ({
	...(await original<object>()),
	...(await import("../../samples/tally/technique.ts")),
}));

const SPEC = {
	name: "tally",
	technique: "tally",
	data: { set: "patients" },
	aggregation: { phaseTimeoutMs: 60_000 },
};
const PATIENCE = { timeout: 30_000 };
const keys = Array.from({ length: 4 }, () => signingKeyFromSeed(generateIdentitySeed()));
const peers = keys.map(({ peer }) => peer);
const unnamed = charterOf(keys, {
	privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] },
	dataRequirements: { minimumRecords: 1 },
});
const members = unnamed.members.map((one) => ({ ...one, organization: `Site ${peers.indexOf(one.peer)}` }));
const world = new SimulatedWorld({ clock: realClock, seed: 1 });
const fatal: unknown[] = [];
let nodes: Awaited<ReturnType<typeof openNode>>[];
let directory: string;
/** The last member plans no job before this. */
let mayPlan = Promise.resolve();

/** A member that runs one job at a time, approves by hand, and whose contributions take until `finish`. */
async function openNode(self: SigningKey) {
	const store = await openStore({ directory: join(directory, self.peer), key: new Uint8Array(32) });
	const budgets = new Budgets({ journal: store.journal, records: [], defaults: { epsilon: 1, delta: 1e-6 } });
	await budgets.openAccount("patients");
	const description = { label: { kind: "none" }, features: { count: 1 } };
	const dataset = { description, trainingRows: 10, heldOutRows: 0, splitKey: new Uint8Array(32) };
	const network = world.join(self.peer, { classify: () => "member" });
	let work = Promise.withResolvers<void>();
	const finish = () => work.resolve();
	const hold = () => {
		work = Promise.withResolvers();
	};
	const run = async (task: WorkerTask) => {
		if (task.kind === "site" && task.name === "contribute") await work.promise;
		if (self.peer === peers[3]) await mayPlan;
		return onThisThread(task);
	};
	const options = jobsOptions({
		self,
		network,
		store,
		budgets,
		directory,
		charter: { ...unnamed, members },
		technique: "tally",
		pool: { tell() {}, run } as never,
		limits: { running: 1, taskSeconds: 60, messageBytes: 2 ** 26 },
		gatherMs: 60_000,
		datasets: {
			get: () => dataset,
			forAdmission: () => ({ ...dataset, exactSizes: dataset }),
			streamed: () => undefined,
			requireUnchanged: async () => {},
			records: async () => ({ rows: 10 }),
			streams: { forget: async () => {} },
			attachedJobs: NO_TRAINERS,
			deliveries: { pin: async () => {}, rangeOf: () => undefined },
		} as never,
		onFatal: (error) => fatal.push(error),
	});
	const jobs = await Jobs.open({ ...options, policy: { ...options.policy, autoApproveJobs: false } });
	return { jobs, store, network, finish, hold };
}

beforeAll(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-status-"));
	nodes = await Promise.all(keys.map(openNode));
});

afterAll(async () => {
	await Promise.all(nodes.map(({ jobs }) => jobs.stop()));
	for (const { store } of nodes) await store.close();
	await rm(directory, { recursive: true });
});

/** @param at place of the node that is asked, as `awaited` has places */
function untilWaiting(at: number, job: string, step: string, awaited: readonly number[]) {
	return vi.waitFor(async () => {
		const { now } = await nodes[at]!.jobs.status({ job });
		const places = now?.members.filter((one) => one.awaited).map(({ peer }) => peers.indexOf(peer));
		expect([now?.step, places?.sort()]).toEqual([step, awaited.toSorted()]);
		return now!;
	}, PATIENCE);
}

it("says beforehand that an exact job needs no second person's approval, unless it is held", async () => {
	const { unapprovedNote, cannotRun } = await nodes[0]!.jobs.judge(SPEC);
	expect(unapprovedNote).toContain("policy.exactDisclosures: require_approval");
	expect(unapprovedNote).toContain("will fail, unless the node holds the job");
	expect(cannotRun).toBeUndefined();
});

it("waits for no person's decision while the node still applies its policy", async () => {
	const { promise, resolve } = Promise.withResolvers<void>();
	mayPlan = promise;
	const { id: job } = await nodes[0]!.jobs.submit({ spec: SPEC });
	const { message } = await untilWaiting(3, job, "preparation", [3]);
	expect(message).toBe("This node is checking the job against its policy.");
	resolve();
	expect((await untilWaiting(3, job, "approval", [1, 2, 3])).message).toContain("`althing inbox`");
});

async function started(spec: object = SPEC): Promise<string> {
	const { id: job } = await nodes[0]!.jobs.submit({ spec: { ...spec } });
	const { message } = await untilWaiting(0, job, "approval", [1, 2, 3]);
	expect(message).toContain("to decide: 1 of 3 needed approvals");
	expect(message).not.toContain("inbox");
	for (const { jobs } of nodes.slice(1)) await vi.waitFor(() => jobs.approve({ job }), PATIENCE);
	return job;
}

it("names who has not approved, is slow or is away, and the place in the queue", {
	tags: "slow",
	timeout: 90_000,
}, async () => {
	const job = await started();
	const { coordinator } = await vi.waitUntil(async () => {
		const { now } = await nodes[0]!.jobs.status({ job });
		return now?.step === "input" && now;
	}, PATIENCE);
	const leader = peers.indexOf(coordinator!);
	const [slow, onlooker, other] = [(leader + 1) % 4, (leader + 2) % 4, (leader + 3) % 4] as const;
	for (const place of [leader, onlooker, other]) nodes[place]!.finish();
	for (const place of [leader, slow, onlooker]) {
		const { message, cause } = await untilWaiting(place, job, "input", [slow]);
		const subject = place === slow ? "This node has yet" : `Waiting for Site ${slow}`;
		expect(message).toBe(`${subject} to compute and send a contribution.`);
		expect(cause).toEqual({ code: "working", members: [peers[slow]] });
	}

	const outsider = world.join(signingKeyFromSeed(generateIdentitySeed()).peer, { classify: () => "member" });
	const told = await outsider.request(coordinator!, "round-wait", { body: encodeCanonical(job) });
	expect(decodeCanonical(told.body)).toBeNull();
	// The coordinator answers with nonsense.
	const asking = vi.spyOn(nodes[other]!.network, "request").mockResolvedValue({ body: Uint8Array.of(1) });
	await vi.waitFor(async () => {
		await untilWaiting(other, job, "input", [leader]);
		expect(asking).toHaveBeenCalled();
	}, PATIENCE);

	const second = await started();
	expect((await untilWaiting(0, second, "queue", [0])).message).toContain("number 1 in its queue");
	await nodes[0]!.jobs.abort({ job: second });

	world.partition([peers[leader]!, peers[onlooker]!], [peers[slow]!, peers[other]!]);
	await untilWaiting(onlooker, job, "quorum", [slow, other]);
	const { jobs } = nodes[onlooker]!;
	const text = jobStatusText(await jobs.status({ job }), { colors: { bold: String } } as never);
	expect(text).toContain(`Site ${other} (not connected)`);
	expect(text).toMatch(new RegExp(`^Site ${other} .* no +yes`, "m"));

	world.heal();
	nodes[slow]!.finish();
	await vi.waitUntil(async () => (await jobs.status({ job })).state === "completed", PATIENCE);
	expect(await jobs.status({ job })).not.toHaveProperty("now");
	expect(fatal).toEqual([]);
});

it("waits beyond a phase at default timeouts, and says why", { tags: "slow", timeout: 90_000 }, async () => {
	for (const { finish } of nodes) finish();
	nodes[2]!.hold();
	const job = await started({ ...SPEC, aggregation: {} });
	const waiting = /^(?:Waiting for Site 2|This node) \(computing its contribution for (?:[7-9]|\d\d) s\) /;
	for (const { jobs } of nodes)
		await vi.waitFor(
			async () => expect((await jobs.status({ job })).now?.message).toMatch(waiting),
			PATIENCE,
		);

	nodes[2]!.finish();
	await vi.waitUntil(async () => (await nodes[0]!.jobs.status({ job })).state === "completed", PATIENCE);
	expect((await nodes[0]!.jobs.show({ job })).coverage?.summary).toMatch(
		/^Covers all 4 organizations: [^.]+\.$/,
	);
});
