import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { encodeCanonical } from "../../../crypto/encoding/cbor.ts";
import type { SigningKey } from "../../../crypto/primitives/identity.ts";
import type { JobState } from "../../../node/api/jobs/jobs.ts";
import { Budgets } from "../../../node/budget/budgets.ts";
import { BUDGET_KIND } from "../../../node/budget/ledgerRecords.ts";
import { freezeRestored } from "../../../node/budget/restoreFreeze.ts";
import { refusalByBudget } from "../../../node/jobs/admission/budgetOutlook.ts";
import { FormerJobs } from "../../../node/jobs/formerJobs.ts";
import { MissedJobs } from "../../../node/recovery/missedJobs.ts";
import { Recovery } from "../../../node/recovery/recovery.ts";
import { openStore, type Store } from "../../../node/store/index.ts";
import type { NewEntry } from "../../../src/audit/entry.ts";
import { gaussian } from "../../../src/privacy/accounting/events.ts";
import { signedJob } from "../../protocols/recovery/signedJobs.ts";
import { planJob } from "../../src/catalog/jobPlan.ts";
import { charter, keys, spec } from "../jobs/judging.ts";

const SET = "digits-8x8";
const DAY_MS = 86_400_000;
const [former, partner] = keys as [SigningKey, SigningKey];
const SPEC = spec({ privacy: { epsilon: 2 }, training: { rounds: 4 } });
const CHARTER = charter();
const takenAt = "2026-01-02T00:00:00.000Z";
const plans = new Map<string, ReturnType<typeof planJob>>();

let directory: string;
let store: Store;
let budgets: Budgets;
let formerJobs: FormerJobs;
let jobs: MissedJobs;
let wallMs: number;
let hasSameFiles: boolean;

/** Builds the node's parts from its store, as a start does. */
async function start(): Promise<void> {
	const { records } = await store.journal.state(BUDGET_KIND);
	budgets = new Budgets({
		...{ journal: store.journal, audit: store.audit },
		records: records.get(BUDGET_KIND) ?? [],
		defaults: { epsilon: 3, delta: 1e-5 },
		nowMs: () => wallMs,
		monotonicMs: () => 0,
	});
	formerJobs = await FormerJobs.open(store);
	jobs = await MissedJobs.open({
		...{ self: "successor", store, budgets, formerJobs, takenAtOf: () => takenAt },
		datasets: { requireUnchanged: () => (hasSameFiles ? Promise.resolve() : Promise.reject(new Error())) },
		plan: async (planned, who) => {
			const key = JSON.stringify([planned, who]);
			if (!plans.has(key)) plans.set(key, planJob(planned, who));
			return plans.get(key)!;
		},
	});
}

async function restoreWith(dataset: string): Promise<void> {
	await budgets.openAccount(dataset, { dealing: "split" });
	wallMs += 2 * DAY_MS;
	await freezeRestored(budgets, takenAt);
}

beforeEach(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-missed-"));
	store = await openStore({ directory, key: new Uint8Array(32) });
	wallMs = Date.parse("2026-01-01T00:00:00Z");
	hasSameFiles = true;
	await start();
});

afterEach(async () => {
	await store.close();
	await rm(directory, { recursive: true });
});

const newJob = (bytes = encodeCanonical(SPEC as never)) => signedJob(partner, former, bytes);
const spent = (account = SET, deliveries?: number[]) =>
	budgets.ledger.totals.spent(account, deliveries).epsilon;
const charge = () => jobs.charge(() => CHARTER, new AbortController().signal);

async function report({ jobId, ...evidence } = newJob()): Promise<void> {
	await jobs.take(jobId, evidence, partner.peer);
	await charge();
}

async function inBackup({ jobId: id, proposal }: ReturnType<typeof newJob>, state: JobState, code?: string) {
	const { submitter: proposer, createdAt } = proposal;
	const named = { id, name: "digits", technique: SPEC.technique, proposer, createdAt };
	const summary = { ...named, state, decision: "accepted", round: 0, rounds: 4 } as const;
	await formerJobs.add({ self: former.peer, summary, mayHaveExactResult: false, hasExactResult: false });
	await store.audit.append({ type: "job.ended", job: id, facts: { state: "failed", code } });
}

