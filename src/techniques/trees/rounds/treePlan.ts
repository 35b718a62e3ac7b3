/**
 * The integer encoding, noise and charges of a tree job, as a pure function of the job and its participants.
 *
 * A round's vector has two parts: the step's statistics of the training set, and three metrics of the test
 * set. One record moves its part by at most 1 in L2 norm, in at most `touched` coordinates. A participant
 * multiplies by `scale` and rounds, which moves each of those coordinates by less than 1 more, so the
 * sensitivity is scale + sqrt(touched). Clamping to the ring's range does not increase it. Every round is
 * therefore the same Gaussian mechanism, whatever it measures.
 *
 * Each of a person's k rows has the weight 1/k, so by the triangle inequality a person also moves a part by at
 * most 1. Only `touched` grows, because the rows may be in different cells.
 */

import { AlthingError } from "#crypto/error.ts";
import { WIDE_BITS } from "#crypto/masking/wideRing.ts";
import type { ContributionFacts, RoundCharge } from "#src/jobs/charges.ts";
import type { JobPlan } from "#src/jobs/jobPlan.ts";
import { maxSampleSize } from "#src/jobs/kernel/recordReach.ts";
import { NARROW_BITS } from "#src/jobs/keys/sumBits.ts";
import type { Participation } from "#src/jobs/participation.ts";
import { composed, type PrivacyEvent, selfComposed } from "#src/privacy/accounting/events.ts";
import { organizationCosts } from "#src/privacy/budget/units.ts";
import { slackDelta } from "#src/privacy/noiseShares.ts";
import {
	calibrateEvaluations,
	calibrateSteps,
	releaseEvent,
	releasesPerPerson,
	sitesOf,
} from "#src/privacy/planning/severalSites.ts";
import { MAX_SAMPLER_DISTANCE, requireSlackFits, slackEpsilon } from "#src/privacy/slack.ts";
import {
	divideEvaluationBudget,
	isFinalEvaluation,
	MAXIMUM_ROOM,
} from "../../training/evaluation/evaluationBudget.ts";
import { MAX_TEST_RECORDS } from "../../training/evaluation/exactEvaluation.ts";
import {
	addSamplingError,
	type FinalEvaluationPlan,
	finalCharges,
	planFinalEvaluation,
	qualityShapeOf,
} from "../../training/evaluation/finalEvaluation.ts";
import { reportCharges } from "../../training/plan/charges.ts";
import {
	planReports,
	type ReportPlan,
	reportEvent,
	SHARED_EVALUATION,
} from "../../training/plan/lossReports.ts";
import { tableOf } from "../job/table.ts";
import { type ResolvedTreeJob, treeRecordCap } from "../job/treeJob.ts";
import { cellsPerCoordinate, evaluates, largestStep } from "../rounds/schedule.ts";
import { NARROW_ROOM, type PartPlan, planPart, protectsOrganizations, wideRoom } from "./partPlan.ts";

export interface TreePlan {
	readonly step: PartPlan;
	/** The plan of one point of the learning curve. */
	readonly evaluation: PartPlan;
	/** Absent in jobs that were signed without `training.finalEvaluationShare`. */
	readonly final?: FinalEvaluationPlan;
	/** The bound on a participant's coordinates before noise, in integer units. */
	readonly coordinateBound: number;
	readonly report?: ReportPlan | undefined;
	/** Present if the sums have 64 bits. */
	readonly isWide?: true;
}

/** The number of test metrics: loss, score and record count. */
export const METRIC_COUNT = 3;
/** A plan is coarse if rounding raises a sensitivity by more than this factor. */
const COARSE = 1.1;

/** @throws AlthingError `job.model_mismatch`, `job.invalid`, `privacy.no_headroom`, `privacy.no_honest_noise` */
export function planTrees(spec: ResolvedTreeJob, who: Participation): TreePlan {
	const records = treeRecordCap(spec, who);
	const sampled = Math.min(records, maxSampleSize(records * spec.privacy.samplingRate));
	const report = planReports(spec);
	const [ofStep, ofEvaluation] = multipliersOf(spec);
	const figures = { length: METRIC_COUNT, touched: METRIC_COUNT };
	const even = ofEvaluation * (report === undefined ? 1 : SHARED_EVALUATION);
	const { curveFactor, finalMultiplier } = divideEvaluationBudget(
		spec.training.finalEvaluationShare,
		new Array<number>(evaluationsOf(spec)).fill(even),
	);
	const table = tableOf(spec);
	const stepPart = { ...largestStep(table), records: sampled, noiseMultiplier: ofStep };
	const evaluationPart = { ...figures, records, noiseMultiplier: even * curveFactor };
	for (const isWide of spec.aggregation.sumBits === undefined ? [false, true] : [true]) {
		const [stepRoom, evaluationRoom] = isWide
			? [wideRoom(who, records, cellsPerCoordinate(table)), wideRoom(who, MAX_TEST_RECORDS, 1)]
			: [NARROW_ROOM, NARROW_ROOM];
		const step = planPart(spec, who, stepPart, stepRoom);
		const evaluation = planPart(spec, who, evaluationPart, evaluationRoom);
		if (step === undefined || evaluation === undefined) continue;
		const plan = {
			step,
			evaluation,
			...(finalMultiplier !== undefined && {
				final: addSamplingError(
					spec,
					planFinalEvaluation(
						spec.privacy,
						who,
						finalMultiplier,
						testRecordsOf(spec, isWide),
						qualityShapeOf(spec),
					),
				),
			}),
			coordinateBound: Math.floor(stepRoom.sumBound / who.participants),
			report,
			...(isWide && { isWide }),
		};
		requireRoomInDelta(spec, plan, who);
		return plan;
	}
	throw new AlthingError(
		"privacy.no_headroom",
		"The noise of this job is beyond the sampler's range. Raise privacy.epsilon, or lower training.rounds.",
		{ participants: who.participants },
	);
}

