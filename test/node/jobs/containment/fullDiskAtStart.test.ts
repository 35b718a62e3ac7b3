/** Jobs that start, leave the queue or are resumed while a member's disk is full. */
import { afterEach, expect, it, vi } from "vitest";
import type { ZodObject } from "zod";
import { CrashCounts } from "#node/jobs/state/crashCounts.ts";
import { JobStates } from "#node/jobs/state/jobStates.ts";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { faults, tally } from "./faultyTechnique.ts";
import { datasets, type Member, startMembers } from "./member.ts";

vi.mock("#src/catalog/allTechniques.ts", async (original) => {
	const { z } = await import("zod");
	const { tally } = await import("./faultyTechnique.ts");
	const schema = (tally.schema as unknown as ZodObject).extend({ recipient: z.string().optional() });
	return { ...(await original<object>()), tally: Object.assign(tally, { schema }) };
});
vi.setConfig({ testTimeout: 45_000 });
afterEach(() => void vi.restoreAllMocks());

const ENOSPC = new Error("ENOSPC: no space left on device, write");
const PAUSED = { state: "waiting", now: { cause: { code: "disk_full" } } };
const WAIT = { timeout: 5000 };

async function expectPaused(member: Member, job: string): Promise<void> {
	await expect.poll(() => member.jobs.status({ job }), WAIT).toMatchObject(PAUSED);
}

/** Makes a member's durable writes fail, so that they wait for space. Returns a function that lets them succeed. */
function stallWrites({ options }: Member): () => Promise<void> {
	const { space } = options.store;
	const persist = space.persist.bind(space);
	const stopWatching = space.watch(() => undefined);
	const failing = vi
		.spyOn(space, "persist")
		.mockImplementation((write) => persist(() => (isStalled ? Promise.reject(ENOSPC) : write())));
	let isStalled = true;

	return () => {
		isStalled = false;
		failing.mockRestore();
		return stopWatching();
	};
}

/** Resumes a job at a member whose disk is full, and expects it to be paused while the write of its state waits. */
async function resumeWhileStalled(
	full: Member,
	job: string,
	meanwhile?: () => Promise<unknown>,
): Promise<void> {
	const set = vi.spyOn(JobStates.prototype, "set");
	const release = stallWrites(full);
	const calls: unknown[] = [full.jobs.resume({ job })];
	try {
		await vi.waitUntil(() => set.mock.calls.some(([, state]) => state === "running"), WAIT);
		await expectPaused(full, job);
		calls.push(meanwhile?.());
	} finally {
		await release();
	}
	await Promise.all(calls);
}

/** Submits a job at the first member, and fills its disk before the others approve. */
async function startOnFullDisk(members: Member[], name = "fixed"): Promise<string> {
	const [full, ...others] = members as [Member, ...Member[]];
	for (const other of others)
		await other.start({ policy: { ...other.options.policy, autoApproveJobs: false } });
	const job = await full.submit(name);
	await vi.waitUntil(
		() => full.jobs.find(job).isRecipient || full.jobs.find(job).agreement.ownResponse,
		WAIT,
	);
	full.options.store.space.noteFull();

	for (const { jobs } of others) {
		await vi.waitUntil(() => jobs.waitingForPerson().length > 0, WAIT);
		await jobs.approve({ job });
	}
	return job;
}

async function completeWithSpace(members: Member[], job: string): Promise<void> {
	await members[0]!.options.store.space.check();
	await members[0]!.checkUntil(job, { state: "completed" });
	for (const member of members) await member.until(job, "completed");
}

it.each(["fixed", "job"])("pauses a job named %s at its start, and completes it", async (name) => {
	const members = await startMembers();
	const [full] = members;
	const job = await startOnFullDisk(members, name);
	await expectPaused(full, job);

	const { store, nowMs } = full.options;
	await full.jobs.stop();
	expect((await JobStates.open(store, nowMs)).of(job)).toBe("waiting");
	expect(await store.jobs.get(job)).toMatchObject({ status: "waiting" });
	await full.start();
	await expectPaused(full, job);
	await completeWithSpace(members, job);
});

