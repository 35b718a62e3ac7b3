/** Jobs that a lack of disk space has ended, and the new jobs that their errors ask for. */
import { describe, expect, it, vi } from "vitest";
import { removedJobs } from "#node/models/removedJobs.ts";
import { provoke } from "../../provokedError.ts";
import { faults } from "./faultyTechnique.ts";
import { startMembers } from "./member.ts";

vi.mock("#src/catalog/allTechniques.ts", async (original) => ({
	...(await original<object>()),
	tally: (await import("./faultyTechnique.ts")).tally,
}));

describe("a new job", { tags: ["slow"] }, () => {
	it("completes once the member that refused the first has freed space", async () => {
		const [full, partner] = await startMembers();
		const { space } = full.options.store;
		space.noteFull();
		expect((await full.until(await partner.submit("fixed"), "rejected")).reason).toContain(
			"disk is too full",
		);

		await space.check();
		await full.until(await partner.submit("fixed"), "completed");
	});

	it("completes in place of a failed job whose round data was removed", async () => {
		const [member] = await startMembers();
		faults.set("contribute", { error: new TypeError("a bug"), peer: member.peer });
		const job = await member.submit("fixed");
		await member.until(job, "failed");
		faults.clear();
		await removedJobs(member.options.store).put(job, {
			removedAt: new Date().toISOString(),
			models: [],
			participants: [],
		});
		await provoke("job.removed", () => member.jobs.resume({ job }));

		expect(await member.until(await member.submit("fixed"), "completed")).not.toMatchObject({ id: job });
	});
});
