/**
 * The plan of split learning, which is the same at all participants: the rounds, the aggregated vector, the
 * noise and each epoch's privacy cost. In an epoch, a record passes through the cut layer at most once and
 * trains each part at most once, and nothing else that is released depends on it. The proof is in README.md.
 */

import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { ContributionFacts, RoundCharge } from "../../jobs/charges.ts";
import { hashedParticipation, knownShares, type Participation } from "../../jobs/participation.ts";
import { calibrateNoiseMultiplier } from "../../privacy/accounting/calibration.ts";
import { gaussian, type PrivacyEvent, selfComposed } from "../../privacy/accounting/events.ts";
import type { EncodingPlan } from "../../privacy/fixedPoint.ts";
import { MAX_SIGMA } from "../../privacy/integerNoise.ts";
import { planNoiseShares, slackDelta } from "../../privacy/noiseShares.ts";
import { accountedDelta, MAX_SAMPLER_DISTANCE, slackEpsilon } from "../../privacy/slack.ts";
import { ALIGNMENT_LENGTH, MAX_FEDERATION } from "./alignment.ts";
import { type Schedule, scheduleOf } from "./schedule.ts";
import { cutWidth, type VerticalJob, verticalJobHash } from "./verticalSpec.ts";

export interface VerticalPlan {
	readonly schedule: Schedule;
	/** The width of the cut layer for one record. */
	readonly cut: number;
	/** Coordinates of the summed vector: [ batch x cut values | loss, correct, count ]. */
	readonly length: number;
	/** The index at which the score begins. */
	readonly score: number;
	/** The encoding of values in units of their norm, so that one record's row has an L2 norm of at most 1. */
	readonly encoding: EncodingPlan;
	/** The noise multiplier z of everything that is released or trained on; 0 without privacy. */
	readonly noiseMultiplier: number;
	/** The standard deviation of each participant's noise share, in integer units; 0 without privacy. */
	readonly sigmaLocal: number;
	/** Real value, in norms, of one held-out record in each coordinate of the score. */
	readonly scoreUnit: number;
}

export const SCORE = 3;
/** The cap on each test record's loss. */
export const LOSS_BOUND = 8;
const MODULUS_BITS = 32;
/** Bounds the integer units per norm. At this scale, rounding is far below any noise. */
const MAX_SCALE_EXPONENT = 16;
/** The largest integer that a sum can hold without wrapping around. */
export const MAX_INTEGER = 2 ** (MODULUS_BITS - 1) - 1;
/** Headroom above a score, in standard deviations of the noise. */
const NOISE_TAIL = 12;

/**
 * The Gaussian events of an epoch. Every organization has two: a record's activations at the cut layer and
 * its gradient in the bottom model. The label holder has two more: the returned error and the gradient in the
 * top model.
 */
export const GRADIENT = "gradient";
export const EVENTS_OF_FEATURES = ["activation", GRADIENT] as const;
export const EVENTS_OF_LABELS = ["error", "topGradient"] as const;
const MAX_EVENTS = EVENTS_OF_FEATURES.length + EVENTS_OF_LABELS.length;

/**
 * The maximum number of parameters in one organization's part. It bounds the delta charged in addition to the
 * events.
 */
export const MAX_PART = 2 ** 22;

/**
 * @throws AlthingError `job.invalid`, `privacy.no_headroom`, `privacy.no_honest_noise`,
 *   `privacy.unreachable_target`
 */
export function planVertical(spec: VerticalJob, who: Participation): VerticalPlan {
	if (who.participants > MAX_FEDERATION) {
		throw new AlthingError(
			"job.invalid",
			`vertical learning supports at most ${MAX_FEDERATION} organizations, not ${who.participants}`,
		);
	}
	const schedule = scheduleOf(spec);
	const cut = cutWidth(spec);
	const score = Math.max(schedule.batch * cut, ALIGNMENT_LENGTH);
	const outline = { schedule, cut, length: score + SCORE, score };
	const { privacy, training } = spec;
	if (privacy.mechanism === "none") {
		const encoding = encodingAt(MAX_SCALE_EXPONENT, cut);
		const scoreUnit = Math.min(1, scoreRoom(schedule, encoding, 0));
		return { ...outline, encoding, noiseMultiplier: 0, sigmaLocal: 0, scoreUnit };
	}
	const noiseMultiplier = calibrateNoiseMultiplier({
		epsilon: privacy.epsilon,
		delta: accountedDelta(privacy.delta),
		samplingProbability: 1,
		steps: MAX_EVENTS * training.epochs,
	});
	const { encoding, sigmaLocal } = noisyEncoding(cut, noiseMultiplier, who);
	// A held-out record moves the three coordinates by at most s u sqrt(3) + sqrt(3) integer units.
	const scoreUnit = Math.min(
		(encoding.sensitivity / Math.sqrt(SCORE) - 1) / encoding.scale,
		scoreRoom(schedule, encoding, sigmaLocal * Math.sqrt(who.participants)),
	);
	if (!(scoreUnit > 0)) {
		throw new AlthingError("privacy.no_headroom", "the noise of this job is too small to cover its scores");
	}
	return { ...outline, encoding, noiseMultiplier, sigmaLocal, scoreUnit };
}