it("completes a job that was paused at its start, without a restart", async () => {
	const members = await startMembers();
	const job = await startOnFullDisk(members);
	await expectPaused(members[0], job);
	await completeWithSpace(members, job);
});

it("publishes the pause last, counts no crash, and can abort", async () => {
	const members = await startMembers();
	const [full] = members;
	const job = await startOnFullDisk(members);
	await expectPaused(full, job);

	for (let crashes = 0; crashes < 4; crashes++) {
		const states: unknown[] = [];
		await full.start({
			startup: { isAfterCrash: true, haltsJobs: false },
			publish: ({ type, data }) => type === "job.state" && states.push(data.state),
		});
		await vi.waitUntil(() => states.includes("waiting"), WAIT);
		await full.jobs.stop();
		expect(states.at(-1)).toBe("waiting");
	}
	expect(await new CrashCounts(full.options.store).count(job, 0)).toBe(1);

	await full.start();
	await expectPaused(full, job);
	await full.jobs.abort({ job });
	for (const member of members) await member.until(job, "aborted");
});

it("pauses a job that leaves the queue, and completes it", async () => {
	const members = await startMembers();
	const [full] = members;
	await full.start({ limits: { ...full.options.limits, running: 1 } });
	faults.set("contribute", { error: ENOSPC, peer: full.peer });
	const first = await full.submit("fixed");
	await full.until(first, "waiting");
	const second = await full.submit("fixed");
	await full.until(second, "queued");
	full.options.store.space.noteFull();
	faults.clear();

	await full.jobs.abort({ job: first });
	await expectPaused(full, second);
	await completeWithSpace(members, second);
});

it("delivers the result to a recipient whose disk is marked as full", async () => {
	const members = await startMembers(4);
	const [full] = members;
	await full.start({
		datasets: { ...datasets, get: () => undefined, forAdmission: () => undefined } as never,
	});
	const job = await startOnFullDisk(members, "job");
	expect(full.jobs.find(job).isRecipient).toBe(true);

	await full.checkUntil(job, { state: "completed" });
	expect(await full.jobs.show({ job })).toMatchObject({ answer: { members: 3 } });
});

it("shows a resumed job as paused while its state waits for space, and completes it", async () => {
	const members = await startMembers();
	const job = await startOnFullDisk(members);
	await expectPaused(members[0], job);
	await resumeWhileStalled(members[0], job);
	await completeWithSpace(members, job);
});

it("aborts a job whose resumption waits for space", async () => {
	const members = await startMembers();
	const [full] = members;
	const job = await startOnFullDisk(members);
	await expectPaused(full, job);

	await resumeWhileStalled(full, job, () => full.jobs.abort({ job }));
	for (const member of members) await member.until(job, "aborted");
	await full.start();
	expect(await full.jobs.status({ job })).toMatchObject({ state: "aborted" });
});

it.each([false, true])(
	"counts the cost of a halted job that is resumed on a full disk (writes wait: %s)",
	{ tags: "core" },
	async (stalls) => {
		const { jobPlan } = tally;
		// More than half of a budget of 1.
		const total = [{ partition: "train" as const, event: gaussian(6.5) }];
		vi.spyOn(tally, "jobPlan").mockImplementation((...given) => ({
			...(jobPlan(...given) as SumPlan),
			total,
		}));
		const members = await startMembers();
		const [full] = members;
		const job = await startOnFullDisk(members);
		await expectPaused(full, job);
		await full.start({ startup: { isAfterCrash: false, haltsJobs: true } });
		await full.until(job, "failed");

		await (stalls ? resumeWhileStalled(full, job) : full.jobs.resume({ job }));
		await expectPaused(full, job);
		await full.options.store.space.check();
		const second = { name: "second", technique: "tally", data: { set: "patients" } };
		expect(JSON.stringify(await full.jobs.judge(second))).toContain("unfinished jobs");
	},
);

it("describes the secure sum of a job that was paused at its start", async () => {
	const members = await startMembers();
	const job = await startOnFullDisk(members);
	await expectPaused(members[0], job);
	expect((await members[0].jobs.show({ job })).secureSum).toMatchObject({ participants: 3 });
});
