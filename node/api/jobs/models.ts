/** Trained models: metadata, exported files and predictions. */

import { z } from "zod";
import { modelCost } from "#src/learning/formats/modelCostSchema.ts";
import { heldOutMetrics } from "#src/techniques/training/evaluation/heldOutMetrics.ts";
import type { CallContext } from "../call.ts";
import { count, jsonObject, time } from "../common.ts";
import { federationSignature } from "../federation/membership.ts";
import { unitFields } from "./jobs.ts";
import { modelFormats } from "./modelFormats.ts";

export const modelFormat = z.enum(modelFormats);

export const analysisChoice = z
	.union([z.int().min(1), z.string().min(1).max(63)])
	.optional()
	.describe("For a study with several fits: the name of an analysis, or its number from 1");

export const modelSummary = z.object({
	id: z.string(),
	job: z.string(),
	name: z.string(),
	analysis: z
		.object({ number: count, name: z.string().optional(), kind: z.string(), formula: z.string() })
		.optional()
		.describe("Present if the model is a fit of a study. Its `number` counts the study's analyses from 1."),
	round: count,
	parameterCount: count,
	/** Canonical hash of the parameters, hex. */
	hash: z.string(),
	createdAt: time,
	...heldOutMetrics.shape,
	/**
	 * The number of rounds that the evaluated model was trained for. It is less than `round` only for jobs from older
	 * versions.
	 */
	evaluatedRounds: count.optional(),
	epsilon: z
		.number()
		.nonnegative()
		.optional()
		.describe(
			"The composed epsilon of all releases that the model depends on. If it is absent, `cost.status` says why.",
		),
	delta: z.number().nonnegative().optional(),
	...unitFields,
	cost: modelCost,
	erasureWarning: z
		.string()
		.optional()
		.describe(
			"Present if the model contains records that this organization has erased. It names any replacement.",
		),
});

/** Exact metrics on the organization's own records. */
const ownFigures = z.object({
	loss: z.number().nonnegative(),
	accuracy: z.number().min(0).max(1),
	/** For regression, in the label's unit. */
	error: z.number().nonnegative().optional(),
});

/** A trainer may measure only some of them, and its loss may be negative. */
const measuredFigures = ownFigures.extend({ loss: z.number() }).partial();

/** A model that a job has kept. Its `id` names it in other calls. */
const checkpoint = modelSummary
	.pick({ id: true, round: true, hash: true })
	.extend({ ...heldOutMetrics.shape, best: z.literal(true).optional() });

export const modelDetail = modelSummary.extend({
	checkpoints: z
		.array(checkpoint)
		.optional()
		.describe("With `training.keep` or `training.patience`: the job's models on this node, by round."),
	/** The architecture as in the job spec. */
	architecture: jsonObject,
	/** The public schema of the model's input. */
	records: jsonObject.optional(),
	task: z
		.enum(["classification", "regression", "survival"])
		.optional()
		.describe("What a study's fit predicts. For a trained model, the label in `records` says it."),
	/** Model card, Markdown. */
	card: z.string(),
	/** The federation's signature, once the job has ended. */
	signature: federationSignature.optional(),
	formats: z.array(modelFormat),
	qualityWarnings: z
		.array(z.string())
		.optional()
		.describe("The card's warnings, such as that the model does not clearly beat chance."),
	versionWarning: z
		.string()
		.optional()
		.describe("Present if an earlier version of Althing computed the model."),
	unfinishedWarning: z
		.string()
		.optional()
		.describe(
			"Present if the job has not completed. It states how many rounds the model has been trained for.",
		),
	/**
	 * For a job with personalization, this organization's personalized model and its metrics on the local test
	 * set.
	 */
	personal: z
		.object({
			id: z.string(),
			/** The number of training rounds of the global model that the personalized model was compared with. */
			rounds: count.optional(),
			records: count.optional(),
			personal: ownFigures.optional(),
			common: ownFigures.optional(),
			measured: z
				.object({ personal: measuredFigures, common: measuredFigures.optional() })
				.optional()
				.describe(
					"The metrics that were measured. `personal` and `common` beside it are absent if a trainer reports no score, no loss or a negative loss.",
				),
		})
		.optional(),
});

/** What a user of a model must know about it. */
export const modelWarnings = modelDetail.pick({
	erasureWarning: true,
	unfinishedWarning: true,
	versionWarning: true,
});

export const importedModel = z.object({
	/** The hash by which a job file refers to the model. */
	hash: z.string(),
	parameterCount: count,
	/** The number of input features. */
	features: count,
	task: z.enum(["regression", "binary", "multiclass"]),
	/** The `model` section for a job file that starts from this model. */
	model: jsonObject,
	/** The keys under `data` that select the model's cohort and compute its features, if the file states them. */
	data: jsonObject.optional(),
	/** Present if the model was trained in a rehearsal. */
	warning: z.string().optional(),
});

export const modelFile = z.object({
	name: z.string(),
	mediaType: z.string(),
	sizeBytes: count,
	/** SHA-256, hex. */
	sha256: z.string(),
	/** The path to download it from with GET. */
	path: z.string(),
});

const cell = z.union([z.number(), z.string(), z.boolean(), z.null()]);

/** A row's cells, in the model's column order or by column name. Null marks a missing value. */
export const predictedRow = z.union([z.array(cell).min(1), z.record(z.string(), cell)]);

