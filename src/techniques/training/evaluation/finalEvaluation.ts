/**
 * The evaluation of the final model: one more secure aggregation after the training rounds, of six integers modulo 2^32.
 *
 * Each participant sums its held-out records' loss, score and 1 - score. A record adds at most 1 to the first and splits 1
 * between the other two, so the L2 sensitivity is sqrt(2). Releasing the count instead of 1 - score would cost sqrt(3) and
 * about double the interval. A person adds the means over their records, which have the same bounds.
 *
 * Nothing is clamped, so every record has the same weight however large its organization is. A sum may wrap around the
 * ring instead, which is post-processing. Each sum is therefore sent a second time on a coarse grid, which adds almost no
 * sensitivity and says how often the fine one wrapped. Nothing would show that a coarse sum wrapped, so a participant whose
 * public size exceeds {@link testRecordRoom} refuses the job.
 *
 * With {@link MAXIMUM_ROOM}, only the three fine sums are sent, modulo 2^64, where they cannot wrap.
 *
 * With `training.finalMetrics: full`, a quality tally takes the place of the three sums, also modulo 2^64.
 *
 * Each of k `training.metrics` appends one sum modulo 2^64. A record adds its value's place between the bounds, from -1/2
 * to 1/2, so the L2 sensitivity is sqrt(2 + k / 4). The noise grows with it, and the charge stays the same.
 *
 * A network's job without noise sends the sums of uncappedEvaluation.ts in place of the three.
 */

import { AlthingError } from "#crypto/error.ts";
import { fromWide, WIDE_BITS } from "#crypto/masking/wideRing.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { RoundCharge } from "#src/jobs/charges.ts";
import { knownShares, type Participation } from "#src/jobs/participation.ts";
import { unitOf } from "#src/learning/formats/describedRecords.ts";
import { hasEqualLabels } from "#src/learning/measures/quality/equalLabels.ts";
import { type QualityShape, QualityTally } from "#src/learning/measures/quality/qualityTally.ts";
import { type SurvivalGrid, SurvivalTally } from "#src/learning/survival/survivalTally.ts";
import type { Evaluation } from "#src/learning/trainer.ts";
import { organizationCosts } from "#src/privacy/budget/units.ts";
import { planNoiseShares, slackDelta } from "#src/privacy/noiseShares.ts";
import { releaseEvent, releasesPerPerson, type SitesChoice } from "#src/privacy/planning/severalSites.ts";
import { slackEpsilon } from "#src/privacy/slack.ts";
import { nameLabel, refuseConstant } from "./constantLabel.ts";
import { type EvaluationKeys, hasFullMetrics, isFinalEvaluation, MAXIMUM_ROOM } from "./evaluationBudget.ts";
import { MAX_TEST_RECORDS, STEPS, WIDE_MARGIN } from "./exactEvaluation.ts";
import { metricsOf, namedMean, type RoundMetrics } from "./metrics.ts";
import type { NamedMetric } from "./namedMetrics.ts";
import { qualityMetrics } from "./qualityMetrics.ts";
import { planLimbBits } from "./realSums.ts";
import { buildSurvivalMetrics } from "./survivalMetrics.ts";
import {
	decodeUncapped,
	type UncappedLayout,
	type UncappedSums,
	uncappedLength,
	uncappedMetrics,
} from "./uncappedEvaluation.ts";

const SUMS = 3;
/** The vector is [ three fine sums | the same three on the coarse grid ]. */
export const FINAL_RING = { length: 2 * SUMS, modulusBits: 32 } as const;
const MODULUS = 2 ** FINAL_RING.modulusBits;
/** Integer units per record. */
const FINEST_SCALE = 2 ** 10;
/** The same for a quality tally without noise. */
const EXACT_SCALE = STEPS;
/** The log loss of a probability of 2^-52, to which scikit-learn also raises smaller ones. */
const MAX_EXACT_LOG_LOSS = 52 * Math.LN2;
/** Fine units per coarse unit. */
export const COARSE_STEP = 2 ** 8;
/**
 * Bounds the standard deviation of the sum's noise. Sixteen of these on the coarse grid are less than half
 * the ring on the fine one.
 */
