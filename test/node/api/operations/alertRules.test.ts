import { describe, expect, it, vi } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { StoredCollection } from "#node/store/collection.ts";
import { LAWS } from "#src/audit/declarations/laws.ts";
import type { NewEntry } from "#src/audit/entry.ts";
import { DAY_MS } from "#src/compliance/evidence/evidence.ts";
import { assess } from "#test/src/compliance/assessEntries.ts";
import { changed, type Draft, daysLater, draft, KEPT, written } from "#test/src/compliance/keptLog.ts";
import { webhookReceiver } from "../../integrations/alerts/receivers.ts";
import { type Answers, CALM, MINUTE_MS, openSite, spent, started } from "../../integrations/alerts/site.ts";

/** Stands wherever a person or a member chooses the text. */
const name = "Jane Doe";
const running = (round: number): Answers => ({
	"job.list": { jobs: [{ id: name, name, state: "running", decision: "accepted", round }] },
});
const waits = (kind: string): Answers => ({ "inbox.list": { requests: [{ id: name, kind, title: name }] } });
const due = (dueOn: string): Answers => ({
	"request.list": { requests: [{ reference: name, dueOn, closedOn: null }] },
});
const machine = (disk: string, clock = "ok"): Answers => ({
	"node.resources": { disk: { state: disk }, clock: { state: clock } },
});
const key = (status: object): Answers => ({ "keys.show": { ...CALM["keys.show"], ...status } });
const members = [...CALM["federation.show"].members, { peer: name, organization: name, connected: false }];
const oneOfThreeAway = (neededForRounds: number): Answers => ({
	"federation.show": {
		members: [...members, { peer: "third", connected: true }],
		quorum: 2,
		mayBeDown: 1,
		neededForRounds,
	},
});
const assessed = (drafts: readonly Draft[], expiresAt = "2031-01-01T00:00:00Z"): Answers => ({
	"compliance.status": assess(written(changed("attestation.filed", { expiresAt }, drafts)), {
		laws: LAWS,
		scope: {},
		integrity: { verified: true },
	}),
});
const damaged: NewEntry = { type: "store.damaged", facts: { part: name } };
const refused: NewEntry = {
	type: "budget.refused",
	actor: name,
	dataset: name,
	facts: { code: name, round: 0 },
};

