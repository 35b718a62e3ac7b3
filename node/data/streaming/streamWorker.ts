/** Worker thread that reads a dataset for one job, query or registration. */

import { workerData } from "node:worker_threads";
import { collectParts, collectRecords, collectWithSides } from "#src/data/collect.ts";
import type { RecordSource } from "#src/data/columns.ts";
import { hasUnits } from "#src/data/derivation/cohortSource.ts";
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import { roundBuffers } from "#src/jobs/passes.ts";
import { serveTasks, type TaskOutcome } from "../../workers/serveTasks.ts";
import { digestOf } from "../sources/fileDigest.ts";
import { withVersions } from "../sources/location.ts";
import { durationsAt } from "../sources/openLocation.ts";
import { reading, readingHeldOut, readingWithSplit, recordsOf, withCohortSizes } from "./cohortSet.ts";
import { mapThrough } from "./executorPort.ts";
import type { HistogramStream } from "./histogramStream.ts";
import { splitIn } from "./jobRecords.ts";
import type { JobStream } from "./jobStream.ts";
import { runMapTask } from "./mapTasks.ts";
import { ShardedSet } from "./shardedSet.ts";
import { isSeparable } from "./shards.ts";
import type { Mapper } from "./slots.ts";
import type { RegisteredStream, StreamResult, StreamTask, ThreadTask } from "./streamTasks.ts";

/** A thread serves one job. */
let stream: Promise<JobStream> | undefined;
let histograms: Promise<HistogramStream> | undefined;
let job: SizedSet | undefined;
/** Ends every pass of this thread. */
const ending = new AbortController();
/** Tasks that must settle before the thread exits. */
const underWay = new Set<Promise<unknown>>();

/** A dataset with the sizes of its cohort, and its shards if it is separable. */
interface SizedSet {
	readonly set: RegisteredStream;
	readonly shards: ShardedSet | undefined;
}

function shardsOf(set: RegisteredStream, mapper: Mapper): ShardedSet | undefined {
	return isSeparable(set) ? new ShardedSet(set, mapper) : undefined;
}

async function sized(registered: RegisteredStream, mapper: Mapper): Promise<SizedSet> {
	const set = await withCohortSizes(registered, mapper.signal, shardsOf(registered, mapper));
	return { set, shards: shardsOf(set, mapper) };
}

async function setOfJob(set: RegisteredStream, mapper: Mapper): Promise<SizedSet> {
	job ??= await sized(set, mapper);
	// The name may stand for other records by now, which the job's counts and split do not describe.
	if (job.shards) job.shards.set = { ...job.set, location: withVersions(job.set.location, set.location) };
	return job;
}

async function streamOf(
	{ spec, plan, ...task }: Extract<StreamTask, { kind: "round" }>,
	mapper: Mapper,
): Promise<JobStream> {
	const { set, shards } = await setOfJob(task.set, mapper);
	// Imported lazily, so that other tasks do not wait for the training engine to load.
	stream ??= import("./jobStream.ts").then(
		(jobs) => new jobs.JobStream({ ...recordsOf(set, ending.signal), spec, plan, shards }),
	);
	return stream;
}