/** Returns the room that the final evaluation is planned for. It has 64 bits whenever the other rounds do. */
export function testRecordsOf(
	{ training }: ResolvedTreeJob,
	isWide = false,
): typeof training.testRecordsPerSite {
	return isWide ? MAXIMUM_ROOM : training.testRecordsPerSite;
}

/** Returns the ring of the training rounds. */
export function ringOf({ evaluation, step, isWide }: TreePlan): { length: number; modulusBits: number } {
	return { length: evaluation.length + step.length, modulusBits: isWide ? WIDE_BITS : NARROW_BITS };
}

/** See {@link JobPlan.sumWidth}. */
export function sumWidthOf({ evaluation, step, isWide }: TreePlan): JobPlan["sumWidth"] {
	if (isWide) return "wide";
	return [step, evaluation].some(({ sensitivity, scale }) => sensitivity > COARSE * scale)
		? "coarse"
		: undefined;
}

function evaluationsOf({ training }: ResolvedTreeJob): number {
	return Math.ceil(training.rounds / training.evaluateEveryRounds);
}

/**
 * The training and test sets are disjoint, so each gets the whole epsilon. An organization, however, is in
 * both, and so may be a person at several participants.
 */
function multipliersOf(spec: ResolvedTreeJob): readonly [step: number, evaluation: number] {
	const { privacy, training } = spec;
	if (privacy.mechanism === "none") return [0, 0];
	const calibrated = (steps: number, samplingProbability = 1) =>
		calibrateSteps(privacy, true, { samplingProbability, steps });
	if (!protectsOrganizations(spec))
		return [
			calibrated(training.rounds, privacy.samplingRate),
			calibrateEvaluations(privacy, evaluationsOf(spec)),
		];
	const both = calibrated(training.rounds + evaluationsOf(spec));
	return [both, both];
}

/** The guarantee must hold including everything that is charged to delta outside the accountant. */
function requireRoomInDelta(spec: ResolvedTreeJob, plan: TreePlan, who: Participation): void {
	const { privacy, training } = spec;
	if (privacy.mechanism === "none") return;
	// For a person at several participants, a round's step and its evaluation are charged to the same budget.
	const charges = training.rounds * (sitesOf(privacy) > 1 ? 2 : 1);
	requireSlackFits(privacy, charges * slackOfRound(privacy, plan, who, MAX_SAMPLER_DISTANCE));
}

function slackOfRound(
	privacy: Exclude<ResolvedTreeJob["privacy"], { mechanism: "none" }>,
	{ step, evaluation }: TreePlan,
	who: Participation,
	samplerDistance: number,
): number {
	return slackDelta({
		sigmaLocal: Math.min(step.sigmaLocal, evaluation.sigmaLocal),
		length: (step.length + evaluation.length) * releasesPerPerson(privacy),
		maximumContributors: who.participants,
		samplerDistance,
		epsilon: slackEpsilon(privacy.epsilon),
	});
}

/** Returns the charges due before a contribution leaves the node. A job without noise has none. */
export function roundCharges(
	spec: ResolvedTreeJob,
	plan: TreePlan,
	who: Participation,
	{ round, samplerDistance }: ContributionFacts,
): RoundCharge[] {
	const { privacy, training } = spec;
	if (privacy.mechanism === "none") return [];
	if (isFinalEvaluation(training, round)) return finalCharges(privacy, plan.final!, who, samplerDistance);
	const extraDelta = slackOfRound(privacy, plan, who, samplerDistance);
	const evaluations = evaluates(training, round)
		? [releaseEvent(privacy, 1, plan.evaluation.noiseMultiplier)]
		: [];
	return [
		...byPartition(spec, stepEvent(spec, plan), evaluations).map((charge) => ({ ...charge, extraDelta })),
		...reportCharges(plan, { samplerDistance, epsilon: slackEpsilon(privacy.epsilon) }),
	];
}

/** Returns the cost of all rounds, to check whether the job fits a budget. */
export function totalCharges(spec: ResolvedTreeJob, plan: TreePlan): Omit<RoundCharge, "extraDelta">[] {
	if (spec.privacy.mechanism === "none") return [];
	const { rounds, finalEvaluationShare } = spec.training;
	const curve = selfComposed(
		releaseEvent(spec.privacy, 1, plan.evaluation.noiseMultiplier),
		evaluationsOf(spec),
	);
	const evaluations = [
		...(finalEvaluationShare === 1 ? [] : [curve]),
		...(plan.final === undefined ? [] : [releaseEvent(spec.privacy, 1, plan.final.noiseMultiplier)]),
	];
	const reports = plan.report === undefined ? [] : [selfComposed(reportEvent(plan.report), rounds)];
	return byPartition(spec, selfComposed(stepEvent(spec, plan), rounds), [
		composed(...evaluations, ...reports),
	]);
}

/** Sampling records gives no amplification if the privacy unit is an organization. */
function stepEvent(spec: ResolvedTreeJob, { step }: TreePlan): PrivacyEvent {
	return releaseEvent(
		spec.privacy,
		protectsOrganizations(spec) ? 1 : spec.privacy.samplingRate,
		step.noiseMultiplier,
	);
}

function byPartition(
	spec: ResolvedTreeJob,
	train: PrivacyEvent,
	heldOut: readonly PrivacyEvent[],
): Omit<RoundCharge, "extraDelta">[] {
	if (protectsOrganizations(spec)) return organizationCosts(composed(train, ...heldOut));
	return [
		{ partition: "train", event: train },
		...heldOut.map((event) => ({ partition: "heldOut" as const, event })),
	];
}