describe("a missed job", () => {
	beforeEach(() => restoreWith(SET));

	it("is charged under the freeze, to its submitter and past the limit", async () => {
		await budgets.change({ type: "analyst", account: SET, analyst: partner.peer, epsilonLimit: 1 }, "ann");
		for (let count = 0; count < 3; count++) await report();

		expect(spent()).toBeGreaterThan(3);
		expect(spent("organization")).toBeGreaterThan(3);
		expect(budgets.ledger.totals.analystEpsilon(SET, partner.peer)).toBeGreaterThan(3);
		expect(formerJobs.list()).toMatchObject(Array(3).fill({ state: "missed", name: "digits" }));
	});

	it("is charged once, however often it is reported and wherever the node crashes", async () => {
		const job = newJob();
		vi.spyOn(budgets, "finalise").mockRejectedValueOnce(new Error("crash"));
		await report(job);
		expect(jobs.list()).toMatchObject([{ problem: "crash" }]);

		await start();
		await charge();
		const charges = budgets.ledger.history();
		await start();
		await report(job);
		expect(budgets.ledger.history()).toEqual(charges);
		expect(charges.map(({ state }) => state)).toEqual([...plans.values()][0]!.total.map(() => "released"));
		expect(await budgets.spentBy(SET, job.jobId, { delta: 1e-6 })).toBeCloseTo(2, 1);
	});

	it("costs only the rest if the backup has some of its rounds", async () => {
		const [whole, begun] = [newJob(), newJob()];
		await report(whole);
		await inBackup(begun, "failed", "job.restored");
		const paid = [...plans.values()][0]!.charges({ round: 0, level: 0, samplerDistance: 0, newCycles: 0 });
		const round = { dataset: SET, jobId: begun.jobId, round: 0, attempt: 0 };
		await budgets.change({ type: "unfreeze", account: "organization" }, "ann");
		await budgets.charge(paid.map((cost, i) => ({ ...cost, ...round, chargeId: `first/${i}` })));

		await report(begun);
		const [first, second] = await Promise.all([whole, begun].map(({ jobId }) => budgets.spentBy(SET, jobId)));
		expect(second).toBeCloseTo(first!, 6);
		expect(jobs.list().map(({ begunBeforeBackup }) => begunBeforeBackup)).toEqual([false, true]);
	});

	it.each([
		["completed", undefined, undefined, false],
		["failed", undefined, "2026-01-01T12:00:00Z", false],
		["failed", undefined, "2026-01-02T12:00:00Z", true],
		["failed", undefined, undefined, true],
		["failed", "job.restored", "2026-01-01T12:00:00Z", true],
	] as const)(
		"that was %s (%s) in the backup and ended elsewhere at %s is charged: %s",
		async (state, code, at, is) => {
			const job = newJob();
			await inBackup(job, state, code);
			await report({ ...job, end: at && { state: "completed", at } });
			expect(spent() > 0).toBe(is);
		},
	);

	it("that ended elsewhere long after it failed here is charged, whatever the backup's date", async () => {
		const job = newJob();
		vi.useFakeTimers({ toFake: ["Date"], now: Date.parse("2026-01-01T00:00:00Z") });
		await inBackup(job, "failed").finally(() => vi.useRealTimers());
		await report({ ...job, end: { state: "completed", at: "2026-01-01T01:00:00Z" } });
		expect(spent()).toBeGreaterThan(0);
	});

	it("that was only submitted costs nothing, until a member shows its acceptance", async () => {
		const job = signedJob(former, former, encodeCanonical(SPEC as never));
		await report({ ...job, acceptance: undefined });
		expect([spent(), jobs.list().length]).toEqual([0, 1]);

		await report(job);
		expect(spent()).toBeGreaterThan(1);
	});

	it("that cannot be read stays uncharged with a reason, and does not hold up the next", async () => {
		const unreadable = newJob(encodeCanonical({ technique: "of-a-later-release" }));
		await report(unreadable);
		await report();
		expect(jobs.uncharged).toEqual([unreadable.jobId]);
		expect(jobs.list()).toMatchObject([{ problem: expect.any(String) }, { epsilon: 2, problem: undefined }]);
	});

	it.each([true, false])("shares the present split only if the files are unchanged: %s", async (isSame) => {
		hasSameFiles = isSame;
		await report();
		expect(budgets.ledger.totals.periodCharges(SET).length).toBeGreaterThan(0);
		const later = { dataset: SET, jobId: "later", round: 0, attempt: 0, chargeId: "later", extraDelta: 0 };
		await budgets.change({ type: "unfreeze", account: "organization" }, "ann");
		await budgets.charge([{ ...later, partition: "heldOut", event: gaussian(50) }]);
		expect(budgets.ledger.totals.periodCharges(SET).every(({ part }) => part !== undefined)).toBe(isSame);
	});
});

