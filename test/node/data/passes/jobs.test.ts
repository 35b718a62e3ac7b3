/** A job's passes over shards, against one reader and against the laws of Poisson sampling. */

import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { schemaFrom } from "#node/data/declarations.ts";
import {
	readingHeldOut,
	readingWithSplit,
	recordsOf,
	withCohortSizes,
} from "#node/data/streaming/cohortSet.ts";
import { comparisonOn } from "#node/data/streaming/comparisonPass.ts";
import { HistogramStream } from "#node/data/streaming/histogramStream.ts";
import { passOfJob, splitIn } from "#node/data/streaming/jobRecords.ts";
import { JobStream } from "#node/data/streaming/jobStream.ts";
import type { MapExecutor } from "#node/data/streaming/mapExecutor.ts";
import { ShardedSet } from "#node/data/streaming/shardedSet.ts";
import { filesOf, shardTasks } from "#node/data/streaming/shards.ts";
import { DataStreams } from "#node/data/streaming/streams.ts";
import type { RegisteredStream } from "#node/data/streaming/streamTasks.ts";
import { surveySet } from "#node/data/streaming/surveySet.ts";
import { sampledRows } from "#src/analysis/comparison/sampledRows.ts";
import { exactMetrics, metricsOfParts } from "#src/analysis/validation/exactMetrics.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { derivationKeys } from "#src/data/features/derivationKeys.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { encodeGlobalState, initialState } from "#src/techniques/training/release/globalState.ts";
import { tableOf } from "#src/techniques/trees/job/table.ts";
import { initialTreeState } from "#src/techniques/trees/rounds/schedule.ts";
import { encodeTreeState } from "#src/techniques/trees/state/treeState.ts";
import { WHO } from "#test/src/techniques/training/federation.ts";
import { BEACON, treeJob } from "#test/src/techniques/trees/training/treeJobs.ts";
import { SETTINGS } from "../reading.ts";
import { lines, signal, tableWriter, unruly } from "./executors.ts";

const write = tableWriter();
const FILE_ROWS = 2100;
const description = schemaFrom({
	name: "numbers",
	label: { kind: "class", column: "y", classes: ["a", "b"] },
	features: { scale: "unit", columns: { x: { kind: "number", bounds: [0, 8192] } } },
});
let set: RegisteredStream;

beforeAll(async () => {
	const files = [0, 1, 2].map((file) =>
		lines(FILE_ROWS, (i) => `${file * FILE_ROWS + i},${i % 3 ? "a" : "b"}`),
	);
	const common = { description, settings: SETTINGS, splitKey: new Uint8Array(32), split: "cells" } as const;
	const { location, trainingRows, heldOutRows } = await surveySet(
		{ ...common, location: write("x,y", files).folder },
		signal,
	);
	set = { ...common, location, trainingRows, heldOutRows };
});

const sharded = (executor: MapExecutor, of = set) => new ShardedSet(of, { executor, signal });
const cohort = () => ({
	...set,
	description: effectiveSchema(description, derivationKeys.parse({ where: "x < 500 or x > 5000" }), "model"),
});

function withOneSeed(minTasks: number): MapExecutor {
	const seed = new Uint8Array(32).fill(1);
	return {
		minTasks,
		map: (tasks, ...rest) =>
			unruly(minTasks).map(
				tasks.map((task) => ({ ...task, seed })),
				...rest,
			),
	};
}

/** Returns the numbers of each step's records. */
async function drawn(shards: ShardedSet, rate: number, steps: number): Promise<number[][]> {
	const batches = await shards.batches({ sampling: { kind: "poisson", rate }, first: 5, steps }, signal);
	return Array.from({ length: steps }, (_, i) => Array.from(batches.take(5 + i)!.features, (x) => x * 8192));
}

