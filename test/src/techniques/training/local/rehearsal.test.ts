/** A rehearsal does at least the model's work of any cohort. Rows are counted in place of time. */
import { afterEach, expect, it, vi } from "vitest";
import { blankRows } from "#src/data/blankRecords.ts";
import { JobCache } from "#src/jobs/jobCache.ts";
import type { Batch } from "#src/learning/batch.ts";
import { BatchedTrainer } from "#src/learning/engine/batchedTrainer.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { encodeGlobalState, initialState } from "#src/techniques/training/release/globalState.ts";
import { trainingWorkerTasks } from "#src/techniques/training/workerTasks.ts";
import { digitsJob, type Overrides, WHO } from "../federation.ts";

const clock = vi.hoisted(() => ({ nowMs: 0, exampleMs: 0 }));
vi.mock("node:timers/promises", () => ({
	setTimeout: async (ms: number) => {
		clock.nowMs += ms;
	},
}));
vi.mock(import("#src/data/batches/exampleBatches.ts"), async (load) => {
	const real = await load();
	const batchOfExamples: typeof real.batchOfExamples = (records, examples, rowsPerPerson) => {
		clock.nowMs += clock.exampleMs * examples.length;
		return real.batchOfExamples(records, examples, rowsPerPerson);
	};
	return { ...real, batchOfExamples };
});
afterEach(() => {
	vi.restoreAllMocks();
	clock.exampleMs = 0;
});

/** Makes each call of the model take 100 ms and 10 ms for each row. */
function slowModel(): void {
	vi.spyOn(performance, "now").mockImplementation(() => clock.nowMs);
	for (const method of ["clippedGradientSum", "gradientSum", "evaluate"] as const) {
		const real = BatchedTrainer.prototype[method] as (...given: unknown[]) => never;
		vi.spyOn(BatchedTrainer.prototype, method).mockImplementation(function (
			this: unknown,
			...given: unknown[]
		) {
			const { rows } = given[1] as Batch;
			clock.nowMs += rows === 0 ? 0 : 100 + 10 * rows;
			return real.apply(this, given);
		});
	}
}

/** Returns how long each round takes, and the work after the last, on a cohort of a dataset with 20 training records. */
async function durationsMs(overrides: Overrides, rows: number, isPadded = true): Promise<number[]> {
	const spec = digitsJob(overrides);
	const plan = planTraining(spec, WHO);
	const [train, heldOut] = [rows, Math.min(rows, 5)].map((some) =>
		blankRows(plan.model.inputs, { rows: some }),
	);
	const paddedTo = isPadded ? { train: { rows: 20 }, heldOut: { rows: 5 } } : undefined;
	const records = { kind: "parts", train, heldOut };
	const job = { jobId: "job", spec, plan, records, paddedTo, splitKey: new Uint8Array(32) } as never;
	const cache = new JobCache(2 ** 30);
	const tasks = trainingWorkerTasks(cache);
	const state = encodeGlobalState(initialState(spec, plan, "job", new Uint8Array(32)));

	const ends = [clock.nowMs];
	const { rounds } = spec.training;
	for (let round = 0; round < rounds; round++) {
		await tasks.contribute(job, { round, state });
		ends.push(clock.nowMs);
	}
	await tasks.personalize(job, { rounds, state });
	await cache.forget("job");
	return [...ends.slice(1), clock.nowMs].map((end, i) => end - ends[i]!);
}

const epochs = { algorithm: "fedavg", rounds: 4, localEpochs: 3, expectedBatch: undefined };
const PRIVACY = { mechanism: "distributed_gaussian", epsilon: 2, delta: 1e-6 };
const client = { training: epochs, privacy: { ...PRIVACY, unit: "client" } };

it.each<[string, Overrides]>([
	["a sample that is often empty", { training: { rounds: 12 }, privacy: { ...PRIVACY, samplingRate: 0.02 } }],
	["local epochs", client],
	[
		"local DP-SGD",
		{ training: epochs, privacy: { ...PRIVACY, mechanism: "site_gaussian", samplingRate: 0.2 } },
	],
	["a personal model", { training: { rounds: 3 }, personalization: { method: "ditto", epochs: 5 } }],
	[
		"clusters that first only measure",
		{ ...client, personalization: { method: "clustered", jointRounds: 1 } },
	],
])("with %s, every round takes as long for any cohort", async (_, overrides) => {
	slowModel();
	const empty = await durationsMs(overrides, 0);
	for (const rows of [1, 20]) expect(await durationsMs(overrides, rows)).toEqual(empty);
});

it("takes as long for any cohort if collecting a batch is slower than the model", async () => {
	slowModel();
	clock.exampleMs = 1000;
	const overrides = { training: { rounds: 3 }, privacy: { ...PRIVACY, samplingRate: 0.9 } };
	expect(await durationsMs(overrides, 20)).toEqual(await durationsMs(overrides, 0));
});

it("without padding, one record shows", async () => {
	slowModel();
	expect(await durationsMs(client, 1, false)).not.toEqual(await durationsMs(client, 0, false));
});