const MAX_DEVIATION = MODULUS / 2 / COARSE_STEP / 16;
/** In fine units. The rest of the ring's positive half holds 16 standard deviations of noise, and as much for rounding. */
const MAX_TOTAL = (MODULUS / 2 - 32 * MAX_DEVIATION) * COARSE_STEP;
/** The minimum standard deviation for a sum of discrete Gaussian shares (noiseShares.ts). */
const MIN_SIGMA = 4;
/**
 * The maximum rounding error of a coordinate, in integer units: 1, plus a generous margin for floating-point
 * error.
 */
const ROUNDING = 1.25;

export interface FinalEvaluationPlan {
	/** The integer units per record, or per organization if organizations are the privacy unit. */
	readonly scale: number;
	/** L2, in integer units. */
	readonly sensitivity: number;
	/** 0 without privacy. */
	readonly noiseMultiplier: number;
	/** Standard deviation of one participant's noise, in integer units; 0 without privacy. */
	readonly sigmaLocal: number;
	/** Present if the sums have 64 bits. */
	readonly isWide?: true;
	/** Present if the sums are a quality tally. */
	readonly quality?: QualityShape;
	/** Present if sums of the trainer's own metrics follow the three sums. */
	readonly named?: readonly NamedMetric[];
	/** Present if the intervals from the three sums include sampling error. */
	readonly coversSampling?: true;
	/** Present if uncapped sums, modulo 2^32, take the place of the three. */
	readonly uncapped?: UncappedLayout;
}

/** An evaluation that may include `training.metrics`. */
export interface NamedEvaluation extends Evaluation {
	/** For each metric, the sum of the records' places between its bounds, each from 0 to 1. */
	readonly namedSums?: readonly number[];
	/** A trainer's sums under the bound `NO_LOSS_CAP`, which say what it has measured. */
	readonly uncapped?: UncappedSums;
}

/** The value of `training.testRecordsPerSite`. */
type Room = number | typeof MAXIMUM_ROOM;

type Described = { readonly data: { readonly description: DatasetSchema } };

/** Returns the shape of a job's quality tally, or undefined if its final metrics are basic. */
export function qualityShapeOf(
	spec: Parameters<typeof hasFullMetrics>[0] & Described,
): QualityShape | undefined {
	const { label } = spec.data.description;
	if (!hasFullMetrics(spec) || label.kind === "none") return undefined;

	const isExact = spec.privacy.mechanism === "none";
	// The metrics count what the fit counts.
	const isByPerson = !isExact && spec.privacy.unit === "person";
	const unit = isByPerson && { isByPerson };
	if (label.kind === "survival")
		return { classes: 0, width: 1, survival: isExact ? "exact" : "noised", ...unit };
	if (label.kind === "class")
		return {
			classes: label.classes.length,
			width: 1,
			...(isExact && { maxLogLoss: MAX_EXACT_LOG_LOSS }),
			...unit,
		};

	const [lowestLabel, highestLabel] = label.bounds;
	return { classes: 0, width: highestLabel - lowestLabel, lowestLabel, ...unit };
}

function createTally(shape: QualityShape): QualityTally | SurvivalTally {
	return shape.survival === undefined ? new QualityTally(shape) : new SurvivalTally(shape.survival);
}

/** Whether a round sums a quality tally. */
export function isTallyRound(
	{
		spec,
		plan,
	}: {
		readonly spec: { readonly training: EvaluationKeys };
		readonly plan: { readonly final?: FinalEvaluationPlan };
	},
	round: number,
): boolean {
	return isFinalEvaluation(spec.training, round) && plan.final?.quality !== undefined;
}