async function run(
	task: Exclude<StreamTask, { kind: "close" }>,
	mapper: Mapper,
): Promise<TaskOutcome<StreamResult>> {
	const { signal, executor } = mapper;
	switch (task.kind) {
		case "load":
			await Promise.all([import("./surveySet.ts"), import("../sources/fileSource.ts")]);
			return { result: { kind: "loaded" } };
		case "survey": {
			const { surveySet } = await import("./surveySet.ts");
			return { result: { kind: "surveyed", surveyed: await surveySet(task.set, signal, executor) } };
		}
		case "overlap": {
			const { overlapping } = await import("../overlap/overlap.ts");
			const { rereading } = await import("./registration/passes.ts");
			const { key, added, earlier, set } = task;
			const found = await overlapping(key, added, earlier, set && rereading(set, key, mapper));
			return { result: { kind: "overlap", found } };
		}
		case "collect": {
			const set = await withCohortSizes(task.set, signal);
			const { description, trainingRows, heldOutRows } = set;
			const counts = { trainingRows, heldOutRows, float32Codes: task.set.float32Codes };
			const collect = (source: RecordSource) =>
				collectParts({ source, description, split: splitIn(set), ...counts, signal });
			return { result: { kind: "collected", parts: await readingWithSplit(set, collect, signal) } };
		}
		case "recordsWithSides": {
			const set = await withCohortSizes(task.set, signal);
			const request = {
				description: set.description,
				split: splitIn(set),
				rows: set.trainingRows + set.heldOutRows,
			};
			const records = await readingWithSplit(
				set,
				(source) => collectWithSides(source, request, signal),
				signal,
			);
			return { result: { kind: "records", records } };
		}
		case "records": {
			const { label, key, person, derivation } = task.set.description;
			const wanted = task.withKeys ? { label, key, person, derivation } : { label, person };
			const records = await reading(task.set, (source) => collectRecords(source, wanted, signal), { signal });
			const buffers = [records.features.buffer, records.labels.buffer] as ArrayBuffer[];
			return { result: { kind: "records", records }, transfer: buffers };
		}
		case "round": {
			const { decodeGlobalState } = await import("#src/techniques/training/release/globalState.ts");
			const { decodeLocalState, INITIAL_LOCAL_STATE } = await import(
				"#src/techniques/training/local/localState.ts"
			);
			const state = decodeGlobalState(task.state, task.plan.parameterCount);
			const { parameterCount, shared } = task.plan;
			const counts = { parameterCount, sharedCount: shared.count };
			const own = task.own === undefined ? INITIAL_LOCAL_STATE : decodeLocalState(task.own, counts);
			const round = await (await streamOf(task, mapper)).round(task.round, state, own);
			return { result: { kind: "round", round }, transfer: roundBuffers(round) };
		}
		case "histograms": {
			const { set, shards } = await setOfJob({ ...task.set, float32Codes: true }, mapper);
			histograms ??= import("./histogramStream.ts").then(
				(jobs) => new jobs.HistogramStream(recordsOf(set, signal), task.spec, shards),
			);
			const sums = await (await histograms).sums(task.round, task.state);
			return { result: { kind: "sums", sums }, transfer: [sums.buffer as ArrayBuffer] };
		}
		case "testMetrics": {
			const { exactMetrics, metricsOfParts } = await import("#src/analysis/validation/exactMetrics.ts");
			const { set, shards } = await sized(task.set, mapper);
			const { question } = task;
			const testMetrics = shards
				? await metricsOfParts(set, question, (take) => shards.metrics(question, take))
				: await readingHeldOut(set, (records) => exactMetrics(records, question), signal);
			return { result: { kind: "testMetrics", testMetrics } };
		}
		case "performance": {
			const { validateModel } = await import("./validationPass.ts");
			return { result: { kind: "performance", report: await validateModel(task, signal) } };
		}
		case "comparison": {
			const { comparisonOn } = await import("./comparisonPass.ts");
			return { result: { kind: "comparison", comparison: await comparisonOn(task, signal) } };
		}
		case "studyProgress": {
			const { progressAfter } = await import("#src/techniques/study/passes/studyPass.ts");
			return { result: { kind: "studyProgress", progress: progressAfter(task.question, task.tallies) } };
		}
		case "trial": {
			const { runTrial } = await import("./trialPass.ts");
			return { result: { kind: "trial", outcome: await runTrial(task, signal) } };
		}
		case "digest":
			return { result: { kind: "digest", digest: await digestOf(task.file, signal) } };
		case "durations": {
			const durations = await durationsAt(task.location, task.description, task.settings);
			return { result: { kind: "durations", durations } };
		}
		case "embedTable": {
			const { embedTable } = await import("./embeddingPass.ts");
			return { result: { kind: "stored", embeddings: await embedTable(task.request, signal) } };
		}
		case "embedCells": {
			const { embedAll } = await import("../../encoders/encoder.ts");
			const embeddings = await embedAll(task.encodersFolder, task.column, task.contents);
			return { result: { kind: "embedded", embeddings } };
		}
		case "minimum": {
			const isWhole = task.part === "all";
			const sizes = await shardsOf(task.set, mapper)?.cohortSizes();
			const isMet = sizes
				? sizes.trainingRows + (isWhole ? sizes.heldOutRows : 0) >= task.minimum
				: await readingWithSplit(
						task.set,
						(source) => hasUnits(source, task.minimum, task.part, signal),
						signal,
					);
			return { result: { kind: "minimum", isMet } };
		}
		case "keys": {
			const { columnIn, passOver } = await import("#src/techniques/psi/lists/keyPasses.ts");
			const { description } = task.set;
			const pass = (source: RecordSource) => passOver(source, description, task.pass, signal);
			const keysOnly = columnIn(task.pass) === undefined && description.derivation === undefined;
			const registered = { ...task.set, description: registeredSchemaOf(description) };
			return { result: { kind: "keys", result: await reading(registered, pass, { keysOnly, signal }) } };
		}
		default:
			return { result: await runMapTask(task, signal) };
	}
}

async function close(): Promise<TaskOutcome<StreamResult>> {
	ending.abort();
	await Promise.allSettled(underWay);
	await (await (stream ?? histograms)?.catch(() => undefined))?.close();
	// Exit after the reply has been sent.
	setImmediate(() => process.exit(0));
	return { result: { kind: "closed" } };
}

const map = mapThrough(workerData);

serveTasks<ThreadTask, StreamResult>(({ task, minTasks }) => {
	if (task.kind === "close") return close();
	const outcome = run(task, { executor: { minTasks, map }, signal: ending.signal });
	underWay.add(outcome);
	outcome.catch(() => {}).finally(() => underWay.delete(outcome));
	return outcome;
});
