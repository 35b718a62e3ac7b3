/** A job that was halted before its start, while the other members went on deciding. */
import { expect, it, vi } from "vitest";
import { type Member, startMembers } from "./member.ts";

vi.mock("#src/catalog/allTechniques.ts", async (original) => ({
	...(await original<object>()),
	tally: (await import("./faultyTechnique.ts")).tally,
}));

const HALT = { startup: { isAfterCrash: false, haltsJobs: true } };

async function halted(count = 3) {
	const [site, ...others] = await startMembers(count);
	for (const other of others)
		await other.start({ policy: { ...other.options.policy, autoApproveJobs: false } });
	const job = await site.submit();
	await vi.waitUntil(() => site.jobs.find(job).agreement.ownResponse?.accept, 20_000);
	for (const other of others) await other.until(job, "proposed");
	await site.start(HALT);
	expect((await site.jobs.status({ job })).state).toBe("failed");
	return { site, others, job };
}

it("logs the start of a resumed job that started while it was halted", async () => {
	const { site, others, job } = await halted();
	const starts = ({ options }: Member) => options.store.audit.latest(9, { job, types: ["job.started"] });
	for (const other of others) await other.jobs.approve({ job });
	await vi.waitUntil(() => site.jobs.find(job).participates, 20_000);
	await vi.waitUntil(async () => (await starts(others[0])).length === 1, 20_000);
	await site.jobs.resume({ job });
	await site.checkUntil(job, { state: "completed" });
	expect(await starts(site)).toHaveLength(1);
}, 60_000);