/** Returns the ring of a plan's sum. */
export function finalRing({ isWide, quality, named = [], uncapped }: FinalEvaluationPlan): {
	length: number;
	modulusBits: number;
} {
	if (uncapped) return { length: uncappedLength(uncapped), modulusBits: FINAL_RING.modulusBits };
	if (quality) return { length: createTally(quality).sums.length, modulusBits: WIDE_BITS };
	return isWide ? { length: SUMS + named.length, modulusBits: WIDE_BITS } : FINAL_RING;
}

/** Returns the size of a participant's quality tally or uncapped sums on the wire, or 0 if there are none. */
export function tallyBytes(plan: FinalEvaluationPlan | undefined): number {
	if (plan === undefined || (plan.quality ?? plan.uncapped) === undefined) return 0;
	const { length, modulusBits } = finalRing(plan);
	return (length * modulusBits) / 8;
}

/** The keys of a job's `privacy` that the final evaluation depends on. */
export type Privacy =
	| { readonly mechanism: "none" }
	| ({ readonly mechanism: string; readonly epsilon: number; readonly unit: string } & SitesChoice);

function protectsOrganizations(privacy: Privacy): boolean {
	return "unit" in privacy && privacy.unit === "client";
}

/**
 * Returns the most test records, or persons where those are protected, that each participant may add to the sums. It
 * ignores a plan's spare room, so it never shrinks if a job starts with fewer participants than it was accepted for.
 */
export function testRecordRoom(
	privacy: Privacy,
	who: Participation,
	testRecordsPerSite?: Room,
	quality?: QualityShape,
): number {
	if (protectsOrganizations(privacy)) return Number.POSITIVE_INFINITY;
	if (quality || testRecordsPerSite === MAXIMUM_ROOM) return MAX_TEST_RECORDS;
	return testRecordsPerSite ?? roomAt(FINEST_SCALE, who);
}

function roomAt(scale: number, { participants }: Participation): number {
	return Math.floor(MAX_TOTAL / scale / participants);
}

/**
 * Plans the finest grid on which the records and the noise fit the ring.
 * @param noiseMultiplier 0 without privacy
 * @throws AlthingError `privacy.no_headroom`, `privacy.no_honest_noise`
 */
export function planFinalEvaluation(
	privacy: Privacy,
	who: Participation,
	noiseMultiplier: number,
	testRecordsPerSite: Room = 0,
	quality?: QualityShape,
	named: readonly NamedMetric[] = [],
): FinalEvaluationPlan {
	if (quality && noiseMultiplier === 0)
		return {
			scale: EXACT_SCALE,
			sensitivity: tallyReachAt(quality, EXACT_SCALE),
			noiseMultiplier,
			sigmaLocal: 0,
			isWide: true,
			quality,
		};
	const largest = roomAt(1, who);
	const isWide = quality !== undefined || named.length > 0 || testRecordsPerSite === MAXIMUM_ROOM;
	const width = isWide && { isWide, ...(quality && { quality }), ...(named.length > 0 && { named }) };
	const units = isWide || protectsOrganizations(privacy) ? 1 : (testRecordsPerSite as number);
	if (units > largest)
		throw new AlthingError(
			"privacy.no_headroom",
			`The final evaluation can handle at most ${largest} test records at each of ${who.participants} participants. Lower training.testRecordsPerSite, or set it to ${MAXIMUM_ROOM}.`,
		);
	const { participants, minimumSurvivors, cohorts = 1 } = who;
	const counts =
		privacy.mechanism === "site_gaussian"
			? { minimumSurvivors: 1, knownShares: 0, maximumContributors: 1 }
			: { minimumSurvivors, knownShares: knownShares(who), maximumContributors: participants };
	for (let scale = FINEST_SCALE; scale >= 1; scale /= 2) {
		if (units > roomAt(scale, who)) continue;
		const [fine, coarse] = [
			quality ? tallyReachAt(quality, scale) : reachAt(scale, named.length),
			reachAt(scale / COARSE_STEP),
		];
		const reach = isWide ? fine : Math.sqrt(fine * fine + coarse * coarse);
		if (noiseMultiplier === 0) return { scale, sensitivity: reach, noiseMultiplier, sigmaLocal: 0, ...width };
		const sensitivity = Math.max(reach, (MIN_SIGMA * Math.sqrt(counts.minimumSurvivors)) / noiseMultiplier);
		const { sigmaLocal } = planNoiseShares({ ...counts, noiseMultiplier, sensitivity });
		if (sigmaLocal * Math.sqrt(participants * cohorts) <= MAX_DEVIATION)
			return { scale, sensitivity, noiseMultiplier, sigmaLocal, ...width };
	}
	throw new AlthingError(
		"privacy.no_headroom",
		"The noise of the final evaluation is too large for the numeric range of its sums. Raise privacy.epsilon or training.finalEvaluationShare.",
		{ noiseMultiplier },
	);
}

