/** What a job's error or abort leaves behind: in the audit log, in limits, and in what others read. */
import { afterEach, expect, it, vi } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { problemOf } from "#node/api/http/problems.ts";
import { AttendedClock } from "#node/jobs/runtime/attendedClock.ts";
import type { WorkerTask } from "#node/jobs/tasks/trainingTasks.ts";
import { describeError, restoreError } from "#node/workers/messages.ts";
import { Membership } from "#protocols/training/membership.ts";
import { faults, tally } from "./faultyTechnique.ts";
import { type Member, startMembers } from "./member.ts";

vi.mock("#src/catalog/allTechniques.ts", async (original) => ({
	...(await original<object>()),
	tally: (await import("./faultyTechnique.ts")).tally,
}));
afterEach(() => void vi.restoreAllMocks());

const BUG = new TypeError("cannot read Mrs Smith's glucose");
const NO_BUDGET = new AlthingError("budget.exceeded", "the budget is spent");

/** Restarts a member with a hook that runs before each worker task. */
function beforeTasks(member: Member, hook: (task: WorkerTask) => unknown): Promise<void> {
	const run = async (task: WorkerTask) => {
		await hook(task);
		return member.options.pool.run(task);
	};
	return member.start({ pool: { tell() {}, run } as never });
}

const endOf = (member: Member, job: string) =>
	Promise.race((["completed", "failed", "rejected"] as const).map((state) => member.until(job, state)));

async function completedJob() {
	const [site] = await startMembers();
	const job = await site.submit();
	await site.until(job, "completed");
	return { site, job };
}

it("logs the release of a round whose recording failed, once the job is resumed", async () => {
	const [submitter, site] = await startMembers();
	vi.spyOn(site.options.budgets, "spendingOf").mockRejectedValueOnce(BUG);
	const job = await submitter.submit();
	await site.until(job, "failed");
	await site.jobs.resume({ job });
	await site.until(job, "completed");
	expect.soft((await site.jobs.show({ job })).history).toHaveLength(1);
	await site.start();
	expect(await site.options.store.audit.latest(9, { job, types: ["release.made"] })).toHaveLength(1);
});

it("still accounts for a completed job that was set aside", async () => {
	const { site, job } = await completedJob();
	expect(site.jobs.known.datasetsWithExactResults()).toEqual(["patients"]);
	faults.set("resolved", { error: BUG });
	await site.start();
	expect.soft((await site.jobs.list()).map(({ id }) => id)).toEqual([job]);
	expect.soft(site.jobs.known.using("patients")).toEqual([job]);
	expect(site.jobs.known.datasetsWithExactResults()).toEqual(["patients"]);
});

it("says why a completed job that cannot be reopened has no answer", async () => {
	const { site, job } = await completedJob();
	faults.set("initialState", { error: BUG });
	await site.start();
	expect((await site.jobs.show({ job })).notices).toEqual([expect.stringContaining("internal error")]);

	faults.clear();
	const { answer, notices } = await site.jobs.show({ job });
	expect({ answer, notices }).toEqual({ answer: { members: 3 } });
});

it("aborts a job that was set aside for good", async () => {
	const [submitter, site] = await startMembers();
	faults.set("contribute", { error: NO_BUDGET });
	const job = await submitter.submit();
	await site.until(job, "waiting");
	faults.set("resolved", { error: BUG });
	await site.start();
	expect(await site.jobs.abort({ job })).toMatchObject({ state: "aborted", dataset: "patients" });

	faults.clear();
	await site.start();
	await expect(site.jobs.resume({ job })).rejects.toMatchObject({ code: "job.ended" });
});

it("fails a job whose only sum cannot be unmasked", async () => {
	const members = await startMembers();
	for (const member of members)
		await beforeTasks(member, (task) => {
			if (task.kind !== "aggregate" || task.piece.kind !== "add") return;
			if (member.jobs.isDue({ jobId: job, round: 0 })) throw BUG;
		});
	const job = await members[0].submit();
	await vi.waitUntil(() => members.every(({ jobs }) => jobs.isDue({ jobId: job, round: 0 })), 20_000);
	// A sum is given up after ten minutes. The clock jumps over them, which would make the partners seem silent.
	vi.spyOn(Membership.prototype, "listAbsent").mockReturnValue([]);
	const { nowMs } = AttendedClock.prototype;
	vi.spyOn(AttendedClock.prototype, "nowMs").mockImplementation(function (this: AttendedClock) {
		return nowMs.call(this) + 601_000;
	});
	expect(await endOf(members[0], job)).toMatchObject({
		state: "failed",
		reason: expect.stringContaining("no result"),
	});
});

