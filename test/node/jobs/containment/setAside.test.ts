/** A job that was set aside still ends for the other members, and an abort of it is final. */
import { expect, it, vi } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { Jobs } from "#node/jobs/jobs.ts";
import { nobodyElse } from "#node/jobs/singleOrganization.ts";
import { faults } from "./faultyTechnique.ts";
import { type Member, startMembers } from "./member.ts";

vi.mock("#src/catalog/allTechniques.ts", async (original) => ({
	...(await original<object>()),
	tally: (await import("./faultyTechnique.ts")).tally,
}));

const NO_BUDGET = new AlthingError("budget.exceeded", "the budget is spent");

/** Restarts a member with a build that cannot read its jobs. */
async function setAside(member: Member): Promise<void> {
	faults.set("resolved", { error: new TypeError("unreadable") });
	await member.start();
	faults.delete("resolved");
}

it("refuses an unanswered job that was aborted while set aside", async () => {
	const [submitter, site] = await startMembers();
	const manual = { policy: { ...site.options.policy, autoApproveJobs: false } };
	await site.start(manual);
	const job = await submitter.submit();
	await site.until(job, "proposed");
	await setAside(site);
	await site.jobs.abort({ job, reason: "consent withdrawn" });

	await site.start(manual);
	await expect(site.jobs.approve({ job })).rejects.toMatchObject({ code: "job.decided" });
	expect((await submitter.until(job, "rejected")).reason).toContain("Site 1: consent withdrawn");
	expect(await site.jobs.status({ job })).toMatchObject({ state: "aborted", decision: "rejected" });
});

it("names a needed member that has set the job aside", async () => {
	const [submitter, site] = await startMembers();
	faults.set("contribute", { error: NO_BUDGET, peer: site.peer });
	const job = await submitter.submit();
	await site.until(job, "waiting");

	await setAside(site);
	await submitter.checkUntil(job, { state: "waiting", reason: expect.stringContaining("failed at Site 1") });
	await site.jobs.abort({ job });
	await submitter.checkUntil(job, { state: "failed", reason: expect.stringContaining("Site 1 aborted") });
});

it("lists a federation's job with an unreadable proposal only there", async () => {
	const [site] = await startMembers();
	const job = await site.submit();
	await site.until(job, "completed");
	const records = new Map([[`agreement/${job}`, [encodeCanonical("nonsense")]]]);

	const own = await Jobs.open({
		...site.options,
		of: "organization",
		network: nobodyElse(site.peer),
		federationId: "cd".repeat(32),
		records,
	});
	await own.stop();
	await site.start({ records });
	expect(await own.list()).toEqual([]);
	expect(await site.jobs.list()).toMatchObject([{ id: job }]);
});
