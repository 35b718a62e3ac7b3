/** When running members keep or return a job's share of an approval that covers everything. */
import { afterEach, expect, it, vi } from "vitest";
import type { Standing } from "#node/jobs/admission/standing.ts";
import { NO_SHARE } from "#src/audit/approvalBook.ts";
import { type Member, startMembers } from "../jobs/containment/member.ts";

vi.mock("#src/catalog/allTechniques.ts", async (original) => ({
	...(await original<object>()),
	tally: (await import("../jobs/containment/faultyTechnique.ts")).tally,
}));
afterEach(() => vi.restoreAllMocks());

/** Four members. The second accepts under an approval, and the last decides by hand. */
async function accepted(keys: Parameters<Member["submit"]>[1]) {
	const members = await startMembers(4);
	const [site, own, last] = [members[0], members[1], members[3]!];
	const shares = new Map<string, "open" | "spent" | "returned">();
	const approvals: Standing = {
		covering: () => ({ id: "a", grantedBy: "ann", share: NO_SHARE }),
		noteDecision: ({ job }) => shares.set(job!, "open"),
		unsettled: () => [...shares].flatMap(([job, standing]) => (standing === "open" ? job : [])),
		settle: async ({ jobId }, hasStarted) => void shares.set(jobId, hasStarted ? "spent" : "returned"),
		refusalOf: async () => undefined,
	};
	const policy = { ...own.options.policy, autoApproveJobs: false };
	for (const member of members)
		await member.start({
			gatherMs: 0,
			...(member === own && { policy, approvals }),
			...(member === last && { policy }),
		});

	const job = await site.submit("job", keys);
	await vi.waitUntil(() => site.jobs.find(job).agreement.responses.length === 3, 20_000);
	await last.until(job, "proposed");
	return { site, own, last, job, shares };
}

it("keeps a share past the expiry, until it is sure that the job did not start", async () => {
	const { site, own, job, shares } = await accepted({ waitFor: "all", expires: "1d" });
	vi.spyOn(own.jobs.find(job), "hasExpired", "get").mockReturnValue(true);

	// The end of any job settles the shares of all.
	const other = await site.submit("other", { waitFor: "all" });
	await vi.waitUntil(() => shares.has(other), 20_000);
	await own.jobs.abort({ job: other });
	expect([shares.get(other), shares.get(job)]).toEqual(["returned", "open"]);

	await own.checkUntil(job, { state: "expired" });
	expect(shares.get(job)).toBe("returned");
}, 60_000);

it("keeps the share of a job whose start is certified, but not yet durable here", async () => {
	const { own, last, job, shares } = await accepted({ waitFor: "all" });
	const runtime = own.jobs.find(job);
	const { journal } = own.options.store;
	const append = journal.append.bind(journal);
	const disk = Promise.withResolvers<void>();
	vi.spyOn(journal, "append").mockImplementation(async (kind, ...rest) => {
		if (kind.startsWith("agreement/") && runtime.agreement.started !== undefined) await disk.promise;
		return append(kind, ...rest);
	});

	await last.jobs.approve({ job });
	await vi.waitUntil(() => runtime.agreement.started, 20_000);
	await own.jobs.abort({ job });
	const seen = [runtime.participates, shares.get(job)];
	disk.resolve();
	expect(seen).toEqual([false, "spent"]);
}, 60_000);
