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
 */

import { AlthingError } from "../../../../crypto/error.ts";
import { fromWide, toWide, WIDE_BITS } from "../../../../crypto/masking/wideRing.ts";
import type { RoundCharge } from "../../../jobs/charges.ts";
import { knownShares, type Participation } from "../../../jobs/participation.ts";
import type { Evaluation } from "../../../learning/trainer.ts";
import { organizationCosts } from "../../../privacy/budget/units.ts";
import type { Noise } from "../../../privacy/kernel/noise.ts";
import { planNoiseShares, slackDelta } from "../../../privacy/noiseShares.ts";
import { releaseEvent, releasesPerPerson, type SitesChoice } from "../../../privacy/planning/severalSites.ts";
import { slackEpsilon } from "../../../privacy/slack.ts";
import { MAXIMUM_ROOM } from "./evaluationBudget.ts";
import { MAX_TEST_RECORDS, WIDE_MARGIN } from "./exactEvaluation.ts";
import { LOSS_BOUND, metricsOf, type RoundMetrics } from "./metrics.ts";

const SUMS = 3;
/** The vector is [ three fine sums | the same three on the coarse grid ]. */
export const FINAL_RING = { length: 2 * SUMS, modulusBits: 32 } as const;
const MODULUS = 2 ** FINAL_RING.modulusBits;
/** Integer units per record. */
const FINEST_SCALE = 2 ** 10;
/** Fine units per coarse unit. */
const COARSE_STEP = 2 ** 8;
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
}

/** The value of `training.testRecordsPerSite`. */
type Room = number | typeof MAXIMUM_ROOM;

/** Returns the ring of a plan's sum. Both kinds take the same number of bytes. */
export function finalRing({ isWide }: FinalEvaluationPlan): { length: number; modulusBits: number } {
	return isWide ? { length: SUMS, modulusBits: WIDE_BITS } : FINAL_RING;
}

/** The keys of a job's `privacy` that the final evaluation depends on. */
type Privacy =
	| { readonly mechanism: "none" }
	| ({ readonly mechanism: string; readonly epsilon: number; readonly unit: string } & SitesChoice);

function protectsOrganizations(privacy: Privacy): boolean {
	return "unit" in privacy && privacy.unit === "client";
}

/**
 * Returns the most test records, or persons where those are protected, that each participant may add to the sums. It
 * ignores a plan's spare room, so it never shrinks if a job starts with fewer participants than it was accepted for.
 */
export function testRecordRoom(privacy: Privacy, who: Participation, testRecordsPerSite?: Room): number {
	if (protectsOrganizations(privacy)) return Number.POSITIVE_INFINITY;
	if (testRecordsPerSite === MAXIMUM_ROOM) return MAX_TEST_RECORDS;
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
): FinalEvaluationPlan {
	const largest = roomAt(1, who);
	const isWide = testRecordsPerSite === MAXIMUM_ROOM;
	const width = isWide && { isWide };
	const units = isWide || protectsOrganizations(privacy) ? 1 : testRecordsPerSite;
	if (units > largest)
		throw new AlthingError(
			"privacy.no_headroom",
			`The final evaluation has room for at most ${largest} test records at each of ${who.participants} participants. Lower training.testRecordsPerSite, or set it to ${MAXIMUM_ROOM}.`,
		);
	const { participants, minimumSurvivors, cohorts = 1 } = who;
	const counts =
		privacy.mechanism === "site_gaussian"
			? { minimumSurvivors: 1, knownShares: 0, maximumContributors: 1 }
			: { minimumSurvivors, knownShares: knownShares(who), maximumContributors: participants };
	for (let scale = FINEST_SCALE; scale >= 1; scale /= 2) {
		if (units > roomAt(scale, who)) continue;
		const [fine, coarse] = [reachAt(scale), reachAt(scale / COARSE_STEP)];
		const reach = isWide ? fine : Math.sqrt(fine * fine + coarse * coarse);
		if (noiseMultiplier === 0) return { scale, sensitivity: reach, noiseMultiplier, sigmaLocal: 0, ...width };
		const sensitivity = Math.max(reach, (MIN_SIGMA * Math.sqrt(counts.minimumSurvivors)) / noiseMultiplier);
		const { sigmaLocal } = planNoiseShares({ ...counts, noiseMultiplier, sensitivity });
		if (sigmaLocal * Math.sqrt(participants * cohorts) <= MAX_DEVIATION)
			return { scale, sensitivity, noiseMultiplier, sigmaLocal, ...width };
	}
	throw new AlthingError(
		"privacy.no_headroom",
		"The noise of the final evaluation does not fit its sums. Raise privacy.epsilon or training.finalEvaluationShare.",
		{ noiseMultiplier },
	);
}

