/** A dataset that is replaced by one below the charter's minimum while a job without noise runs. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { Datasets } from "#node/data/datasets.ts";
import * as minimum from "#node/jobs/admission/minimumRecords.ts";
import { MpcWork } from "#node/jobs/runs/mpc/mpcWork.ts";
import { LocalWork } from "#node/jobs/tasks/localWork.ts";
import { ComputingNodes } from "./computingNodes.ts";
import { ROWS, schema, TRAINING, writeTable } from "./wardJobs.ts";

const SMALL = 6;
const SLOW = { tags: "slow", timeout: 100_000 };

async function openNodes(technique: string, sites: number) {
	onTestFinished(() => void vi.restoreAllMocks());
	const opened = vi.spyOn(Datasets, "open");
	const folder = await mkdtemp(join(tmpdir(), "althing-shrunk-"));
	onTestFinished(() => rm(folder, { recursive: true }));
	const files = Array.from({ length: sites }, (_, site) => ({ schema, csv: writeTable(site) }));
	const rules = { dataRequirements: { minimumRecords: 10 } };
	const all = await ComputingNodes.withFiles(
		"ward",
		files,
		{ techniques: [technique] as never, maximumMemoryMiB: 4096 },
		rules,
	);
	onTestFinished(() => all.close());
	const datasets: Datasets = await opened.mock.results[1]!.value;
	const replace = async (rows: number, stream = false) => {
		const path = join(folder, `${rows}.csv`);
		await writeFile(
			path,
			writeTable(1)
				.split("\n", rows + 1)
				.join("\n"),
		);
		await datasets.remove({ name: "ward" });
		await datasets.add({ name: "ward", path, description: schema, accept: true, stream });
	};
	const run = async (spec: object) => {
		const { id: job } = await all.nodes[0]!.jobs.submit({ spec: spec as never });
		return vi.waitFor(
			async () => {
				for (const { jobs } of all.nodes) if (jobs.waitingForPerson().length > 0) await jobs.approve({ job });
				const shown = await all.nodes[1]!.jobs.show({ job });
				const hasEnded =
					["completed", "rejected", "failed"].includes(shown.state) ||
					shown.reason?.includes("now has fewer");
				if (!hasEnded) throw new Error(`${shown.state}: ${shown.reason}`);
				return shown;
			},
			{ timeout: 60_000, interval: 200 },
		);
	};
	return { peer: all.keys[1]!.peer, datasets, replace, run };
}

const training = { algorithm: "fedavg", rounds: 4, localEpochs: 1, localLearningRate: 0.5, localBatch: 32 };
const EXACT = { ...TRAINING, training, privacy: { mechanism: "none" }, aggregation: { updateNormBound: 10 } };

it.for([
	["secure aggregation", EXACT],
	["gossip", { ...EXACT, training: { ...training, schedule: "gossip", gossip: { degree: 2 } } }],
	["shares", { ...EXACT, robustness: { mode: "secret_sharing", rule: "multi_krum", attackers: 1 } }],
] as const)("trains no round on a shrunk dataset: %s", SLOW, async ([, spec]) => {
	const { peer, datasets, replace, run } = await openNodes(
		"federated_learning",
		"robustness" in spec ? 5 : 4,
	);
	await replace(ROWS, true);
	const loaded = vi.spyOn(datasets, "parts");
	const { streamed } = LocalWork.prototype;
	let replaced: Promise<void> | undefined;
	vi.spyOn(LocalWork.prototype, "streamed").mockImplementation(async function (this: LocalWork, ...given) {
		if (this.self === peer && given[1] >= 2) {
			replaced ??= replace(SMALL);
			await replaced;
		}
		return streamed.apply(this, given);
	});

	const { state } = await run(spec);
	const parts = await Promise.all(loaded.mock.results.map(({ value }) => value));
	expect(replaced).toBeDefined();
	expect(
		parts.map(({ train }) => train.rows),
		`training rows loaded, job ${state}`,
	).toEqual([]);
});

it("reads no shrunk dataset in an exact computation that has already started", SLOW, async () => {
	const { peer, datasets, replace, run } = await openNodes("secure_mpc", 3);
	const { execute } = MpcWork.prototype;
	let replaced: Promise<void> | undefined;
	vi.spyOn(MpcWork.prototype, "execute").mockImplementation(async function (this: MpcWork, ...given) {
		// Waits until the node in question has passed the check at the start.
		await vi.waitUntil(() => checked.mock.calls.some(([{ self }]) => self === peer), 30_000);
		replaced ??= replace(SMALL);
		await replaced;
		return execute.apply(this, given);
	});
	const checked = vi.spyOn(minimum, "requireMinimumRecords");
	const loaded = vi.spyOn(datasets, "records");

	const { state, answer } = await run({
		name: "mean",
		technique: "secure_mpc",
		protocol: "secret_sharing",
		data: TRAINING.data,
		program: { name: "mean", column: "age", bounds: [0, 110] },
		privacy: { mechanism: "none" },
	});
	const read = await Promise.all(loaded.mock.results.map(({ value }) => value));
	expect(
		read.map(({ rows }) => rows),
		`rows read, job ${state}: ${JSON.stringify(answer)}`,
	).not.toContain(SMALL);
});
