/** One participant's work on the default paths. It may use only what the compared commit offers too. */
import { join } from "node:path";
import { DuckDBInstance } from "@duckdb/node-api";
import { schemaFrom } from "#node/data/declarations.ts";
import { runMapTask } from "#node/data/streaming/mapTasks.ts";
import { DataStreams } from "#node/data/streaming/streams.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { techniqueOf } from "#src/catalog/techniques.ts";
import type { Dataset, Floats } from "#src/data/dataset.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { JobCache } from "#src/jobs/jobCache.ts";
import type { SumPlan, SumTasks } from "#src/jobs/sumRounds.ts";
import { unseal } from "#src/privacy/kernel/sealing.ts";
import { parseQuerySpec } from "#src/techniques/queries/spec.ts";
import { plannedJob } from "#src/techniques/training/job/plannedJob.ts";

/** Starts a run, which yields the CPU milliseconds of each of its steps. */
type Workload = () => AsyncGenerator<number>;

export const ROWS = 20_000;
const ROWS_EACH = 4;
const PASSES = 10;
const COLUMNS = Array.from({ length: 8 }, (_, index) => `x${index}`);
const ALONE = {
	participants: 1,
	minimumSurvivors: 1,
	corruption: 0,
	largestSize: ROWS,
	organizations: ["a"],
};
const KEY = new Uint8Array(32);

const KINDS: Record<string, (schema: DatasetSchema, folder: string) => Promise<Workload>> = {
	"default model": (schema) => prepareJob(trainingJob(schema), schema),
	"DP-SGD": (schema) => prepareJob(trainingJob(schema, { kind: "multilayer_perceptron" }), schema),
	"private study": (schema) => prepareJob(studyJob(schema), schema),
	query: (schema, folder) => preparePasses(queryTask(schema), schema, folder),
	evaluation: (schema, folder) => preparePasses(evaluationTask(schema), schema, folder),
};

export const WORKLOAD_NAMES = Object.keys(KINDS).flatMap((kind) => [`${kind}, records`, `${kind}, persons`]);

/** Prepares one of {@link WORKLOAD_NAMES}, with its files in `folder`. */
export function prepareWorkload(name: string, folder: string): Promise<Workload> {
	const [kind, unit] = name.split(", ");
	const columns = Object.fromEntries(COLUMNS.map((column) => [column, { kind: "number", bounds: [0, 1] }]));
	const schema = schemaFrom({
		name: "table",
		label: { kind: "class", column: "y", classes: ["no", "yes"] },
		features: { scale: "unit", columns },
		...(unit === "persons" ? { person: "id" } : { ignore: ["id"] }),
	});
	return KINDS[kind!]!(schema, folder);
}

function privacyOf({ person }: DatasetSchema) {
	return { epsilon: 2, ...(person && { unit: "person", rowsPerPerson: ROWS_EACH, sitesPerPerson: 1 }) };
}

function trainingJob(schema: DatasetSchema, model?: { kind: string }) {
	const trainingRows = schema.person ? ROWS / ROWS_EACH : ROWS;
	return plannedJob({
		dataset: "table",
		schema,
		isFederated: false,
		epsilon: 2,
		delta: 1e-6,
		trainingRows,
		model,
	}).job;
}

function studyJob(schema: DatasetSchema) {
	return {
		name: "study",
		technique: "study",
		data: { set: "table" },
		privacy: { mechanism: "distributed_gaussian", delta: 1e-6, ...privacyOf(schema) },
		analyses: [
			{ kind: "table_one", columns: COLUMNS },
			{ kind: "glm", formula: `y ~ ${COLUMNS.join(" + ")}` },
		],
	};
}

function queryTask(schema: DatasetSchema) {
	return {
		kind: "sums",
		query: parseQuerySpec({ kind: "mean", column: "x0", bounds: [0, 1], privacy: privacyOf(schema) }),
	};
}

