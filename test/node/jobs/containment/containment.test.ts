/** A job can fail, but it cannot stop its node, wait without a cause, or return from an abort. */
import { describe, expect, it, vi } from "vitest";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { RecordKind } from "#node/api/restoreRules.ts";
import { CrashCounts } from "#node/jobs/state/crashCounts.ts";
import { StoreFailure } from "#node/store/storeFailure.ts";
import { faults } from "./faultyTechnique.ts";
import { type Member, startMembers } from "./member.ts";

vi.mock("#src/catalog/allTechniques.ts", async (original) => ({
	...(await original<object>()),
	tally: (await import("./faultyTechnique.ts")).tally,
}));

const BUG = new TypeError("cannot read Mrs Smith's glucose");
const NO_BUDGET = new AlthingError("budget.exceeded", "the budget is spent");
const AFTER_CRASH = { startup: { isAfterCrash: true, haltsJobs: false } };
const containing = (text: string) => expect.stringContaining(text);

const everywhere = (members: readonly Member[], ...wanted: Parameters<Member["until"]>) =>
	Promise.all(members.map((member) => member.until(...wanted)));

/** Returns a job that waits, because Site 1 is needed and has no budget. */
async function stalledJob(name?: string) {
	const members = await startMembers();
	const [submitter, site] = members;
	faults.set("contribute", { error: NO_BUDGET, peer: site.peer });
	const job = await submitter.submit(name);
	await site.until(job, "waiting");
	return { members, submitter, site, job };
}

describe("an error", () => {
	it.each(["initialState", "contribute", "apply", "answer", "present"] as const)(
		"in %s fails only its job",
		async (place) => {
			const members = await startMembers();
			const [site] = members;
			faults.set(place, { error: BUG });
			const job = await site.submit();
			await everywhere(members, job, "failed");

			await site.start(AFTER_CRASH);
			const shown = await site.jobs.show({ job });
			expect(shown).toMatchObject({ state: "failed", reason: containing("internal error") });
			expect(JSON.stringify(shown)).not.toContain("Smith");
			expect(await site.options.store.audit.latest(9, { job, types: ["job.ended"] })).toMatchObject([
				{ facts: { state: "failed", code: "job.internal_error" } },
			]);

			faults.clear();
			await Promise.all(members.map(({ jobs }) => jobs.resume({ job })));
			await everywhere(members, job, "completed");
			expect((await site.jobs.show({ job })).answer).toEqual({ members: 3 });
		},
	);

	it("in admission refuses the job", async () => {
		const members = await startMembers();
		const job = await members[0].submit();
		faults.set("unfit", { error: BUG });
		expect(JSON.stringify(await everywhere(members, job, "rejected"))).not.toContain("Smith");
	});

	it("in showing a completed job leaves it completed", async () => {
		const [site] = await startMembers();
		const job = await site.submit();
		await site.until(job, "completed");
		faults.set("present", { error: BUG });
		expect(await site.jobs.show({ job })).toMatchObject({
			state: "completed",
			notices: [containing("The result cannot be shown")],
		});
	});

	it("in the agreement fails the job until a restart", async () => {
		const { members, site, job } = await stalledJob();
		const runtime = site.jobs.find(job);
		vi.spyOn(runtime.agreement, "connectivity").mockImplementation(() => {
			throw BUG;
		});
		runtime.connectivity(members[0].peer, true);
		await site.until(job, "failed");
		await expect(site.jobs.resume({ job })).rejects.toThrow("Restart the node");

		faults.clear();
		await site.start();
		await site.jobs.resume({ job });
		await everywhere(members, job, "completed");
	});

	it.each([
		["store.bad_record", false],
		["store.write_failed", true],
	])("%s in recording a round stops the node: %s", async (code, stops) => {
		const [site] = await startMembers();
		const error = new (stops ? StoreFailure : AlthingError)(code, "not stored");
		const fatal = Promise.withResolvers();
		await site.start({ onRound: () => Promise.reject(error), ...(stops && { onFatal: fatal.resolve }) });
		const job = await site.submit();
		if (stops) expect(await fatal.promise).toBe(error);
		else expect((await site.until(job, "failed")).reason).toBe("not stored");
	});

	it.each([
		["contribute", "job"],
		["contribute", "fixed"],
		["aggregate", "job"],
	] as const)("that recurs in %s ends the job: %s", async (place, name) => {
		const [submitter, site] = await startMembers();
		const error = new AlthingError("tally.too_large", "too large");
		faults.set(place, place === "contribute" ? { error, peer: site.peer } : { error });
		const job = await submitter.submit(name);
		expect((await site.until(job, "failed")).reason).toBe("too large");
	});
});

