/** The structure of a training plan: the model, the layout and encoding of the aggregated vector, and the noise. */
import type { Participation } from "../../../jobs/participation.ts";
import type { Model } from "../../../learning/model.ts";
import type { CorrelationStrategy } from "../../../privacy/correlatedNoise/strategy.ts";
import type { EncodingPlan } from "../../../privacy/fixedPoint.ts";
import type { EvaluationBudget } from "../evaluation/evaluationBudget.ts";
import { type FinalEvaluationPlan, planFinalEvaluation } from "../evaluation/finalEvaluation.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import type { SharedParameters } from "../job/sharedParameters.ts";
import type { NoiseAllocation } from "./adaptiveNoise.ts";
import { type CompressionPlan, coordinatesOfFigure, type FigurePlan } from "./compressionPlan.ts";
import type { ReportPlan } from "./lossReports.ts";
import type { SharedRounds } from "./sharedRounds.ts";
import type { UpdateLayout } from "./updateLayout.ts";

/**
 * The aggregated vector: [ update, or what compression makes of it | gradients within the clipping norm
 * (adaptive clipping alone) | loss, correct, count of held-out records | weights ].
 */
interface VectorLayout {
	/** Coordinates from 0 on that carry the update and, with adaptive clipping, the count, or a bounded weight. */
	readonly update: number;
	/** First of the coordinates of the evaluation: of each of its three figures as the plan says. */
	readonly metrics: number;
	/** First of the coordinates of the weights. */
	readonly weight: number;
}

/** The noise of a round. */
export interface RoundNoise {
	/**
	 * z of what the round, or with correlated noise a cycle, tells about whom the job's unit protects
	 * through the update; 0 without privacy.
	 */
	readonly noiseMultiplier: number;
	/** z of what an evaluation tells. */
	readonly evaluationMultiplier: number;
	/** Standard deviation of each site's share on the update's coordinates, integer units; 0 without shares. */
	readonly parameterSigma: number;
	/** The same on the evaluation's coordinates. */
	readonly metricSigma: number;
	/** Real value of one held-out record, or with unit client of one site, in each coordinate of the evaluation. */
	readonly metricUnit: number;
}

export interface TrainingPlan {
	readonly model: Model;
	/** Of one model; the common state holds one vector of them for each common model. */
	readonly parameterCount: number;
	/** Those that are aggregated. */
	readonly shared: SharedParameters;
	/** Sites that may contribute to one sum. */
	readonly participants: number;
	/** A site's update before compression. */
	readonly whole: UpdateLayout;
	readonly layout: VectorLayout;
	/** Robustness in the clear or on shares: numbers of each site beside the vector, which has no update then. */
	readonly publicValues?: number | undefined;
	/** Robustness on shares: the computations of a round. */
	readonly onShares?: SharedRounds | undefined;
	/** Coordinates of the aggregated vector. */
	readonly length: number;
	readonly figures: FigurePlan;
	/** Undefined where updates are sent as they are. */
	readonly compression: CompressionPlan | undefined;
	readonly encoding: EncodingPlan;
	/** By level of the noise schedule; each is for an equal part of the rounds, unless there is an allocation. */
	readonly noise: readonly RoundNoise[];
	/** z of the first round. */
	readonly noiseMultiplier: number;
	/** Each example's loss counts at most this in the evaluation. */
	readonly lossBound: number;
	/**
	 * Adaptive clipping: half of it, up or down, is what an example adds to the count's coordinate; the
	 * update is then in units of the clipping norm. Otherwise 0.
	 */
	readonly withinUnit: number;
	readonly correlation: CorrelationStrategy | undefined;
	/** Adaptive noise: what the levels cost, for deciding between them. */
	readonly allocation?: NoiseAllocation;
	/** Private local steps a round (site_gaussian); otherwise 0. */
	readonly localSteps: number;
	/** Points of the learning curve; 0 where the final evaluation has the whole held-out budget, or nothing is held out. */
	readonly evaluations: number;
	/** Absent in gossip, and in jobs that were signed without `training.finalEvaluationShare`. */
	readonly final?: FinalEvaluationPlan;
	/** Losses that sites report in public; undefined where they report none. */
	readonly report?: ReportPlan | undefined;
}

/** What the plans of all mechanisms have in common. */
export interface PlanOutline
	extends Pick<
		TrainingPlan,
		| "model"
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
	/** Coordinates that carry the update and, with adaptive clipping, the count. */
	readonly update: number;
}

/** The part of a plan that follows from how the figures are coordinates. */
export function laidOut(
	{ update, ...outline }: PlanOutline,
	figures: FigurePlan,
): Omit<PlanOutline, "update"> & Pick<TrainingPlan, "layout" | "length" | "figures"> {
	const each = coordinatesOfFigure(figures);
	const weight = update + METRICS * each;
	const length = weight + outline.whole.weights * (figures.kind === "limbs" ? each : 1);
	return { ...outline, layout: { update, metrics: update, weight }, length, figures };
}

/** Figures as one coordinate each. */
export const PLAIN_FIGURES: FigurePlan = { kind: "copies", copies: 1 };

export const METRICS = 3;

/** The part of a plan that follows from the division of the held-out budget. */
export function plannedEvaluations(
	{ evaluations }: PlanOutline,
	{ hasCurve, finalMultiplier }: EvaluationBudget,
	privacy: ResolvedJobSpec["privacy"],
	who: Participation,
): Pick<TrainingPlan, "evaluations" | "final"> {
	if (finalMultiplier === undefined) return { evaluations };
	const final = planFinalEvaluation(privacy, who, finalMultiplier);
	return { evaluations: hasCurve ? evaluations : 0, final };
}
