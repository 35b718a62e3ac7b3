/**
 * The plan for `distributed_gaussian`, where participants add noise shares under secure aggregation. It
 * covers record-level, person-level, client-level and correlated noise.
 */

import { AlthingError } from "#crypto/error.ts";
import { maxSampleSize, reachOfRecord, SAMPLE_TAIL, summationFor } from "#src/jobs/kernel/recordReach.ts";
import { knownShares, type Participation } from "#src/jobs/participation.ts";
import { calibrateNoiseMultiplier } from "#src/privacy/accounting/calibration.ts";
import { composed, selfComposed } from "#src/privacy/accounting/events.ts";
import { cycleOf, participationReach } from "#src/privacy/correlatedNoise/strategy.ts";
import { type EncodingPlan, type EncodingRequest, planEncoding } from "#src/privacy/fixedPoint.ts";
import { largestNoiseMultiplier, planNoiseShares } from "#src/privacy/noiseShares.ts";
import {
	calibrateEvaluations,
	calibrateSteps,
	calibrateTraining,
	releaseEvent,
} from "#src/privacy/planning/severalSites.ts";
import { accountedDelta, DELTA_RESERVE } from "#src/privacy/slack.ts";
import { ROUNDING_TAIL } from "#src/privacy/stochasticRounding.ts";
import {
	divideEvaluationBudget,
	type EvaluationBudget,
	releasesEvaluations,
} from "../../evaluation/evaluationBudget.ts";
import type { ResolvedJobSpec } from "../../job/jobSpec.ts";
import { levelOf, type ScheduledLevel, scheduledLevels } from "../../job/noiseSchedule.ts";
import type { SharedNoise } from "../../job/privacyChoice.ts";
import { planAllocation } from "../adaptiveNoise.ts";
import { rangeOfCoordinates } from "../compressionPlan.ts";
import { expectedBatchOf } from "../declaredBatch.ts";
import { SHARED_EVALUATION } from "../lossReports.ts";
import type { TrainingPlan } from "../trainingPlan.ts";
import { laidOut, type PlanOutline, plannedEvaluations, type RoundNoise } from "../trainingPlan.ts";

/**
 * With `unit: client`, the evaluation's noise multiplier over the update's. Both spend the same
 * organization's budget.
 */
const CLIENT_EVALUATION_RATIO = 2;

/** The minimum number of gradients that one participant's encoded sum has room for. */
const MIN_LOCAL_BATCH = 16;

/** A level of the schedule, with its calibrated noise multipliers. */
type Level = Pick<RoundNoise, "noiseMultiplier" | "evaluationMultiplier">;

