/** The ledger's audits on a real store and thread. */
import { mkdtemp, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { RecordKind } from "#node/api/restoreRules.ts";
import { CheckWatch } from "#node/audit/checkWatch.ts";
import { LedgerAudits } from "#node/budget/audits/ledgerAudits.ts";
import { LocalBudgetService } from "#node/budget/budgetService.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { BUDGET_KIND } from "#node/budget/ledgerRecords.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { ALONE } from "#node/store/jobRecords/centralRounds.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";

const { signal } = new AbortController();
const key = new Uint8Array(32).fill(7);
const cost = {
	dataset: "ward",
	partition: "train",
	event: gaussian(400),
	extraDelta: 0,
	attempt: 0,
} as const;
let directory: string;
let store: Store;
let budgets: Budgets;
let watch: CheckWatch;

beforeEach(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-audits-"));
	store = await openStore({ directory, key });
	budgets = new Budgets({ journal: store.journal, records: [], defaults: { epsilon: 8, delta: 1e-5 } });
	watch = new CheckWatch({ warn() {} });
	await budgets.openAccount("ward");
});

afterEach(async () => {
	await store.close();
	await rm(directory, { recursive: true });
});

const audits = (runningJobs = () => 0) =>
	new LedgerAudits({ store, budgets, self: "us", watch, runningJobs });
const logged = async () => (await store.audit.latest(1, { types: ["observed.ledger"] }))[0]?.facts;
const fill = (records: number) =>
	Promise.all(
		Array.from({ length: records }, () => store.journal.append("vote" as RecordKind, new Uint8Array(40))),
	);

async function release(jobId: string): Promise<void> {
	const released = { round: 0, attempt: 0, state: "0".repeat(64), metrics: {} };
	await store.journal.append(`${ALONE}${jobId}` as RecordKind, encodeCanonical(released));
}

async function pay(jobId: string): Promise<void> {
	const id = `${jobId}/0`;
	await budgets.charge([{ ...cost, jobId, round: 0, chargeId: id }]);
	await budgets.finalise(id);
	const spent = { epsilonConsumed: 1, deltaConsumed: 0, durationMs: 0, executedAt: new Date().toISOString() };
	const execution = { id, budgetId: jobId, mechanism: "gaussian", parameters: {}, utilityMetrics: {} };
	await store.mechanismExecutions.put(id, { ...execution, ...spent });
}

it("continues after a restart beyond 20,000 records, and finds an unpaid release", async () => {
	await fill(21_000);
	// This waits until the records above are in the archive.
	await fill(1);
	expect(await audits().auditNew(signal)).toMatchObject({ differences: [] });
	await store.close();
	store = await openStore({ directory, key });
	await release("job");

	const blocks = vi.spyOn(store.journal, "blocks");
	expect((await audits().auditNew(signal)).differences).toMatchObject([{ code: "uncharged_release" }]);
	expect(Math.min(...blocks.mock.calls.map(([after]) => after?.sequence ?? 0))).toBeGreaterThan(15_000);
	expect(await logged()).toMatchObject({ differences: 1 });
});

it("lets a running job's round settle before it counts a difference", async () => {
	await release("job");
	const blocks = store.journal.blocks.bind(store.journal);
	// The first pass has fixed its end when it begins to read.
	vi.spyOn(store.journal, "blocks").mockImplementationOnce(async function* (after) {
		await pay("job");
		yield* blocks(after);
	});
	expect(await audits(() => 1).auditNew(signal)).toMatchObject({ differences: [] });
	expect(await logged()).toMatchObject({ differences: 0 });
});

it("tells of damage that a full audit found, and does not pass over it afterward", async () => {
	await fill(10_000);
	const audit = audits();
	await audit.auditNew(signal);
	await using archive = await open(join(directory, "journal.archive"), "r+");
	await archive.write("damage", 100);

	for (const run of [() => audit.auditAll(signal), () => audit.auditNew(signal)])
		await expect(run()).rejects.toMatchObject({ code: "store.corrupt" });
	expect(watch.doctorChecks()).toMatchObject([
		{ detail: expect.stringMatching(/budget ledger could not run/) },
	]);
});

it("keeps an overdraft that only the replay sees", async () => {
	const record = { ...cost, type: "charge", event: gaussian(0.3), jobId: "job", round: 0, chargeId: "job/0" };
	await store.journal.append(BUDGET_KIND, encodeCanonical({ at: new Date().toISOString(), record } as never));

	const audit = audits();
	expect((await audit.auditAll(signal)).overdrawn).toContain("ward");
	expect((await audit.auditNew(signal)).overdrawn).toContain("ward");
});

it("shows its progress, and stops without a failure when its caller leaves", async () => {
	await fill(10_000);
	const leaving = new AbortController();
	const blocks = store.journal.blocks.bind(store.journal);
	let shown: unknown;
	vi.spyOn(store.journal, "blocks").mockImplementation(async function* (after) {
		for await (const block of blocks(after)) {
			yield block;
			shown = watch.list()[0];
			leaving.abort();
		}
	});
	await expect(audits().auditAll(leaving.signal)).rejects.toMatchObject({ code: "workers.aborted" });
	expect(shown).toMatchObject({
		name: "ledger",
		state: "running",
		progress: { total: store.journal.lastSequence },
	});
	expect(watch.list()[0]).toEqual({ name: "ledger", state: "ok" });
});

it("lists every charge, a thousand at a time", async () => {
	const service = new LocalBudgetService({
		budgets,
		store,
		key: { peer: "us", sign: () => new Uint8Array() },
	});
	const charge = (round: number) =>
		budgets.charge([{ ...cost, jobId: "job", round, chargeId: `job/${round}` }]);
	const page = async (chargesBefore?: number) => {
		const [{ charges, olderCharges } = expect.unreachable()] = await service.show({
			dataset: "ward",
			chargesBefore,
		});
		return [olderCharges, charges[0]?.round, charges.at(-1)?.round];
	};

	await Promise.all(Array.from({ length: 1000 }, (_, round) => charge(round)));
	expect(await page()).toEqual([undefined, 0, 999]);
	await charge(1000);
	expect(await page()).toEqual([1, 1, 1000]);
	expect(await page(1)).toEqual([undefined, 0, 0]);
});

function skipMonth(): void {
	vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + 30 * 86_400_000 });
	onTestFinished(() => void vi.useRealTimers());
}

it("finds within a month the damaged charges that a full audit finds", async () => {
	await pay("job");
	await fill(21_000);
	// This waits until the records above are in the archive.
	await fill(1);
	const audit = audits();
	await audit.auditNew(signal);
	await using archive = await open(join(directory, "journal.archive"), "r+");
	await archive.write("damage", 100);

	skipMonth();
	await expect(audit.auditNew(signal)).rejects.toMatchObject({ code: "store.corrupt" });
	await expect(audit.auditAll(signal)).rejects.toMatchObject({ code: "store.corrupt" });
});

it("finds within a month an overdraft that the journal has and the ledger in use lacks", async () => {
	const audit = audits();
	await audit.auditNew(signal);
	const record = { ...cost, type: "charge", event: gaussian(0.3), jobId: "job", round: 0, chargeId: "job/0" };
	await store.journal.append(BUDGET_KIND, encodeCanonical({ at: new Date().toISOString(), record } as never));

	skipMonth();
	expect((await audit.auditNew(signal)).overdrawn).toContain("ward");
	expect((await audit.auditAll(signal)).overdrawn).toContain("ward");
});
