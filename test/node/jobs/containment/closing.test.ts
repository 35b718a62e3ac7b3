/** Ended jobs are closed, cost a start nothing, and stay whole for every reader. */
import { afterEach, expect, it, vi } from "vitest";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { newestOf } from "#node/api/jobs/jobList.ts";
import { StartingParameters } from "#node/jobs/admission/startingParameters.ts";
import { TravelingCode } from "#node/jobs/admission/travelingCode.ts";
import { MAX_LEASES_PER_PEER } from "#node/jobs/peerLeases.ts";
import { COLLECTIONS } from "#node/store/collection.ts";
import { roundKey } from "#node/store/roundKeys.ts";
import { faults, tally } from "./faultyTechnique.ts";
import { type Member, startMembers } from "./member.ts";

vi.mock("#src/catalog/allTechniques.ts", async (original) => ({
	...(await original<object>()),
	tally: (await import("./faultyTechnique.ts")).tally,
}));
afterEach(() => void vi.restoreAllMocks());

const openIds = ({ jobs }: Member) => jobs.known.all().map(({ jobId }) => jobId);

/** Restarts a member as a daemon does, from the journal's start-up state. */
async function restart(member: Member, changes: Parameters<Member["start"]>[0] = {}): Promise<void> {
	await member.jobs.stop();
	const { records, shelved } = await member.options.store.journal.state();
	await member.start({ records, shelved, ...changes });
}

async function closeAll(member: Member, changes: Parameters<Member["start"]>[0] = {}): Promise<void> {
	await restart(member);
	await member.closeIdle();
	await restart(member, changes);
	expect(openIds(member)).toEqual([]);
}

async function completed(members: readonly Member[], name = "job"): Promise<string> {
	const job = await members[0]!.submit(name);
	await Promise.all(members.map((member) => member.until(job, "completed")));
	return job;
}

it("shows a closed job as before, and writes and announces nothing for it", async () => {
	const members = await startMembers();
	const [site] = members;
	const job = await completed(members);
	const [listed, shown] = [await site.jobs.list(), await site.jobs.show({ job })];
	await closeAll(site);
	const { journal } = site.options.store;
	expect([...(await journal.state()).records.keys()].filter((kind) => kind.endsWith(job))).toEqual([]);

	expect(await site.jobs.list()).toEqual(listed);
	expect(await site.jobs.status({ job: job.slice(0, 8) })).toEqual(listed[0]);
	expect(site.jobs.known.using("patients")).toEqual([job]);
	expect(site.jobs.known.datasetsWithExactResults()).toEqual(["patients"]);
	expect(site.jobs.isDue({ jobId: job })).toBe(true);
	expect(await site.jobs.specOf(job)).toMatchObject({ name: "job" });
	expect(openIds(site)).toEqual([]);

	const publish = vi.fn();
	await restart(site, { publish });
	const written = journal.lastSequence;
	expect(await site.jobs.show({ job })).toEqual({ ...shown, term: expect.any(Number) });
	await site.closeIdle();
	expect(openIds(site)).toEqual([]);
	expect([journal.lastSequence, publish.mock.calls]).toEqual([written, []]);
	await expect(site.jobs.abort({ job })).rejects.toMatchObject({ code: "job.ended" });
});

it("rebuilds a closed job's rounds if the index has lost them", async () => {
	const members = await startMembers();
	const [site] = members;
	const job = await completed(members);
	await closeAll(site);
	await site.options.store.collection(COLLECTIONS.get("job-rounds") as never).delete(roundKey(job, 0));

	expect((await site.jobs.show({ job })).history).toMatchObject([{ round: 0 }]);
});

it("closes all but the eight newest runs without a restart, once they are idle", async () => {
	const members = await startMembers();
	const [site] = members;
	const jobs: string[] = [];
	for (let number = 0; number < 9; number++) jobs.push(await completed(members, `job-${number}`));

	await site.jobs.watch.closeIdle();
	expect(openIds(site)).toEqual(jobs);
	await site.closeIdle();
	expect(openIds(site)).toEqual(jobs.slice(1));
	expect((await site.jobs.show({ job: jobs[0]! })).answer).toEqual(
		(await site.jobs.show({ job: jobs[8]! })).answer,
	);
});

