/** Jobs whose member is expelled: before the start, in the queue, while running and while a node is down. */

import { expect, it, onTestFinished, vi } from "vitest";
import { lackedForRounds } from "#node/jobs/runs/training/roundMinimum.ts";
import { RecordKeeping } from "#node/jobs/state/recordKeeping.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { keysForTests } from "#test/protocols/aggregation/cohortSimulation.ts";
import { digitsJob } from "#test/src/techniques/training/federation.ts";
import { charterOf } from "../oneNode.ts";
import { ComputingNodes } from "../runs/computingNodes.ts";

const PATIENCE = { timeout: 40_000 };
const description = datasetSchemaShape.parse({
	name: "patients",
	key: "name",
	label: { kind: "none" },
	features: { scale: "none", columns: { ill: { kind: "number", bounds: [0, 1] } } },
});
const zeros = new Float32Array(2);
const dataset = {
	rows: 2,
	keys: ["a", "b"],
	columns: ["ill"],
	features: zeros,
	labels: zeros,
	labelNames: [],
};
const JOB = `
name: common
technique: psi
protocol: shares_of_zero
data: { set: patients, maximumRecords: 10 }
privacy: { mechanism: none }
`;

/** @param manual how many of the members, counted from the last, approve jobs by hand */
async function federation(size: number, manual = 0): Promise<ComputingNodes> {
	const data = new Array(size).fill({ patients: { description, dataset } });
	const policies = new Array(size).fill({}).fill({ autoApproveJobs: false }, size - manual);
	const all = await ComputingNodes.open("psi", data, policies);
	onTestFinished(async () => {
		await all.close();
		expect(all.fatal).toEqual([]);
	});
	return all;
}

const statusAt = (all: ComputingNodes, place: number, job: string) => all.nodes[place]!.jobs.status({ job });

/** Checks that a job names the expelled member, awaits nobody, and fails after the grace period. */
async function expectFailure(all: ComputingNodes, place: number, job: string): Promise<void> {
	const { jobs } = all.nodes[place]!;
	const gone = `Org (${all.keys.at(-1)!.peer}) is no longer a member`;
	jobs.watch.charterChanged();
	const doomed = await jobs.status({ job });
	expect(doomed.now?.message).toContain(gone);
	expect(doomed.now?.members.filter(({ awaited }) => awaited)).toEqual([]);
	expect(JSON.stringify(doomed)).not.toContain("automatically");
	await vi.waitFor(async () => {
		all.skippedMs += 20_000;
		jobs.watch.charterChanged();
		expect(await jobs.status({ job })).toMatchObject({
			state: "failed",
			reason: `${gone} of the federation. The job cannot continue with the remaining members. Propose it again.`,
		});
	}, PATIENCE);
}

it("fails a proposal that can no longer get enough approvals", { tags: "slow" }, async () => {
	const all = await federation(3, 2);
	const { id } = await all.submit(JOB);
	await vi.waitFor(() => statusAt(all, 1, id), PATIENCE);
	all.expel(2);
	await expectFailure(all, 1, id);
	await expect(all.nodes[1]!.jobs.approve({ job: id })).rejects.toMatchObject({ code: "job.member_gone" });
});

it("finishes recording a failure before it stops", { tags: "slow" }, async () => {
	const all = await federation(3, 1);
	const { id } = await all.submit(JOB);
	const { jobs } = all.nodes[0]!;
	const recording = vi.spyOn(RecordKeeping.prototype, "recordJob");
	onTestFinished(() => recording.mockRestore());
	all.expel(2);
	jobs.watch.charterChanged();
	all.skippedMs += 20_000;
	jobs.watch.charterChanged();
	await jobs.stop();
	const failure = recording.mock.calls.findIndex(([job, state]) => job.jobId === id && state === "failed");
	expect(recording.mock.settledResults[failure]?.type).toBe("fulfilled");
});

it("starts without an expelled member if enough remain", { tags: "slow" }, async () => {
	const all = await federation(4, 1);
	const { id } = await all.submit(JOB);
	all.expel(3);
	await vi.waitUntil(async () => (await statusAt(all, 0, id)).state === "completed", PATIENCE);
});

it("fails running and queued jobs, also at a node that was down", { tags: "slow" }, async () => {
	const all = await federation(3);
	const { network } = all.nodes[2]!;
	const send = network.send.bind(network);
	vi.spyOn(network, "send").mockImplementation(async (to, channel, ...rest) => {
		if (channel.startsWith("agreement/")) await send(to, channel, ...rest);
	});
	const ids: string[] = [];
	for (const state of [/running|waiting/, /running|waiting/, /queued/]) {
		const { id } = await all.submit(JOB);
		for (const place of [0, 1])
			await vi.waitFor(async () => expect((await statusAt(all, place, id)).state).toMatch(state), PATIENCE);
		ids.push(id);
	}
	await all.restart(1, () => all.expel(2));
	await expectFailure(all, 0, ids[2]!);
	for (const { jobs } of all.nodes.slice(0, 2)) {
		await vi.waitFor(async () => {
			all.skippedMs += 20_000;
			jobs.watch.charterChanged();
			for (const job of ids) expect((await jobs.status({ job })).reason).toContain("Propose it again.");
		}, PATIENCE);
		expect([jobs.known.running, jobs.load().queued]).toEqual([0, []]);
	}
});

it.each([
	{ participants: 7, minimumSurvivors: undefined, lacks: false },
	{ participants: 7, minimumSurvivors: 7, lacks: true },
	{ participants: 3, minimumSurvivors: undefined, lacks: true },
])("keeps the quorum and the minimum of a training job: %o", ({ participants, minimumSurvivors, lacks }) => {
	const keys = keysForTests(Math.max(4, participants));
	const peers = keys.slice(0, participants).map(({ peer }) => peer);
	const job = digitsJob();
	const spec = { ...job, aggregation: { ...job.aggregation, minimumSurvivors } };
	const gone = peers.slice(0, 1);
	expect(lackedForRounds(gone, { spec, charter: charterOf(keys), participants: peers })).toEqual(
		lacks ? gone : [],
	);
});
