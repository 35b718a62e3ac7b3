/** Jobs that each fit a budget, but not together. */
import { expect, it, vi } from "vitest";
import { type Member, startMembers } from "../containment/member.ts";

// One job costs about 0.8 of a budget of 1.
vi.mock("#src/catalog/allTechniques.ts", async (original) => {
	const { tally } = await import("../containment/faultyTechnique.ts");
	const total = [{ partition: "train", event: { kind: "gaussian", noiseMultiplier: 6.5 } }] as const;
	const jobPlan: typeof tally.jobPlan = (...given) => ({ ...tally.jobPlan(...given), total });
	return { ...(await original<object>()), tally: { ...tally, jobPlan } };
});

const NO_ROOM = /cannot pay for this job as well as the unfinished jobs/;

/** Starts members of which all but the first leave decisions to a person, so that no job starts. */
async function startCautious(): Promise<[Member, Member, Member]> {
	const [first, second, third] = await startMembers();
	for (const member of [second, third])
		await member.start({ policy: { ...member.options.policy, autoApproveJobs: false } });
	return [first, second, third];
}

async function untilAccepted(member: Member, job: string): Promise<void> {
	await expect.poll(() => member.jobs.find(job).agreement.ownResponse?.accept).toBe(true);
}

it("refuses a job that an accepted one leaves no room for, and warns its submitter", async () => {
	const [site] = await startCautious();
	await untilAccepted(site, await site.submit());

	const spec = { name: "second", technique: "tally", data: { set: "patients" } };
	const { id, notices } = await site.jobs.submit({ spec });
	expect(notices).toEqual([expect.stringMatching(/^This organization will refuse the job: the privacy/)]);
	expect((await site.until(id, "rejected")).reason).toMatch(NO_ROOM);
});

it.each([
	[3, { code: "budget.frozen", message: expect.stringContaining("inquiry") }],
	[4, undefined],
])("tells a refusing submitter whether the rest of %d members can run the job", async (count, cannotRun) => {
	const [site] = await startMembers(count);
	await site.options.budgets.change({ type: "freeze", account: "patients", reason: "inquiry" }, "test");

	const submitted = await site.jobs.submit({
		spec: { name: "job", technique: "tally", data: { set: "patients" } },
	});
	expect(submitted.notices).toEqual([expect.stringContaining("will refuse")]);
	expect(submitted.cannotRun).toEqual(cannotRun);
});

it("accepts the next job once the first is aborted", async () => {
	const [site] = await startCautious();
	const job = await site.submit();
	await untilAccepted(site, job);
	await site.jobs.abort({ job });

	await untilAccepted(site, await site.submit());
});

it("allows only one of two simultaneous approvals", async () => {
	const [first, second, approver] = await startCautious();
	const jobs = [await first.submit(), await second.submit()];
	for (const job of jobs) await approver.until(job, "proposed");

	const outcomes = await Promise.allSettled(jobs.map((job) => approver.jobs.approve({ job })));
	expect(outcomes.filter(({ status }) => status === "rejected")).toMatchObject([
		{ reason: { code: "job.refused_by_policy", message: expect.stringMatching(NO_ROOM) } },
	]);
});

it("still counts an accepted job after a restart", async () => {
	const [site] = await startCautious();
	await untilAccepted(site, await site.submit());
	await site.start();

	expect((await site.until(await site.submit(), "rejected")).reason).toMatch(NO_ROOM);
});