it.each([
	[2, "completed"],
	[1, "rejected"],
] as const)("counts a closed job toward a limit of %i exact results", async (exactResultsPerYear, state) => {
	const { traits } = tally;
	vi.spyOn(tally, "traits").mockImplementation((spec) => ({ ...traits(spec), isExact: true }));
	const members = await startMembers();
	const [submitter, site] = members;
	await completed(members);
	await closeAll(site, { policy: { ...site.options.policy, exactResultsPerYear } });

	const { reason = "" } = await site.until(await submitter.submit("second"), state);
	expect(reason.includes("used in 1 jobs with exact results")).toBe(state === "rejected");
});

it("resumes a closed job that failed, from members that have closed it too", async () => {
	const members = await startMembers(5);
	const [submitter, site, ...others] = members;
	faults.set("apply", { error: new TypeError("a bug"), peer: site.peer });
	const job = await submitter.submit();
	await Promise.all(members.map((member) => member.until(job, member === site ? "failed" : "completed")));
	faults.clear();
	for (const member of [submitter, ...others, site]) await closeAll(member);

	await site.jobs.resume({ job });
	await site.until(job, "completed");
	await restart(site);
	expect(await site.jobs.show({ job })).toMatchObject({
		state: "completed",
		answer: (await submitter.jobs.show({ job })).answer,
	});
});

it("tells a member that was away of a closed job's abort", async () => {
	const [submitter, away] = await startMembers();
	const asks = { policy: { ...away.options.policy, autoApproveJobs: false } };
	await restart(away, asks);
	const job = await submitter.submit();
	await away.until(job, "proposed");
	await away.jobs.stop();
	await submitter.jobs.abort({ job });
	await submitter.jobs.stop();
	await submitter.start();
	await submitter.closeIdle();
	expect(openIds(submitter)).toEqual([]);

	await restart(away, asks);
	await away.until(job, "aborted");
	expect(openIds(submitter)).toEqual([job]);
});

it("tells a member that was away of more aborts than it may have open at once", async () => {
	const [submitter, away, third] = await startMembers();
	const asks = { policy: { ...away.options.policy, autoApproveJobs: false } };
	await Promise.all([restart(away, asks), third.jobs.stop()]);
	const jobs: string[] = [];
	while (jobs.length <= MAX_LEASES_PER_PEER) {
		jobs.push(await submitter.submit(`job-${jobs.length}`));
		await away.until(jobs.at(-1)!, "proposed");
	}
	await away.jobs.stop();
	for (const job of jobs) await submitter.jobs.abort({ job });
	await closeAll(submitter);

	await restart(away, asks);
	const aborted = async () => (await away.jobs.list()).filter(({ state }) => state === "aborted").length;
	await expect.poll(aborted, { timeout: 20_000 }).toBe(MAX_LEASES_PER_PEER);
	await submitter.closeIdle();
	await expect.poll(aborted, { timeout: 20_000 }).toBe(jobs.length);
});

it("tells only participants that a closed job has failed, and opens it for no request", async () => {
	const members = await startMembers(4);
	const [site, participant, third, outsider] = members;
	await restart(outsider!, {
		datasets: { ...site.options.datasets, forAdmission: () => undefined } as never,
	});
	faults.set("apply", { error: new TypeError("a bug") });
	const job = await site.submit();
	for (const member of [site, participant, third]) await member.until(job, "failed");
	for (const member of members) await member.jobs.stop();
	await closeAll(site);

	const ask = async ({ options }: Member, method: string, question: string[] | { jobId: string }) =>
		decodeCanonical(
			(await options.network.request(site.peer, method, { body: encodeCanonical(question) })).body,
			1024,
		);
	expect(await ask(participant, "job-absences", [job])).toEqual(["failed"]);
	expect(await ask(outsider!, "job-absences", [job])).toEqual([null]);
	for (const method of ["starting-model", "bundle"])
		expect(await ask(participant, method, { jobId: job })).toEqual({ found: false });
	expect(openIds(site)).toEqual([]);
});

