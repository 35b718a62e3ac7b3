import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { SigningKey } from "#crypto/primitives/identity.ts";
import type { Attribution } from "#node/api/data/recovery.ts";
import type { JobState } from "#node/api/jobs/jobs.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { BUDGET_KIND } from "#node/budget/ledgerRecords.ts";
import { freezeRestored } from "#node/budget/restoreFreeze.ts";
import { refusalByBudget } from "#node/jobs/admission/budgetOutlook.ts";
import { KeyQuota } from "#node/jobs/admission/keyQuota.ts";
import { FormerJobs } from "#node/jobs/formerJobs.ts";
import { exactResultsBefore } from "#node/jobs/runtime/exactResults.ts";
import { recoveryChecks } from "#node/recovery/checks.ts";
import { MissedJobs } from "#node/recovery/missedJobs.ts";
import { Recovery } from "#node/recovery/recovery.ts";
import { attributeSpending, describeUnattributed } from "#node/recovery/unattributed.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { prepareRegistration } from "#node/training/member/ownFile.ts";
import type { NewEntry } from "#src/audit/entry.ts";
import { catalog } from "#src/data/catalog.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { auditLedger } from "#src/privacy/budget/audit.ts";
import { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import { parseEntry } from "#src/privacy/budget/records.ts";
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
let schemaInBackup: DatasetSchema;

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
		datasets: {
			requireUnchanged: () => (hasSameFiles ? Promise.resolve() : Promise.reject(new Error())),
			forAdmission: () => ({ description: schemaInBackup, trainingRows: 80, heldOutRows: 20 }) as never,
		},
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
	schemaInBackup = SPEC.data.description!;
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

	it("stops counting against other budgets once it is added again", async () => {
		await budgets.openAccount(SET, { dealing: "new" });
		expect(spent("older")).toBe(0);
	});

	it("counts against a new budget too, even if its own has expired", async () => {
		await budgets.change({ type: "expire", account: `${SET}-missed`, expiresAt: takenAt }, "ann");
		await budgets.openAccount("renamed", { dealing: "new", separate: true });
		expect([spent("older"), spent("renamed")]).toEqual([cost, cost]);
	});
});

