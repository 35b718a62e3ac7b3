import { mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { type StreamedLocation, stampOf } from "#node/data/sources/location.ts";
import { openLocation } from "#node/data/sources/openLocation.ts";
import { JobStream } from "#node/data/streaming/jobStream.ts";
import { DataStreams } from "#node/data/streaming/streams.ts";
import type { SplitDataset } from "#src/data/split/partition.ts";
import { difference, type LocalModel, trainLocally } from "#src/learning/localTraining.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import type { RandomWords } from "#src/privacy/samplers/randomWords.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { LocalTrainer } from "#src/techniques/training/local/contribution.ts";
import { INITIAL_LOCAL_STATE } from "#src/techniques/training/local/localState.ts";
import { epochsStart, plainSteps } from "#src/techniques/training/local/localSteps.ts";
import { roundsAPass, shuffleRows, streamedWork } from "#src/techniques/training/local/streamedRound.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import {
	encodeGlobalState,
	type GlobalState,
	initialState,
} from "#src/techniques/training/release/globalState.ts";
import { seededWords } from "../../src/data/seededWords.ts";
import { relativeDistance } from "../../src/learning/reference.ts";
import {
	digitsJob,
	emptySite,
	type Overrides,
	seededBytesForTests,
	WHO,
} from "../../src/techniques/training/federation.ts";
import { partsIn } from "./reading.ts";

const splitKey = new Uint8Array(32).fill(9);
const settings = { batchMemoryMiB: 8, engineMemoryMiB: 256, engineThreads: 1 };
const { description } = digitsJob().data;

let folder: string;
/** As release 0.1 registered it. */
let location: Extract<StreamedLocation, { readonly path: string }>;
let held: SplitDataset;
const split = "scaled";
beforeAll(async () => {
	folder = mkdtempSync(join(tmpdir(), "althing-stream-"));
	const path = join(folder, "digits.csv");
	writeFileSync(path, gunzipSync(readFileSync("data/digits-8x8.csv.gz")));
	location = { kind: "csv", path, ...(await stampOf(path)) };
	held = await partsIn(location, description, splitKey, split);
});
afterAll(() => rmSync(folder, { recursive: true }));

function inMemory() {
	return held;
}

function counts() {
	const { train, heldOut } = inMemory();
	return { trainingRows: train.rows, heldOutRows: heldOut.rows };
}

interface Opened {
	readonly stream: JobStream;
	readonly spec: ResolvedJobSpec;
	readonly state: GlobalState;
	readonly lossBound: number;
	passes(): number;
}

const open: { close: () => Promise<void> }[] = [];
afterEach(async () => {
	for (const one of open.splice(0)) await one.close();
});

function opened(overrides: Overrides, memoryMiB = settings.batchMemoryMiB, words?: RandomWords): Opened {
	const spec = digitsJob(overrides);
	const plan = planTraining(spec, WHO);
	let passes = 0;
	const ending = new AbortController();
	const stream = new JobStream({
		open: () => {
			passes++;
			return openLocation(location, description, settings);
		},
		records: { description, splitKey, split, ...counts() },
		spec,
		plan,
		batchMemoryMiB: memoryMiB,
		signal: ending.signal,
		...(words === undefined ? {} : { words }),
	});
	open.push({
		close: async () => {
			ending.abort();
			await stream.close();
		},
	});
	const state = initialState(spec, plan, "job", new Uint8Array(32));
	return { stream, spec, state, lossBound: plan.lossBound, passes: () => passes };
}

/** A job of local epochs without noise. */
function epochs(training: object): Overrides {
	return {
		training: { algorithm: "fedavg", rounds: 4, expectedBatch: undefined, ...training },
		privacy: { mechanism: "none" },
		robustness: { mode: "none" },
	};
}