describe("a job in the backup's audit log", () => {
	const RESTORED = { type: "backup.restored", facts: { takenAt, formerPeer: former.peer } } as const;
	const STOPPED = { type: "node.stopped", facts: {} } as const;
	const digest = "0".repeat(64);
	const started = { software: "1", peer: former.peer, organization: "Us", configuration: {} };
	const STARTED = {
		type: "node.started",
		facts: { ...started, configurationHash: digest, afterCrash: false },
	} as const;
	const alarm = (own: boolean) =>
		({ type: "log.alarm", facts: { peer: "a", own, reason: "rollback", known: "a", shown: "b" } }) as const;
	let job: ReturnType<typeof newJob>;

	const accepted = () =>
		({ type: "job.accepted", job: job.jobId, facts: { specificationHash: digest, by: "policy" } }) as const;
	const ended = (state: "aborted" | "expired" | "rejected" | "failed" | "missed") =>
		({ type: "job.ended", job: job.jobId, facts: { state } }) as const;
	const atHour = (hour: number) => Date.parse("2025-03-01T00:00:00Z") + hour * 3_600_000;

	async function log(hour: number, ...entries: NewEntry[]): Promise<void> {
		vi.useFakeTimers({ toFake: ["Date"], now: atHour(hour) });
		await Promise.all(entries.map((entry) => store.audit.append(entry))).finally(() => vi.useRealTimers());
	}

	async function isCharged(endHour?: number, state: "completed" | "failed" = "completed"): Promise<boolean> {
		await store.audit.append(RESTORED);
		await restoreWith(SET);
		await report({
			...job,
			end: endHour ? { state, at: new Date(atHour(endHour)).toISOString() } : undefined,
		});
		expect(jobs.list().length > 0).toBe(spent() > 0);
		return spent() > 0;
	}

	async function failInBackup(): Promise<void> {
		vi.useFakeTimers({ toFake: ["Date"], now: atHour(0) });
		await inBackup(job, "failed").finally(() => vi.useRealTimers());
	}

	beforeEach(() => {
		job = newJob();
	});

	it.each([
		["aborted", false],
		["expired", false],
		["rejected", false],
		["failed", true],
		["missed", true],
		[undefined, true],
	] as const)("that was pruned as %s is charged: %s", async (state, is) => {
		await log(0, accepted(), STARTED, ...(state ? [ended(state)] : []));
		expect(await isCharged()).toBe(is);
	});

	it.each([
		[2, false],
		[3, true],
		[undefined, true],
	])(
		"that failed three hours before the log ends, and completed after %s, is charged: %s",
		async (hour, is) => {
			await failInBackup();
			await log(3, STOPPED);
			expect(await isCharged(hour)).toBe(is);
		},
	);

	it.each([
		[0.5, "failed", false],
		[1, "failed", true],
		[0.5, "completed", true],
	] as const)(
		"that failed before a restart, and after %s hours had %s, is charged: %s",
		async (hour, state, is) => {
			await failInBackup();
			await log(3, STARTED, STOPPED);
			expect(await isCharged(hour, state)).toBe(is);
		},
	);

	it.each([true, false])(
		"that expired after a restart is charged if this node was rolled back: %s",
		async (own) => {
			await log(0, accepted());
			await log(3, STARTED, ended("expired"), alarm(own));
			expect(await isCharged(2)).toBe(own);
		},
	);

	it("that failed because of a rollback is charged", async () => {
		await log(0, accepted());
		await log(3, alarm(true), ended("failed"));
		expect(await isCharged(2)).toBe(true);
	});

	it("that was aborted before a rollback costs nothing", async () => {
		await log(0, accepted(), ended("aborted"));
		await log(3, STARTED, alarm(true));
		expect(await isCharged()).toBe(false);
	});
});