/** @param isFine whether to ask for the finer grid */
export function planSharedNoise(
	outline: PlanOutline,
	privacy: SharedNoise,
	spec: ResolvedJobSpec,
	who: Participation,
	isFine: boolean,
): TrainingPlan {
	const { training } = spec;
	const { noiseSchedule: kind, noiseRatio: ratio = 1 } = privacy;
	const allocation = kind === "adaptive" ? planAllocation(privacy, training.rounds) : undefined;
	const levels =
		kind === "adaptive"
			? allocatedLevels(privacy, allocation!.multipliers, outline)
			: scheduledNoise(privacy, scheduledLevels({ kind, ratio }, training.rounds), outline, training);
	const multipliers = levels.map(({ noiseMultiplier }) => noiseMultiplier);
	const batch = privacy.unit === "client" ? who.participants : expectedBatchOf({ training }, outline);
	const withinUnit = privacy.clipping === "adaptive" ? unitOfCount(Math.min(...multipliers), batch) : 0;
	if (outline.compression !== undefined) requireRoomInDelta(privacy.delta, training.rounds);
	// An attached trainer chooses its own chunks.
	const hasChunks = privacy.unit !== "client" && outline.model.tensors === undefined;
	// Persons are grouped by size, and compressed or correlated sums pass through float32 as a whole.
	const canShuffle = privacy.unit === "record" && (outline.compression ?? outline.correlation) === undefined;
	const chunks = hasChunks ? { summation: summationFor(batch, canShuffle) } : {};
	const reach = reachOf(privacy, { ...outline, ...chunks }, batch, withinUnit);
	const shareCounts = { minimumSurvivors: who.minimumSurvivors, knownShares: knownShares(who) };
	const counts = { ...shareCounts, maximumContributors: who.participants };
	// Correlated noise spans rounds, and the argument for smaller shares covers one.
	const splits = outline.correlation === undefined && who.participants > who.minimumSurvivors;
	const encodingFor = (length: number, perSiteBound: number): EncodingPlan =>
		planEncoding({
			length,
			...reach,
			perSiteBound,
			isFine,
			rounding: outline.compression === undefined ? "nearest" : "random",
			maximumContributors: who.participants,
			largestNoiseMultiplier: largestNoiseMultiplier({
				...counts,
				noiseMultiplier: Math.max(...multipliers),
				length,
			}),
		});
	const bounds = {
		figures: reach.perSiteBound,
		update: updateBound(outline, reach.perSiteBound, batch / who.minimumSurvivors),
	};
	const { encoding, ...plan } = smallestVector(outline, bounds, encodingFor);
	const unitAt = (level: Level, curveFactor: number): number =>
		unitOfEvaluation(
			encoding,
			Math.min(1, level.noiseMultiplier / (level.evaluationMultiplier * curveFactor)),
			plan.layout.weight - plan.layout.metrics,
		);
	const budget = evaluationBudget(training, levels, (factor) =>
		levels.every((one) => unitAt(one, factor) > 0),
	);
	const noise = levels.map((level): RoundNoise => {
		const { noiseMultiplier, evaluationMultiplier } = level;
		const { sigmaLocal } = planNoiseShares({ ...counts, noiseMultiplier, sensitivity: encoding.sensitivity });
		return {
			noiseMultiplier,
			evaluationMultiplier: evaluationMultiplier * budget.curveFactor,
			parameterSigma: sigmaLocal,
			metricSigma: sigmaLocal,
			metricUnit: budget.hasCurve ? unitAt(level, budget.curveFactor) : 0,
		};
	});
	return {
		...plan,
		...plannedEvaluations(outline, budget, spec, who),
		encoding,
		noise,
		...chunks,
		...(splits && { shareCounts }),
		noiseMultiplier: noise[0]!.noiseMultiplier,
		withinUnit,
		localSteps: 0,
		...(allocation === undefined ? {} : { allocation: { prices: allocation.prices } }),
	};
}

/**
 * Divides the held-out budget. The curve shares the update's noise and grid, and so cannot be arbitrarily noisy. Where it
 * would have to be, the final evaluation gets the whole budget.
 * @param fitsGrid whether a record is still above 0 on the grid when the curve's noise grows by a factor
 * @throws AlthingError `privacy.no_headroom` for such a job without a final evaluation
 */
function evaluationBudget(
	{ rounds, evaluateEveryRounds, finalEvaluationShare: share }: ResolvedJobSpec["training"],
	levels: readonly Level[],
	fitsGrid: (curveFactor: number) => boolean,
): EvaluationBudget {
	const multipliers: number[] = [];
	for (let round = 0; round < rounds; round += evaluateEveryRounds)
		multipliers.push(levels[levelOf(round, rounds, levels.length)]!.evaluationMultiplier);
	const budget = divideEvaluationBudget(share, multipliers);
	if (fitsGrid(budget.curveFactor)) return budget;
	if (share !== undefined) return divideEvaluationBudget(1, multipliers);
	throw new AlthingError(
		"privacy.no_headroom",
		"This job has too little noise to protect this many evaluations. Raise training.evaluateEveryRounds to evaluate less often.",
	);
}

