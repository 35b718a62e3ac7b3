/** What a removed job still does for its own node and for the other participants. */
import { expect, it, vi } from "vitest";
import { Disk } from "../../../node/disk/disk.ts";
import { LOCAL_STATES } from "../../../node/jobs/tasks/localStates.ts";
import { Models, type ModelsOptions } from "../../../node/models/models.ts";
import type { Store } from "../../../node/store/index.ts";
import { faults } from "../jobs/containment/faultyTechnique.ts";
import { type Member, startMembers } from "../jobs/containment/member.ts";

vi.mock("../../../src/catalog/allTechniques.ts", async (original) => ({
	...(await original<object>()),
	tally: (await import("../jobs/containment/faultyTechnique.ts")).tally,
}));

async function remove({ jobs, options: { store } }: Member, job: string): Promise<void> {
	const disk = new Disk({
		directory: store.directory,
		store,
		models: new Models({ store } as unknown as ModelsOptions).stored,
		jobs: { runtimeOf: (jobId) => jobs.open(jobId), status: (params) => jobs.status(params) },
		curves: { remove: async () => {} },
		listJobs: () => jobs.list(),
		schedules: async () => [],
	});
	const caller = { tokenId: "1", tokenName: "admin", role: "admin" } as const;
	expect(await disk.free({ jobs: [job], dryRun: false }, { caller })).toMatchObject({ jobs: [{ id: job }] });
}

/** A job without any data is left as it is. */
async function storeRoundState(store: Store, job: string): Promise<void> {
	const state = await store.blobs.put(Buffer.from("a round's state"));
	await store.collection(LOCAL_STATES).put(job, { state, proposals: [] });
}

it("keeps the answer of a closed job, also when it is closed again and after a restart", async () => {
	const [site] = await startMembers();
	const job = await site.submit();
	await site.until(job, "completed");
	await site.closeIdle();
	await remove(site, job);

	for (const step of [async () => {}, () => site.closeIdle(), () => site.start()]) {
		await step();
		expect(await site.jobs.show({ job })).toMatchObject({ state: "completed", answer: { members: 3 } });
	}
});

it("tells a participant that still waits, whose job fails once nobody has the data", async () => {
	const [late, one, other] = await startMembers();
	faults.set("apply", { error: new Error("a bug") });
	const job = await late.submit();
	for (const site of [late, one, other]) await site.until(job, "failed");
	faults.clear();
	for (const { options } of [one, other]) await storeRoundState(options.store, job);

	await remove(one, job);
	await expect(one.jobs.resume({ job })).rejects.toMatchObject({ code: "job.removed" });
	await late.jobs.resume({ job });
	const reason = expect.stringContaining("Site 1 ended the job and removed its data");
	await late.checkUntil(job, { state: "waiting", reason });

	await remove(other, job);
	await late.checkUntil(job, { state: "failed", reason: expect.stringContaining("removed its data") });
});
