/** What a halted job claims of the budget once it is resumed. */
import { afterEach, expect, it, vi } from "vitest";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { tally } from "./faultyTechnique.ts";
import { startMembers } from "./member.ts";

vi.mock("#src/catalog/allTechniques.ts", async (original) => ({
	...(await original<object>()),
	tally: (await import("./faultyTechnique.ts")).tally,
}));
afterEach(() => void vi.restoreAllMocks());

const SECOND = { name: "second", technique: "tally", data: { set: "patients" } };

it("counts an accepted job again that was halted before its start and resumed", async () => {
	const { jobPlan } = tally;
	// About 0.8 of a budget of 1.
	const total = [{ partition: "train" as const, event: gaussian(6.5) }];
	vi.spyOn(tally, "jobPlan").mockImplementation((...given) => ({ ...(jobPlan(...given) as SumPlan), total }));
	const [site, ...others] = await startMembers();
	for (const other of others)
		await other.start({ policy: { ...other.options.policy, autoApproveJobs: false } });
	const job = await site.submit();
	await vi.waitUntil(() => site.jobs.find(job).agreement.ownResponse?.accept, 20_000);
	const verdict = async () => JSON.stringify(await site.jobs.judge(SECOND));
	expect(await verdict()).toContain("unfinished jobs");

	await site.start({ startup: { isAfterCrash: false, haltsJobs: true } });
	expect(await site.jobs.resume({ job })).toMatchObject({ state: "proposed" });

	await expect.poll(verdict, { timeout: 5000 }).toContain("unfinished jobs");
}, 60_000);
