/** Trained models: metadata, exported files and predictions. */

import { z } from "zod";
import type { CallContext } from "../call.ts";
import { count, jsonObject, time } from "../common.ts";
import { federationSignature } from "../federation/membership.ts";
import { heldOutMetrics } from "./metrics.ts";
import { modelFormats } from "./modelFormats.ts";

export const modelFormat = z.enum(modelFormats);

export const modelSummary = z.object({
	id: z.string(),
	job: z.string(),
	name: z.string(),
	round: count,
	parameterCount: count,
	/** Canonical hash of the parameters, hex. */
	hash: z.string(),
	createdAt: time,
	...heldOutMetrics.shape,
	/** Rounds that had made the model that the metrics are of; fewer than `round` only for jobs of older versions. */
	evaluatedRounds: count.optional(),
	epsilon: z.number().nonnegative().optional(),
	delta: z.number().nonnegative().optional(),
});

/** On an organization's own records, without noise. */
const ownFigures = z.object({
	loss: z.number().nonnegative(),
	accuracy: z.number().min(0).max(1),
	/** Regression: in the label's unit. */
	error: z.number().nonnegative().optional(),
});

export const modelDetail = modelSummary.extend({
	/** The architecture as in the job spec. */
	architecture: jsonObject,
	/** Public description of the records that it takes. */
	records: jsonObject.optional(),
	/** Model card, Markdown. */
	card: z.string(),
	/** The federation's, once the job is over. */
	signature: federationSignature.optional(),
	formats: z.array(modelFormat),
	/** This organization's own model, for a job with personalization, and how it does on its own held-out records. */
	personal: z
		.object({
			id: z.string(),
			/** Rounds that had made the common model it was evaluated beside. */
			rounds: count.optional(),
			records: count.optional(),
			personal: ownFigures.optional(),
			common: ownFigures.optional(),
		})
		.optional(),
});

export const importedModel = z.object({
	/** What a job's file names it by. */
	hash: z.string(),
	parameterCount: count,
	/** Of a record. */
	features: count,
	task: z.enum(["regression", "binary", "multiclass"]),
	/** What a job's file says under `model` to go on from it. */
	model: jsonObject,
});

export const modelFile = z.object({
	name: z.string(),
	mediaType: z.string(),
	sizeBytes: count,
	/** SHA-256, hex. */
	sha256: z.string(),
	/** Fetch with GET at this path. */
	path: z.string(),
});

const cell = z.union([z.number(), z.string(), z.boolean(), z.null()]);

/** Cells in the order of the model's columns, or by their names; null for a missing one. */
export const predictedRow = z.union([z.array(cell).min(1), z.record(z.string(), cell)]);

export const predictions = z.object({
	/** What each output is: a class whose probability it is, or the label. */
	names: z.array(z.string()).optional(),
	/** One row of outputs (class probabilities, or the regression value) for each input row. */
	outputs: z.array(z.array(z.number())),
	/** The predicted class of each row, where the model classifies. */
	classes: z.array(z.union([z.string(), z.number()])).optional(),
});

export type ModelFormat = z.infer<typeof modelFormat>;
export type ModelSummary = z.infer<typeof modelSummary>;
export type ModelDetail = z.infer<typeof modelDetail>;
export type ImportedModel = z.infer<typeof importedModel>;
export type PredictedRow = z.infer<typeof predictedRow>;
export type Predictions = z.infer<typeof predictions>;

/** One file of a model in some format; the first of a format is the one that names the others. */
export interface ModelArtifact {
	readonly name: string;
	readonly mediaType: string;
	readonly bytes: Uint8Array;
}

/** With the whole ids of its model and of the job that trained it. */
export interface ModelFile extends ModelArtifact {
	readonly model: string;
	readonly job: string;
}

export interface ModelService {
	/** Reads a model from a file of this machine, for jobs to go on from. Throws `model.unreadable`, `learning.*`. */
	import(params: { path: string }, context: CallContext): Promise<ImportedModel>;
	list(context: CallContext): Promise<ModelSummary[]>;
	/** Throws `model.not_found`, as the methods below do. `job` is a job's id; its latest model answers. */
	show(params: { job: string }, context: CallContext): Promise<ModelDetail>;
	/** All files of the format, the main one first (e.g. tfjs: model.json, then weights.bin). `model` is a model's id, or that and `-personal`. */
	artifacts(
		params: { model: string; format: ModelFormat },
		context: CallContext,
	): Promise<readonly ModelFile[]>;
	/**
	 * Cells as the model's description orders or names them; throws `model.bad_input` naming row and column,
	 * `model.no_personal` or `model.clustered` as `artifacts` does.
	 */
	predict(
		params: { job: string; rows: PredictedRow[]; personal?: boolean | undefined },
		context: CallContext,
	): Promise<Predictions>;
}
