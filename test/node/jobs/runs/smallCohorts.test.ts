/** What approvers are told about a cohort below the charter's minimum, and what then happens. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { Datasets } from "#node/data/datasets.ts";
import * as minimum from "#node/jobs/admission/minimumRecords.ts";
import { LocalWork } from "#node/jobs/tasks/localWork.ts";
import { ComputingNodes } from "./computingNodes.ts";
import { TRAINING, schema as ward } from "./wardJobs.ts";

const SLOW = { tags: "slow", timeout: 60_000 };
const WAIT = { timeout: 12_000, interval: 200 };
const schema = { ...ward, key: "id" };
const privacy = { mechanism: "none" };
const where = "age > 50";
const MEAN = {
	name: "mean",
	technique: "secure_mpc",
	protocol: "secret_sharing",
	program: { name: "mean", column: "age", bounds: [0, 110] },
	privacy,
};

/** Has 40 rows, of which `old` are in the cohort. */
function writeTable(old: number): string {
	const lines = Array.from(
		{ length: 40 },
		(_, row) => `p${row},${row < old ? 70 : 30},${row % 2 ? "yes" : "no"}`,
	);
	return ["id,age,died", ...lines].join("\n");
}

async function openNodes(technique: string, cohorts: readonly number[]) {
	const files = cohorts.map((old) => ({ schema, csv: writeTable(old) }));
	const rules = { dataRequirements: { minimumRecords: 10 } };
	const all = await ComputingNodes.withFiles(
		"ward",
		files,
		{ techniques: [technique] as never, maximumMemoryMiB: 4096 },
		rules,
	);
	onTestFinished(() => all.close());
	const show = (place: number, job: string) => all.nodes[place]!.jobs.show({ job });
	/** Submits a job, and returns what one approver reads before all approve it. */
	const start = async (spec: object, place = 1) => {
		for (const { policy } of all.nodes.slice(1)) policy.autoApproveJobs = false;
		const { id: job } = await all.nodes[0]!.jobs.submit({ spec: spec as never });
		for (const { jobs } of all.nodes.slice(1))
			await vi.waitUntil(() => jobs.waitingForPerson().length > 0, WAIT);
		const { notices = [] } = await show(place, job);
		for (const { jobs } of all.nodes.toReversed())
			if (jobs.waitingForPerson().length > 0) await jobs.approve({ job });
		return { job, notice: notices.filter((text) => text.includes("The charter requires")).join() };
	};
	return { peers: all.keys.map(({ peer }) => peer), show, start };
}

it("gives no notice to a member that brings no records", SLOW, async () => {
	const { peers, start } = await openNodes("secure_mpc", [30, 30, 30, 0]);
	const { notice } = await start({ ...MEAN, data: { set: "ward", where, from: peers.slice(0, 3) } }, 3);
	expect(notice).toBe("");
});

it.for(["psi", "secure_mpc"])(
	"does not promise that the job goes on without a member: %s",
	SLOW,
	async (technique) => {
		const { peers, show, start } = await openNodes(technique, [30, 3, 30]);
		const data = { set: "ward", where, maximumRecords: 1000, from: peers.slice(0, 2) };
		const spec =
			technique === "psi"
				? { name: "common", technique, data, privacy }
				: { ...MEAN, data: { set: "ward", where } };
		const { job, notice } = await start(spec);
		await vi.waitFor(async () => expect((await show(1, job)).reason).toContain("cohort has fewer"), WAIT);
		expect(notice).toContain("continues only if the others can do without you");
		expect((await show(1, job)).state).toBe("failed");
		await vi.waitFor(
			async () => expect((await show(0, job)).reason).toContain("cannot continue alone"),
			WAIT,
		);
	},
);

it("gives a notice if a derived label selects the cohort", SLOW, async () => {
	const { show, start } = await openNodes("federated_learning", [30, 3, 30]);
	const derive = { outcome: { expression: "CASE WHEN age > 50 THEN died = 'yes' END" } };
	const training = { algorithm: "fedavg", rounds: 2, localEpochs: 1, localLearningRate: 0.5, localBatch: 32 };
	const data = { set: "ward", derive, label: "outcome", features: ["age"] };
	const { job, notice } = await start({
		...TRAINING,
		training,
		data,
		privacy,
		aggregation: { updateNormBound: 10 },
	});
	await vi.waitFor(async () => expect((await show(1, job)).reason).toContain("cohort has fewer"), WAIT);
	expect(notice).not.toBe("");
});

it("reads no cohort below the minimum from a dataset that was replaced after the start", SLOW, async () => {
	onTestFinished(() => void vi.restoreAllMocks());
	const opened = vi.spyOn(Datasets, "open");
	const folder = await mkdtemp(join(tmpdir(), "althing-cohort-"));
	onTestFinished(() => rm(folder, { recursive: true }));
	const { peers, show, start } = await openNodes("psi", [30, 30, 30]);
	const datasets: Datasets = await opened.mock.results[1]!.value;
	const path = join(folder, "replacement.csv");
	await writeFile(path, writeTable(2));
	const { requireMinimumRecords } = minimum;
	vi.spyOn(minimum, "requireMinimumRecords").mockImplementation(async (job, given) => {
		await requireMinimumRecords(job, given);
		if (job.self !== peers[1]) return;
		await datasets.remove({ name: "ward" });
		await datasets.add({ name: "ward", path, description: schema, accept: true });
	});
	const data = { set: "ward", where, maximumRecords: 1000, from: peers.slice(0, 2) };
	const { job } = await start({ name: "common", technique: "psi", data, privacy });
	await vi.waitFor(async () => expect(["completed", "failed"]).toContain((await show(1, job)).state), WAIT);
	const { state, answer } = await show(1, job);
	expect(state, JSON.stringify(answer)).toBe("failed");
});

it("trains no round on a cohort that a replacement has shrunk", SLOW, async () => {
	onTestFinished(() => void vi.restoreAllMocks());
	const opened = vi.spyOn(Datasets, "open");
	const folder = await mkdtemp(join(tmpdir(), "althing-cohort-"));
	onTestFinished(() => rm(folder, { recursive: true }));
	const { peers, show, start } = await openNodes("federated_learning", [35, 35, 35]);
	const datasets: Datasets = await opened.mock.results[1]!.value;
	const replace = async (old: number, stream: boolean) => {
		const path = join(folder, `${old}.csv`);
		await writeFile(path, writeTable(old));
		await datasets.remove({ name: "ward" });
		await datasets.add({ name: "ward", path, description: schema, accept: true, stream });
	};
	await replace(35, true);
	const loaded = vi.spyOn(datasets, "parts");
	const { streamed } = LocalWork.prototype;
	let replaced: Promise<void> | undefined;
	vi.spyOn(LocalWork.prototype, "streamed").mockImplementation(async function (this: LocalWork, ...given) {
		if (this.self === peers[1] && given[1] >= 2) {
			replaced ??= replace(3, false);
			await replaced;
		}
		return streamed.apply(this, given);
	});
	const training = { algorithm: "fedavg", rounds: 4, localEpochs: 1, localLearningRate: 0.5, localBatch: 32 };
	const data = { set: "ward", where };
	const { job } = await start({ ...TRAINING, training, data, privacy, aggregation: { updateNormBound: 10 } });
	await vi.waitFor(async () => expect(["completed", "failed"]).toContain((await show(1, job)).state), {
		timeout: 40_000,
	});
	const parts = await Promise.all(loaded.mock.results.map(({ value }) => value));
	expect(
		parts.map(({ train }) => train.rows),
		`job ${(await show(1, job)).state}`,
	).toEqual([]);
});
