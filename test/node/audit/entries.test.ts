import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, onTestFinished } from "vitest";
import { entryQuerySchema, pageOf } from "#node/audit/pages.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { nodeConfigSchema } from "#node/config/schema.ts";
import { NodeEntries } from "#node/daemon/auditEntries.ts";
import { JobEntries } from "#node/jobs/state/auditEntries.ts";
import { leaveBackupNote } from "#node/lifecycle/backupNotes.ts";
import { createRpcClient } from "#node/rpc/client.ts";
import { openTokenStore } from "#node/rpc/tokens.ts";
import { openStore, type Store } from "#node/store/index.ts";
import type { EntryType } from "#src/audit/entry.ts";
import { parseAnyJob } from "#src/catalog/specification.ts";
import { charterOf } from "../jobs/oneNode.ts";
import { startHarness } from "../rpc/harness.ts";

let directory: string;
let store: Store;

beforeEach(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-entries-"));
	store = await openStore({ directory: join(directory, "store"), key: new Uint8Array(32) });
});
afterEach(async () => {
	await store.close();
	await rm(directory, { recursive: true });
});

const facts = async (...types: EntryType[]) =>
	(await store.audit.latest(100, { types })).map((entry) => entry.facts);
const wholeLog = async () => JSON.stringify(await store.audit.latest(1000));

async function started(): Promise<NodeEntries> {
	const config = nodeConfigSchema.parse({ organization: { name: "A" } });
	const node = new NodeEntries({
		store,
		directory,
		config,
		peer: "a",
		onError: (error) => expect.fail(`${error}`),
	});
	await node.start();
	return node;
}

async function served() {
	const node = await started();
	const harness = await startHarness({ calls: node.calls });
	onTestFinished(() => harness.stop());
	const client = (token: string) => createRpcClient({ endpoint: { socketPath: harness.socketPath }, token });
	return { node, harness, client, officer: client(await harness.token("privacy_officer")) };
}