export const predictions = z.object({
	/** The name of each output: a class, the label for regression, or a risk such as `risk of died by days=365`. */
	names: z.array(z.string()).optional(),
	/** One row of outputs (class probabilities, the regression value, or risks) for each input row. */
	outputs: z.array(z.array(z.number())),
	/** For a survival model, the time by which each output gives the risk of the event. */
	horizons: z.array(z.number()).optional(),
	/** With `allowMissing`, the number of rows that a study's fit cannot predict. Their outputs and class are empty. */
	unpredicted: count.optional(),
	/** For classifiers, the predicted class of each row. */
	classes: z.array(z.union([z.string(), z.number()])).optional(),
	/**
	 * The number of rows outside the cohort that the model was trained on. They are predicted too. Absent if the
	 * job has no `data.where`, or a row has no readable cell for one of its columns.
	 */
	outsideCohort: count.optional(),
	/**
	 * For each column that has any, the number of cells that are outside its list of categories, invalid for its
	 * kind, or missing. A trained model predicts their rows too. Absent if there are none.
	 */
	inputGaps: z
		.array(
			z.object({
				column: z.string(),
				unknown: count,
				unreadable: count,
				missing: count,
				learned: count
					.optional()
					.describe(
						"In a column with `codes`, how many of the `unknown` cells hold a value for which the model has learned an effect.",
					),
			}),
		)
		.optional(),
	/** Describes `inputGaps`, except unlisted categories that the model has learned, and values far outside its range. */
	inputWarning: z.string().optional(),
	/** Present if the outputs need a caveat, such as that the model lacks one of its training's horizons. */
	warning: z.string().optional(),
});

/** A format of `model.export`. */
export type ModelFormat = z.infer<typeof modelFormat>;
/** A trained model and its metrics, as `model.list` returns them. */
export type ModelSummary = z.infer<typeof modelSummary>;
/** A trained model in full, as `model.show` returns it. */
export type ModelDetail = z.infer<typeof modelDetail>;
export type ModelWarnings = z.infer<typeof modelWarnings>;
/** A model that `model.import` has stored, from which a job can start. */
export type ImportedModel = z.infer<typeof importedModel>;
/** A row's cells, in the model's column order or by column name. Null marks a missing value. */
export type PredictedRow = z.infer<typeof predictedRow>;
/** A model's outputs for the rows given to `model.predict`. */
export type Predictions = z.infer<typeof predictions>;

/** One file of an exported model. A format's first file references the others. */
export interface ModelArtifact {
	readonly name: string;
	readonly mediaType: string;
	readonly bytes: Uint8Array;
}

export const ownNamesChoice = z
	.boolean()
	.optional()
	.describe(
		"For admins only: label the model's hashed categories with the matching values from this organization's file. The names are read without noise, so do not share the result",
	);

/** A file with the full IDs of its model and of the job that trained it. */
export interface ModelFile extends ModelArtifact {
	readonly model: string;
	readonly job: string;
}

/** A certified round, counted from 0, and the epsilon that its job had spent with it. */
export interface SpentRound {
	readonly round: number;
	readonly epsilonSpent: number;
	/** Whether the job was running, and so may have finished later rounds since. */
	readonly isRunning: boolean;
}

/** Imports, shows and exports models, and predicts with them. */
export interface ModelService {
	/** Imports a local file as a starting model. Throws `model.unreadable`, `learning.*`. */
	import(params: { path: string }, context: CallContext): Promise<ImportedModel>;
	list(context: CallContext): Promise<ModelSummary[]>;
	/** Returns a job's latest model, or the one that `JOB-r5` or `JOB-best` names. Throws `model.not_found`, as the methods below do. */
	show(params: { job: string }, context: CallContext): Promise<ModelDetail>;
	/**
	 * Returns the privacy cost of the latest model of the job with this whole ID, if it has or had one.
	 * @param lastRound for a job that has not completed, the round whose model is meant
	 */
	computeCost(jobId: string, lastRound?: SpentRound): Promise<ModelSummary["cost"] | undefined>;
	/** Returns the epsilon and delta that were typed or approved here for the training with this whole job ID, if any were. */
	findLimit(jobId: string): Promise<{ epsilon: number; delta: number } | undefined>;
	/** Returns the part of {@link show} that says whether the model's job has completed, without building the card. */
	progress(params: {
		job: string;
	}): Promise<Pick<ModelDetail, "id" | "job" | "unfinishedWarning" | "versionWarning">>;
	/**
	 * Returns all files of a format, main file first (for tfjs: model.json, then weights.bin). `model` is a
	 * model ID, optionally followed by `-personal` or `-own-names`, or by horizons as in `-at-365_1825`.
	 * With `sha256`, it returns the recent export that has this file, if there is one.
	 */
	artifacts(
		params: { model: string; format: ModelFormat; sha256?: string | undefined },
		context: CallContext,
	): Promise<readonly ModelFile[]>;
	/**
	 * Applies the model to rows that follow its schema. Throws `model.bad_input` with the row and column, and
	 * `model.no_personal`, `model.clustered` or `job.not_disclosed` as `artifacts` does.
	 */
	predict(
		params: {
			job: string;
			rows: PredictedRow[];
			personal?: boolean | undefined;
			horizons?: number[] | undefined;
			allowMissing?: boolean | undefined;
			accept?: boolean | undefined;
		},
		context: CallContext,
	): Promise<Predictions>;
}