/** The tails of stochastic rounding and of sample sizes must fit the reserved part of delta. */
function requireRoomInDelta(delta: number, rounds: number): void {
	const most = Math.floor((DELTA_RESERVE * delta) / (SAMPLE_TAIL + ROUNDING_TAIL));
	if (rounds <= most) return;
	throw new AlthingError(
		"job.invalid",
		`compression at privacy.delta ${delta} allows at most ${most} training.rounds, not ${rounds}, because each round charges the tail of stochastic rounding to delta. Raise delta or remove compression.`,
		{ rounds, most },
	);
}

/** The maximum number of copies of a metric. */
const MAX_COPIES = 4096;

/**
 * Finds the layout and encoding with the fewest bits. Without compression, each metric is one coordinate. A
 * rotated update needs only a small range, so the metrics are split into copies while that saves bits.
 * @param bounds the largest |coordinate| of one copy of a metric and of the update, in clipping norms
 */
function smallestVector(
	outline: PlanOutline,
	bounds: { readonly figures: number; readonly update: number },
	encodingFor: (length: number, perSiteBound: number) => EncodingPlan,
): ReturnType<typeof laidOut> & Pick<TrainingPlan, "encoding"> {
	let best: (ReturnType<typeof laidOut> & Pick<TrainingPlan, "encoding">) | undefined;
	for (let copies = 1; copies <= MAX_COPIES; copies *= 4) {
		const plan = laidOut(outline, { kind: "copies", copies });
		const figures = bounds.figures / Math.sqrt(copies);
		const bound = Math.max(bounds.update, figures);
		const encoding = encodingFor(plan.length, bound);
		const size = encoding.modulusBits * plan.length;
		if (best === undefined || size < best.encoding.modulusBits * best.length) best = { ...plan, encoding };
		if (figures <= bounds.update) break;
	}
	return best!;
}

/**
 * Returns the largest |coordinate| of an update, in clipping norms. After rotation this is seven standard
 * deviations for a participant with twice the average batch, whose gradients are all parallel. Larger
 * participants have less headroom.
 * @param share the average records per participant in a batch, with the fewest participants allowed
 */
function updateBound({ compression }: PlanOutline, perSiteBound: number, share: number): number {
	if (compression === undefined || !compression.rotated) return perSiteBound;
	const norm = Math.min(perSiteBound, Math.max(MIN_LOCAL_BATCH, 2 * share));
	return norm * rangeOfCoordinates(compression);
}

function scheduledNoise(
	privacy: SharedNoise,
	schedule: readonly ScheduledLevel[],
	outline: PlanOutline,
	training: ResolvedJobSpec["training"],
): Level[] {
	return privacy.unit === "client"
		? clientLevels(privacy, schedule, training.evaluateEveryRounds)
		: recordLevels(privacy, schedule, outline, training);
}

/** With adaptive noise, evaluations use the test set and a constant multiplier. */
function allocatedLevels(
	privacy: SharedNoise,
	multipliers: readonly number[],
	{ evaluations }: PlanOutline,
): Level[] {
	const evaluationMultiplier = calibrateEvaluations(privacy, evaluations);
	return multipliers.map((noiseMultiplier) => ({ noiseMultiplier, evaluationMultiplier }));
}

/**
 * The training and test sets are disjoint, so each has the whole epsilon, unless a person is at several participants.
 * With correlated noise, the update's multiplier is for one participation of a record.
 */
function recordLevels(
	privacy: SharedNoise,
	schedule: readonly ScheduledLevel[],
	{ correlation, evaluations, report }: PlanOutline,
	training: ResolvedJobSpec["training"],
): Level[] {
	const evaluates = releasesEvaluations(training);
	const alone = calibrateEvaluations(privacy, evaluations);
	const evaluationMultiplier = report === undefined ? alone : alone * SHARED_EVALUATION;
	if (correlation !== undefined) {
		const steps = cycleOf(correlation, training.rounds - 1) + 1;
		const noiseMultiplier = calibrateSteps(privacy, evaluates, { samplingProbability: 1, steps });
		return [{ noiseMultiplier, evaluationMultiplier }];
	}
	const q = privacy.samplingRate ?? 1;
	const first = calibrateTraining(privacy, evaluates, (noiseMultiplier) =>
		composed(
			...schedule.map((level) =>
				selfComposed(releaseEvent(privacy, q, noiseMultiplier * level.weight), level.rounds.length),
			),
		),
	);
	return schedule.map(({ weight }) => ({ noiseMultiplier: first * weight, evaluationMultiplier }));
}

