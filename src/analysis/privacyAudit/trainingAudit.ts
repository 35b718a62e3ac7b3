/**
 * One-run empirical audit of DP-SGD. Canaries pass through the production code path: Poisson sampling,
 * clipping, encoding, each participant's noise share, the modular sum and the release. An attacker who knows
 * everything except the inclusion coins then guesses which canaries were present.
 */

import { AlthingError } from "../../../crypto/error.ts";
import { randomBytes } from "../../../crypto/primitives/random.ts";
import { knownShares, type Participation } from "../../jobs/participation.ts";
import type { Clipping } from "../../learning/clipping.ts";
import type { Trainer } from "../../learning/trainer.ts";
import { epsilonBounds } from "../../privacy/accounting/accountant.ts";
import { composed, type PrivacyEvent, selfComposed } from "../../privacy/accounting/events.ts";
import { decode, fromRing } from "../../privacy/fixedPoint.ts";
import type { ResolvedJobSpec } from "../../techniques/training/job/jobSpec.ts";
import { LocalTrainer } from "../../techniques/training/local/contribution.ts";
import type { LocalData } from "../../techniques/training/local/localData.ts";
import { trainingEvent } from "../../techniques/training/plan/charges.ts";
import { noiseLevelOf } from "../../techniques/training/plan/plan.ts";
import {
	splitShareOf,
	type TrainingPlan,
	widestFastSet,
} from "../../techniques/training/plan/trainingPlan.ts";
import { initialState } from "../../techniques/training/release/globalState.ts";
import { applyRelease } from "../../techniques/training/release/release.ts";
import { type Canary, CanaryTrainer, plantCanaries, tossCoins } from "./canaries.ts";
import { auditScores, type CanaryScores, type ScoreAudit } from "./scoreAudit.ts";
import { claimsOf, curveOfClaims } from "./tradeoffCurve.ts";

/** Adds the participants' vectors modulo 2^bits. A protocol audit supplies the real protocol. */
export type SumVectors = (vectors: readonly Uint32Array[], modulusBits: number) => Promise<Uint32Array>;

export interface TrainingRun {
	readonly spec: ResolvedJobSpec;
	readonly who: Participation;
	/** The plan that is executed. */
	readonly plan: TrainingPlan;
	/** Rounds to run, at most the job's. */
	readonly rounds: number;
	/** The audited participant's records. The others have none and add only noise, which is the worst case. */
	readonly data: LocalData;
	readonly trainer: Trainer;
	readonly canaries: readonly Canary[];
	/**
	 * The attacker's view: every round's sum (the default, and the strongest that the claim covers), or only
	 * the final model, in which example canaries are scored by their loss.
	 */
	readonly attacker?: "sums" | "model";
	/** Defaults to a plaintext sum, which gives the same result. */
	readonly sum?: SumVectors;
}

export interface AuditClaim {
	/** The privacy event charged for all rounds together. */
	readonly event: PrivacyEvent;
	/** The delta at which epsilon is stated. */
	readonly delta: number;
}

export interface TrainingAudit extends ScoreAudit {
	readonly rounds: number;
	/** The accountant's epsilon for the rounds run, at `delta`. */
	readonly claimedEpsilon: number;
	readonly delta: number;
	/** The largest applicable lower bound. If canaries interact, only `oneRun` applies. */
	readonly epsilonLower: number;
	/** Whether the claim is refuted, with confidence 1 - significance. */
	readonly violated: boolean;
}

/**
 * Thresholds on the log-likelihood ratio. Zero separates best, and the others detect missing noise in the
 * tails.
 */
const THRESHOLDS = [-2, 0, 2, 4] as const;

/**
 * Returns the privacy event charged for `rounds` rounds of the plan.
 * @throws AlthingError `audit.nothing_claimed` without privacy, `audit.unsupported` with adaptive noise
 */
export function claimOf(spec: ResolvedJobSpec, plan: TrainingPlan, rounds: number): AuditClaim {
	if (spec.privacy.mechanism === "none") {
		throw new AlthingError(
			"audit.nothing_claimed",
			"The job has no privacy mechanism, so there is no claim to audit. Set privacy.mechanism to distributed_gaussian.",
		);
	}
	if (plan.allocation !== undefined) {
		throw new AlthingError(
			"audit.unsupported",
			"A job with adaptive noise has no fixed composition to audit. Audit it with privacy.noiseSchedule geometric and the same noiseRatio.",
		);
	}
	const counts = new Map<string, { event: PrivacyEvent; count: number }>();
	for (let round = 0; round < rounds; round++) {
		const level = noiseLevelOf(plan, round, spec.training.rounds, {});
		const event = trainingEvent(spec, plan, { level, newCycles: 1 });
		const key = JSON.stringify(event);
		counts.set(key, { event, count: (counts.get(key)?.count ?? 0) + 1 });
	}
	const events = [...counts.values()].map(({ event, count }) => selfComposed(event, count));
	return { event: composed(...events), delta: spec.privacy.delta };
}