type SampledJob = Described & { readonly privacy: Privacy; readonly model: { readonly kind: string } };

/**
 * Whether the sums count units that are a sample of new ones. Organizations are too few. Without noise, a built-in model
 * counts rows, and those of one person are not independent.
 */
function countsIndependentUnits({ privacy, model, data }: SampledJob): boolean {
	if (privacy.mechanism !== "none") return !protectsOrganizations(privacy);
	return model.kind === "trainer" || data.description.person === undefined;
}

/** Plans the final evaluation of a network without noise and without a quality tally. */
export function planUncappedEvaluation(
	spec: SampledJob,
	who: Participation,
	named: readonly NamedMetric[],
): FinalEvaluationPlan {
	const limbBits = planLimbBits(FINAL_RING.modulusBits, who.participants);
	const uncapped = { limbBits, named, hasSquares: countsIndependentUnits(spec) };
	return { scale: 1, sensitivity: 0, noiseMultiplier: 0, sigmaLocal: 0, uncapped };
}

/** Adds sampling error to the intervals of a job's three sums, where it can be estimated. */
export function addSamplingError(spec: SampledJob, plan: FinalEvaluationPlan): FinalEvaluationPlan {
	const isSampled = plan.quality === undefined && countsIndependentUnits(spec);
	return isSampled ? { ...plan, coversSampling: true } : plan;
}

/** Returns the L2 sensitivity of the three rounded sums, and those of `named` metrics, on a grid. */
function reachAt(scale: number, named = 0): number {
	return Math.sqrt(2 + named / 4) * scale + Math.sqrt(SUMS + named) * ROUNDING;
}

function tallyReachAt(quality: QualityShape, scale: number): number {
	const { squaredNorm, sums } = createTally(quality);
	return Math.sqrt(squaredNorm) * scale + Math.sqrt(sums.length) * ROUNDING;
}

type Opened = { readonly sum: Uint32Array; readonly survivors: number };

function readTally({ scale, sigmaLocal }: FinalEvaluationPlan, quality: QualityShape, opened: Opened) {
	const tally = createTally(quality);
	tally.sums.set(fromWide(opened.sum).map((sum) => sum / scale));
	return { tally, noiseVariance: (opened.survivors * sigmaLocal * sigmaLocal) / (scale * scale) };
}

/**
 * Ends a training of any family if the sum of its final evaluation shows only one label.
 * @param isMeasured whether training has measured a numeric label, which shows more than the smaller test set can
 * @throws AlthingError `training.constant_label`
 */
export function requireVaryingLabels(
	plan: FinalEvaluationPlan,
	opened: Opened,
	description: DatasetSchema,
	isMeasured: boolean,
): void {
	if (plan.quality === undefined || (plan.quality.classes === 0 && isMeasured)) return;
	const { tally, noiseVariance } = readTally(plan, plan.quality, opened);
	if (tally instanceof QualityTally && hasEqualLabels(tally, noiseVariance))
		throw refuseConstant(`${nameLabel(description)} in the test set`);
}