/**
 * With `unit: client`, updates and evaluations concern the same organization and compose. There is no
 * sampling, so their values of 1 / z^2 add up.
 */
function clientLevels(
	privacy: SharedNoise,
	schedule: readonly ScheduledLevel[],
	evaluateEveryRounds: number,
): Level[] {
	const whole = calibrateNoiseMultiplier({
		epsilon: privacy.epsilon,
		delta: accountedDelta(privacy.delta),
		samplingProbability: 1,
		steps: 1,
	});
	let cost = 0;
	for (const { weight, rounds } of schedule) {
		const evaluations = rounds.filter((round) => round % evaluateEveryRounds === 0).length;
		cost += (rounds.length + evaluations / CLIENT_EVALUATION_RATIO ** 2) / (weight * weight);
	}
	// The last factor rounds up to cover floating-point error.
	const first = whole * Math.sqrt(cost) * (1 + 2 ** -40);
	return schedule.map(({ weight }) => ({
		noiseMultiplier: first * weight,
		evaluationMultiplier: first * weight * CLIENT_EVALUATION_RATIO,
	}));
}

/**
 * Returns the sensitivity to one record, person or organization, and the bound on an encoded vector's coordinates.
 */
function reachOf(
	privacy: SharedNoise,
	{
		correlation,
		compression,
		columns,
		additive,
		summation,
	}: Pick<TrainingPlan, "correlation" | "compression" | "columns" | "additive" | "summation">,
	batch: number,
	withinUnit: number,
): Pick<EncodingRequest, "clippingNorm" | "perSiteBound" | "roundings"> {
	// With adaptive clipping, the update is in units of the norm and comes with half a count.
	const norm =
		privacy.clipping === "adaptive" ? Math.sqrt(1 + (withinUnit * withinUnit) / 4) : privacy.clippingNorm;
	// A whole update is clipped in double precision, so the error in its norm is below float32 rounding.
	if (privacy.unit === "client") return { clippingNorm: norm * (1 + 2 ** -24), perSiteBound: 1 };
	// Unlike gradients, the automatic optimizer's statistics do not cancel.
	const perSiteBound =
		(columns ?? additive) === undefined ? Math.max(MIN_LOCAL_BATCH, batch / 2) : maxSampleSize(batch);
	const clippingNorm = reachOfRecord(norm, batch, compression?.rotated === true, summation);
	if (correlation === undefined) return { clippingNorm, perSiteBound };
	const { columnNorm, rowSum, releases } = participationReach(correlation);
	return {
		clippingNorm: clippingNorm * columnNorm,
		perSiteBound: (perSiteBound * rowSum) / columnNorm,
		roundings: releases,
	};
}

/**
 * Returns an example's value in the count of unclipped gradients, in clipping norms. The count's noise is
 * then a twentieth of the batch, as Andrew et al. 2021 recommend. Update and count form one vector of
 * sensitivity sqrt(1 + unit^2 / 4), which is charged once.
 */
function unitOfCount(noiseMultiplier: number, batch: number): number {
	return Math.min(1, (20 * noiseMultiplier) / batch);
}

/**
 * Returns the real value u of one test record per evaluation coordinate, chosen so that the update's noise
 * also covers the evaluation. A record moves the k coordinates by at most s u sqrt(k) + sqrt(k) integer
 * units, including rounding. That must be within `share` = z / z_e of the sensitivity, where z_e is the
 * evaluation's multiplier.
 */
function unitOfEvaluation(encoding: EncodingPlan, share: number, coordinates: number): number {
	return ((encoding.sensitivity * share) / Math.sqrt(coordinates) - 1) / encoding.scale;
}