/** Returns the L2 sensitivity of the three rounded sums on a grid. */
function reachAt(scale: number): number {
	return Math.SQRT2 * scale + Math.sqrt(SUMS) * ROUNDING;
}

/**
 * One participant's vector, with its noise. Where organizations are protected, each sends its means.
 * @param evaluation of the final model on its held-out records, with losses bounded by {@link LOSS_BOUND}
 */
export function finalContribution(
	privacy: Privacy,
	{ scale, sensitivity, sigmaLocal, isWide }: FinalEvaluationPlan,
	{ lossSum, correct, examples }: Evaluation,
	noise: Noise,
): Uint32Array {
	const unit = protectsOrganizations(privacy) ? scale / Math.max(1, examples) : scale;
	const sums = [lossSum / LOSS_BOUND, correct, examples - correct].map((sum) => sum * unit);
	const coarse = isWide ? [] : sums.map((sum) => sum / COARSE_STEP);
	const integers = Float64Array.from([...sums, ...coarse], Math.round);
	const isShare = privacy.mechanism === "distributed_gaussian";
	if (sigmaLocal > 0)
		noise.add(integers, {
			name: "final evaluation",
			reads: ["heldOut"],
			isShare,
			sensitivity,
			sigma: sigmaLocal,
		});
	return isWide ? toWide(integers) : Uint32Array.from(integers);
}

/**
 * The final model's metrics, from the sum of all survivors' vectors. Each survivor added one share of the noise.
 * @param largestError as for {@link metricsOf}
 */
export function finalMetrics(
	{ sigmaLocal, isWide }: FinalEvaluationPlan,
	{ sum, survivors }: { readonly sum: Uint32Array; readonly survivors: number },
	largestError: number | undefined,
): RoundMetrics {
	const signed = Int32Array.from(sum);
	const unwrapped = (index: number): number => {
		const [fine, coarse] = [signed[index]!, signed[SUMS + index]! * COARSE_STEP];
		return fine + MODULUS * Math.round((coarse - fine) / MODULUS);
	};
	const [loss = 0, score = 0, rest = 0] = isWide ? fromWide(sum) : [0, 1, 2].map(unwrapped);
	const noiseVariance = survivors * sigmaLocal * sigmaLocal;
	const margin = isWide ? WIDE_MARGIN : 0;
	return metricsOf(
		{ loss, score, count: score + rest, noiseVariance, isCountDerived: true, margin },
		largestError,
	);
}

/**
 * Returns the charges of the final evaluation. An organization has records in both the training and test
 * sets, so protecting it charges both.
 */
export function finalCharges(
	privacy: Privacy,
	{ noiseMultiplier, sigmaLocal }: FinalEvaluationPlan,
	{ participants }: Participation,
	samplerDistance: number,
): RoundCharge[] {
	if (!("epsilon" in privacy)) return [];
	const extraDelta = slackDelta({
		sigmaLocal,
		length: FINAL_RING.length * releasesPerPerson(privacy),
		maximumContributors: participants,
		samplerDistance,
		epsilon: slackEpsilon(privacy.epsilon),
	});
	const event = releaseEvent(privacy, 1, noiseMultiplier);
	if (!protectsOrganizations(privacy)) return [{ partition: "heldOut", event, extraDelta }];
	return organizationCosts(event).map((cost) => ({ ...cost, extraDelta }));
}

/** The mechanism's parameters, for the records that an auditor reads. */
export function finalMechanism({ scale: _, isWide: _isWide, ...mechanism }: FinalEvaluationPlan): object {
	return { ...mechanism, finalEvaluation: true };
}