/** Values in units of their norm, so that one record's row of `cut` has an L2 norm of at most 1 before it is rounded. */
function encodingAt(exponent: number, cut: number): EncodingPlan {
	const scale = 2 ** exponent;
	const sensitivity = (scale + Math.sqrt(cut)) * (1 + 2 ** -50);
	return {
		length: cut,
		scale,
		modulusBits: MODULUS_BITS,
		coordinateBound: scale,
		sensitivity,
		wrapProbability: 0,
	};
}

/** The finest encoding with which the sum and its noise fit the ring, as in src/privacy/fixedPoint.ts. */
function noisyEncoding(
	cut: number,
	noiseMultiplier: number,
	who: Participation,
): { readonly encoding: EncodingPlan; readonly sigmaLocal: number } {
	for (let exponent = MAX_SCALE_EXPONENT; exponent >= 0; exponent--) {
		const encoding = encodingAt(exponent, cut);
		const { sigmaLocal } = planNoiseShares({
			noiseMultiplier,
			sensitivity: encoding.sensitivity,
			minimumSurvivors: who.minimumSurvivors,
			knownShares: knownShares(who),
			maximumContributors: who.participants,
		});
		const sigma = sigmaLocal * Math.sqrt(who.participants);
		const room = MAX_INTEGER - who.participants * encoding.coordinateBound;
		if (sigmaLocal > MAX_SIGMA || room < NOISE_TAIL * sigma) continue;
		const deviations = room / sigma;
		const wraps = 2 * cut * Math.exp(-(deviations * deviations) / 2);
		return { encoding: { ...encoding, wrapProbability: Math.max(Number.MIN_VALUE, wraps) }, sigmaLocal };
	}
	throw new AlthingError(
		"privacy.no_headroom",
		`noise of ${noiseMultiplier.toPrecision(3)} times the sensitivity does not fit integers modulo 2^${MODULUS_BITS}. Use fewer epochs or a larger epsilon.`,
	);
}

/** The largest unit with which the score of all held-out records, and noise, fit the ring. */
function scoreRoom({ heldOutRecords }: Schedule, { scale }: EncodingPlan, sigma: number): number {
	return (MAX_INTEGER - NOISE_TAIL * sigma) / (Math.max(1, heldOutRecords) * scale);
}

/** Returns the hash of everything that participants must agree on besides the global state. */
export function verticalPlanHash(spec: VerticalJob, plan: VerticalPlan, who: Participation): Uint8Array {
	const { cut, length, score, noiseMultiplier, sigmaLocal, scoreUnit, schedule } = plan;
	// Omit the wrap-around probability, which is computed with an exponential.
	const { wrapProbability: _, ...encoding } = plan.encoding;
	return hashFields(
		"althing/vertical-plan/1",
		verticalJobHash(spec),
		encodeCanonical({
			...hashedParticipation(who),
			cut,
			length,
			score,
			noiseMultiplier,
			sigmaLocal,
			scoreUnit,
			schedule: { ...schedule },
			encoding,
		}),
	);
}

/**
 * Returns the charges due before a contribution leaves: an epoch's events, when the first of them is
 * revealed. They remain even if the round is void, because later rounds of the epoch rely on them. Both
 * partitions are charged, because the job's test set differs from the ledger's.
 */
export function verticalCharges(
	spec: VerticalJob,
	plan: VerticalPlan,
	who: Participation,
	{ samplerDistance, newCycles }: ContributionFacts,
): RoundCharge[] {
	const { privacy } = spec;
	if (privacy.mechanism === "none") return [];
	const extraDelta = slackDelta({
		sigmaLocal: plan.sigmaLocal,
		length: plan.length + MAX_PART,
		maximumContributors: who.participants,
		samplerDistance,
		epsilon: slackEpsilon(privacy.epsilon),
	});
	const event = selfComposed(gaussian(plan.noiseMultiplier), newCycles);
	return bothParts(event).map((charge) => ({ ...charge, extraDelta, standing: true }));
}

/** Returns the whole job's cost at the label holder, which pays the most. */
export function totalVerticalCharges(
	spec: VerticalJob,
	plan: VerticalPlan,
): Omit<RoundCharge, "extraDelta">[] {
	if (spec.privacy.mechanism === "none") return [];
	return bothParts(selfComposed(gaussian(plan.noiseMultiplier), MAX_EVENTS * spec.training.epochs));
}

/** Returns a bound on the delta that all rounds charge to a partition besides their events. */
export function verticalSlack(spec: VerticalJob, plan: VerticalPlan, who: Participation): number {
	const facts = { round: 0, level: 0, samplerDistance: MAX_SAMPLER_DISTANCE, newCycles: 1 };
	return plan.schedule.rounds * (verticalCharges(spec, plan, who, facts)[0]?.extraDelta ?? 0);
}

function bothParts(event: PrivacyEvent) {
	return [
		{ partition: "train" as const, event },
		{ partition: "heldOut" as const, event },
	];
}