describe("a condition", () => {
	it.each<[string, number, Answers]>([
		["budget.low", 0, spent(8)],
		["budget.nearly_spent", 0, spent(9.5)],
		["budget.spent", 0, spent(10)],
		["decision.waiting", 0.1, waits("job")],
		["job.stuck", 30, running(1)],
		["member.away", 5, { "federation.show": { members, mayBeDown: 1 } }],
		["quorum.lost", 5, { "federation.show": { members, mayBeDown: 0 } }],
		["rounds.blocked", 5, oneOfThreeAway(3)],
		["log.unwitnessed", 15, { "audit.witnesses": { logs: [], required: 1, signedSize: 9 } }],
		["disk.low", 1, machine("warning")],
		["disk.full", 0, machine("failed")],
		["clock.off", 0, machine("ok", "warning")],
		[
			"budget.renewal_paused",
			0,
			{ "node.resources": { disk: { state: "ok" }, clock: { state: "ok", hasJumped: true } } },
		],
		[
			"token.expiring",
			0,
			{ "node.expiries": { expiries: [{ rule: "token.expiring", name, detail: name }] } },
		],
		["schedule.blocked", 60, { "schedule.list": { schedules: [{ name, problem: { message: name } }] } }],
		[
			"check.stalled",
			0,
			{ "audit.checks": { checks: [{ name: "ledger", state: "failed", problem: name }] } },
		],
		["deadline.near", 0, due("2030-03-01")],
		["deadline.missed", 0, due("2030-02-28")],
		["backup.old", 0, assessed(daysLater(8))],
		["key.old", 0, assessed(daysLater(367))],
		["key.renewal_overdue", 0, key({ renewal: { overdue: true } })],
		["key.repair_waiting", 1, key({ repairs: [{ peer: name, organization: name }] })],
		["key.conflict", 0, key({ conflict: { epoch: 2, reason: name } })],
		["auth.burst", 0, assessed([...KEPT, draft("auth.failed", { reason: "unknown", calls: 101 })])],
		["privacy.violated", 10, assessed(changed("observed.ledger", { differences: 1 }))],
		[
			"safeguard.failed",
			0,
			assessed([...KEPT, draft("log.verified", { size: 1, checkpoints: 0, holds: false })]),
		],
		["check.failed", 10, assessed(changed("observed.storage", { openToOthers: [name] }))],
		[
			"attestation.expiring",
			0,
			assessed(
				KEPT.filter((one) => one.type !== "attestation.filed" || one === KEPT.at(-1)),
				"2030-03-20T00:00:00Z",
			),
		],
	])("fires %s after %d minutes, resolves, and sends no name", async (rule, minutes, answers) => {
		const hook = await webhookReceiver();
		const site = await openSite([hook.route]);
		site.set(answers);
		expect((await site.firing()).includes(rule)).toBe(minutes === 0);
		await site.pass(minutes * MINUTE_MS);
		await site.restart();
		expect(await site.firing()).toContain(rule);
		site.set({});
		expect(await site.firing()).toEqual([]);
		await site.pass();
		expect(hook.taken.filter((one) => one.rule === rule).map(({ state }) => state)).toEqual([
			"firing",
			"resolved",
		]);
		expect(hook.bodies.join()).not.toMatch(/jane/i);
	});

	it.each([
		[2, ["member.away"]],
		[3, ["member.away", "rounds.blocked"]],
	])("keeps the quorum with one of three members away if a round needs %d", async (needed, rules) => {
		const site = await openSite();
		site.set(oneOfThreeAway(needed));
		await site.firing();
		await site.pass(5 * MINUTE_MS);
		expect((await site.firing()).toSorted()).toEqual(rules);
	});

	it("is not resolved while the inbox fills again after a start", async () => {
		const site = await openSite();
		site.set(waits("job"));
		await site.firing();
		await site.pass(MINUTE_MS);
		site.set({});
		await site.restart();
		expect(await site.firing()).toEqual(["decision.waiting"]);
		await site.pass(2 * MINUTE_MS);
		expect(await site.firing()).toEqual([]);
	});

	it("is none where all is well", async () => {
		const site = await openSite();
		for (const answers of [
			spent(7.9),
			spent(10, { kind: "job" }),
			spent(10, { period: { endsAt: "2030-01-01" } }),
			running(1),
			running(2),
			key({ renewal: { overdue: false } }),
			due("2030-03-09"),
			assessed(KEPT),
		]) {
			site.set(answers);
			await site.firing();
			await site.pass(20 * MINUTE_MS);
		}
		expect((await site.alerts.list(true)).alerts).toEqual([]);
	});

	it("is resolved neither by a person nor by a source that fails", async () => {
		const site = await openSite();
		site.set(spent(10));
		const [alert] = (await site.alerts.list(false)).alerts;
		await expect(site.alerts.resolve(alert!.id, "olga")).rejects.toMatchObject({ code: "alert.still_holds" });
		site.set({ "budget.tree": {}, ...machine("ok", "warning") });
		expect(await site.firing()).toEqual(["budget.spent", "clock.off"]);
	});

	it("that cannot be looked for is an alert of its own", async () => {
		const site = await openSite();
		site.set({ "node.expiries": {} });
		await site.firing();
		await site.pass(10 * MINUTE_MS);
		await site.pass(10 * MINUTE_MS);
		expect((await site.alerts.list(false)).alerts).toMatchObject([
			{ rule: "monitor.failing", subject: "expiries" },
		]);
		site.set({});
		await site.firing();
		await site.pass(10 * MINUTE_MS);
		expect(await site.firing()).toEqual([]);
	});

	it("is not looked for again and again in an idle node", async () => {
		const site = await openSite();
		await site.firing();
		site.call.mockClear();
		await site.pass(MINUTE_MS - 1);
		expect(site.call).not.toHaveBeenCalled();
	});
});