/**
 * Trains once with canaries and audits the claim.
 * @param significance the probability of reporting a violation for a sound run, in (0, 1)
 * @throws AlthingError `audit.unsupported` for a mechanism whose rounds this attacker cannot read, and any
 *   training error
 */
export async function auditTraining(
	run: TrainingRun,
	claim: AuditClaim,
	significance: number,
): Promise<TrainingAudit> {
	const scores = await playCanaries(run);
	const curve = curveOfClaims(claimsOf(claim.event));
	return verdict(auditScores(scores, { delta: claim.delta, curve }, significance), run, claim);
}

function verdict(
	audit: ScoreAudit,
	{ rounds, attacker = "sums" }: TrainingRun,
	claim: AuditClaim,
): TrainingAudit {
	const claimedEpsilon = epsilonBounds(claim.event, claim.delta).upper;
	const { oneRun, independent } = audit;
	// Canaries interact in the final model, so only the one-run bound applies.
	const counting = attacker === "sums" ? [oneRun, independent] : [oneRun];
	const epsilonLower = Math.max(...counting.map((bound) => bound.epsilonLower));
	return {
		...audit,
		rounds,
		claimedEpsilon,
		delta: claim.delta,
		epsilonLower,
		violated: epsilonLower > claimedEpsilon || counting.some((bound) => bound.refutesClaim),
	};
}

/** Trains the model and scores each canary by the attacker's belief that it was included. */
async function playCanaries(run: TrainingRun): Promise<CanaryScores> {
	const { spec, plan, canaries, attacker = "sums" } = run;
	const clipping = clippingOf(spec);
	const included = tossCoins(canaries.length);
	const trainer = new CanaryTrainer(run.trainer, canaries);
	const planted = plantCanaries(run.data, canaries, included);
	const { participants, minimumSurvivors } = run.who;
	// The minimum number of noise shares unknown to an observer of the sum, which is the least noise claimed to
	// suffice.
	const unknown = Math.min(participants, minimumSurvivors - knownShares(run.who));
	// Every second round is a fast one if that changes the shares. Its sum has more of them, and they are smaller.
	const unknownIfFast = participants - knownShares(run.who);
	const sites = Array.from(
		{ length: plan.shareCounts === undefined ? unknown : unknownIfFast },
		(_, site) =>
			new LocalTrainer({
				spec,
				plan,
				data: site === 0 ? planted : withoutRecords(run.data),
				trainer: site === 0 ? trainer : run.trainer,
			}),
	);
	const scores = new Float64Array(canaries.length);
	let state = initialState(spec, plan, "audit", randomBytes(32));
	for (let round = 0; round < run.rounds; round++) {
		const level = noiseLevelOf(plan, round, spec.training.rounds, state);
		const likelihood = likelihoodRatio(trainingEvent(spec, plan, { level, newCycles: 1 }));
		const vectors: Uint32Array[] = [];
		const fastSet =
			round % 2 === 0 ? undefined : splitShareOf(plan, plan.noise[level]!, widestFastSet(plan))?.set;
		for (const site of fastSet === undefined ? sites.slice(0, unknown) : sites) {
			const contribution = await site.contribute(round, state, {}, undefined, fastSet);
			vectors.push((contribution.fast ?? contribution).vector);
		}
		const { modulusBits } = plan.encoding;
		const sum = await (run.sum ?? sumInTheClear)(vectors, modulusBits);
		const released = decode(fromRing(sum, modulusBits), plan.encoding);
		if (attacker === "sums") {
			const seen = { released, realSum: trainer.realSum, clippingNorm: clipping.norm };
			for (const [i, canary] of canaries.entries()) {
				const { signal, amplitude } =
					canary.kind === "gradient"
						? atCoordinate(seen, canary.coordinate)
						: alongGradient(seen, await trainer.gradientOf(canary, state.parameters, clipping));
				scores[i]! += likelihood(signal, amplitude);
			}
		}
		state = applyRelease({ spec, plan, round, state, sum, survivors: vectors.length, fastSet }).state;
	}
	if (attacker === "sums") return { included, scores, thresholds: THRESHOLDS };
	for (const [i, canary] of canaries.entries()) {
		scores[i] = -(await lossOf(run.trainer, canary, state.parameters, plan.lossBound));
	}
	return { included, scores };
}