describe("the restore's freeze", () => {
	const limits = { epsilonLimit: 3, deltaLimit: 1e-5 };
	const open = { type: "open", ...limits, composition: "adaptive", children: "sequential" } as const;
	const openTop = (account: string) => budgets.change({ ...open, account, kind: "dataset" }, "ann");
	const unfreeze = (account: string) => budgets.change({ type: "unfreeze", account }, "ann");
	const refusalOf = (dataset: string) => {
		const at = new Date(wallMs).toISOString();
		return refusalByBudget(budgets.ledger, { jobId: "new", dataset, analyst: partner.peer, costs: [], at })
			?.code;
	};

	beforeEach(async () => {
		await openTop("older");
		await restoreWith("older");
	});

	it("covers a dataset that is added again under a new top account", async () => {
		await budgets.openAccount(SET, { dealing: "new" });
		await start();
		expect(refusalOf(SET)).toBe("budget.frozen");

		await unfreeze("organization");
		await budgets.openAccount("another", { dealing: "new" });
		await openTop("own");
		expect([SET, "another", "own"].map(refusalOf)).toEqual([undefined, undefined, "budget.frozen"]);
	});

	it("covers a top account from the moment that it opens", async () => {
		const opening = openTop("own");
		expect(refusalOf("own")).toBe("budget.frozen");
		await opening;
	});

	it("covers a top account whose freeze a crash has lost", async () => {
		const entry = budgets.ledger.prepareChange(
			{ ...open, account: "own", kind: "dataset" },
			{ at: takenAt, by: "ann" },
		);
		await store.journal.append(BUDGET_KIND, encodeCanonical(entry as never));
		await store.audit.append({ type: "backup.restored", facts: { takenAt, formerPeer: former.peer } });
		await start();
		await Recovery.open({ store, budgets } as never);
		expect(refusalOf("own")).toBe("budget.frozen");
	});

	it("covers no new account once it is lifted", async () => {
		await unfreeze("older");
		await budgets.change({ type: "freeze", account: "older", reason: "a complaint" }, "ann");
		await openTop("own");
		expect(refusalOf("own")).toBeUndefined();
	});
});

it("waits for the date's confirmation, so that a renewal does not clear the charge", async () => {
	const limits = { epsilonLimit: 3, deltaLimit: 1e-5, renewEveryDays: 30 };
	const rules = { kind: "dataset", composition: "adaptive", children: "sequential" } as const;
	await budgets.change({ type: "open", account: SET, ...limits, ...rules }, "ann");
	await budgets.confirmTime("ann");
	wallMs += 40 * DAY_MS;
	await start();

	await report();
	expect(jobs.list()).toMatchObject([{ problem: expect.stringContaining("budget clock --confirm") }]);

	await budgets.confirmTime("ann");
	await charge();
	await budgets.renewDue(SET);
	expect(budgets.ledger.account(SET)?.period.number).toBe(1);
	expect(spent()).toBeGreaterThan(1);
});

describe("a dataset that the backup lacks", () => {
	let cost: number;

	beforeEach(async () => {
		await restoreWith("older");
		await report();
		cost = spent();
	});

	it.each([false, true])(
		"keeps its spending when it is added again, asking for a separate budget: %s",
		async (separate) => {
			expect(spent("organization")).toBeGreaterThan(1);
			expect(await budgets.openAccount(SET, { dealing: "new", separate })).toBe(`${SET}-missed`);
			expect(spent()).toBe(cost);
			await budgets.openAccount("another", { dealing: "new" });
		},
	);

	it("takes its spending to the account that its records belong to", async () => {
		expect(await budgets.openAccount(SET, { dealing: "new", sameAs: "older" })).toBe("older");
		expect(spent("older")).toBe(cost);
	});

	it("lets no other name get a fresh budget unless the operator says so", async () => {
		await expect(budgets.openAccount("renamed", { dealing: "new" })).rejects.toMatchObject({
			code: "data.budget_unclaimed",
		});
		await budgets.openAccount("copy", { dealing: "new", sameAs: "older" });
		await budgets.openAccount("other", { dealing: "new", separate: true });

		await budgets.change({ type: "expire", account: `${SET}-missed`, expiresAt: takenAt }, "ann");
		await budgets.openAccount("renamed", { dealing: "new" });
	});
});

it("charges a delivery that is added again, but not one that is newer than the restore", async () => {
	await restoreWith(SET);
	const restoredMs = wallMs;
	await report();
	const cost = spent();

	await budgets.openDelivery(SET, "disjoint", restoredMs + 1);
	await budgets.change({ type: "unfreeze", account: "organization" }, "ann");
	await budgets.openDelivery(SET, "disjoint", restoredMs);
	await budgets.openDelivery(SET, "disjoint", restoredMs + 1);

	await start();
	expect([1, 2, 3, 4].map((delivery) => spent(SET, [delivery]))).toEqual([cost, cost, cost, 0]);
	expect(budgets.missed.deliveryNotices(SET, 3)).toEqual([expect.stringContaining("was charged")]);
	expect(budgets.missed.deliveryNotices(SET, 4)).toEqual([expect.stringContaining("was not charged")]);
	wallMs += 31 * DAY_MS;
	expect(budgets.missed.deliveryNotices(SET, 4)).toEqual([]);
});
