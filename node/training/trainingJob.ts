/**
 * The budget split of `althing train` and the job that it submits. These are pure functions of public or
 * noisy values.
 */

import { derivationKeysOf } from "../../src/data/derivation/effectiveSchema.ts";
import { roundedCount } from "../../src/data/roundedCount.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { decimal } from "../../src/privacy/budget/account.ts";
import { checkJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import {
	DEFAULT_ROWS_PER_PERSON,
	DEFAULT_SAMPLING_RATE,
} from "../../src/techniques/training/job/privacyChoice.ts";
import { HELD_OUT_FRACTION } from "../../src/techniques/training/local/localData.ts";
import type { JsonObject } from "../api/common.ts";
import { type Allowance, fittingEpsilon } from "./ledgerFit.ts";
import { isTreeKind, linearModel, type StatedModel, statedModel } from "./models.ts";
import type { TrainOptions } from "./options.ts";

export interface Privacy {
	readonly epsilon: number;
	readonly delta: number;
}

/** The parts add up to the command's epsilon and delta (basic composition). */
export interface Shares {
	readonly schema: Privacy;
	/** The epsilon of the per-class record count, which needs no delta. */
	readonly sizeEpsilon: number;
	/** The epsilon of the median number of rows per person, if it is measured. */
	readonly medianEpsilon?: number | undefined;
	readonly training: Privacy;
}

/** The counts used to size a job. If the schema names a person, they count persons. */
export interface Size {
	/** An estimate of the number of records in the cohort. */
	readonly rows: number;
	/** An upper bound on the number of training records that the node checks the job against. */
	readonly maxTrainingRows: number;
}

/** The schema's share grows with the columns, because they divide it and each category must stand out from the noise. */
const SCHEMA_EPSILON_SHARE = { least: 0.15, perColumn: 0.01, largest: 0.23 };
const SCHEMA_DELTA_SHARE = 0.1;
const SIZE_SHARE = 0.05;
/** It gives a count an error of about 35 records, which is precise enough for any job. */
const MAX_SIZE_EPSILON = 0.04;
const MEDIAN_SHARE = 0.025;
/** Below this product of persons and epsilon, the query for the median is likely to withhold its answer. */
const MIN_MEDIAN_SIGNAL = 50;
/** The smallest epsilon of a query. */
const MIN_MEDIAN_EPSILON = 1e-3;
/** Larger batches gain little, and the bound on float32 rounding in their sum adds noise. */
const BATCH_ROWS = 10_000;
/** In a smaller batch, the sampling error of a quantile or of a rare class would exceed the noise. */
const ADDITIVE_BATCH_ROWS = 4000;
/** Smaller batches need so little noise that the ledger's accounting becomes loose. */
const MIN_SAMPLING_RATE = 0.0035;
/** The command shows no learning curve, so the final model gets the whole evaluation budget. */
export const NO_CURVE = { finalEvaluationShare: 1 };
/** The minimum capacity of a tree job, in records. */
const MIN_CAPACITY = 100_000;

/** Returns the part of a command's epsilon and delta that estimates a schema with this many undeclared features. */
export function schemaShareOf({ epsilon, delta }: Privacy, features: number): Privacy {
	const { least, perColumn, largest } = SCHEMA_EPSILON_SHARE;
	const share = Math.min(largest, least + perColumn * features);
	return { epsilon: decimal(share * epsilon), delta: decimal(SCHEMA_DELTA_SHARE * delta) };
}

/**
 * @param measured what the estimate of the schema costs, if there is one
 * @param publicPersons the public number of persons, which decides whether their median rows are worth measuring
 */
export function sharesOf(
	{ epsilon, delta, rowsPerPerson }: Privacy & Pick<TrainOptions, "rowsPerPerson">,
	measured: Privacy | undefined,
	publicPersons = 0,
): Shares {
	const schema = { epsilon: measured?.epsilon ?? 0, delta: measured?.delta ?? 0 };
	const sizeEpsilon = decimal(Math.min(SIZE_SHARE * epsilon, MAX_SIZE_EPSILON));
	const medianEpsilon = decimal(MEDIAN_SHARE * epsilon);
	const hasMedian =
		rowsPerPerson === undefined &&
		medianEpsilon >= MIN_MEDIAN_EPSILON &&
		publicPersons * medianEpsilon >= MIN_MEDIAN_SIGNAL;
	return {
		schema,
		sizeEpsilon,
		...(hasMedian && { medianEpsilon }),
		training: {
			epsilon: decimal(epsilon - schema.epsilon - sizeEpsilon - (hasMedian ? medianEpsilon : 0)),
			delta: decimal(delta - schema.delta),
		},
	};
}

/** Returns the size implied by the node's public count, for checking a job before the records are counted. */
export function publicSize(publicTrainingRows: number): Size {
	return { rows: publicTrainingRows / (1 - HELD_OUT_FRACTION), maxTrainingRows: publicTrainingRows };
}

/**
 * Estimates the size from counts with Laplace noise. The bound covers all records, because identical records
 * fall on the same side of the train/test split and may all be training records. It is rounded up as the node
 * rounds its own.
 * @param counts noisy counts of disjoint cells that cover all records
 * @param publicTrainingRows the node's public count, used if it is a declared capacity or the counts cover only a
 *   cohort, and otherwise with probability below 1e-6
 */
export function sizeFrom(counts: readonly number[], epsilon: number, publicTrainingRows: number): Size {
	const rows = Math.max(
		1,
		counts.reduce((sum, count) => sum + count, 0),
	);
	// A sum of k Laplace variables is sub-exponential: P(sum < -b (2 sqrt(2 k L) + 2 L)) <= e^-L.
	const logTail = 14;
	const margin = (2 * Math.sqrt(2 * counts.length * logTail) + 2 * logTail) / epsilon;
	return { rows, maxTrainingRows: Math.max(roundedCount(Math.ceil(rows + margin)), publicTrainingRows) };
}

/**
 * Returns the sampling rate of a network's rounds on about this many training records.
 * @param paddedRows the size whose time a round takes, which for a cohort is that of the whole dataset
 */
export function samplingRateFor(
	{ kind }: StatedModel,
	trainingRows: number,
	paddedRows = trainingRows,
): number {
	const usual = Math.min(DEFAULT_SAMPLING_RATE, BATCH_ROWS / trainingRows);
	const rate = kind === "additive" ? Math.max(usual, Math.min(1, ADDITIVE_BATCH_ROWS / paddedRows)) : usual;
	return Number(Math.max(MIN_SAMPLING_RATE, rate).toPrecision(2));
}

/** The inputs from which a job is built. */
interface Terms {
	/** The training's share of the command's epsilon and delta. */
	readonly privacy: Privacy;
	readonly size: Size;
	/** Lowers the job's epsilon if the ledger would report more than the command's epsilon. */
	readonly allowance: Allowance;
	/** A sentence for the model card. */
	readonly about?: string;
}

/**
 * @param schema the registered schema, or the effective one of a cohort
 * @throws AlthingError `train.epsilon_too_small`
 */
export function trainingJob(
	dataset: string,
	schema: DatasetSchema,
	{
		rowsPerPerson = DEFAULT_ROWS_PER_PERSON,
		...flags
	}: Pick<TrainOptions, "model" | "hidden" | "rowsPerPerson">,
	{ privacy: share, size, allowance, about }: Terms,
): JsonObject & { readonly privacy: JsonObject & Privacy } {
	const common = {
		name: dataset,
		technique: "differential_privacy",
		...(about === undefined ? {} : { description: about }),
	};
	const data = {
		set: dataset,
		description: schema as unknown as JsonObject,
		...(derivationKeysOf(schema) as JsonObject),
	};
	const unit = schema.person !== undefined && { unit: "person", rowsPerPerson };
	const noise = { delta: share.delta, ...unit };
	// Until the size is known, a run without --model is checked with its smallest model.
	const model = statedModel(flags) ?? linearModel(schema);
	if (isTreeKind(model.kind)) {
		const maximumRecordsPerSite = Math.max(MIN_CAPACITY, size.maxTrainingRows);
		const privacy = { ...noise, epsilon: fittingEpsilon(allowance, share) };
		return { ...common, data: { ...data, maximumRecordsPerSite }, model, training: NO_CURVE, privacy };
	}
	// The rounds, the optimizer and its step sizes are those of any job that states none.
	const { rounds } = checkJobSpec({ name: "any", data: { set: "any" }, model, privacy: share }).training;
	const trainingRows = (1 - HELD_OUT_FRACTION) * size.rows;
	const samplingRate = samplingRateFor(model, trainingRows, schema.derivation && size.maxTrainingRows);
	return {
		...common,
		data,
		model,
		training: { expectedBatch: size.maxTrainingRows * samplingRate, ...NO_CURVE },
		privacy: { ...noise, epsilon: fittingEpsilon(allowance, share, { rounds, samplingRate }), samplingRate },
	};
}