it("enters each change that is asked for, and counts what pollers and strangers repeat", async () => {
	const { node, harness, client, officer } = await served();
	for (let i = 0; i < 10; i++) {
		await officer.call("job.list", {});
		await expect(client(`Ann${i}`).call("job.list", {})).rejects.toThrow();
		await expect(officer.call(`Ann${i}` as "job.list", {})).rejects.toThrow();
	}
	for (let i = 0; i < 2; i++)
		await officer.call("job.reject", { job: harness.fakes.job.id, reason: "Ann objects" });
	await expect(officer.call("node.stop", {})).rejects.toThrow();
	await node.stop();
	const rejected = { method: "job.reject", role: "privacy_officer", calls: 1 };
	expect(await facts("rpc.called")).toMatchObject([
		{ calls: 1 },
		rejected,
		rejected,
		{ method: "job.list", calls: 9 },
	]);
	expect(await facts("auth.failed")).toEqual([1, 9].map((calls) => ({ reason: "unknown", calls })));
	expect(await facts("rpc.refused")).toMatchObject([
		{ calls: 1 },
		{ method: "node.stop", code: "rpc.forbidden" },
		{ calls: 9 },
	]);
	expect(await wholeLog()).not.toMatch(/"Ann[ \d]/);
});

it("carries out no call that it cannot enter", async () => {
	const { node, harness, officer } = await served();
	await node.stop();
	await store.journal.close();
	await expect(officer.call("job.approve", { job: harness.fakes.job.id })).rejects.toMatchObject({
		code: "store.closed",
	});
	expect(harness.fakes.calls).toEqual([]);
});

it("enters tokens, and never their text", async () => {
	const tokens = await openTokenStore({ directory, clock: { nowMs: Date.now }, audit: store.audit });
	const { view } = await tokens.create({ name: "eve", role: "auditor", expiresInDays: 1 });
	await tokens.rotate("eve");
	expect(await facts("token.created")).toMatchObject([{ role: "admin" }, { name: "eve" }, { name: "eve" }]);
	expect(await facts("token.revoked")).toMatchObject([{ tokenId: view.id }]);
	expect(await wholeLog()).not.toContain("althing_");
});

it("tells a failure from a stop, a backup once, and repeated faults by their number", async () => {
	const backup = { takenAt: "2026-01-01T00:00:00.000Z", sizeBytes: 7 };
	expect(await leaveBackupNote(directory, backup)).toBe(true);
	expect(await leaveBackupNote(join(directory, "gone"), backup)).toBe(false);
	await (await started()).stop();
	const failing = await started();
	for (let i = 0; i < 5; i++)
		await failing.logBlame({
			type: "job.fault",
			data: { peer: "b", code: "a.b", message: `${i}`, proof: true },
		});
	failing.logFailure(new Error("Ann"));
	await failing.stop();
	await (await started()).stop();
	expect(await facts("node.started", "node.failed")).toMatchObject([
		{ afterCrash: false },
		{ afterCrash: false },
		{ code: "internal" },
		{ afterCrash: true },
	]);
	expect(await facts("backup.made")).toEqual([backup]);
	expect(await facts("peer.blamed")).toMatchObject([{ proven: true, faults: 1 }, { faults: 4 }]);
});

it("enters a charter that is older than the log once, though the first start did not get to it", async () => {
	await (await started()).stop();
	for (let i = 0; i < 2; i++) {
		const node = await started();
		await node.logEarlierCharter({ federationId: "f", head: charterOf([]) } as never);
		await node.stop();
	}
	expect(await facts("charter.changed")).toMatchObject([{ federationId: "f" }]);
});

it("puts the entry of a charge before the charge, and enters refunds and refusals", async () => {
	const { journal, audit } = store;
	const budgets = new Budgets({ journal, audit, records: [], defaults: { epsilon: 2, delta: 1e-5 } });
	await budgets.openAccount("people");
	const event = { kind: "gaussian", noiseMultiplier: 10 } as const;
	const charge = {
		dataset: "people",
		partition: "train",
		jobId: "j",
		round: 0,
		attempt: 0,
		chargeId: "c",
		event,
		extraDelta: 0,
	} as const;
	await budgets.charge([charge]);
	expect((await Array.fromAsync(journal.replay())).slice(-2).map(({ kind }) => kind)).toEqual([
		"audit",
		"budget",
	]);
	await budgets.refund("c", 0);
	await budgets.change({ type: "freeze", account: "people", reason: "Ann objects" }, "dpo");
	await expect(budgets.charge([{ ...charge, attempt: 1 }])).rejects.toThrow();
	expect(await audit.latest(4, { dataset: "people" })).toMatchObject([
		{ type: "budget.charged", job: "j", facts: { event, epsilonLimit: 2 } },
		{ type: "budget.refunded", job: "j" },
		{ type: "budget.changed", actor: "dpo", facts: { change: "freeze" } },
		{ type: "budget.refused", facts: { code: "budget.frozen" } },
	]);
	expect(await wholeLog()).not.toContain("Ann objects");
});

/** Opens a ledger with one charge, for these attempts. */
async function chargedFor(...attempts: number[]) {
	const { journal, audit } = store;
	const budgets = new Budgets({ journal, audit, records: [], defaults: { epsilon: 2, delta: 1e-5 } });
	await budgets.openAccount("people");
	const event = { kind: "gaussian", noiseMultiplier: 10 } as const;
	const charge = {
		dataset: "people",
		partition: "train",
		jobId: "j",
		round: 4,
		chargeId: "c",
		event,
	} as const;
	const chargeFor = (attempt: number) => budgets.charge([{ ...charge, attempt, extraDelta: 0 }]);
	for (const attempt of attempts) await chargeFor(attempt);
	return { budgets, chargeFor };
}

it("marks the attempts that share one charge", async () => {
	const { budgets } = await chargedFor(0, 1);
	for (const attempt of [0, 1]) await budgets.refund("c", attempt);

	const [first, second] = await facts("budget.charged");
	expect(first).not.toHaveProperty("repeatsCharge");
	expect(second).toHaveProperty("repeatsCharge", true);
	expect(await facts("budget.refunded")).toEqual([
		{ chargeId: "c", round: 4, attempt: 0, staysCharged: true },
		{ chargeId: "c", round: 4, attempt: 1 },
	]);
});

it("gives a charge back once, whether refunds overlap or repeat", async () => {
	const { budgets } = await chargedFor(0, 1);
	await Promise.all([0, 1, 1].map((attempt) => budgets.refund("c", attempt)));
	await budgets.refund("c", 0);

	expect(await facts("budget.refunded")).toEqual([
		{ chargeId: "c", round: 4, attempt: 0, staysCharged: true },
		{ chargeId: "c", round: 4, attempt: 1 },
	]);
});

it("charges again while a refund is being written", async () => {
	const { budgets, chargeFor } = await chargedFor(0);
	await Promise.all([budgets.refund("c", 0), chargeFor(1)]);

	expect(await facts("budget.refunded")).toEqual([{ chargeId: "c", round: 4, attempt: 0 }]);
	expect((await facts("budget.charged"))[1]).not.toHaveProperty("repeatsCharge");
});

it("logs no refund of a charge that is becoming final", async () => {
	const { budgets } = await chargedFor(0);
	const finalised = budgets.finalise("c");
	await expect(budgets.refund("c", 0)).rejects.toMatchObject({ code: "budget.final" });
	await finalised;

	expect(await facts("budget.refunded")).toEqual([]);
});

it.each(["psi", "mpc-joined-correlation", "breast-cancer-encrypted", "breast-cancer-vertical"])(
	"says that %s matches records by their keys",
	async (name) => {
		const text = await readFile(new URL(`../../../configs/jobs/${name}.yaml`, import.meta.url), "utf8");
		const job = {
			jobId: "j",
			spec: parseAnyJob(text, name),
			proposal: { submitter: "a" },
			charter: charterOf([]),
		};
		const jobs = new JobEntries({ store, self: { peer: "a" }, datasets: new Map(), of: "federation" });
		await jobs.logProposal(job as never);
		expect(await facts("job.proposed")).toMatchObject([{ comparesKeys: true }]);
	},
);

it("adds the releases that a crash kept out, once", async () => {
	const first = { kind: "round", round: 0, contributors: 1, contributed: true, mechanism: "m" } as const;
	await store.audit.append({ type: "release.made", job: "j", facts: { ...first, chargeIds: [] } });
	const jobs = new JobEntries({ store, self: { peer: "a" }, datasets: new Map(), of: "federation" });
	const rounds = (["released", "void", "released"] as const).map((outcome, round) => ({
		round,
		outcome,
		attempt: 0,
		survivors: ["a"],
		metrics: {},
	}));
	for (const job of ["j", "j", "older"]) await jobs.recover(job, { rounds, charges: [] });
	expect(await facts("release.made")).toMatchObject([first, { ...first, round: 2 }]);
});

it("pages through entries, and waits for the next", async () => {
	const page = (query: object) =>
		pageOf(store.audit, entryQuerySchema.parse(query), new AbortController().signal);
	await (await started()).stop();
	expect(await page({ from: 0, limit: 1, types: ["node"] })).toMatchObject({
		entries: [{ index: 1 }],
		next: 2,
	});
	expect(await page({ limit: 1 })).toMatchObject({ entries: [{ index: 2 }], next: 3, size: 3 });
	expect(await page({ limit: 1, to: 2 })).toMatchObject({ entries: [{ index: 1 }], next: 2, size: 3 });
	expect(await page({ from: 1, to: 2 })).toMatchObject({ entries: [{ index: 1 }], next: 2 });
	const waiting = page({ from: 3, waitSeconds: 20 });
	const entry = await store.audit.append({ type: "node.stopped", facts: {} });
	expect(await waiting).toEqual({ entries: [entry], next: 4, size: 4 });
});