/**
 * The final model's metrics, from the sum of all survivors' vectors. Each survivor added one share of the noise.
 * @param centre as for {@link qualityMetrics}, or the grid of a survival model's tally
 */
export function releasedMetrics(
	plan: FinalEvaluationPlan,
	opened: Opened,
	description: DatasetSchema,
	centre?: number | SurvivalGrid,
): RoundMetrics {
	const { quality, sigmaLocal } = plan;
	const unit = unitOf(description);
	// A record scores 0 at a distance of 2 between scaled labels.
	if (quality === undefined) return finalMetrics(plan, opened, unit && 2 * unit.factor);

	const { tally, noiseVariance } = readTally(plan, quality, opened);
	const metrics =
		tally instanceof SurvivalTally
			? buildSurvivalMetrics(tally, centre as SurvivalGrid, noiseVariance, quality.isByPerson)
			: qualityMetrics(tally, noiseVariance, unit?.factor ?? 1, centre as number | undefined);
	if (sigmaLocal > 0 || description.person === undefined) return metrics;
	// A person's rows resemble each other, so intervals that count rows would be too narrow.
	const values = Object.entries(metrics).filter(([name]) => !/(Low|High|^coversSampling)$/.test(name));
	return Object.fromEntries(values);
}

/**
 * {@link releasedMetrics} for a plan with three sums.
 * @param largestError as for {@link metricsOf}
 */
export function finalMetrics(
	{ scale, sigmaLocal, isWide, named = [], coversSampling, uncapped }: FinalEvaluationPlan,
	{ sum, survivors }: Opened,
	largestError: number | undefined,
): RoundMetrics {
	if (uncapped)
		return uncappedMetrics(decodeUncapped(sum, uncapped), uncapped.named, largestError, uncapped.hasSquares);

	const signed = Int32Array.from(sum);
	const unwrapped = (index: number): number => {
		const [fine, coarse] = [signed[index]!, signed[SUMS + index]! * COARSE_STEP];
		return fine + MODULUS * Math.round((coarse - fine) / MODULUS);
	};
	const [loss = 0, score = 0, rest = 0, ...centered] = isWide ? fromWide(sum) : [0, 1, 2].map(unwrapped);
	const noiseVariance = survivors * sigmaLocal * sigmaLocal;
	const margin = isWide ? WIDE_MARGIN : 0;
	const sums = {
		loss,
		score,
		count: score + rest,
		noiseVariance,
		isCountDerived: true,
		margin,
		...(coversSampling && { recordUnit: scale }),
	};
	const entries = named.flatMap((metric, i) => namedMean(metric, centered[i]!, sums));
	return { ...metricsOf(sums, largestError), ...Object.fromEntries(entries) };
}

/**
 * Returns the charges of the final evaluation. An organization has records in both the training and test
 * sets, so protecting it charges both.
 */
export function finalCharges(
	privacy: Privacy,
	plan: FinalEvaluationPlan,
	{ participants }: Participation,
	samplerDistance: number,
): RoundCharge[] {
	if (!("epsilon" in privacy)) return [];
	const { noiseMultiplier, sigmaLocal } = plan;
	const extraDelta = slackDelta({
		sigmaLocal,
		length: Math.max(FINAL_RING.length, finalRing(plan).length) * releasesPerPerson(privacy),
		maximumContributors: participants,
		samplerDistance,
		epsilon: slackEpsilon(privacy.epsilon),
	});
	const event = releaseEvent(privacy, 1, noiseMultiplier);
	if (!protectsOrganizations(privacy)) return [{ partition: "heldOut", event, extraDelta }];
	return organizationCosts(event).map((cost) => ({ ...cost, extraDelta }));
}

/** The mechanism's parameters, for the records that an auditor reads. */
export function finalMechanism({
	scale: _,
	isWide: _isWide,
	quality: _quality,
	named: _named,
	coversSampling: _coversSampling,
	uncapped: _uncapped,
	...mechanism
}: FinalEvaluationPlan): object {
	return { ...mechanism, finalEvaluation: true };
}
