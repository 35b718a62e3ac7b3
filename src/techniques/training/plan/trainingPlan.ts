/** The structure of a training plan: the model, the layout and encoding of the aggregated vector, and the noise. */

import type { FastSet } from "#crypto/aggregation/fastSums.ts";
import { PAIR } from "#crypto/aggregation/limits.ts";
import type { Participation } from "#src/jobs/participation.ts";
import type { Summation } from "#src/learning/clipping.ts";
import type { Model } from "#src/learning/model.ts";
import type { CorrelationStrategy } from "#src/privacy/correlatedNoise/strategy.ts";
import type { EncodingPlan } from "#src/privacy/fixedPoint.ts";
import { type ShareCounts, type SplitShare, splitShare } from "#src/privacy/noiseShares.ts";
import type { AdditivePlan } from "../additive/additiveState.ts";
import type { Columns } from "../automatic/columns.ts";
import type { EvaluationBudget } from "../evaluation/evaluationBudget.ts";
import {
	addSamplingError,
	type FinalEvaluationPlan,
	planFinalEvaluation,
	planUncappedEvaluation,
	qualityShapeOf,
} from "../evaluation/finalEvaluation.ts";
import { namedMetricsOf } from "../evaluation/namedMetrics.ts";
import type { UncappedLayout } from "../evaluation/uncappedEvaluation.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import type { SharedParameters } from "../job/sharedParameters.ts";
import type { NoiseAllocation } from "./adaptiveNoise.ts";
import { type CompressionPlan, coordinatesPerMetric, type MetricPlan } from "./compressionPlan.ts";
import type { PlannedBatch } from "./declaredBatch.ts";
import type { ReportPlan } from "./lossReports.ts";
import type { UpdateLayout } from "./updateLayout.ts";

/**
 * The aggregated vector: [ update, possibly compressed | count of unclipped gradients (adaptive clipping
 * only) | test loss, correct predictions, test records | weights | uncapped test sums | buffers ].
 */
interface VectorLayout {
	/**
	 * The number of leading coordinates that carry the update, including any clipping count or bounded weight.
	 */
	readonly update: number;
	/** The first coordinate of the three evaluation metrics. */
	readonly metrics: number;
	/** The index of the first weight coordinate. */
	readonly weight: number;
}

/** The noise of a round. */
export interface RoundNoise {
	/**
	 * The noise multiplier of one round's update (one cycle's, with correlated noise) for the job's unit of
	 * privacy; 0 without privacy.
	 */
	readonly noiseMultiplier: number;
	/** The noise multiplier of one evaluation. */
	readonly evaluationMultiplier: number;
	/**
	 * The standard deviation of each participant's noise share on the update, in integer units; 0 without
	 * shares.
	 */
	readonly parameterSigma: number;
	/** The corresponding standard deviation for the evaluation's coordinates. */
	readonly metricSigma: number;
	/**
	 * The real value of one test record (one organization, with `unit: client`) in each evaluation coordinate.
	 */
	readonly metricUnit: number;
}

/** What rounds under MPC add to a plan's hash and to its memory. */
export interface RoundCircuits {
	/** Up to this many colluding parties learn nothing but the result, and are identified if they cheat. */
	readonly threshold: number;
	/** The circuits' hashes in hex, identical at all participants. */
	readonly circuits: readonly string[];
	/** The memory used by a computation's vectors, in bytes. */
	readonly vectorBytes: number;
}

/** The ring of every round of a job with distributed noise, which keeps the high bits of the full ring. */
export interface NoisedRing {
	readonly kind: "noised";
	readonly modulusBits: number;
	readonly droppedBits: number;
	/** The standard deviation of the smallest noise share, in units of this ring. */
	readonly shareUnits: number;
	readonly wrapProbability: number;
}

/** The ring of a job without noise, for the rounds in which the last sum gives a scale. */
export interface ScaledRing {
	readonly kind: "scaled";
	readonly modulusBits: number;
	/** The length of the aggregated vector. */
	readonly length: number;
	/** The parts of the update that are rotated and rounded, each with its own scale. */
	readonly segments: readonly { readonly offset: number; readonly length: number }[];
	/** The number of the full vector's other values, which are summed exactly, in limbs. */
	readonly exactValues: number;
	/** The width of the full ring. */
	readonly fullBits: number;
	readonly limbBits: number;
}