it("serves a job's model and code only if it submitted or accepted the job, whether that is open or closed", async () => {
	const servers = [
		vi.spyOn(StartingParameters.prototype, "serve"),
		vi.spyOn(TravelingCode.prototype, "serve"),
	];
	const [site, participant, third, outsider] = await startMembers(4);
	const withoutData = { datasets: { ...site.options.datasets, forAdmission: () => undefined } as never };
	await restart(outsider!, withoutData);
	const job = await completed([site, participant, third]);
	await outsider!.until(job, "rejected");

	const listServed = () =>
		Promise.all(servers.map(async ({ mock }) => (await mock.lastCall![0](job)) !== undefined));
	for (const [member, isServed] of [
		[site, true],
		[participant, true],
		[outsider!, false],
	] as const) {
		await restart(member);
		expect(await listServed()).toEqual([isServed, isServed]);
		await closeAll(member);
		expect(await listServed()).toEqual([isServed, isServed]);
	}
});

it("keeps few ended jobs open for one member, and serves the next a minute later", async () => {
	const [site, greedy, other] = await startMembers();
	await Promise.all([greedy.jobs.stop(), other.jobs.stop()]);
	const jobs: string[] = [];
	while (jobs.length <= MAX_LEASES_PER_PEER) {
		jobs.push(await site.submit(`job-${jobs.length}`));
		await site.jobs.abort({ job: jobs.at(-1)! });
	}
	await closeAll(site);
	const send = ({ options }: Member, job: string) =>
		options.network.send(site.peer, `agreement/${job}`, { body: encodeCanonical(null) });
	const last = jobs.pop()!;

	for (const job of jobs) await send(greedy, job);
	await expect(send(greedy, last)).rejects.toMatchObject({ code: "network.busy" });
	await vi.waitFor(() => expect(openIds(site)).toEqual(jobs), 10_000);
	await send(other, last);
	await vi.waitFor(() => expect(openIds(site)).toContain(last), 10_000);
	// A job is listed before its opening ends, and its idle minute starts only then.
	await site.jobs.show({ job: last });

	site.skip(30_000);
	for (const job of [...jobs, last]) await send(greedy, job);
	site.skip(30_000);
	await site.jobs.watch.closeIdle();
	expect(openIds(site)).toEqual(jobs);

	await site.closeIdle();
	await send(greedy, last);
	await vi.waitFor(() => expect(openIds(site)).toEqual([last]), 10_000);
});

it("keeps a job open while it is under way, or while its share of an approval is unsettled", async () => {
	const members = await startMembers();
	const [site] = members;
	const ended = await completed(members);
	const approvals = { unsettled: () => [ended], settle: async () => {}, covering() {} } as never;
	await restart(site, { approvals, policy: { ...site.options.policy, autoApproveJobs: false } });
	const waiting = await members[1].submit("waiting");
	await site.until(waiting, "proposed");

	await site.closeIdle();
	expect(openIds(site)).toEqual([ended, waiting]);
});

it("lists every job under way, and counts the ended ones that it leaves out", () => {
	const jobs = ["completed", "failed", "completed", "proposed", "aborted"].map(
		(state) => ({ state }) as never,
	);
	expect(newestOf(jobs)).toEqual({ jobs });
	expect(newestOf(jobs, 4)).toEqual({ jobs });
	expect(newestOf(jobs, 3)).toEqual({ jobs: jobs.slice(0, 4), omitted: { completed: 0, stopped: 1 } });
	expect(newestOf(jobs, 0)).toEqual({ jobs: [jobs[3]], omitted: { completed: 2, stopped: 2 } });
});
