/** What a removed job still does for its own node and for the other participants. */
import { expect, it, vi } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { Disk } from "#node/disk/disk.ts";
import { markRemoved, type RemovalParts } from "#node/disk/removal.ts";
import { surveyDisk } from "#node/disk/survey.ts";
import { AllJobs } from "#node/jobs/allJobs.ts";
import { LOCAL_STATES } from "#node/jobs/tasks/localStates.ts";
import { Models, type ModelsOptions } from "#node/models/models.ts";
import type { Store } from "#node/store/index.ts";
import { faults } from "../jobs/containment/faultyTechnique.ts";
import { type Member, startMembers } from "../jobs/containment/member.ts";

vi.mock("#src/catalog/allTechniques.ts", async (original) => ({
	...(await original<object>()),
	tally: (await import("../jobs/containment/faultyTechnique.ts")).tally,
}));

const CONTEXT = { caller: { tokenId: "1", tokenName: "admin", role: "admin" } } as const;

function listParts({ jobs, options: { store } }: Member): RemovalParts {
	return {
		directory: store.directory,
		store,
		models: new Models({ store } as unknown as ModelsOptions).stored,
		jobs: new AllJobs(jobs, () => undefined, { has: () => false } as never, store),
		curves: { remove: async () => {} },
		listJobs: () => jobs.list(),
		schedules: async () => [],
	};
}

async function remove(member: Member, job: string): Promise<void> {
	const freed = await new Disk(listParts(member)).free({ jobs: [job], dryRun: false }, CONTEXT);
	expect(freed).toMatchObject({ jobs: [{ id: job }] });
}

/** Removes a job that could still be resumed, as release 0.4.0 does. */
async function removeFailed(member: Member, job: string): Promise<void> {
	const parts = listParts(member);
	const { jobs } = await surveyDisk(parts, new AbortController().signal);
	expect(await markRemoved(parts, jobs.get(job)!, { actor: "admin", sizeBytes: 0 })).toBeUndefined();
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

it("asks the participants of a closed job whether they still need its result", async () => {
	const [site] = await startMembers();
	const job = await site.submit();
	await site.until(job, "completed");
	await site.closeIdle();
	const request = vi.spyOn(site.options.network, "request");
	request.mockResolvedValue({ body: encodeCanonical(["disk_full"]) });
	expect([...(await site.jobs.watch.findDelayedMembers([job])).keys()]).toEqual([job]);
	request.mockRestore();
});

it.each(["a failed job", "a job that this build cannot open"])(
	"keeps %s until it is aborted",
	async (which) => {
		const [site] = await startMembers();
		faults.set("apply", { error: new Error("a bug") });
		const job = await site.submit();
		await site.until(job, "failed");
		await storeRoundState(site.options.store, job);
		if (which !== "a failed job") {
			faults.set("resolved", { error: new Error("a bug") });
			await site.start();
			await expect(site.jobs.show({ job })).rejects.toMatchObject({ code: "job.unreadable" });
		}
		const disk = new Disk(listParts(site));
		const byAge = { endedBefore: "2999-01-01T00:00:00.000Z", dryRun: false };

		const kept = [{ id: job, reason: expect.stringContaining("althing job abort") }];
		expect(await disk.free(byAge, CONTEXT)).toMatchObject({ jobs: [], kept, sizeBytes: 0 });
		await expect(disk.free({ jobs: [job], dryRun: false }, CONTEXT)).rejects.toMatchObject({
			code: "job.in_use",
		});

		await site.jobs.abort({ job });
		expect(await disk.free(byAge, CONTEXT)).toMatchObject({ jobs: [{ id: job }], kept: [] });
	},
);

it("tells a participant that still waits, whose job fails once nobody has the data", async () => {
	const [late, one, other] = await startMembers();
	faults.set("apply", { error: new Error("a bug") });
	const job = await late.submit();
	for (const site of [late, one, other]) await site.until(job, "failed");
	faults.clear();
	for (const { options } of [one, other]) await storeRoundState(options.store, job);

	await removeFailed(one, job);
	await expect(one.jobs.resume({ job })).rejects.toMatchObject({ code: "job.removed" });
	await late.jobs.resume({ job });
	const reason = expect.stringContaining("Site 1 ended the job and removed its data");
	await late.checkUntil(job, { state: "waiting", reason });

	await removeFailed(other, job);
	await late.checkUntil(job, { state: "failed", reason: expect.stringContaining("removed its data") });
});
