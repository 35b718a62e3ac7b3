/** Nodes that train on shares together: through the real thread, ledger and disk, with one that sends wrong updates. */

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { generateIdentitySeed, type SigningKey, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { LocalBudgetService } from "#node/budget/budgetService.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { Jobs } from "#node/jobs/jobs.ts";
import { recordedJob } from "#node/jobs/runs/settlement.ts";
import { SharedTrainingWork } from "#node/jobs/runs/training/sharedTrainingWork.ts";
import { RecordKeeping } from "#node/jobs/state/recordKeeping.ts";
import type { WorkerTask } from "#node/jobs/tasks/trainingTasks.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { parseAnyJob } from "#src/catalog/specification.ts";
import { JobCache } from "#src/jobs/jobCache.ts";
import type { RoundOutput } from "#src/jobs/sumRounds.ts";
import { float32FromBytes, float32ToBytes } from "#src/learning/littleEndian.ts";
import type { Noised } from "#src/privacy/kernel/opaque.ts";
import { seal, unseal } from "#src/privacy/kernel/sealing.ts";
import { digitsJob, digitsSites } from "#test/src/techniques/training/federation.ts";
import { realClock, SimulatedWorld } from "#testnet/simulate/network.ts";
import { jobsOptions, NO_TRAINERS, onThisThread } from "../jobsOptions.ts";
import { charterOf } from "../oneNode.ts";

const SITES = 4;
const FILE = `
name: digits
technique: federated_learning
data: { set: digits-8x8 }
model: { kind: softmax_regression }
training: { algorithm: fedavg, rounds: 2, localLearningRate: 0.5, localBatch: 32 }
`;
const keys = Array.from({ length: SITES }, () => signingKeyFromSeed(generateIdentitySeed()));
const charter = charterOf(keys, {
	privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none", "site_gaussian"] },
	dataRequirements: { minimumRecords: 1 },
});
const world = new SimulatedWorld({ clock: realClock, seed: 1, latencyMs: [0, 1] });
const log = { child: () => log, info() {}, warn: console.warn, debug() {}, error: console.error } as never;
const fatal: unknown[] = [];
const nodes: { readonly jobs: Jobs; readonly store: Store; readonly budgets: Budgets }[] = [];
const sites = digitsSites(SITES);
let directory: string;
/** The attacker shares what is no vote. */
let isCheating = false;

/** What a worker thread does, on this one. */
function working(attacks: boolean) {
	const warm = new JobCache(2 ** 30);
	return async (task: WorkerTask): Promise<unknown> => {
		const done = (await onThisThread(task, warm)) as { readonly result: Record<string, unknown> };
		if (task.kind !== "site") return done;
		const { result } = done;
		if (attacks && isCheating && task.name === "shareUpdate") (result.votes as Float64Array)[7] = 2;
		if (!attacks || task.name !== "contribute") return done;
		const { value, draws } = unseal(result.output as Noised<RoundOutput>);
		const publicPart = float32ToBytes(float32FromBytes(value.publicPart!).map((one) => -9 * one));
		return { kind: "site", result: { ...result, output: seal({ ...value, publicPart }, draws) } };
	};
}

async function openNode(self: SigningKey, place: number) {
	const store = await openStore({ directory: join(directory, `${place}`), key: new Uint8Array(32) });
	const budgets = new Budgets({
		journal: store.journal,
		records: [],
		defaults: { epsilon: 10, delta: 1e-4 },
	});
	await budgets.openAccount("digits-8x8");
	const { train, heldOut } = sites[place]!;
	const dataset = {
		trainingRows: train.rows,
		heldOutRows: heldOut.rows,
		splitKey: new Uint8Array(32),
		description: digitsJob().data.description,
	};
	const jobs = await Jobs.open(
		jobsOptions({
			self,
			network: world.join(self.peer, { classify: () => "member" }),
			store,
			budgets,
			charter,
			directory,
			technique: "federated_learning",
			pool: { tell() {}, run: working(place === 0) } as never,
			datasets: {
				get: () => dataset,
				forAdmission: () => ({ ...dataset, exactSizes: dataset }),
				streamed: () => undefined,
				attachedJobs: NO_TRAINERS,
				deliveries: { pin: async () => {}, rangeOf: () => undefined },
				requireUnchanged: async () => {},
				parts: async () => ({ train, heldOut }),
				streams: { forget: async () => {} },
			} as never,
			log,
			onFatal: (error) => fatal.push(error),
		}),
	);
	nodes.push({ jobs, store, budgets });
}

beforeAll(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-shares-"));
	for (const [place, key] of keys.entries()) await openNode(key, place);
});

afterAll(async () => {
	await Promise.all(nodes.map(({ jobs }) => jobs.stop()));
	for (const { store } of nodes) await store.close();
	await rm(directory, { recursive: true });
});

