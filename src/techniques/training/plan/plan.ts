/**
 * Derives the plan of a training job: the layout of the vector that is summed, its fixed-point encoding, and
 * the noise of each round. A node plans a job when it considers accepting it, and again for each generation
 * of participants. The charges follow from the plan (charges.ts).
 *
 * The plan is a pure function of the job's specification and of public numbers about its participants, so
 * every organization derives the same one. Its hash is part of every session id of secure aggregation, from
 * which the masks are derived. No participant can therefore be made to contribute under a different plan from
 * the others.
 *
 * The noise depends on `privacy.mechanism`:
 *
 * - `distributed_gaussian`: each participant adds a share of the noise (Kairouz, Liu and Steinke 2021). If a
 *   sum has at least m survivors and the adversary knows k of their shares, each share has `1 / (m - k)` of
 *   the required variance. Here `k = max(1, f)`, because every participant knows its own share. An
 *   organization that trains alone has m = 1 and k = 0. A fast session may use smaller shares.
 * - `site_gaussian`: each participant runs DP-SGD locally with all of the noise, and relies on no other.
 * - `none`: there is no noise and no differential privacy.
 */

import { BoundedMap } from "#crypto/boundedMap.ts";
import { encodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { hashedParticipation, knownShares, type Participation } from "#src/jobs/participation.ts";
import { NO_LOSS_CAP } from "#src/learning/loss.ts";
import { type Model, parameterCount } from "#src/learning/model.ts";
import {
	type CorrelationStrategy,
	correlationStrategy,
	participationReach,
} from "#src/privacy/correlatedNoise/strategy.ts";
import { planAdditive } from "../additive/additiveRound.ts";
import { columnsOfSchema } from "../automatic/columns.ts";
import { LOSS_BOUND } from "../evaluation/metrics.ts";
import { planLimbBits } from "../evaluation/realSums.ts";
import { uncappedLength } from "../evaluation/uncappedEvaluation.ts";
import { isAdditive } from "../job/additiveChoice.ts";
import { isAutomatic } from "../job/automaticChoice.ts";
import { bufferCount } from "../job/bufferChoice.ts";
import { jobSpecHash, type ResolvedJobSpec } from "../job/jobSpec.ts";
import { modelFor } from "../job/modelChoice.ts";
import { levelOf } from "../job/noiseSchedule.ts";
import type { SharedNoise } from "../job/privacyChoice.ts";
import { sharedParametersOf } from "../job/sharedParameters.ts";
import { usesAllRecords } from "../job/statisticsChoice.ts";
import { sharedChoiceOf, validatesInputs } from "../robustness/robustnessChoice.ts";
import { type AllocationState, levelIn } from "./adaptiveNoise.ts";
import { boundedWeightOf } from "./boundedWeight.ts";
import { withBufferSection } from "./bufferSection.ts";
import { hashedCompression, planCompression } from "./compressionPlan.ts";
import { declaredBatchOf } from "./declaredBatch.ts";
import { planReports } from "./lossReports.ts";
import { withNarrowRing } from "./narrowPlan.ts";
import { planLocalNoise } from "./noise/localNoisePlan.ts";
import { hasRoomForBound, withRoomForBound } from "./noise/sharedNoiseBound.ts";
import { planSharedNoise } from "./noise/sharedNoisePlan.ts";
import { planWithoutNoise } from "./noise/unprotectedPlan.ts";
import { publicValuesOf, requireReputable, requireValidatable, VALIDATION_ROOM } from "./robustnessPlan.ts";
import type { PlanOutline, TrainingPlan } from "./trainingPlan.ts";
import { updateLayoutOf } from "./updateLayout.ts";

/**
 * Builds the model of a job.
 * @throws AlthingError `job.model_mismatch` if the model does not fit the dataset's schema
 */
export function modelOf(spec: ResolvedJobSpec): Model {
	return modelFor(spec.model, spec.data.description, spec.data.set);
}

/**
 * Plans a job's vector and noise. The result is cached, so the caller must not modify it. For a job that
 * aggregates under MPC, the technique in the catalog adds the circuits afterwards.
 * @throws AlthingError `job.invalid`, `job.model_mismatch`, `privacy.no_headroom`, `privacy.no_honest_noise`
 *   or `privacy.unreachable_target` if the job cannot be run with these participants
 */
export function planTraining(spec: ResolvedJobSpec, who: Participation): TrainingPlan {
	const key = `${toHex(jobSpecHash(spec))}/${who.participants}/${who.corruption}/${knownShares(who)}/${who.minimumSurvivors}/${who.cohorts ?? 1}/${who.largestSize}`;
	return recentPlans.getOrInsertComputed(key, () => newPlan(spec, who));
}

/**
 * The number of plans to cache. Calibrating the noise can take a second, and a job's plan is needed when it
 * is accepted, started and loaded.
 */
const RECENT_PLANS = 16;
const recentPlans = new BoundedMap<string, TrainingPlan>(RECENT_PLANS);

function newPlan(spec: ResolvedJobSpec, who: Participation): TrainingPlan {
	const model = modelOf(spec);
	const { privacy, training } = spec;
	// A model's *buffers* are values that training updates without gradients, such as the statistics of batch
	// normalization. They are unrelated to buffered rounds.
	const buffers = bufferCount(spec);
	const shared = sharedParametersOf(model, spec.personalization, buffers);
	const additive = isAdditive(spec) ? planAdditive(spec) : undefined;
	const columns = isAutomatic(spec) && !additive ? columnsOfSchema(spec.data.description) : undefined;
	const whole = updateLayoutOf(spec, shared.count, { columns, additive });
	const compression =
		spec.compression === undefined ? undefined : planCompression(spec.compression, whole.length);
	const count = "clipping" in privacy && privacy.clipping === "adaptive" ? 1 : 0;
	const choice = sharedChoiceOf(spec);
	const publicValues = choice === undefined ? publicValuesOf(spec, whole.length, who) : whole.length;
	const weight = boundedWeightOf(spec) === undefined ? 0 : 1;
	// Adaptive clipping adds a coordinate for its count, and a bounded weight adds another. If the update is
	// sent outside the masked vector, in plaintext or secret-shared, it takes no coordinates.
	const update = publicValues === undefined ? (compression?.values ?? whole.length) + count + weight : 0;
	const outline: PlanOutline = {
		model,
		parameterCount: parameterCount(model),
		shared,
		participants: who.participants,
		whole,
		update,
		compression,
		publicValues,
		// Only noise needs a bound on what one record adds to a metric.
		lossBound: privacy.mechanism === "none" ? NO_LOSS_CAP : LOSS_BOUND,
		correlation: privacy.mechanism === "distributed_gaussian" ? correlationOf(privacy, update) : undefined,
		evaluations: Math.ceil(training.rounds / training.evaluateEveryRounds),
		report: planReports(spec),
		...(columns && { columns }),
		...(additive && { additive }),
		...declaredBatchOf(spec, who),
	};
	requireValidatable(spec, who);
	requireReputable(spec, who);
	const noised = { ...planNoise(outline, spec, who), ...(usesAllRecords(spec) ? { evaluations: 0 } : {}) };
	// In gossip learning, neighbors average whole models, including their buffers, and no metrics are summed.
	if (training.schedule === "gossip") return noised;

	const plan = privacy.mechanism === "none" && noised.evaluations > 0 ? addUncappedCurve(noised) : noised;
	// A large model may be summed in a *narrow ring*, with fewer bits per value (../release/narrow/README.md).
	return withNarrowRing(spec, buffers > 0 ? withBufferSection(plan, buffers) : plan);
}

/**
 * Appends coordinates for the learning curve of a job whose test losses are not capped. Each sum is split
 * into *limbs*, groups of bits that are small enough to be added over all participants without overflow.
 */
function addUncappedCurve(plan: TrainingPlan): TrainingPlan {
	const { encoding, participants, length: first } = plan;
	const limbBits = planLimbBits(encoding.modulusBits, participants);
	const uncappedCurve = { first, limbBits, named: [], hasSquares: false };
	const length = first + uncappedLength(uncappedCurve);
	return { ...plan, uncappedCurve, length, encoding: { ...encoding, length } };
}

function planNoise(outline: PlanOutline, spec: ResolvedJobSpec, who: Participation): TrainingPlan {
	const { privacy } = spec;
	// Input validation needs spare room in the ring, so that the norms that it must distinguish do not wrap
	// around.
	const room = validatesInputs(spec)
		? { ...who, participants: Math.max(who.participants, VALIDATION_ROOM) }
		: who;
	switch (privacy.mechanism) {
		case "none":
			return planWithoutNoise(outline, spec, room);
		case "site_gaussian":
			return planLocalNoise(outline, privacy, spec, room);
		case "distributed_gaussian": {
			const fine = planSharedNoise(outline, privacy, spec, who, true);
			if (!validatesInputs(spec)) return fine;
			if (hasRoomForBound(spec, fine)) return withRoomForBound(spec, fine);
			return withRoomForBound(spec, planSharedNoise(outline, privacy, spec, who, false));
		}
	}
}

/**
 * The memory limit for the past vectors that correlated noise needs. The global state holds such vectors, and
 * so does each participant.
 */
const MAX_PAST_BYTES = 2 ** 28;

/**
 * Returns the strategy for noise that is correlated across rounds (DP-FTRL), or undefined if each round's
 * noise is independent.
 * @param length the number of coordinates in the update
 * @throws AlthingError `job.invalid` if the past vectors would exceed {@link MAX_PAST_BYTES}
 */
function correlationOf(privacy: SharedNoise, length: number): CorrelationStrategy | undefined {
	const { correlation: kind, minimumSeparation, bands } = privacy;
	if (kind === "none" || minimumSeparation === undefined) return undefined;
	const strategy = correlationStrategy({ kind, minimumSeparation, bands });
	const bytes = Float64Array.BYTES_PER_ELEMENT * length * participationReach(strategy).releases;
	if (bytes > MAX_PAST_BYTES) {
		const remedy =
			kind === "tree"
				? "Lower privacy.minimumSeparation"
				: "Use fewer privacy.bands, remove that key and set privacy.correlation to tree";
		throw new AlthingError(
			"job.invalid",
			`Correlated noise needs ${Math.ceil(bytes / 2 ** 20)} MiB of past sums for this model, and the limit is ${MAX_PAST_BYTES / 2 ** 20}. ${remedy}, or use a smaller model.`,
			{ bytes },
		);
	}
	return strategy;
}

/**
 * Returns a round's noise level, as an index into `plan.noise`. The plan fixes it in advance, unless the
 * noise is adaptive. It is then read from the state that the round starts from.
 * @param rounds the job's number of rounds
 * @throws AlthingError `training.bad_state` if that state lacks the adaptive level
 */
export function noiseLevelOf(
	plan: Pick<TrainingPlan, "noise" | "allocation">,
	round: number,
	rounds: number,
	state: { readonly allocation?: AllocationState },
): number {
	if (plan.allocation === undefined) return levelOf(round, rounds, plan.noise.length);
	if (state.allocation === undefined) {
		throw new AlthingError(
			"training.bad_state",
			"The state of this job lacks its adaptive noise level. Fetch it again from a peer.",
		);
	}
	return levelIn(state.allocation, round);
}

/** Whether a training round releases a point of the learning curve, for the model that it starts from. */
export function evaluatesCurve(
	{ training }: Pick<ResolvedJobSpec, "training">,
	{ evaluations }: Pick<TrainingPlan, "evaluations">,
	round: number,
): boolean {
	return evaluations > 0 && round % training.evaluateEveryRounds === 0;
}

/**
 * Returns the number of parameters of all global models together. A job that clusters its participants has
 * one model for each cluster.
 */
export function globalParameterCount({
	parameterCount,
	whole,
}: Pick<TrainingPlan, "parameterCount" | "whole">): number {
	return whole.clusters * parameterCount;
}

/** Hashes everything that participants must agree on, apart from the global state. */
export function planHash(specHash: Uint8Array, plan: TrainingPlan, who: Participation): Uint8Array {
	const { length, layout, whole, shared, noise, withinUnit, localSteps } = plan;
	const { allocation, compression, figures, report, publicValues, onShares, final } = plan;
	// The wrap probability is left out, because processors may differ in the last bit of an exponential.
	const { wrapProbability: _, ...encoding } = plan.encoding;
	return hashFields(
		"althing/training-plan/4",
		specHash,
		encodeCanonical({
			...hashedParticipation(who),
			length,
			layout: { ...layout },
			whole: { ...whole },
			shared: shared.ranges.map((range) => [...range]),
			...(compression === undefined ? {} : hashedCompression(compression, figures)),
			...(publicValues === undefined ? {} : { publicValues }),
			...(onShares === undefined ? {} : { threshold: onShares.threshold, circuits: [...onShares.circuits] }),
			encoding,
			...(plan.narrow && { narrowBits: plan.narrow.modulusBits }),
			noise: noise.map((level) => ({ ...level })),
			withinUnit,
			localSteps,
			...(report === undefined ? {} : { report: { ...report } }),
			...(final === undefined ? {} : { final: { ...final } as never, evaluations: plan.evaluations }),
			...(allocation === undefined ? {} : { prices: [...allocation.prices] }),
		}),
	);
}
