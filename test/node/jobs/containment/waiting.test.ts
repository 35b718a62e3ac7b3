/** Proposals that wait for people, expire, or are finished without a member. */
import { afterEach, expect, it, vi } from "vitest";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { faults, tally } from "./faultyTechnique.ts";
import { type Member, startMembers } from "./member.ts";

vi.mock("#src/catalog/allTechniques.ts", async (original) => ({
	...(await original<object>()),
	tally: (await import("./faultyTechnique.ts")).tally,
}));
afterEach(() => {
	vi.restoreAllMocks();
	vi.useRealTimers();
});

const DAY_MS = 86_400_000;

/** Four members, of which the last decides by hand. */
async function proposed(keys: Parameters<Member["submit"]>[1], name = "job") {
	const members = await startMembers(4);
	const [site, last] = [members[0], members[3]!];
	const policy = { ...last.options.policy, autoApproveJobs: false };
	for (const member of members) await member.start({ gatherMs: 0, ...(member === last && { policy }) });

	const job = await site.submit(name, keys);
	await last.until(job, "proposed");
	await vi.waitUntil(() => site.jobs.find(job).agreement.responses.length === 3, 20_000);
	await vi.waitUntil(() => inboxOf(last).length === 1 || keys?.waitFor === "quorum", 20_000);
	return { members, site, last, job };
}

function inboxOf({ jobs }: Member): string[] {
	return jobs.waitingForPerson().map(({ jobId }) => jobId);
}

function setClock(aheadMs: number): void {
	vi.useRealTimers();
	vi.setSystemTime(Date.now() + aheadMs);
}

function endsOf({ options }: Member, job: string) {
	return options.store.audit.latest(9, { job, types: ["job.ended"] });
}

it("says whom it waits for, and starts with the last approval", async () => {
	const { site, last, job } = await proposed({ waitFor: "all", expires: "14d" });
	await site.checkUntil(job, { state: "proposed", awaited: ["Site 3"] });
	const { now, createdAt, expiresAt } = await site.jobs.status({ job });
	expect(Date.parse(expiresAt!) - Date.parse(createdAt)).toBe(14 * DAY_MS);
	expect(now?.message).toMatch(/^Waiting for Site 3 to answer: .* expires at .*`waitFor: quorum`/);

	await last.jobs.approve({ job });
	await site.until(job, "completed");
	expect(site.jobs.find(job).participants).toHaveLength(4);
	setClock(15 * DAY_MS);
	await site.checkUntil(job, { state: "completed" });
}, 60_000);

it("is rejected everywhere if a named member refuses", async () => {
	const { site, last, job } = await proposed({ waitFor: ["Site 3"] });
	await last.jobs.reject({ job, reason: "no consent" });
	expect((await site.until(job, "rejected")).reason).toBe("the job needs Site 3, which refused: no consent");
}, 60_000);

// Spec: AGR-10
it("expires once and for good, and frees its budget", async () => {
	const { jobPlan } = tally;
	// About 0.8 of a budget of 1.
	const total = [{ partition: "train" as const, event: gaussian(6.5) }];
	vi.spyOn(tally, "jobPlan").mockImplementation((...given) => ({ ...(jobPlan(...given) as SumPlan), total }));
	const { members, site, last, job } = await proposed({ waitFor: "all", expires: "1d" });
	const second = { name: "second", technique: "tally", data: { set: "patients" } };
	expect((await site.jobs.judge(second)).problems).toHaveLength(1);

	setClock(DAY_MS);
	await expect(last.jobs.approve({ job })).rejects.toThrow("has expired");
	for (const member of members) await member.checkUntil(job, { state: "expired" });
	expect(inboxOf(last)).toEqual([]);
	expect((await site.jobs.judge(second)).problems).toEqual([]);

	setClock(0);
	await last.start();
	await last.checkUntil(job, { state: "expired", decision: "pending" });
	await expect(last.jobs.approve({ job })).rejects.toMatchObject({ code: "job.decided" });
	await expect(site.jobs.resume({ job })).rejects.toMatchObject({ code: "job.ended" });
	for (const member of members)
		expect(await endsOf(member, job)).toMatchObject([{ facts: { state: "expired" } }]);
}, 60_000);

it("fails clearly if it starts although it has expired at a participant", async () => {
	const { members, site, last, job } = await proposed({ waitFor: "all", expires: "1d" }, "fixed");
	const fast = members[1];
	vi.spyOn(fast.jobs.find(job), "hasExpired", "get").mockReturnValue(true);
	await fast.checkUntil(job, { state: "expired" });

	await last.jobs.approve({ job });
	await site.checkUntil(job, {
		reason: expect.stringContaining("Site 1"),
		state: expect.stringMatching(/failed|aborted/),
	});
	expect(await fast.jobs.status({ job })).toMatchObject({ state: "expired" });
	expect(await fast.options.store.audit.latest(1, { job, types: ["job.started", "data.used"] })).toEqual([]);
}, 60_000);

it("is missed by a member that did not answer, also after a restart", async () => {
	const { site, last, job } = await proposed({ waitFor: "quorum" });
	await site.until(job, "completed");
	await last.until(job, "missed");

	await last.start();
	await last.checkUntil(job, { state: "missed", decision: "pending" });
	expect(inboxOf(last)).toEqual([]);
	expect(await endsOf(last, job)).toMatchObject([{ facts: { state: "missed" } }]);
	// An erasure lists and stops these jobs.
	expect([site, last].map(({ jobs }) => jobs.known.abortable("patients"))).toEqual([[], [job]]);
}, 60_000);

it("cannot start at a member that it expired for before it joined", async () => {
	const { traits } = tally;
	vi.spyOn(tally, "traits").mockImplementation((spec) => ({ ...traits(spec), joinable: true }));
	// A job that has failed can be resumed, so it stays open to late joiners.
	faults.set("contribute", { error: new Error("not yet") });
	const { last, job } = await proposed({ waitFor: "quorum", expires: "1d" });
	await last.checkUntil(job, {
		state: "proposed",
		reason: expect.stringContaining("join from a later round"),
	});
	expect(last.jobs.find(job).paused).toBe(false);

	setClock(DAY_MS);
	await last.checkUntil(job, { state: "missed" });
	expect(last.jobs.find(job).paused).toBe(true);
}, 60_000);

it("gets the charter's defaults, unless it states its own", async () => {
	const [site] = await startMembers();
	const charter = site.options.charter();
	const rules = { ...charter.rules, jobDefaults: { waitFor: "all" as const, expires: "14d" } };
	await site.start({ charter: () => ({ ...charter, rules }), charterByHash: () => charter });

	const specOf = async (keys: Parameters<Member["submit"]>[1]) =>
		site.jobs.find(await site.submit("job", keys)).spec;
	expect(await specOf({})).toMatchObject(rules.jobDefaults);
	expect(await specOf({ waitFor: "quorum" })).toMatchObject({ waitFor: "quorum", expires: "14d" });
	await expect(specOf({ expires: "2020-01-01" })).rejects.toThrow("has passed");
}, 60_000);
