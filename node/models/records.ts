/** Schemas of the stored metadata of a job's current model. The model state itself is stored as a blob. */

import { z } from "zod";
import { statedFormatsSchema } from "../../src/data/features/columnFormat.ts";
import { boundsSchema } from "../../src/data/features/featureColumns.ts";
import type { HeldOutMetrics } from "../../src/techniques/training/evaluation/heldOutMetrics.ts";
import type { RoundMetrics } from "../../src/techniques/training/evaluation/metrics.ts";
import type { Model } from "../store/index.ts";
import { evaluationView } from "./evaluationView.ts";
import { type MeasuredJob, selectStoredMetrics } from "./storedMetrics.ts";

const hash = z.string().regex(/^[0-9a-f]{64}$/);
const count = z.int().nonnegative();

const metric = z.number().nonnegative().optional();
const signed = z.number().optional();
const share = z.number().min(0).max(1).optional();

/** The fields of `RoundMetrics`, plus the number of rounds that produced the evaluated model. */
export const evaluationFactsSchema = z.object({
	loss: signed,
	lossLow: signed,
	lossHigh: signed,
	accuracy: share,
	accuracyLow: share,
	accuracyHigh: share,
	error: metric,
	errorLow: metric,
	errorHigh: metric,
	errorMargin: metric,
	tooNoisy: metric,
	lossTooNoisy: metric,
	evaluatedRounds: count.optional(),
	/** 1 if `training.patience` has ended the job with this model. */
	stoppedEarly: metric,
	/** All metrics of an evaluation that has more than these, as with `training.finalMetrics: full` or `training.metrics`. */
	full: z.record(z.string(), z.number()).optional(),
});

/** The contents of a model record's `metrics`: everything that changes between rounds. */
const modelFactsSchema = z.strictObject({
	...evaluationFactsSchema.shape,
	epsilonSpent: z.number().nonnegative().optional(),
	delta: z.number().nonnegative().optional(),
	participants: count,
	parameterCount: count,
	/** Canonical hash of the parameters, as on the model card. */
	canonicalHash: hash,
	/** Hash of the certified round result. */
	resultHash: hash,
	/**
	 * The previous round's state. It is kept because a restarted node may have to vote on that round's
	 * successor again.
	 */
	previousState: hash.optional(),
	/**
	 * Present if the job stopped here before a later decision certified this round. It lists the states of the last
	 * certified record, which a resumed job needs.
	 */
	uncertified: z.array(hash).max(2).optional(),
});

/** See usage.ts. */
const usageSchema = z.strictObject({
	/** It is stored as text, because the federation signs the files that contain it. */
	privacy: z.string(),
	clampedTo: boundsSchema.optional(),
	/** The formats of the training's file, whose missing-value codes the model takes too. */
	stated: statedFormatsSchema.optional(),
});
export type Usage = z.infer<typeof usageSchema>;

/** The facts that stay constant for a job, stored once. */
export const modelJobSchema = z.strictObject({
	jobId: z.string(),
	name: z.string(),
	federation: z.string(),
	backend: z.string(),
	/** The resolved job specification. */
	spec: z.record(z.string(), z.json()),
	usage: usageSchema.optional(),
});

export type ModelFacts = z.infer<typeof modelFactsSchema>;
export type ModelJob = z.infer<typeof modelJobSchema>;

export function factsOf({ metrics }: Pick<Model, "metrics">): ModelFacts {
	return modelFactsSchema.parse(metrics);
}

export function modelId(jobId: string, rounds: number): string {
	return `${jobId.slice(0, 12)}-r${rounds}`;
}

/** Returns what a record keeps of the metrics of the model after this many rounds. */
export function evaluationFacts(
	metrics: RoundMetrics,
	rounds: number,
): z.infer<typeof evaluationFactsSchema> {
	const full = Object.keys(metrics).some((key) => !(key in evaluationFactsSchema.shape)) && { full: metrics };
	return evaluationFactsSchema.parse({ ...metrics, ...full, evaluatedRounds: rounds });
}

export type ModelMetrics = HeldOutMetrics & { readonly evaluatedRounds?: number };

/**
 * Returns the metrics that the RPC shows for a model. Older versions also stored the untrained model's
 * metrics, which are omitted, and clamped a noisy negative loss to 0, which is flagged.
 */
export function shownMetrics(facts: ModelFacts, job: MeasuredJob): ModelMetrics {
	const { evaluatedRounds, full, ...basic } = evaluationFactsSchema.parse(facts);
	if (evaluatedRounds === undefined || evaluatedRounds === 0) return {};
	const isClamped = facts.loss === 0 && facts.epsilonSpent !== undefined;
	const metrics = selectStoredMetrics(job, full ?? basic);
	return { ...evaluationView(metrics), ...(isClamped && { lossTooNoisy: true }), evaluatedRounds };
}

/** Prepares facts for the store by dropping undefined values. */
export function recordedFacts(
	facts: { [K in keyof ModelFacts]: ModelFacts[K] | undefined },
): Model["metrics"] {
	const known = Object.entries(facts).filter(([, value]) => value !== undefined);
	return modelFactsSchema.parse(Object.fromEntries(known)) as Model["metrics"];
}