describe("an event", () => {
	it.each<[string, NewEntry]>([
		["budget.refused", refused],
		["store.damaged", damaged],
		["node.crashed", started({}, true)],
		["job.failed", draft("job.ended", { state: "failed", code: name }, { job: name })],
		["member.fault", draft("peer.blamed", { peer: name, code: name, proven: true, faults: 1 })],
		["messages.disputed", draft("messages.disputed", { peer: name, omitted: 1, invented: 0 })],
		[
			"log.equivocation",
			draft("log.alarm", { peer: name, own: false, reason: "fork", known: name, shown: name }),
		],
		["network.unencrypted", draft("observed.connections", { encryption: ["/noise", name] })],
		[
			"privacy.violated",
			draft("observed.attack", {
				attacker: "sums",
				canaries: 9,
				significance: 0.1,
				claimedEpsilon: 1,
				violated: true,
			}),
		],
	])("fires %s once, though the node stops before it has read it", async (rule, entry) => {
		const hook = await webhookReceiver();
		const site = await openSite([hook.route]);
		const { index } = await site.store.audit.append(entry);
		await site.store.audit.append(entry);
		await site.restart();
		await site.pass();
		expect(hook.taken).toMatchObject([{ rule, entry: index }]);
		expect(hook.bodies.join()).not.toMatch(/jane/i);
		await site.alerts.resolve(hook.taken[0]!.alert, "olga");
		await site.restart();
		expect(await site.firing()).toEqual([]);
		await site.store.audit.append(entry);
		expect(await site.firing()).toEqual([rule]);
	});

	it.each(["alerts", "alert-positions"])("fires once when the node dies before writing %s", async (lost) => {
		const site = await openSite();
		await site.store.audit.append(damaged);
		const { put } = StoredCollection.prototype;
		const dying = vi.spyOn(StoredCollection.prototype, "put").mockImplementation(function (
			this: StoredCollection<object>,
			...args
		) {
			return this.name === lost ? Promise.reject(new Error("killed")) : put.apply(this, args);
		});
		await site.pass();
		dying.mockRestore();
		await site.restart();
		expect(await site.firing()).toEqual(["store.damaged"]);
	});

	it("resolves after a day, or if critical by a review, and is forgotten after a month", async () => {
		const site = await openSite();
		await site.store.audit.append(refused);
		const { index: through } = await site.store.audit.append(damaged);
		await site.pass(DAY_MS);
		expect(await site.firing()).toEqual(["store.damaged"]);
		await site.store.audit.append(draft("compliance.reviewed", { through, documentSha256: "00".repeat(32) }));
		expect((await site.alerts.list(true)).alerts.map(({ state }) => state)).toEqual(["resolved", "resolved"]);
		await site.pass(31 * DAY_MS);
		await site.restart();
		expect((await site.alerts.list(true)).alerts).toEqual([]);
	});

	it("is sent with the id of its job, and listed with the name", async () => {
		const hook = await webhookReceiver();
		const site = await openSite([hook.route]);
		const job = "ab".repeat(32);
		await site.store.audit.append(draft("job.ended", { state: "failed" }, { job }));
		await site.pass();
		expect(hook.taken).toMatchObject([{ labels: { job } }]);
		expect((await site.alerts.list(false)).alerts).toMatchObject([{ subject: name }]);
	});

	it("under an earlier release is no news", async () => {
		expect(await (await openSite([], [started({}, true), damaged])).firing()).toEqual([]);
	});

	it("fires behind a damaged part of the log", async () => {
		const site = await openSite();
		vi.spyOn(site.store.audit, "entries").mockImplementationOnce(() => {
			throw new AlthingError("store.corrupt", "damaged");
		});
		await site.pass();
		await site.store.audit.append(refused);
		expect(await site.firing()).toEqual(["store.damaged", "budget.refused"]);
	});
});