it("does not take up the records after an abort during planning", async () => {
	const [submitter, site] = await startMembers();
	const [planning, planned] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
	await beforeTasks(site, (task) => {
		if (task.kind !== "plan" || site.jobs.known.running === 0) return undefined;
		planning.resolve();
		return planned.promise;
	});
	const job = await submitter.submit();
	await planning.promise;
	// Opens the run once more, to have something to await.
	const opening = site.jobs.find(job).resume();
	await site.jobs.abort({ job });
	planned.resolve();
	await opening;
	expect(await site.options.store.audit.latest(9, { job, types: ["data.used"] })).toEqual([]);
});

it("sends the submitter's abort after a restart, if its agreement had failed", async () => {
	const [submitter, site] = await startMembers(5);
	faults.set("contribute", { error: NO_BUDGET });
	const job = await submitter.submit();
	await site.until(job, "waiting");
	await submitter.until(job, "waiting");
	const runtime = submitter.jobs.find(job);
	vi.spyOn(runtime.agreement, "connectivity").mockImplementation(() => {
		throw BUG;
	});
	runtime.connectivity(site.peer, true);
	await submitter.until(job, "failed");
	expect((await submitter.jobs.abort({ job })).state).toBe("aborted");
	await submitter.start();
	await site.until(job, "aborted");
});

it.each([
	{ isAfterCrash: false, haltsJobs: true },
	{ isAfterCrash: true, haltsJobs: false },
])("does not personalize again at the fourth start with %j", async (startup) => {
	const { traits } = tally;
	vi.spyOn(tally, "traits").mockImplementation((spec) => ({ ...traits(spec), personalizes: true }));
	const { site, job } = await completedJob();
	for (let start = 0; start < 4; start++) await site.start({ startup });
	expect(site.jobs.find(job).paused).toBe(true);
	expect((await site.jobs.show({ job })).notices).toEqual([expect.stringContaining("was halted")]);

	await site.start();
	expect(site.jobs.find(job).paused).toBe(false);
});

it("keeps an untyped error of the budget check from other members", async () => {
	const [submitter, site] = await startMembers();
	vi.spyOn(site.options.budgets.ledger, "account").mockImplementation(() => {
		if (new Error().stack?.includes("refusalByBudget")) throw BUG;
		return undefined;
	});
	const { state, reason } = await endOf(submitter, await submitter.submit());
	expect(state).toBe("rejected");
	expect(reason).not.toContain("Smith");
});

it("keeps a worker's untyped error out of the answer to a submission", async () => {
	const [site] = await startMembers();
	await beforeTasks(site, () => Promise.reject(restoreError(describeError(BUG))));
	expect(JSON.stringify(await site.submit().catch(problemOf))).not.toContain("Smith");
});

it.each(["approve", "reject"] as const)("does not %s a job whose agreement has failed", async (answer) => {
	const [submitter, site] = await startMembers();
	await site.start({ policy: { ...site.options.policy, autoApproveJobs: false } });
	const job = await submitter.submit();
	await site.until(job, "proposed");
	const runtime = site.jobs.find(job);
	vi.spyOn(runtime.agreement, "connectivity").mockImplementation(() => {
		throw BUG;
	});
	runtime.connectivity(submitter.peer, true);
	await site.until(job, "failed");

	await expect.soft(site.jobs[answer]({ job })).rejects.toThrow("Restart the node");
	await site.start();
	expect(await site.jobs.status({ job })).toMatchObject({ state: "failed", decision: "pending" });
	const types = ["job.accepted", "job.refused"] as const;
	expect(await site.options.store.audit.latest(9, { job, types })).toEqual([]);
});