describe("a job over shards", { tags: "slow" }, () => {
	it.each([
		["a dataset", () => set],
		["a cohort", cohort],
	])("samples %s at the rate, alike in any grouping", async (_, of) => {
		const { trainingRows, heldOutRows } = await withCohortSizes(of(), signal);
		if (of === cohort)
			expect(await sharded(unruly(9), of()).cohortSizes()).toEqual({ trainingRows, heldOutRows });
		const batches = await drawn(sharded(withOneSeed(9), of()), 0.5, 30);
		expect(String(await drawn(sharded(withOneSeed(1), of()), 0.5, 30)) === String(batches)).toBe(true);
		const times = [...Map.groupBy(batches.flat(), (x) => x).values()].map(({ length }) => length);
		expect(times.length).toBe(trainingRows);
		// The mean and variance of Binomial(30, 1/2).
		expect(times.reduce((sum, n) => sum + n) / trainingRows / 30).toBeCloseTo(0.5, 2);
		expect(Math.abs(times.reduce((sum, n) => sum + (n - 15) ** 2, 0) / trainingRows - 7.5)).toBeLessThan(1);
	});

	it("has other coins in each file and each pass", async () => {
		const shards = sharded(unruly(9));
		const [one, other] = [new Set((await drawn(shards, 0.1, 1))[0]), (await drawn(shards, 0.1, 1))[0]!];
		// About 50 and 27 by chance, and ten times as many with the same coins.
		expect(other.filter((x) => one.has(x)).length).toBeLessThan(120);
		expect([...one].filter((x) => one.has(x + FILE_ROWS)).length).toBeLessThan(100);
	});

	it("has one reader's batches in a participation cycle", async () => {
		const plan = { sampling: { kind: "cycle", separation: 100 }, first: 3, steps: 2 } as const;
		const { batches } = await passOfJob(recordsOf(set, signal), { plan });
		expect((await sharded(unruly(9)).batches(plan, signal)).take(4)).toEqual(batches!.take(4));
	});

	it("grows the same sampled trees whether or not the sample fits in memory", async () => {
		const spec = treeJob(
			description,
			{ kind: "boosted_trees" },
			{ training: { rounds: 2 }, privacy: { mechanism: "none", samplingRate: 0.5 } },
		);
		const state = encodeTreeState(initialTreeState(tableOf(spec), BEACON));
		const sums = (executor: MapExecutor, batchMemoryMiB: number) =>
			new HistogramStream({ ...recordsOf(set, signal), batchMemoryMiB }, spec, sharded(executor)).sums(
				1,
				state,
			);
		const planned = await sums(withOneSeed(1), 8);
		expect(await sums(withOneSeed(9), 0)).toEqual(planned);
		expect(await sums(unruly(1), 0)).not.toEqual(planned);
	});

	const specOf = (training: object, privacy: object) =>
		resolveSpecification(
			checkAnyJob({
				name: "fit",
				data: { set: "numbers" },
				technique: "federated_learning",
				model: { kind: "logistic_regression" },
				training: { algorithm: "fedsgd", ...training },
				privacy,
			}),
			description,
		) as ResolvedJobSpec;
	const spec = specOf({ rounds: 2, evaluateEveryRounds: 1 }, { mechanism: "none" });
	const parameters = Float32Array.of(3, -1);

	it("sums gradients and losses as one reader, and to the bit on any executor", async () => {
		const plan = planTraining(spec, WHO);
		const state = { ...initialState(spec, plan, "job", BEACON), parameters };
		const round = async (batchMemoryMiB: number, shards?: ShardedSet) => {
			const stream = new JobStream({
				...recordsOf(set, signal),
				batchMemoryMiB,
				spec,
				plan,
				shards,
			});
			const { gradient, evaluation } = await stream.round(1, state).finally(() => stream.close());
			return [
				...gradient!.sum,
				gradient!.examples,
				evaluation!.lossSum,
				evaluation!.correct,
				evaluation!.examples,
			];
		};
		const alone = (await round(0)).map((sum) => expect.closeTo(sum, 1));
		const spread = await round(0, sharded(unruly(9)));
		expect(spread).toEqual(alone);
		expect(await round(0, sharded(unruly(1)))).toEqual(spread);
		expect(await round(8, sharded(unruly(9)))).toEqual(alone);
	});

	it("runs a private round and a local evaluation through the node's executor", async () => {
		const streams = new DataStreams();
		onTestFinished(() => streams.stop());
		const executor = unruly(9);
		streams.folders.useExecutor(executor);
		const noisy = specOf(
			{ rounds: 1, expectedBatch: 100 },
			{ mechanism: "distributed_gaussian", epsilon: 8, delta: 1e-6, samplingRate: 0.5 },
		);
		const plan = planTraining(noisy, WHO);
		const state = encodeGlobalState(initialState(noisy, plan, "job", BEACON));
		const batch = async () =>
			(await streams.round("job", { set, spec: noisy, plan, round: 0, state })).batches[0]!;
		const [first, again] = [await batch(), await batch()];
		expect(first.rows / set.trainingRows).toBeCloseTo(0.5, 1);
		expect(String(first.features) === String(again.features)).toBe(false);
		await streams.testMetrics(set, { models: [{ spec, parameters }], by: undefined });
		expect(executor.seen.map(({ kind }) => kind)).toEqual(expect.arrayContaining(["batches", "metrics"]));
	});

	it("ends a comparison at its time limit, or with its thread", async () => {
		const task = { set, question: { model: { spec, parameters }, rival: { kind: "own" } } } as const;
		await expect(comparisonOn(task, signal, 1)).rejects.toMatchObject({ code: "evaluation.too_large" });
		await expect(comparisonOn(task, AbortSignal.abort())).rejects.toMatchObject({ code: "data.pass_ended" });
	});

	it("draws a comparison's samples from all files, up to their limits", async () => {
		const { description, trainingRows, heldOutRows } = set;
		const records = { description, split: splitIn(set), rows: trainingRows + heldOutRows, signal };
		const sampled = (limits: { train: number; test: number }) =>
			readingWithSplit(set, (source) => sampledRows({ ...records, source }, limits));
		const { train, test } = await sampled({ train: 50, test: heldOutRows });
		expect([train.labels.length, train.of, test.labels.length]).toEqual([50, trainingRows, heldOutRows]);

		const all = await sampled({ train: trainingRows, test: heldOutRows - 1 });
		expect(all.test.labels).toHaveLength(heldOutRows - 1);
		expect(train.codes).not.toEqual(all.train.codes.subarray(0, train.codes.length));
	});

	it("evaluates a model with one reader's exact AUC", async () => {
		const question = { models: [{ spec, parameters }], by: undefined };
		const { measures } = await readingHeldOut(set, (records) => exactMetrics(records, question), signal);
		const spread = await metricsOfParts(set, question, (take) => sharded(unruly(9)).metrics(question, take));
		expect(spread.measures).toMatchObject({ auc: measures.auc, accuracy: measures.accuracy });
	});
});

it("keeps files together across which identical rows are numbered", () => {
	const shards = (kind: string, numberings: (number | null | undefined)[]) => {
		const files = numberings.map((numbering) => ({
			sizeBytes: 1,
			...(numbering !== undefined && { delivery: { numbering } }),
		}));
		const task = { kind, set: { split: "occurrences", location: { kind: "folder", files } } };
		return shardTasks(task as never, { minTasks: 99 }).map((shard) => filesOf(shard).length);
	};
	expect(shards("tally", [undefined, undefined])).toEqual([2]);
	expect(shards("sums", [undefined, undefined])).toEqual([1, 1]);
	expect(shards("tally", [0, 0, null, null, 1, 2, 1])).toEqual([2, 1, 1, 3]);
});