async function lossOf(
	trainer: Trainer,
	canary: Canary,
	parameters: Float32Array,
	lossBound: number,
): Promise<number> {
	if (canary.kind !== "example") {
		throw new AlthingError("audit.bad_argument", "The final model alone cannot reveal gradient canaries.");
	}
	const batch = { features: canary.features, labels: Float32Array.of(canary.label), rows: 1 };
	return (await trainer.evaluate(parameters, batch, lossBound)).lossSum;
}

/** A round as the attacker sees it. */
interface SeenRound {
	readonly released: Float64Array;
	readonly realSum: Float64Array;
	readonly clippingNorm: number;
}

/** A canary's observed signal in the sum, and its amplitude without noise, in units of the clipping norm. */
interface Sighting {
	readonly signal: number;
	readonly amplitude: number;
}

function atCoordinate({ released, realSum, clippingNorm }: SeenRound, coordinate: number): Sighting {
	return { signal: (released[coordinate]! - realSum[coordinate]!) / clippingNorm, amplitude: 1 };
}

function alongGradient({ released, realSum, clippingNorm }: SeenRound, gradient: Float64Array): Sighting {
	let squares = 0;
	let product = 0;
	for (let i = 0; i < gradient.length; i++) {
		const value = gradient[i]!;
		squares += value * value;
		product += value * (released[i]! - realSum[i]!);
	}
	const norm = Math.sqrt(squares);
	if (norm === 0) return { signal: 0, amplitude: 0 };
	return { signal: product / norm / clippingNorm, amplitude: norm / clippingNorm };
}

/**
 * Returns the job's clipping, if the attack supports the job.
 * @throws AlthingError `audit.unsupported`
 */
function clippingOf({ privacy, compression }: ResolvedJobSpec): Extract<Clipping, { norm: number }> {
	const refuse = (what: string): never => {
		throw new AlthingError(
			"audit.unsupported",
			`The canary audit requires distributed_gaussian with unit record, flat or automatic clipping and independent noise. This job has ${what}.`,
		);
	};
	if (privacy.mechanism !== "distributed_gaussian") return refuse(`mechanism ${privacy.mechanism}`);
	if (compression !== undefined) return refuse("compression");
	if (privacy.unit !== "record") return refuse(`unit ${privacy.unit}`);
	if (privacy.correlation !== "none") return refuse(`${privacy.correlation} noise`);
	const { clipping } = privacy;
	if (clipping !== "flat" && clipping !== "automatic") return refuse(`${clipping} clipping`);
	return { mode: clipping, norm: privacy.clippingNorm };
}

/** log dP/dQ of one round as claimed: noise z, the canary present with the sampling probability. */
function likelihoodRatio(round: PrivacyEvent): (signal: number, amplitude: number) => number {
	const samplingProbability = round.kind === "poissonSampled" ? round.samplingProbability : 1;
	const mechanism = round.kind === "poissonSampled" ? round.event : round;
	if (mechanism.kind !== "gaussian") {
		throw new AlthingError("audit.unsupported", `The audit has no attack for "${mechanism.kind}" rounds.`);
	}
	const variance = mechanism.noiseMultiplier ** 2;
	return (signal, amplitude) => {
		const exponent = (amplitude * signal - (amplitude * amplitude) / 2) / variance;
		if (samplingProbability === 1) return exponent;
		// log(1 - q + q e^exponent) without overflow.
		return exponent > 0
			? exponent + Math.log(samplingProbability + (1 - samplingProbability) * Math.exp(-exponent))
			: Math.log1p(samplingProbability * Math.expm1(exponent));
	};
}

function withoutRecords(data: LocalData): LocalData {
	const empty = {
		rows: 0,
		features: new Float32Array(0),
		labels: new Float32Array(0),
		lots: new Uint32Array(0),
	};
	return { train: { ...data.train, ...empty }, heldOut: { ...data.heldOut, ...empty } };
}

async function sumInTheClear(vectors: readonly Uint32Array[], modulusBits: number): Promise<Uint32Array> {
	const mask = modulusBits === 32 ? 0xffffffff : 2 ** modulusBits - 1;
	const sum = new Uint32Array(vectors[0]?.length ?? 0);
	for (const vector of vectors) {
		for (let i = 0; i < sum.length; i++) sum[i] = ((sum[i]! + vector[i]!) & mask) >>> 0;
	}
	return sum;
}
