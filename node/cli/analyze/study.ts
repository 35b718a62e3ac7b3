/**
 * Turns a command's files and options into a study: the jobs, participants, records and search space to
 * simulate.
 */

import { stat } from "node:fs/promises";
import { basename, join, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { minSafeSurvivors } from "#crypto/aggregation/limits.ts";
import { rulesSchema } from "#protocols/federation/index.ts";
import type { Conditions } from "#src/analysis/presentation/report.ts";
import { maxTrainingRecords, requirePartitionable } from "#src/analysis/simulation/partition.ts";
import {
	type SimulatedJob,
	simulatedJob,
	statedRecords,
	unsimulated,
	unsimulatedKey,
} from "#src/analysis/simulation/simulatedJob.ts";
import { syntheticRecords } from "#src/analysis/simulation/syntheticRecords.ts";
import { privacyOf } from "#src/analysis/sweeps/setting.ts";
import { type Domain, type Space, spaceOf } from "#src/analysis/sweeps/space.ts";
import type { Score } from "#src/analysis/sweeps/sweep.ts";
import { parseAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { techniqueOf } from "#src/catalog/techniques.ts";
import { catalog } from "#src/data/catalog.ts";
import type { Dataset } from "#src/data/dataset.ts";
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { normalText } from "#src/data/features/text.ts";
import { sharedSchema } from "#src/data/formats/statedFormats.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import type { Participation } from "#src/jobs/participation.ts";
import { readSpecification } from "#src/jobs/specification.ts";
import { HELD_OUT_FRACTION } from "#src/techniques/training/local/localData.ts";
import { misuse } from "../../api/misuse.ts";
import { loadRecords, SHIPPED_FOLDER } from "../../data/catalogRecords.ts";
import { readInput, unreadableFile } from "../common/inputFile.ts";
import type { StudyOptions } from "./options.ts";

export interface Study {
	/** The jobs in the order of `conditions.jobs`, each with its file's text. */
	readonly files: readonly { readonly text: string; readonly job: SimulatedJob }[];
	readonly records: Dataset;
	readonly groupColumn: number | undefined;
	readonly conditions: Conditions;
}

/** The file size is limited because all records are held in memory. */
const MAX_FILE_MIB = 256;
/**
 * Test records generated in addition to the 20% test split. They add no training time and reduce the metrics'
 * variance.
 */
const SYNTHETIC_TEST_RECORDS = 2000;

/**
 * Reads and validates a study.
 * @param levels the epsilon values or noise multipliers to evaluate
 * @throws AlthingError `usage.*`, `job.*`, `data.*`, `analysis.*`
 */
export async function readStudy(
	paths: readonly string[],
	options: StudyOptions,
	levels: Space,
): Promise<Study> {
	const files = await readJobs(paths, options.description);
	const jobs = files.map(({ job }) => ({
		job,
		delta: privacyOf(job).delta,
		who: participationOf(job, options),
	}));
	const { data } = files[0]!.job;
	const score = scoreFor(data.description, options.score);
	const groupColumn =
		options.group === undefined ? undefined : groupColumnOf(data.description, options.group);
	const intendedRecords =
		options.records ?? jobs.flatMap(({ job, who }) => statedRecords(job, who.participants) ?? [])[0];
	const { records, source } = await recordsFor(data, options, intendedRecords);
	const trainingRecords = Math.min(intendedRecords ?? records.rows, maxTrainingRecords(records.rows));
	for (const { who } of jobs) requirePartitionable(records.rows, trainingRecords, who.participants);
	const given = { ...levels, ...hyperparametersOf(options, intendedRecords ?? trainingRecords) };
	const swept = jobs.map(({ job, ...rest }) => ({
		name: job.name,
		model: job.model.kind,
		...rest,
		space: spaceOf(job, given),
	}));
	const conditions = { source, trainingRecords, intendedRecords, score, group: options.group, jobs: swept };
	return { files, records, groupColumn, conditions };
}

async function readJobs(
	paths: readonly string[],
	descriptionPath: string | undefined,
): Promise<Study["files"]> {
	const own =
		descriptionPath === undefined
			? undefined
			: sharedSchema(
					readSpecification(await readInput(descriptionPath), descriptionPath, datasetSchemaShape),
				);
	const files: Study["files"][number][] = [];
	for (const path of paths) {
		const text = await readInput(path);
		const written = parseAnyJob(text, path);
		const key = unsimulatedKey(written);
		if (key !== undefined) throw unsimulated(key);
		if ((written.data.description ?? own ?? catalog.get(written.data.set)) === undefined)
			throw misuse(`${path} has no schema for its records. Pass one with --schema FILE.`);
		const job = simulatedJob(resolveSpecification(written, own));
		const { description } = job.data;
		const isOwn = own === undefined || isDeepStrictEqual(registeredSchemaOf(description), own);
		if (!isOwn || !isDeepStrictEqual(description, (files[0]?.job ?? job).data.description))
			throw misuse(
				`${path} has a different schema than ${isOwn ? paths[0] : descriptionPath}. All jobs must use the same schema, cohort and columns.`,
			);
		if (files.some((other) => other.job.name === job.name))
			throw misuse(
				`${path}: two jobs are named ${job.name}. Rename one, because the results are labeled by name.`,
			);
		files.push({ text, job });
	}
	return files;
}

/** Returns the participation that a federation with the default charter rules would have. */
function participationOf(job: SimulatedJob, { sites, corrupt }: StudyOptions): Participation {
	if (techniqueOf(job).alone) return { participants: 1, corruption: 0, minimumSurvivors: 1 };
	const rules = rulesSchema.parse({});
	const corruption = corrupt ?? Math.floor(rules.assumedCorruptFraction * sites);
	const asked = job.aggregation.minimumSurvivors ?? Math.ceil(rules.minimumSurvivorFraction * sites);
	const minimumSurvivors = Math.max(minSafeSurvivors(corruption), asked);
	if (minimumSurvivors <= sites) return { participants: sites, corruption, minimumSurvivors };
	throw misuse(
		`With ${corruption} assumed to be corrupt, ${job.name} needs ${minimumSurvivors} organizations in each aggregate. Increase --sites.`,
	);
}

function scoreFor({ label }: DatasetSchema, asked: Score | undefined): Score {
	const fitting: Score[] = label.kind === "number" ? ["r2"] : ["accuracy", "auc", "f1"];
	if (asked === undefined || fitting.includes(asked)) return asked ?? fitting[0]!;
	throw misuse(`--score ${asked} does not fit the job's label; choose from ${fitting.join(", ")}.`);
}

function groupColumnOf({ features }: DatasetSchema, group: string): number {
	const place = columnsOf(features).findIndex(
		({ name, kind }) => name === normalText(group) && (kind === "category" || kind === "yes-no"),
	);
	if (place >= 0) return place;
	throw misuse(`--group: the schema has no category or yes-no column "${group}".`);
}

/**
 * Loads public, bundled or synthetic records. It never reads a registered dataset, because sweeps charge no
 * budget.
 */
async function recordsFor(
	{ set, description }: SimulatedJob["data"],
	{ synthetic, public: path }: StudyOptions,
	intendedRecords: number | undefined,
): Promise<{ records: Dataset; source: Conditions["source"] }> {
	if (synthetic !== undefined) {
		if (intendedRecords === undefined)
			throw misuse("The job does not specify the total number of training records. Pass --records.");
		const rows = Math.ceil(intendedRecords / (1 - HELD_OUT_FRACTION)) + SYNTHETIC_TEST_RECORDS;
		return {
			records: syntheticRecords(description, rows, synthetic),
			source: { kind: "synthetic", name: description.name, ceiling: synthetic },
		};
	}
	if (path !== undefined) {
		const { size } = await stat(path).catch((cause) => Promise.reject(unreadableFile(path, cause)));
		if (size > MAX_FILE_MIB * 2 ** 20)
			throw misuse(`${path} is larger than ${MAX_FILE_MIB} MiB. Use a sample of it.`);
		return {
			records: await loadRecords(resolve(path), description),
			source: { kind: "public", name: basename(path) },
		};
	}
	const shipped = catalog.get(set);
	if (shipped === undefined)
		throw misuse(
			`Dataset ${set} is not bundled with Althing, and sweeps never read a node's records. Pass --public FILE, or --synthetic with the best accuracy that you expect, e.g. 0.9.`,
		);
	return {
		records: await loadRecords(join(SHIPPED_FOLDER, shipped.files[0]), description),
		source: { kind: "shipped", name: set },
	};
}

function hyperparametersOf(
	{ clipping, batch, samplingRate, rounds, learningRate }: StudyOptions,
	records: number,
): Space {
	const rate = (size: number) => {
		if (size >= 1 && size <= records) return Number((size / records).toPrecision(4));
		throw misuse(`--batch must be from 1 to ${records} records. For a fraction, use --sampling-rate.`);
	};
	const rates = (sizes: Domain) =>
		"from" in sizes ? { from: rate(sizes.from), to: rate(sizes.to) } : sizes.map(rate);
	const all = {
		clippingNorm: clipping,
		samplingRate: batch === undefined ? samplingRate : rates(batch),
		rounds,
		learningRate,
	};
	return Object.fromEntries(Object.entries(all).filter(([, domain]) => domain !== undefined));
}
