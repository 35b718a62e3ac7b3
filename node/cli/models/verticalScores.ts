/**
 * Inference with vertical boosted trees: each organization scores its own file, and the scores are joined by
 * key.
 */

import { readFile } from "node:fs/promises";
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { techniqueOf } from "#src/catalog/techniques.ts";
import { collectRecords } from "#src/data/collect.ts";
import { unlabelled } from "#src/data/columnOrder.ts";
import { formatsFor, inputSchema } from "#src/data/derivation/inputSchemas.ts";
import { featureCodesOf } from "#src/data/derivation/modelInputs.ts";
import { keyColumnsOf } from "#src/data/features/keyColumns.ts";
import { normalizedKey } from "#src/data/keys/keyForms.ts";
import { fileSchema } from "#src/data/mapping/fileSchema.ts";
import { type DatasetSchema, isEffective, prepare } from "#src/data/schema.ts";
import type { PartedModel } from "#src/jobs/partedModel.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import { type RowsOptions, tableOpener } from "../../models/predictionFiles/tableFile.ts";
import { unreadableFile } from "../common/inputFile.ts";
import { withScratchFolder } from "../common/scratchFolder.ts";

interface ScoreOptions extends Omit<RowsOptions, "stated" | "mapping"> {
	/** Returns the formats and the mapping declared for a file with the part's schema. */
	readonly formatsOf?: (schema: DatasetSchema) => Promise<Pick<RowsOptions, "stated" | "mapping">>;
}

interface PartScores {
	readonly job: string;
	/** The part's number, starting at 1. */
	readonly part: number;
	readonly records: readonly { readonly key: string; readonly scores: readonly number[] }[];
}

interface JoinedPredictions {
	readonly classes: readonly string[];
	/** The predictions, with the first file's order and keys. */
	readonly predictions: readonly { key: string; class: string; probabilities: number[] }[];
	/** Records of the first file that are left out. */
	readonly unmatched: number;
}

async function loadModel(job: JobDetail): Promise<PartedModel> {
	const { technique, state, spec, answer } = job;
	const model =
		state === "completed" && answer !== undefined
			? await techniqueOf({ ...spec, technique }).partedModel?.({ spec, answer })
			: undefined;
	if (model !== undefined) return model;
	throw new AlthingError(
		"usage.invalid",
		`Job ${job.name} is not a completed vertical boosted trees job in which this organization participated.`,
	);
}

/**
 * Scores every record of a file with one organization's trees, whether or not it is in the job's cohort.
 * @param number the part's number, from 1
 * @param path a file in the registered format, with or without its label
 * @throws AlthingError `usage.invalid`, or `data.*` if the file does not match the part's schema
 */
export async function scoreFile(
	job: JobDetail,
	number: number,
	path: string,
	{ formatsOf, ...options }: ScoreOptions = {},
): Promise<PartScores> {
	const { parts, outputs } = await loadModel(job);
	const part = parts[number - 1];
	if (part === undefined)
		throw new AlthingError(
			"usage.invalid",
			`--part must be from 1 to ${parts.length}. See althing job show.`,
		);
	const description = scoredSchema(part.description);
	const declared = await formatsOf?.(part.description);
	const stated = isEffective(part.description)
		? formatsFor(fileSchema(description, declared?.mapping), declared?.stated)
		: declared?.stated;
	const dataset = await withScratchFolder(async (folder) => {
		const openTable = await tableOpener(path, folder, description, { ...options, ...declared, stated });
		const source = await openTable();
		return collectRecords(source, description).finally(() => source.close());
	});
	// Refuses the values that registering the file would refuse.
	prepare(dataset, description);
	const { rows, features } = dataset;
	const codes = isEffective(part.description) ? featureCodesOf(part.description, features, rows) : features;
	const scores = part.score(codes, rows);
	const records = (dataset.keys ?? []).map((key, row) => ({
		key,
		scores: [...scores.subarray(row * outputs, (row + 1) * outputs)],
	}));
	return { job: job.id, part: number, records };
}

/** Returns the schema that reads a part's key, and its features or the columns that they are computed from. */
function scoredSchema(part: DatasetSchema): DatasetSchema {
	const { key } = part;
	const { ignore = [], ...read } = isEffective(part)
		? inputSchema(part)
		: unlabelled({ ...part, key: undefined });
	const keys = keyColumnsOf(part);
	return { ...read, key, ignore: ignore.filter((name) => !keys.includes(name)) };
}

/**
 * Joins the parts' scores by key, normalized as in the job. Unreadable and duplicate keys match nothing.
 * @param paths one output of {@link scoreFile} per part
 * @throws AlthingError `usage.invalid`, `usage.invalid_file`, `usage.unreadable_file`
 */
export async function predictFromScores(
	job: JobDetail,
	paths: readonly string[],
): Promise<JoinedPredictions> {
	const model = await loadModel(job);
	const { classes, parts, outputs } = model;
	const files = await Promise.all(paths.map((path) => readScores(path, job.id, outputs)));
	if (files.length !== parts.length || !parts.every((_, i) => files.some(({ part }) => part === i + 1)))
		throw new AlthingError(
			"usage.invalid",
			`Pass one score file for each of the model's ${parts.length} parts.`,
		);
	const keys = model.keyForms();
	const byKey = files.map(({ records }) => Map.groupBy(records, ({ key }) => normalizedKey(key, keys)));
	const predictions = [...byKey[0]!.keys()].flatMap((normal) => {
		const matches = byKey.map((records) => records.get(normal) ?? []);
		if (normal === undefined || matches.some(({ length }) => length !== 1)) return [];
		const joined = matches.flat();
		const probabilities = model.probabilities(joined.map(({ scores }) => scores));
		return {
			key: joined[0]!.key,
			class: classes[probabilities.indexOf(Math.max(...probabilities))]!,
			probabilities,
		};
	});
	return { classes, predictions, unmatched: files[0]!.records.length - predictions.length };
}

async function readScores(path: string, jobId: string, outputs: number): Promise<PartScores> {
	const text = await readFile(path, "utf8").catch((cause: unknown) => {
		throw unreadableFile(path, cause);
	});
	const record = z.strictObject({ key: z.string(), scores: z.array(z.number()).length(outputs) });
	try {
		return z
			.strictObject({ job: z.literal(jobId), part: z.int(), records: z.array(record) })
			.parse(JSON.parse(text));
	} catch {
		// A parser's message would quote the records.
		throw new AlthingError(
			"usage.invalid_file",
			`${path} contains no scores for this job. Create it with althing vertical score.`,
			{ path },
		);
	}
}