const PRIVACY = { mechanism: "distributed_gaussian", epsilon: 8, delta: 1e-6 };
const everyRecord = {
	training: { rounds: 6, expectedBatch: 2000, evaluateEveryRounds: 4 },
	privacy: { ...PRIVACY, samplingRate: 1 },
};

describe("a job's stream", () => {
	it("plans many rounds a pass, the next pass ahead of its need", { tags: "slow" }, async () => {
		// Three eighths of 4 MiB hold three rounds of all training records, and not four.
		const { stream, state, passes } = opened(
			{ ...everyRecord, training: { ...everyRecord.training, evaluateEveryRounds: 100_000 } },
			4,
		);
		const { train } = inMemory();
		expect(stream.roundsAPass).toBe(3);
		for (const round of [1, 2, 3, 4, 5]) {
			const { batches, trainingRows, evaluation } = await stream.round(round, state);
			expect(trainingRows).toBe(train.rows);
			expect(evaluation).toBeUndefined();
			expect(batches).toHaveLength(1);
			expect(batches[0]!.features).toEqual(train.features);
			expect(batches[0]!.labels).toEqual(train.labels);
		}
		expect(passes()).toBe(2);
	});

	it.each([everyRecord.privacy, { mechanism: "none" }])(
		"gives the automatic optimizer the sums that it gets in memory, with $mechanism",
		{ tags: "slow" },
		async (privacy) => {
			const training = { optimizer: "automatic", rounds: 36, expectedBatch: undefined };
			const { stream, spec, state } = opened({ training, privacy });
			const noisy = planTraining(spec, { ...WHO, largestSize: 1800 });
			const plan = { ...noisy, noise: noisy.noise.map((level) => ({ ...level, parameterSigma: 0 })) };
			const trainer = await createTrainer({ model: plan.model });
			const [whole, empty] = [inMemory(), emptySite()].map(
				(data) => new LocalTrainer({ spec, plan, data, trainer }),
			);
			for (const measured of [1, 11, 18]) {
				const from = { ...state, automatic: { ...state.automatic!, measured } };
				const streamed = await empty!.contribute(measured, from, {}, await stream.round(measured, from));
				const { vector } = await whole!.contribute(measured, from);
				// Batches of other lengths add their float32 terms in another order, which can change the last unit.
				const gaps = vector
					.subarray(0, plan.layout.update)
					.map((sum, at) => Math.abs(sum - streamed.vector[at]!));
				expect(Math.max(...gaps)).toBeLessThanOrEqual(1);
				expect(vector[0]).not.toBe(0);
			}
			await trainer.dispose();
		},
	);

	it("draws afresh what is asked for again, and discards what was missed", { tags: "slow" }, async () => {
		const half = { ...everyRecord, privacy: { ...PRIVACY, samplingRate: 0.5 } };
		const { stream, state, passes } = opened({
			...half,
			training: { ...half.training, evaluateEveryRounds: 100_000 },
		});
		const first = await stream.round(1, state);
		const again = await stream.round(1, state);
		// Equal with probability below 2^-1000.
		expect(again.batches[0]!.features).not.toEqual(first.batches[0]!.features);
		expect(passes()).toBe(2);
		await stream.round(4, state);
		await stream.round(2, state);
		expect(passes()).toBe(2);
	});

	it("evaluates the held-out records as in memory, kept or in passes", { tags: "slow" }, async () => {
		const { heldOut } = inMemory();
		const job = {
			training: { rounds: 6, expectedBatch: 2000 },
			privacy: { ...PRIVACY, samplingRate: 0.01 },
		};
		for (const [memoryMiB, expectedPasses] of [
			[8, 2],
			[0.3, 3],
		] as const) {
			const { stream, state, spec, lossBound, passes } = opened(job, memoryMiB);
			const trainer = await createTrainer({ model: planTraining(spec, WHO).model });
			const expected = await trainer.evaluate(state.parameters, heldOut, lossBound);
			await trainer.dispose();
			for (const round of [0, 1]) {
				const { evaluation } = await stream.round(round, state);
				expect(evaluation?.correct).toBe(expected.correct);
				expect(evaluation?.examples).toBe(expected.examples);
				expect(evaluation?.lossSum).toBeCloseTo(expected.lossSum, 6);
			}
			expect(passes()).toBe(expectedPasses);
		}
	});

	// One more record can overflow the cache, so a difference would add to the sensitivity.
	it("sums the same losses whether or not it keeps the test set", { tags: "slow" }, async () => {
		const lossWith = async (memoryMiB: number) => {
			const training = {
				rounds: 6,
				expectedBatch: 2000,
				finalEvaluationShare: 0.8,
				testRecordsPerSite: "maximum",
			};
			const { stream, state } = opened({ training, privacy: { ...PRIVACY, samplingRate: 0.01 } }, memoryMiB);
			await stream.round(0, state);
			return (await stream.round(1, state)).evaluation!.lossSum;
		};
		expect(await lossWith(0.3)).toBeCloseTo(await lossWith(8), 10);
	});

	it("sums the gradients of all records for jobs that take them all", async () => {
		const { stream, state, spec } = opened({
			training: { rounds: 4, expectedBatch: undefined },
			privacy: { mechanism: "none" },
		});
		const { train } = inMemory();
		const trainer = await createTrainer({ model: planTraining(spec, WHO).model });
		const { sum } = await trainer.gradientSum(state.parameters, train);
		await trainer.dispose();
		const { gradient, batches } = await stream.round(1, state);
		expect(batches).toEqual([]);
		expect(gradient?.examples).toBe(train.rows);
		for (const [i, value] of sum.entries()) expect(gradient?.sum[i]).toBeCloseTo(value, 3);
	});

	it("gives private local steps a batch each", async () => {
		const { stream, state, spec } = opened({
			training: { algorithm: "fedavg", rounds: 2, localEpochs: 1, localBatch: 400, expectedBatch: undefined },
			privacy: { mechanism: "site_gaussian", epsilon: 8, delta: 1e-6, samplingRate: 0.2 },
		});
		const { localSteps } = planTraining(spec, WHO);
		const { batches } = await stream.round(0, state);
		expect(localSteps).toBeGreaterThan(1);
		expect(batches).toHaveLength(localSteps);
	});

	it("trains local epochs on every record, each a pass, as in memory", { tags: "slow" }, async () => {
		const { train } = inMemory();
		const variate = (parameters: number) =>
			Float64Array.from({ length: parameters }, (_, i) => (i % 7) / 100);
		for (const training of [
			{ algorithm: "fedavg", localMomentum: 0.5 },
			{ algorithm: "fedprox", proximalWeight: 0.5 },
			{ algorithm: "scaffold" },
			{ algorithm: "fednova" },
		]) {
			// One batch of all records an epoch: in whatever order they come, the steps are the same.
			const job = epochs({ ...training, localEpochs: 3, localBatch: 2048 });
			const { stream, state, spec, passes } = opened(job);
			const plan = planTraining(spec, WHO);
			const own =
				training.algorithm === "scaffold"
					? { controlVariate: variate(plan.shared.count) }
					: INITIAL_LOCAL_STATE;
			const trainer = await createTrainer({ model: plan.model });
			const { start, rule } = epochsStart({ spec, plan }, 1, state, own);
			const expected = await trainLocally(trainer, start, train, rule);
			await trainer.dispose();
			const { trained: update, trainingRows, evaluation, batches } = await stream.round(1, state, own);
			const trained = update as LocalModel;
			expect(trained.steps).toBe(3);
			expect(trainingRows).toBe(train.rows);
			expect(batches).toEqual([]);
			expect(evaluation?.examples).toBe(counts().heldOutRows);
			const [delta, expectedDelta] = [trained, expected].map(({ parameters }) =>
				difference(parameters, start),
			);
			expect(relativeDistance(delta!, expectedDelta!)).toBeLessThan(1e-5);
			// The held-out records are evaluated in the first of the passes.
			expect(passes()).toBe(3);
		}
	});

	it("learns from shuffled batches within little memory, the same for the same shuffles", {
		tags: "slow",
	}, async () => {
		const { train, heldOut } = inMemory();
		const job = epochs({ localEpochs: 2, localBatch: 32, localLearningRate: 0.5 });
		// Room for a fifth of the records.
		const trained = [];
		for (const seed of [1, 1, 2]) {
			const { stream, state } = opened(job, 0.1, seededWords(seed));
			trained.push((await stream.round(0, state)).trained as LocalModel);
		}
		expect(trained[1]).toEqual(trained[0]);
		expect(trained[2]!.parameters).not.toEqual(trained[0]!.parameters);
		const { state, spec, lossBound } = opened(job);
		const plan = planTraining(spec, WHO);
		const trainer = await createTrainer({ model: plan.model });
		const { start, rule } = epochsStart({ spec, plan }, 0, state, INITIAL_LOCAL_STATE);
		const reference = await trainLocally(trainer, start, train, rule, seededBytesForTests(1));
		const accuracy = async ({ parameters }: LocalModel) => {
			const { correct, examples } = await trainer.evaluate(parameters, heldOut, lossBound);
			return correct / examples;
		};
		expect(trained[0]!.steps).toBe(reference.steps);
		expect(await accuracy(reference)).toBeGreaterThan(0.9);
		for (const one of trained)
			expect(Math.abs((await accuracy(one)) - (await accuracy(reference)))).toBeLessThan(0.03);
		await trainer.dispose();
	});

	it("reports any failure of local epochs as divergence", async () => {
		const job = epochs({ localLearningRate: 5e-324, localLearningRateDecay: 0.5 });
		const { stream, state } = opened(job);
		expect((await stream.round(1, state)).trained).toBe("diverged");
	});

	it("makes every pass of a private job, even after it has diverged", async () => {
		const job = epochs({ localEpochs: 4, localBatch: 100 });
		const privacy = { mechanism: "distributed_gaussian", unit: "client", epsilon: 1, delta: 1e-6 };
		const { stream, state, passes } = opened({ ...job, privacy });
		const wild = { ...state, parameters: state.parameters.map((_, i) => (i % 2 === 0 ? 1 : -1) * 3e38) };
		expect((await stream.round(0, wild)).trained).toBe("diverged");
		expect(passes()).toBe(4);
	});

	it("completes the pass of a gradient that fails", async () => {
		const { stream, state } = opened(epochs({ algorithm: "fedsgd", optimizer: "sgd" }));
		const wild = { ...state, parameters: state.parameters.map((_, i) => (i % 2 === 0 ? 1 : -1) * 3e38) };
		const { gradient } = await stream.round(1, wild);
		expect([gradient?.examples, gradient?.sum[0]]).toEqual([inMemory().train.rows, Number.NaN]);
	});

	it("says of epochs that diverged that they did, and evaluates all the same", async () => {
		const job = epochs({ localEpochs: 2, localBatch: 100 });
		const { stream, spec, state, lossBound } = opened(job);
		const plan = planTraining(spec, WHO);
		const { train, heldOut } = inMemory();
		const wild = { ...state, parameters: state.parameters.map((_, i) => (i % 2 === 0 ? 1 : -1) * 3e38) };
		const { trained, evaluation } = await stream.round(0, wild);
		expect(trained).toBe("diverged");
		const trainer = await createTrainer({ model: plan.model });
		expect(evaluation?.examples).toBe((await trainer.evaluate(wild.parameters, heldOut, lossBound)).examples);
		const streamed = { trainingRows: train.rows, batches: [], trained: trained! };
		const steps = plainSteps({ spec, plan, train, trainer, streamed });
		await expect(steps(wild.parameters, { learningRate: 1 })).rejects.toMatchObject({
			code: "learning.not_finite",
		});
		await trainer.dispose();
	});

	it("refuses rounds that do not fit, and jobs that need all records at once", () => {
		const facts = { features: 64, trainingRows: 1_000_000, rounds: 10 };
		const poisson = streamedWork(digitsJob(everyRecord));
		if (typeof poisson === "string") throw new Error(poisson);
		expect(() => roundsAPass(poisson, { ...facts, memoryMiB: 16 })).toThrow(
			expect.objectContaining({ code: "data.streaming_memory" }),
		);
		expect(roundsAPass(poisson, { ...facts, memoryMiB: 4096 })).toBe(5);
		const own = digitsJob({
			training: { algorithm: "fedavg", expectedBatch: undefined },
			privacy: { mechanism: "none" },
			personalization: { method: "fine_tuning" },
		});
		expect(streamedWork(own)).toContain("personal models");
		const { training } = digitsJob(epochs({ algorithm: "fednova", localBatch: 64, localEpochs: 2 }));
		expect(() => shuffleRows(training, { ...facts, memoryMiB: 512 })).toThrow(
			expect.objectContaining({ code: "data.cannot_stream" }),
		);
		expect(() =>
			shuffleRows({ ...training, localEpochs: 1 }, { ...facts, trainingRows: 1e5, memoryMiB: 0.01 }),
		).toThrow(expect.objectContaining({ code: "data.streaming_memory" }));
		expect(
			shuffleRows({ ...training, localEpochs: 1 }, { ...facts, trainingRows: 1e5, memoryMiB: 512 }),
		).toBe(1e5);
	});
});