/** What every node shows of a job once it has ended there. */
async function ended(privacy = "mechanism: none"): Promise<Awaited<ReturnType<Jobs["show"]>>[]> {
	const robustness =
		"robustness: { mode: secret_sharing, rule: coordinate_median, attackers: 1, clientMomentum: 0 }";
	const spec = parseAnyJob(`${FILE}privacy: { ${privacy} }\n${robustness}\n`, "job.yaml") as never;
	const { id } = await nodes[0]!.jobs.submit({ spec });
	return Promise.all(
		nodes.map(async ({ jobs }) => {
			const state = async () => (await jobs.show({ job: id }).catch(() => {}))?.state;
			const isOver = async () => ["completed", "failed", "rejected"].includes((await state()) ?? "");
			await vi.waitUntil(isOver, { timeout: 80_000 });
			return jobs.show({ job: id });
		}),
	);
}

it("trains with an attacker among four, to the same model everywhere", {
	tags: "slow",
	timeout: 100_000,
}, async () => {
	const details = await ended();
	expect(fatal).toEqual([]);
	for (const { state, history } of details) {
		expect(state).toBe("completed");
		// The mean of the updates would lead away from what is right. Chance is 0.1; runs give 0.55 ± 0.1.
		expect(history.at(-1)?.accuracy).toBeGreaterThan(0.15);
	}
	const models = await Promise.all(
		nodes.map(async ({ store }) => {
			const hashes: (string | undefined)[] = [];
			for await (const [, { resultHash }] of store.sessions.entries()) hashes.push(resultHash);
			return hashes;
		}),
	);
	expect(models[0]).toHaveLength(2);
	expect(models[1]).toEqual(models[0]);
	expect(models[3]).toEqual(models[0]);
});

it("pays for updates that are private before they are shared, once a round", {
	tags: ["slow", "extended"],
	timeout: 100_000,
}, async () => {
	const details = await ended("mechanism: site_gaussian, epsilon: 8, delta: 1.0e-6, samplingRate: 0.05");
	for (const { state } of details) expect(state).toBe("completed");
	for (const { store, budgets } of nodes) {
		const charges = [0, 1].flatMap((round) => budgets.ledger.chargesOf(details[0]!.id, round));
		expect(charges.map(({ partition, state }) => `${partition} ${state}`)).toEqual(
			[0, 1].flatMap(() => ["train released", "heldOut released"]),
		);
		const key = { peer: keys[0]!.peer, sign: () => new Uint8Array() };
		expect((await new LocalBudgetService({ budgets, store, key }).audit()).differences).toEqual([]);
	}
});

it("recovers the records of a round that a failure interrupted", { tags: "slow" }, async () => {
	const { recordRound } = RecordKeeping.prototype;
	const [site, other] = [nodes[1]!, nodes[2]!];
	let job = "";
	using _ = vi.spyOn(RecordKeeping.prototype, "recordRound").mockImplementation(async function (
		this: RecordKeeping,
		...given
	) {
		if (given[0].self !== keys[1]!.peer || job !== "") return recordRound.apply(this, given);
		job = given[0].jobId;
		throw new Error("interrupted");
	});
	const until = ({ jobs }: typeof site, state: string) =>
		vi.waitUntil(async () => job !== "" && (await jobs.show({ job })).state === state, 50_000);

	const ending = ended();
	await until(site, "failed");
	await site.jobs.resume({ job });
	await Promise.all([ending, until(site, "completed")]);

	const recordsOf = async ({ store }: typeof site) => ({
		rounds: (await Array.fromAsync(store.sessions.keys(`${job}/`))).map((id) => id.split("/")[1]),
		counts: (await Array.fromAsync(store.participants.entries(`${job}/`))).map(
			([, one]) => one.participationRounds,
		),
	});
	expect(await recordsOf(other)).toEqual({ rounds: ["0", "1"], counts: [2, 2, 2, 2] });
	expect(await recordsOf(site)).toEqual(await recordsOf(other));
});

it("goes on without a site that shares what is no vote, and says whose doing it is", {
	tags: "slow",
	timeout: 100_000,
}, async () => {
	isCheating = true;
	const [cheater, ...others] = await ended();
	expect(fatal).toEqual([]);
	expect(cheater).toMatchObject({
		state: "failed",
		history: [],
		reason: expect.stringMatching(/At fault: Org|shared other numbers/),
	});
	for (const { state, history } of others) {
		expect(state).toBe("completed");
		for (const { excluded, survivors } of history) {
			expect(excluded).toEqual([keys[0]!.peer]);
			expect(survivors).toHaveLength(SITES - 1);
		}
		expect(history.at(-1)?.accuracy).toBeGreaterThan(0.4);
	}

	// A restore has only the journal, and must not count the cheater's records.
	const { id, history } = others[0]!;
	const records = await Array.fromAsync(nodes[1]!.store.journal.replay(`training_on_shares/${id}`));
	const agreement = await Array.fromAsync(nodes[1]!.store.journal.replay(`agreement/${id}`));
	const site = { self: keys[1]!.peer, tasks() {}, charges: { finalise() {}, finalCharges: () => [] } };
	const { rounds } = await new SharedTrainingWork(site as never).recover(
		id,
		records.map(({ body }) => body),
		recordedJob(agreement.map(({ body }) => body)).participants,
	);
	expect(rounds.slice(0, history.length)).toMatchObject(
		history.map(({ excluded, survivors }) => ({ excluded, survivors })),
	);
});