describe("a needed member", () => {
	it("that refuses is named", async () => {
		const [submitter, site] = await startMembers();
		await site.start({ policy: { ...site.options.policy, autoApproveJobs: false } });
		const job = await submitter.submit();
		await site.until(job, "proposed");
		await site.jobs.reject({ job, reason: "not this year" });
		expect((await submitter.until(job, "rejected")).reason).toContain("Site 1: not this year");
	});

	it.each(["job", "fixed"])("without budget is named, but not its reason: %s", async (name) => {
		const { submitter, site, job } = await stalledJob(name);
		const told = containing("Site 1 declined or failed to contribute");
		await submitter.checkUntil(job, { state: "waiting", reason: told, now: { message: told } });
		const own = NO_BUDGET.message;
		await site.checkUntil(job, { state: "waiting", reason: own, now: { message: own } });
		expect(JSON.stringify(await submitter.jobs.show({ job }))).not.toContain(NO_BUDGET.message);
	});

	it("that failed is awaited until it resumes", async () => {
		const members = await startMembers();
		const [submitter, site] = members;
		faults.set("contribute", { error: BUG, peer: site.peer });
		const job = await submitter.submit();
		await submitter.checkUntil(job, { state: "waiting", reason: containing("failed at Site 1") });

		faults.clear();
		await site.jobs.resume({ job });
		await everywhere(members, job, "completed");
	});

	it("that aborts fails the job", async () => {
		const { submitter, site, job } = await stalledJob();
		await site.jobs.abort({ job });
		await submitter.checkUntil(job, { state: "failed", reason: containing("Site 1 aborted the job") });
		await expect(submitter.jobs.resume({ job })).rejects.toThrow(/cannot be resumed. Site 1 aborted/);
	});

	it("tells only participants of its absence", async () => {
		const [submitter, site, , outsider] = await startMembers(4);
		await outsider!.start({ policy: { ...site.options.policy, techniques: [] } });
		faults.set("contribute", { error: BUG, peer: site.peer });
		const job = await submitter.submit();
		await site.until(job, "failed");

		const ask = async ({ options }: Member, jobs: string[]) =>
			decodeCanonical(
				(await options.network.request(site.peer, "job-absences", { body: encodeCanonical(jobs) })).body,
			);
		expect(await ask(outsider!, [job])).toEqual([null]);
		expect(await ask(submitter, Array(256).fill(job))).toEqual(Array(256).fill("failed"));
		await expect(ask(submitter, Array(257).fill(job))).rejects.toThrow();
	});
});

it("completes without a member that is not needed", async () => {
	const [submitter, site] = await startMembers(5);
	faults.set("contribute", { error: BUG, peer: site.peer });
	const job = await submitter.submit();
	await submitter.checkUntil(job, { state: "completed" });
	expect((await submitter.jobs.show({ job })).answer).toEqual({
		members: 4,
		warnings: [
			{ code: "coverage.missing_organizations", message: expect.stringContaining("did not contribute") },
		],
	});
});

describe("an abort", () => {
	it("outlasts a later error and a restart", async () => {
		const { site, job } = await stalledJob();
		await site.jobs.abort({ job, reason: "consent withdrawn" });
		await site.jobs.find(job).fail(BUG);
		await expect(site.jobs.resume({ job })).rejects.toMatchObject({ code: "job.ended" });

		await site.start();
		await expect(site.jobs.resume({ job })).rejects.toMatchObject({ code: "job.ended" });
		expect(await site.jobs.show({ job })).toMatchObject({ state: "aborted", reason: "consent withdrawn" });
	});

	it.each(["before", "after"])("wins against a resume that began just %s it", async (when) => {
		const { site, job } = await stalledJob();
		const calls = [() => site.jobs.resume({ job }), () => site.jobs.abort({ job })];
		await Promise.allSettled((when === "before" ? calls : calls.toReversed()).map((call) => call()));
		expect((await site.jobs.status({ job })).state).toBe("aborted");
		expect(site.jobs.find(job).run).toBeUndefined();
	});

	it("with a long reason reaches the others and the journal", async () => {
		const { members, submitter, job } = await stalledJob();
		await submitter.jobs.abort({ job, reason: "long ".repeat(1000) });
		await everywhere(members, job, "aborted");
		await submitter.start();
		expect(submitter.jobs.find(job).agreement.aborted).toBeDefined();
	});
});

describe("a start", () => {
	it("halts a job after three crashes in a row", async () => {
		const { site, job } = await stalledJob();
		const isHalted = [];
		for (const how of [AFTER_CRASH, AFTER_CRASH, {}, AFTER_CRASH, AFTER_CRASH, AFTER_CRASH]) {
			await site.start(how);
			isHalted.push((await site.jobs.status({ job })).state === "failed");
		}
		expect(isHalted).toEqual([false, false, false, false, false, true]);

		await site.jobs.resume({ job });
		await site.start(AFTER_CRASH);
		expect((await site.jobs.status({ job })).state).not.toBe("failed");
	});

	it("counts crashes anew after ten rounds", async () => {
		const [site] = await startMembers();
		const crashes = new CrashCounts(site.options.store);
		expect([
			await crashes.count("job", 0),
			await crashes.count("job", 9),
			await crashes.count("job", 19),
		]).toEqual([1, 2, 1]);
	});

	it("halts an unanswered job on request, and judges it when resumed", async () => {
		const members = await startMembers();
		const [submitter, site] = members;
		await site.start({ policy: { ...site.options.policy, autoApproveJobs: false } });
		const job = await submitter.submit();
		await site.until(job, "proposed");

		await site.start({ startup: { isAfterCrash: false, haltsJobs: true } });
		expect(await site.jobs.status({ job })).toMatchObject({ state: "failed", decision: "pending" });
		await site.jobs.resume({ job });
		await everywhere(members, job, "completed");
	});

	it("fails a job with an unreadable record", async () => {
		const { site, job } = await stalledJob();
		await site.options.store.journal.append(`training/${job}` as RecordKind, encodeCanonical("nonsense"));
		await site.start();
		expect((await site.jobs.status({ job })).state).toBe("failed");
		await expect(site.jobs.resume({ job })).rejects.toThrow("Restart the node");
	});

	it("sets aside a job that it cannot open, until a build can", async () => {
		const { site, job } = await stalledJob();
		faults.set("resolved", { error: BUG });
		await site.start();
		await expect(site.jobs.show({ job })).rejects.toMatchObject({ code: "job.unreadable" });

		faults.clear();
		await site.start();
		await site.jobs.resume({ job });
		await site.until(job, "completed");
	});
});