describe("streams of a node", () => {
	it("survey, answer and train in threads of their own, and give them back", { tags: "slow" }, async () => {
		const streams = new DataStreams();
		const set = { location, description, splitKey, split, settings } as const;
		const surveyed = await streams.survey(set);
		expect(surveyed).toMatchObject(counts());
		expect(surveyed.columns).toEqual(inMemory().train.columns);
		const registered = { ...set, ...counts() };
		const sums = await streams.sums(registered, {
			kind: "count",
			where: [{ column: "digit", equals: "7" }],
			maximumRecordsPerSite: 1e6,
			privacy: { epsilon: 1 },
		} as never);
		const isSeven = (label: number) => label === 7;
		const { train, heldOut } = inMemory();
		const sevens = [...train.labels, ...heldOut.labels].filter(isSeven).length;
		expect(sums.totals[0]! / 2 ** 22).toBe(sevens);
		const spec = digitsJob(everyRecord);
		const plan = planTraining(spec, WHO);
		const state = encodeGlobalState(initialState(spec, plan, "job", new Uint8Array(32)));
		const task = { set: registered, spec, plan, round: 1, state } as const;
		const { batches } = await streams.round("job", task);
		expect(batches[0]!.features).toEqual(train.features);
		// Whatever is under way, also a pass ahead, is given up; the job may begin anew.
		await streams.forget("job");
		const late = streams.round("job", { ...task, round: 2 });
		const outcome = late.then(
			() => "answered",
			(error: { code: string }) => error.code,
		);
		await streams.stop();
		expect(["answered", "data.pass_ended", "workers.crashed"]).toContain(await outcome);
	});

	it("notice a file that has changed", { tags: "slow" }, async () => {
		const path = join(folder, "changing.csv");
		writeFileSync(path, readFileSync(location.path));
		const before: StreamedLocation = { kind: "csv", path, ...(await stampOf(path)) };
		utimesSync(path, new Date(), new Date(0));
		const streams = new DataStreams();
		const set = { location: before, description, splitKey, split, settings } as const;
		await expect(streams.survey(set)).rejects.toMatchObject({ code: "data.changed" });
		await streams.stop();
	});
});