function evaluationTask(schema: DatasetSchema) {
	const spec = resolveSpecification(
		checkAnyJob(trainingJob(schema, { kind: "logistic_regression" })),
		schema,
	);
	const parameters = Float32Array.from({ length: COLUMNS.length + 1 }, (_, index) => Math.sin(index));
	const shape = { classes: 2, bounds: [0, 1], scoreBins: 16, groups: 0, sites: 0 };
	return {
		kind: "tally",
		question: {
			models: [{ spec, parameters }],
			site: -1,
			shape,
			...(schema.person && { rowsPerPerson: ROWS_EACH }),
		},
	};
}

async function prepareJob(file: { technique: string }, description: DatasetSchema): Promise<Workload> {
	const spec = resolveSpecification(checkAnyJob(file), description);
	const technique = techniqueOf(spec);
	const plan = technique.jobPlan(spec, ALONE, technique.plan(spec, ALONE)) as SumPlan;
	const records =
		file.technique === "study"
			? { kind: "whole", dataset: tableOf(ROWS, description, Float64Array) }
			: { kind: "parts", train: tableOf(ROWS, description), heldOut: tableOf(ROWS / 5, description) };
	const job = {
		...{ jobId: "job", peer: "a", spec, plan: plan.planned, planHash: "", description, records },
		...{ submitted: true, splitKey: KEY, threads: 1 },
	};
	const cache = new JobCache(2 ** 30);
	const tasks = (await technique.workerTasks(cache)) as SumTasks;

	return async function* () {
		let state = plan.initialState(job.jobId, KEY);
		for (let round = 0; round < plan.rounds; round++) {
			const before = process.cpuUsage();
			const { output } = (await tasks.contribute(job, { round, state })).result;
			yield cpuMsSince(before);

			const { result } = await tasks.apply(job, {
				round,
				state,
				sum: unseal(output).value.vector,
				survivors: 1,
			});
			if (result.finished) break;
			state = result.state;
		}
		await cache.forget(job.jobId);
	};
}

async function preparePasses(task: object, description: DatasetSchema, folder: string): Promise<Workload> {
	const path = join(folder, `${process.pid}.parquet`);
	const numbers = COLUMNS.map((column) => `random() ${column}`);
	const connection = await (await DuckDBInstance.create()).connect();
	await connection.run(
		`copy (select range // ${ROWS_EACH} id, ${numbers}, if(random() < 0.5, 'yes', 'no') y from range(${ROWS})) to $1`,
		[path],
	);

	const settings = { batchMemoryMiB: 256, engineMemoryMiB: 256, engineThreads: 1, parallelFiles: 1 };
	const declared = { description, settings, splitKey: KEY, split: "cells" } as const;
	const streams = new DataStreams();
	const set = { ...declared, ...(await streams.survey({ ...declared, location: { kind: "file", path } })) };
	await streams.stop();

	return async function* () {
		for (let pass = 0; pass < PASSES; pass++) {
			const before = process.cpuUsage();
			await runMapTask({ ...task, set } as never, new AbortController().signal);
			yield cpuMsSince(before);
		}
	};
}

function tableOf(
	rows: number,
	{ person }: DatasetSchema,
	Values: new (values: number[]) => Floats = Float32Array,
): Dataset<Floats> {
	const uniform = (index: number) => Math.abs(1e4 * Math.sin(index)) % 1;
	const listed = (length: number, at: (index: number) => number) =>
		Array.from({ length }, (_, index) => at(index));
	return {
		rows,
		features: new Values(listed(rows * COLUMNS.length, uniform)),
		labels: new Values(listed(rows, (row) => Number(uniform(row + 0.5) < uniform(row * COLUMNS.length)))),
		columns: COLUMNS,
		labelNames: ["no", "yes"],
		...(person && {
			personStarts: Uint32Array.from(listed(rows / ROWS_EACH + 1, (unit) => unit * ROWS_EACH)),
		}),
	};
}

function cpuMsSince(before: NodeJS.CpuUsage): number {
	const { user, system } = process.cpuUsage(before);
	return (user + system) / 1000;
}