describe("spending that nobody has attributed", () => {
	const limits = { epsilonLimit: 3, deltaLimit: 1e-5, composition: "adaptive" } as const;
	const context = { caller: { role: "privacy_officer", tokenName: "ann", tokenId: "1" } } as never;
	const attribute = (attribution: Attribution) =>
		attributeSpending(budgets, jobs.listPriced(), attribution, context);
	const described = () => describeUnattributed(budgets.ledger, jobs.listPriced(), undefined);
	const unfreeze = () => budgets.change({ type: "unfreeze", account: "organization" }, "ann");
	/** About epsilon 2.4, which fits a limit of 3 unless a missed job counts too. */
	const QUERY = [{ partition: "train", event: gaussian(1.8), extraDelta: 0 }] as const;
	const query = (dataset: string) => budgets.chargeForGood(dataset, `query-${dataset}`, "ann", QUERY);
	const refusalOf = (dataset: string) =>
		refusalByBudget(budgets.ledger, {
			jobId: "new",
			dataset,
			analyst: partner.peer,
			costs: QUERY,
			at: takenAt,
		});

	async function expectNoDifference(): Promise<void> {
		const { records } = await store.journal.state(BUDGET_KIND);
		const entries = records.get(BUDGET_KIND)!.map((record) => parseEntry(decodeCanonical(record)));
		expect(auditLedger(entries, { rounds: [], dead: [], executions: [] }).differences).toEqual([]);
	}

	beforeEach(async () => {
		await budgets.openAccount("other", { dealing: "split" });
		await restoreWith("older");
		await unfreeze();
	});

	it("refuses jobs and queries on every dataset, until a person names one", async () => {
		expect(refusalOf("older")).toBeUndefined();
		await report();
		const [cost, total] = [spent(), spent("organization")];
		await start();

		for (const dataset of ["older", "other"]) {
			expect(refusalOf(dataset)).toMatchObject({
				code: "budget.exceeded",
				reason: expect.stringContaining("budget missed"),
			});
			expect(budgets.ledger.totals.lifetimeEpsilon(dataset)).toBe(cost);
			expect(budgets.ledger.totals.periodCharges(dataset).length).toBeGreaterThan(0);
			await expect(query(dataset)).rejects.toMatchObject({ code: "budget.exceeded" });
		}

		await start();
		await attribute({ missed: SET, to: "older" });
		const snapshot = BudgetLedger.fromState(structuredClone(budgets.ledger.state));
		await start();
		for (const { totals } of [snapshot, budgets.ledger]) {
			expect(["older", "other"].map((id) => totals.spent(id).epsilon)).toEqual([cost, 0]);
			expect(totals.spent("organization").epsilon).toBeCloseTo(total, 12);
		}
		await query("other");
		await expect(query("older")).rejects.toMatchObject({ code: "budget.exceeded" });
		await expectNoDifference();
	});

	it("counts in each account of a tree exactly as it does once it is attributed there", async () => {
		await budgets.change(
			{
				type: "open",
				account: "wards",
				kind: "unit",
				parent: "organization",
				...limits,
				children: "disjoint",
			},
			"ann",
		);
		for (const account of ["older", "other"])
			await budgets.change({ type: "place", account, parent: "wards" }, "ann");
		await budgets.change(
			{
				type: "open",
				account: "planned",
				kind: "dataset",
				parent: "wards",
				...limits,
				composition: "planned",
				children: "sequential",
			},
			"ann",
		);
		for (const account of ["wards", "older"])
			await budgets.change({ type: "analyst", account, analyst: partner.peer, epsilonLimit: 1 }, "ann");
		await query("older");
		await budgets.openDelivery("older", "disjoint");
		await report();

		const { totals } = budgets.ledger;
		const read = () => [
			...["older", "wards", "organization"].map((id) => spent(id)),
			spent("older", [2]),
			totals.epsilonIfPlanned("older"),
			...["wards", "older"].map((id) => totals.analystEpsilon(id, partner.peer)),
		];
		const supposed = read();
		expect(Math.min(...supposed, spent("planned"))).toBeGreaterThan(1);
		expect(totals.overdrawn()).toEqual(["older", "wards"]);

		await attribute({ missed: SET, to: "older" });
		expect(read()).toEqual(supposed.map((epsilon) => expect.closeTo(epsilon, 9)));
		expect(spent("planned")).toBe(0);
	});

	it("is no guarantee per person if it was charged per record", async () => {
		await budgets.openAccount("persons", { dealing: "split", unit: "person" });
		await report();
		const { totals } = budgets.ledger;
		expect([totals.units("persons").unit, totals.datasetUnit("persons")]).toEqual(["mixed", "mixed"]);

		await attribute({ missed: SET, gone: true });
		expect([totals.units("persons").unit, spent("persons")]).toEqual(["person", 0]);
	});

	it("counts in the period that is due, and in no later one", async () => {
		await budgets.change(
			{
				type: "open",
				account: "daily",
				kind: "dataset",
				...limits,
				children: "sequential",
				renewEveryDays: 1,
			},
			"ann",
		);
		wallMs += 2 * DAY_MS;
		await report();
		await budgets.renewDue("daily");
		expect(spent("daily")).toBe(spent());

		await budgets.change({ type: "renew", account: "daily" }, "ann");
		expect(spent("daily")).toBe(0);
	});

	it("sends a job that is reported late where its dataset was attributed", async () => {
		await report();
		const cost = spent();
		await attribute({ missed: SET, to: "older" });
		await report();
		expect(spent("older")).toBeGreaterThan(cost);
		expect([spent("other"), described()]).toEqual([0, {}]);
	});

	it.each([
		["the wrong dataset was named", () => attribute({ missed: SET, to: "other" })],
		["it was said to be gone", () => attribute({ missed: SET, gone: true })],
		["other records were added under its name", () => budgets.openAccount(SET, { dealing: "split" })],
	])("can be corrected if %s", async (_, mistake) => {
		await report();
		const cost = spent();
		await mistake();
		const wronglyCharged = spent();
		expect(spent("older")).toBe(0);

		for (let count = 0; count < 2; count++) await attribute({ missed: SET, to: "older" });
		await start();
		expect([spent("older"), spent(), described()]).toEqual([cost, wronglyCharged, {}]);
		await expect(query("older")).rejects.toMatchObject({ code: "budget.exceeded" });
		await expectNoDifference();
	});

	it("counts once if the node crashes while it is attributed", async () => {
		await report();
		const cost = spent();
		vi.spyOn(budgets, "change").mockRejectedValueOnce(new Error("crash"));
		await expect(attribute({ missed: SET, to: "older" })).rejects.toThrow("crash");

		await start();
		expect([spent("older"), spent("other")]).toEqual([cost, cost]);
		await attribute({ missed: SET, to: "older" });
		expect([spent("older"), spent("other")]).toEqual([cost, 0]);
	});

	const jobOnOther = () =>
		newJob(encodeCanonical({ ...SPEC, data: { ...SPEC.data, set: "other" } } as never));

	it.each([
		["its file has changed", () => (hasSameFiles = false)],
		["the job does not fit its schema", () => (schemaInBackup = catalog.get("breast-cancer")!.description)],
		["it was added after the backup", () => budgets.openAccount("other", { dealing: "other records" })],
	])("includes a job on a known name if %s", async (_, reuse) => {
		await reuse();
		const job = jobOnOther();
		await report(job);
		await budgets.openAccount("added", { dealing: "split" });
		const cost = spent("other");
		expect([spent("older"), spent("added")]).toEqual([cost, cost]);
		expect(described().unattributed).toMatchObject([
			{ dataset: "other", reused: true, jobs: [{ id: job.jobId }] },
		]);

		await attribute({ missed: "other", to: "added" });
		await start();
		expect([spent("other"), spent("added"), spent("older")]).toEqual([cost, cost, 0]);
	});

	it("does not include a job on a dataset that is as in the backup", async () => {
		await report(jobOnOther());
		expect([spent("other") > 1, spent("older"), described()]).toEqual([true, 0, {}]);
	});

	it("includes a job on changed files that release 0.4.0 has charged to their name alone", async () => {
		hasSameFiles = false;
		vi.spyOn(budgets.missed, "doubt").mockResolvedValue();
		await report(jobOnOther());
		expect(spent("older")).toBe(0);

		await start();
		expect(spent("older")).toBe(spent("other"));
	});

	it.each([SET, "other"])("counts a job on %s toward every dataset's yearly limits", async (dataset) => {
		hasSameFiles = false;
		const job = dataset === SET ? newJob() : jobOnOther();
		await report(job);
		await budgets.openAccount("added", { dealing: "split" });
		const { ledger } = budgets;
		const former = { withMissedKeys: () => [{ jobId: job.jobId, dataset, keys: 7, countedMs: Date.now() }] };
		const quota = new KeyQuota({ store, budgets, former } as never);
		const known = {
			ledger,
			isUnattributed: ledger.isUnattributed.bind(ledger),
			knownSince: () => undefined,
			setAside: [{ id: job.jobId, dataset }],
		};
		const count = async (set: string) => [
			await quota.keysThisYear(set),
			exactResultsBefore({ spec: { data: { set } } }, [], known),
		];
		expect([await count("older"), await count("added")]).toEqual([
			[7, 1],
			[7, 1],
		]);

		await attribute({ missed: dataset, to: "added" });
		expect([await count("older"), await count("added")]).toEqual([
			[0, 0],
			[7, 1],
		]);
	});

	it("counts this organization's job against every token's limit, until a person names one", async () => {
		const analysts = ["bo", "cy", partner.peer];
		for (const analyst of analysts)
			await budgets.change({ type: "analyst", account: "organization", analyst, epsilonLimit: 3 }, "ann");
		const isCharged = () =>
			analysts.map((one) => budgets.ledger.totals.analystEpsilon("organization", one) > 0);
		const job = signedJob(former, former, encodeCanonical(SPEC as never));
		await report(job);
		expect(isCharged()).toEqual([true, true, false]);
		expect(described().withoutToken).toMatchObject([{ id: job.jobId }]);

		const missed = job.jobId.slice(0, 12);
		await expect(attribute({ missed, token: "ob" })).rejects.toMatchObject({
			code: "budget.analyst_not_found",
		});
		await attribute({ missed, token: "bo" });
		expect(isCharged()).toEqual([true, false, false]);
		await start();
		expect([isCharged(), described().withoutToken]).toEqual([[true, false, false], undefined]);
	});

	it("is not taken by a file that a proposer's dataset name would register", async () => {
		await report();
		await expect(
			prepareRegistration(
				{ ledger: budgets.ledger } as never,
				{ path: "a.csv" },
				{ name: SET } as never,
				{},
				[],
			),
		).rejects.toMatchObject({ code: "data.budget_unclaimed" });
	});

	it("is named by the doctor, with the job's facts and the command", async () => {
		const job = newJob();
		await report(job);
		const idle = { stage: "none" as const, frozen: [], members: [], jobs: [], unregistered: [], schemas: [] };
		const [check] = recoveryChecks({ ...idle, ...described() });
		for (const fact of [
			job.jobId.slice(0, 12),
			job.proposal.createdAt.slice(0, 10),
			partner.peer,
			"epsilon 2",
			"columns ",
		])
			expect(check?.detail).toContain(fact);
		expect(check?.remedy).toContain(`althing budget attribute ${SET} --to DATASET`);
	});

	it.each([
		{ missed: "older", to: "other" },
		{ missed: SET, to: "unknown" },
		{ missed: SET, to: "organization" },
		{ missed: SET, to: SET },
		{ missed: SET, token: "data-directory" },
	])("stays after the refusal of %o", async (attribution) => {
		await report();
		await expect(attribute(attribution)).rejects.toMatchObject({ code: "budget.not_found" });
		expect(spent("other")).toBe(spent());
	});
});

it("charges a delivery for the jobs of every restore that is younger than its files", async () => {
	await restoreWith(SET);
	const firstMs = wallMs;
	for (const isLast of [false, true]) {
		await report();
		await budgets.change({ type: "unfreeze", account: "organization" }, "ann");
		if (!isLast) await restoreWith(SET);
	}

	await budgets.openDelivery(SET, "disjoint", firstMs);
	await budgets.openDelivery(SET, "disjoint", firstMs + 1);
	expect(spent(SET, [2])).toBeGreaterThanOrEqual(spent(SET, [1]));
	expect(spent(SET, [3])).toBeGreaterThan(1);
	expect(spent(SET, [3])).toBeLessThan(spent(SET, [1]));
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