export interface TrainingPlan extends PlannedBatch {
	readonly model: Model;
	/** Present for an additive model. */
	readonly additive?: AdditivePlan;
	/** Present for another model with the automatic optimizer. */
	readonly columns?: Columns;
	/** The size of one model. A clustered job has several. */
	readonly parameterCount: number;
	/** The parameters that are aggregated. */
	readonly shared: SharedParameters;
	/** The maximum number of contributors to one sum. */
	readonly participants: number;
	/** The layout of an update before compression. */
	readonly whole: UpdateLayout;
	readonly layout: VectorLayout;
	/** Present if the curve's metrics are uncapped sums, from the coordinate `first` on. The usual three are then zero. */
	readonly uncappedCurve?: UncappedLayout & { readonly first: number };
	/** Present if the vector carries a trainer's buffers. */
	readonly buffers?: BufferPlan;
	/**
	 * With `plaintext` or `secret_sharing`, the number of values that each participant sends outside the
	 * vector, which then has no update.
	 */
	readonly publicValues?: number | undefined;
	/** With `secret_sharing`, the computations of a round. */
	readonly onShares?: RoundCircuits | undefined;
	/** The length of the aggregated vector. */
	readonly length: number;
	readonly figures: MetricPlan;
	/** Undefined without compression. */
	readonly compression: CompressionPlan | undefined;
	/** The full ring. */
	readonly encoding: EncodingPlan;
	/** Present if the vector travels in a narrower ring (release/narrow/README.md). */
	readonly narrow?: NoisedRing | ScaledRing;
	/**
	 * One entry per level of the noise schedule. The levels share the rounds equally, unless there is an
	 * `allocation`.
	 */
	readonly noise: readonly RoundNoise[];
	/** Present if a fast session can get smaller shares of the update's noise. */
	readonly shareCounts?: ShareCounts;
	/** Absent for the engine's own limit on a float32 sum. */
	readonly summation?: Summation;
	/** The noise multiplier of the first round. */
	readonly noiseMultiplier: number;
	/** The cap on each example's loss in the evaluation, or `NO_LOSS_CAP`. */
	readonly lossBound: number;
	/**
	 * With adaptive clipping, each example adds or subtracts half of this in the count's coordinate, and the
	 * update is in units of the clipping norm. Otherwise 0.
	 */
	readonly withinUnit: number;
	readonly correlation: CorrelationStrategy | undefined;
	/** With adaptive noise, the prices of the levels. */
	readonly allocation?: NoiseAllocation;
	/** DP-SGD steps per round with `site_gaussian`; otherwise 0. */
	readonly localSteps: number;
	/** Points of the learning curve; 0 where the final evaluation has the whole held-out budget, or nothing is held out. */
	readonly evaluations: number;
	/** Absent in gossip, and in jobs that were signed without `training.finalEvaluationShare`. */
	readonly final?: FinalEvaluationPlan;
	/** Undefined if participants report no losses. */
	readonly report?: ReportPlan | undefined;
}

/** Returns how a share of the update's noise is drawn for a fast session; undefined if it is drawn whole. */
export function splitShareOf(
	{ shareCounts }: TrainingPlan,
	{ parameterSigma }: RoundNoise,
	set: FastSet | undefined,
): SplitShare | undefined {
	// With sums of two, the job promises an epsilon that depends on no other member.
	if (shareCounts?.minimumSurvivors === PAIR) return undefined;
	return shareCounts && set && splitShare(parameterSigma, shareCounts, set);
}

/** Returns the set that gets the smallest shares. */
export function widestFastSet({ participants }: TrainingPlan): FastSet {
	return { members: participants, tolerated: participants };
}

/** The part of a plan that all mechanisms share. */
export interface PlanOutline
	extends Pick<
		TrainingPlan,
		| "model"
		| "columns"
		| "declaredBatch"
		| "parameterCount"
		| "shared"
		| "participants"
		| "whole"
		| "compression"
		| "publicValues"
		| "lossBound"
		| "correlation"
		| "evaluations"
		| "report"
	> {
	/** The number of coordinates that carry the update and, with adaptive clipping, the count. */
	readonly update: number;
}

/** Lays out the vector for a packing of the metrics. */
export function laidOut(
	{ update, ...outline }: PlanOutline,
	figures: MetricPlan,
): Omit<PlanOutline, "update"> & Pick<TrainingPlan, "layout" | "length" | "figures"> {
	const each = coordinatesPerMetric(figures);
	const weight = update + METRICS * each;
	const length = weight + outline.whole.weights * (figures.kind === "limbs" ? each : 1);
	return { ...outline, layout: { update, metrics: update, weight }, length, figures };
}

/** One coordinate per metric. */
export const PLAIN_METRICS: MetricPlan = { kind: "copies", copies: 1 };

export const METRICS = 3;

/** The part of a plan that follows from the division of the held-out budget. */
export function plannedEvaluations(
	{ evaluations }: PlanOutline,
	{ hasCurve, finalMultiplier }: EvaluationBudget,
	spec: ResolvedJobSpec,
	who: Participation,
): Pick<TrainingPlan, "evaluations" | "final"> {
	if (finalMultiplier === undefined) return { evaluations };
	const { privacy, training } = spec;
	const [quality, named] = [qualityShapeOf(spec), namedMetricsOf(training)];
	const final =
		privacy.mechanism === "none" && quality === undefined
			? planUncappedEvaluation(spec, who, named)
			: addSamplingError(
					spec,
					planFinalEvaluation(privacy, who, finalMultiplier, training.testRecordsPerSite, quality, named),
				);
	return { evaluations: hasCurve ? evaluations : 0, final };
}

/** Where the aggregated vector holds the participants' buffers. */
interface BufferPlan {
	/** The number of values in one model's buffers. */
	readonly count: number;
	/** The section's first coordinate. */
	readonly first: number;
	/** The bits of a limb, without its sign. */
	readonly limbBits: number;
	/** The limbs of a value, least significant first. */
	readonly limbs: number;
}
