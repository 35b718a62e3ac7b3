/** A large sample's sum is the same on several threads as on one, and is never released with a part missing or doubled. */
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { createSampleHelpers } from "#node/jobs/tasks/sampleHelpers.ts";
import { JobCache } from "#src/jobs/jobCache.ts";
import { sumSample } from "#src/jobs/kernel/sampleSums.ts";
import { Sampler } from "#src/jobs/kernel/samples.ts";
import {
	type PartialSum,
	type SampleHelpers,
	type SharedSample,
	sumChunks,
} from "#src/jobs/kernel/sharedSums.ts";
import type { RowStatistic } from "#src/jobs/kernel/statistic.ts";
import { takeSum } from "#src/privacy/kernel/custody.ts";
import { whole } from "#src/privacy/values.ts";
import { additiveStatistic } from "#src/techniques/training/additive/additiveRound.ts";
import { encodeGlobalState } from "#src/techniques/training/release/globalState.ts";
import { training } from "#src/techniques/training/technique.ts";
import type { trainingWorkerTasks } from "#src/techniques/training/workerTasks.ts";
import { planJob } from "#test/src/jobs/kernel/site.ts";
import {
	batchOf,
	drawsOf,
	fitted,
	jobOf,
	numbers,
	TWO_CLASSES,
} from "#test/src/techniques/training/additive/fitting.ts";

const ROWS = 10_000;
const job = jobOf(numbers(2, [-9, 9]), TWO_CLASSES, {
	model: { kind: "additive", cells: 512 },
	privacy: { epsilon: 2, samplingRate: 1 },
	training: { rounds: 50 },
});
const { normal } = drawsOf(1);
const rows = Array.from({ length: ROWS }, () => [normal(), normal()]).map(([a, b]) => [
	a!,
	b!,
	Number(a! * b! > 0),
]);
const { states } = fitted(job, batchOf(job, rows.slice(0, 300)), { sigma: 0.1 });
const statistics = states.map((state, round) => additiveStatistic(job, state, round));
const dense = statistics[20]!;
const sparse = statistics.find(({ write }) => typeof write !== "function")!;

function share(values: Float32Array): Float32Array {
	const shared = new Float32Array(new SharedArrayBuffer(values.byteLength));
	shared.set(values);
	return shared;
}

const plain = { ...batchOf(job, rows), columns: ["a", "b"], labelNames: [] };
const shared = { ...plain, features: share(plain.features), labels: share(plain.labels) };

async function sum(statistic: RowStatistic, helpers?: SampleHelpers, train = shared) {
	const sample = new Sampler(job.spec, { train, streamed: undefined, expectedBatch: ROWS }).draw();
	const engine = { model: job.model, trainer: {} as never, helpers };
	const { totals, bound, origin } = takeSum(await sumSample(sample, statistic, engine));
	return { totals: whole(totals), bound, samplingRate: origin.samplingRate };
}

/** Helpers that run before the calling thread has claimed anything. */
function helpWith(...helpers: ((sample: SharedSample) => Promise<PartialSum>)[]): SampleHelpers {
	return { offer: (sample) => helpers.map((help) => help(sample)) };
}

it("real threads add a part of a dense and of a sparse sum, and change no bit", {
	timeout: 120_000,
}, async () => {
	const threads = createSampleHelpers(2);
	onTestFinished(() => threads.stop());
	for (const statistic of [dense, sparse]) {
		const expected = await sum(statistic);
		let chunks = 0;
		while (chunks === 0) {
			let offered: Promise<PartialSum>[] = [];
			const offer: SampleHelpers["offer"] = (sample, count) => {
				offered = threads.offer(sample, count);
				return offered;
			};
			expect(await sum(statistic, { offer })).toEqual(expected);
			expect(offered).toHaveLength(2);
			for (const part of await Promise.all(offered)) chunks += part.chunks;
		}
	}
});

describe("a sum", () => {
	const crash = new Error("crashed");

	it("does not wait for a helper that has claimed nothing, or fail with it", async () => {
		const helpers = helpWith(
			() => new Promise(() => {}),
			() => Promise.reject(crash),
			async (sample) => sumChunks(sample, dense),
		);
		expect(await sum(dense, helpers)).toEqual(await sum(dense));
	});

	it("fails if a helper loses a chunk", async () => {
		const lose = async ({ claims }: SharedSample) => {
			Atomics.add(claims, 0, 1);
			throw crash;
		};
		await expect(sum(dense, helpWith(lose))).rejects.toBe(crash);
	});

	it("is refused if a chunk was added twice", async () => {
		const repeat = async (sample: SharedSample) => {
			sample.claims[0] = 1;
			return sumChunks({ ...sample, claims: new Int32Array(1) }, dense);
		};
		await expect(sum(dense, helpWith(repeat))).rejects.toMatchObject({ code: "privacy.misuse" });
	});

	it("takes nothing from a helper that builds a statistic of another length", async () => {
		const results: Promise<PartialSum>[] = [];
		const mistake = (sample: SharedSample) => {
			results.push((async () => sumChunks(sample, sparse))());
			return results[0]!;
		};
		expect(await sum(dense, helpWith(mistake))).toEqual(await sum(dense));
		await expect(results[0]).rejects.toMatchObject({ code: "privacy.misuse" });
	});

	it("stays on its thread if the sample is small, the records are not shared, or there is no recipe", async () => {
		const none = helpWith(() => expect.unreachable());
		const few = {
			features: shared.features.subarray(0, 2 * 6000),
			labels: shared.labels.subarray(0, 6000),
		};
		await sum(dense, none, { ...shared, ...few, rows: 6000 });
		expect(await sum(dense, none, plain)).toEqual(await sum({ ...dense, recipe: undefined }, none));
	});
});

it.each([
	[undefined, 1],
	[{ train: { rows: ROWS }, heldOut: { rows: 0 } }, 0],
])("a round that is padded to %j offers its sample %i times", async (paddedTo, times) => {
	const keys = { model: "additive", privacy: { samplingRate: 1 }, training: { expectedBatch: ROWS } };
	const { jobId, spec, planned, state } = planJob(keys);
	const heldOut = { ...plain, features: new Float32Array(0), labels: new Float32Array(0), rows: 0 };
	const local = { jobId, spec, plan: planned, paddedTo, records: { kind: "parts", train: shared, heldOut } };
	const offer = vi.fn(() => []);
	const cache = new JobCache(2 ** 24);
	onTestFinished(() => cache.forget(jobId));

	const tasks = (await training.workerTasks(cache, { offer })) as ReturnType<typeof trainingWorkerTasks>;
	await tasks.contribute(local as never, { round: 1, state: encodeGlobalState(state) });
	expect(offer).toHaveBeenCalledTimes(times);
});
