import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { RecoveryView } from "#node/api/data/recovery.ts";
import { subkindOf } from "#node/api/restoreRules.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { freezeRestored } from "#node/budget/restoreFreeze.ts";
import { AGREEMENT } from "#node/jobs/runtime/agreementRecords.ts";
import type { Packet } from "#node/network/port.ts";
import { recoveryChecks } from "#node/recovery/checks.ts";
import { ConfirmedBudgets } from "#node/recovery/confirmedBudgets.ts";
import { MemberReports } from "#node/recovery/memberReports.ts";
import { describeGaps, listDeparted } from "#node/recovery/reportGaps.ts";
import { Reporting } from "#node/recovery/reporting.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { encodeWriteAhead } from "#protocols/agreement/writeAhead.ts";
import { keyFor } from "../../protocols/federation/simulation.ts";
import { federationId, signedJob } from "../../protocols/recovery/signedJobs.ts";

const [former, partner] = [keyFor("former"), keyFor("partner")];
const seat = { federationId, formers: [former.peer] };
let directory: string;
let store: Store;
let reports: MemberReports;

beforeEach(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-reports-"));
	store = await openStore({ directory, key: new Uint8Array(32) });
	reports = await MemberReports.open(store);
});

afterEach(async () => {
	await store.close();
	await rm(directory, { recursive: true });
});

/** Returns the ids of the jobs that were taken. */
async function ask(answer: (question: Packet) => Packet): Promise<string[]> {
	const taken: string[] = [];
	await reports.ask(partner.peer, {
		network: { request: async (_to, _method, question) => answer(question) },
		seat,
		signal: new AbortController().signal,
		take: async (jobId) => void taken.push(jobId),
	});
	return taken;
}

it("reports a seat's jobs to its successor alone, and reads the journal once", async () => {
	const jobs = [signedJob(former, undefined), signedJob(partner, undefined)];
	for (const { jobId, proposal } of jobs)
		await store.journal.append(subkindOf(AGREEMENT, jobId), encodeWriteAhead({ kind: "proposal", proposal }));
	const facts = { takenAt: "2026-01-01T00:00:00Z", formerPeer: "another" };
	const { time } = await store.audit.append({ type: "backup.restored", facts });
	const reporting = new Reporting(store, (error) => expect.fail(String(error)));
	const reads = vi.spyOn(store.journal, "batches");

	expect(
		await ask((question) => reporting.answer("member", { federationId, formers: [] }, question)),
	).toEqual([]);
	expect([reports.complete.size, reads.mock.calls.length]).toEqual([0, 0]);

	expect(await ask((question) => reporting.answer("successor", seat, question))).toEqual([jobs[0]!.jobId]);
	reads.mockClear();
	await ask((question) => reporting.answer("successor", seat, question));
	expect(reads).not.toHaveBeenCalled();
	const { complete } = await MemberReports.open(store);
	expect(complete.get(partner.peer)).toEqual({ restoredAt: time, unreadableRecords: 0 });
});

it("takes nothing from a false or malformed report, and does not count it", async () => {
	const { jobId: _, ...invented } = signedJob(partner, partner);
	const page = { kind: "page", jobs: [invented], isLast: true, gaps: { unreadableRecords: 0 } };
	expect(await ask(() => ({ body: encodeCanonical(page as never) }))).toEqual([]);
	expect(reports.problems.get(partner.peer)).toContain("has not signed");

	expect(await ask(() => ({ body: Uint8Array.of(1) }))).toEqual([]);
	expect(reports.complete.size).toBe(0);
});

it("lists the members that have left since the backup without a report", () => {
	const versions = [
		"old early a b c",
		"old a b c",
		"old a2 b c brief",
		"self a2 b c",
		"self a2 late",
		"self a2",
	];
	const charters = versions.map((peers, index) => ({
		version: index + 1,
		members: peers.split(" ").map((peer) => ({ peer, organization: peer })),
	}));
	const successors: Record<string, string> = { old: "self", a: "a2" };
	const options = { self: "self", charterVersion: 2, accounted: ["self", "a2", "c"] };
	const departed = listDeparted(charters, options, (peer) => successors[peer] ?? peer);
	expect(departed.map(({ peer }) => peer)).toEqual(["b", "brief"]);
});

const remarkOn = (restoredAt: string | undefined, unreadableRecords = 0) =>
	describeGaps({ restoredAt, unreadableRecords }, "2026-01-01T00:00:00Z");

it("finds no gap in the report of a member that was restored before the backup", () => {
	expect(remarkOn("2025-12-31T00:00:00Z")).toBeUndefined();
});

it.each([
	["is away", "collecting", false, "It is not connected.", "has not reported"],
	["has left", "collected", false, "It has left.", "cannot report all"],
	["was restored too", "collected", true, remarkOn("2026-01-02T00:00:00Z"), "cannot report all"],
	["has unreadable records", "collected", true, remarkOn(undefined, 1), "cannot report all"],
] as const)(
	"unfreezes only by force, and logs that, if a member %s",
	async (_, stage, reported, remark, why) => {
		const budgets = new Budgets({
			journal: store.journal,
			records: [],
			defaults: { epsilon: 1, delta: 1e-5 },
		});
		await budgets.openOrganization();
		const frozen = await freezeRestored(budgets, "2026-01-01T00:00:00Z");
		const members = [{ peer: partner.peer, organization: "Lakeside", reported, remark }];
		const view: RecoveryView = {
			stage,
			frozen,
			members,
			jobs: [],
			unregistered: [],
			schemas: [],
		};
		const recovery = { show: async () => view, chargeReported: async () => {}, resumeOffers: async () => {} };
		const names = { organizations: () => new Map(), tokens: () => [] };
		const service = new ConfirmedBudgets({ budgets, store, key: former, recovery }, names);
		const context = { caller: { role: "privacy_officer", tokenName: "ann", tokenId: "1" } } as never;

		await expect(service.unfreeze({ account: "organization" }, context)).rejects.toThrow(`Lakeside ${why}`);
		expect(recoveryChecks(view)).toMatchObject([{ detail: expect.stringContaining(`Lakeside ${why}`) }]);
		expect(budgets.ledger.account("organization")?.frozen).toBeDefined();

		await service.unfreeze({ account: "organization", force: true }, context);
		expect(budgets.ledger.account("organization")?.frozen).toBeUndefined();
		expect(await store.audit.latest(1, { types: ["backup.confirmed"] })).toMatchObject([
			{ facts: { complete: false, unreported: reported ? [] : [partner.peer] } },
		]);
	},
);
