/** Estimates a job's memory use at one participant before the job is accepted. */

import type { FootprintFacts } from "#src/jobs/jobPlan.ts";
import { sumBytes } from "#src/jobs/sumRounds.ts";
import { chunkBytes } from "#src/learning/engine/chunkSizes.ts";
import { participationReach } from "#src/privacy/correlatedNoise/strategy.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { keepsLocalState } from "../job/personalizationChoice.ts";
import { personBounds } from "../job/privacyChoice.ts";
import { optimizerOf } from "../job/trainingChoice.ts";
import { clientMomentumOf, validatesInputs } from "../robustness/robustnessChoice.ts";
import type { CompressionPlan } from "./compressionPlan.ts";
import { globalParameterCount } from "./plan.ts";
import type { TrainingPlan } from "./trainingPlan.ts";

const FLOAT32 = 4;
const FLOAT64 = 8;
/** Copies of the local state: before and after a round, each decoded and encoded. */
const OWN_STATES = 4;
/** The global state is on disk. It is read for training while the previous round's model is being hashed. */
const STATES_IN_USE = 2;
/** Local steps hold the current parameters, and their change in double precision. */
const LOCAL_STEPS = FLOAT32 + FLOAT64;
/** A request to an attached trainer, and its answer. */
const ASKED = 2 * FLOAT32;
/** The node's own engine: parameters, gradients and their sum in float32, and the sum over batches in double precision. */
const COMPUTED = 3 * FLOAT32 + FLOAT64;
/** Robustness modes that may keep the last round's aggregate. */
const KEEPING_THE_MEAN = new Set<string | undefined>(["reputation", "clear", "secret_sharing"]);

/**
 * Returns an upper estimate of a job's memory in bytes. It excludes the program itself and network buffers
 * (`network.limits`).
 */
export function trainingFootprint(
	spec: ResolvedJobSpec,
	plan: TrainingPlan,
	{ rows, participants }: FootprintFacts,
): number {
	const {
		length,
		encoding,
		model,
		parameterCount,
		correlation,
		compression,
		publicValues,
		report,
		onShares,
	} = plan;
	// Inputs are held for validation, or until their senders' public parts arrive.
	const keepsInputs = validatesInputs(spec) || publicValues !== undefined || report !== undefined;
	const shown = participants * FLOAT64 * (publicValues ?? 0);
	const own = keepsLocalState(spec) ? OWN_STATES * parameterCount * FLOAT64 : 0;
	const past = correlation === undefined ? 0 : 2 * participationReach(correlation).releases;
	// One for the last counted round and one for the current round.
	const momenta = clientMomentumOf(spec) > 0 ? 2 * length * FLOAT32 : 0;
	// The steps of a round run in sequence, and each frees its memory.
	const largestStep = Math.max(
		trainingBytes(spec, plan),
		sumBytes({ length, modulusBits: encoding.modulusBits }, participants, keepsInputs),
	);
	// An attached trainer holds its rows itself.
	const rowsEach = (spec.model.kind !== "trainer" && personBounds(spec.privacy)?.rowsPerPerson) || 1;
	return (
		// The automatic optimizer copies a batch, which may be all records, and standardizes it.
		((plan.columns ?? plan.additive) === undefined ? 1 : 3) * rows * (model.inputs + 1) * FLOAT32 +
		largestStep +
		own +
		momenta +
		// A fast session keeps the vector with the whole noise share, in case it fails.
		(plan.shareCounts === undefined ? 0 : length * FLOAT32) +
		shown +
		(onShares?.vectorBytes ?? 0) +
		past * length * FLOAT64 +
		(compression === undefined ? 0 : compressionBytes(compression)) +
		chunkBytes(model, rowsEach)
	);
}

/** The memory for turning the global state into an encoded vector. */
function trainingBytes(spec: ResolvedJobSpec, plan: TrainingPlan): number {
	const isAsked = plan.model.tensors !== undefined;
	const { algorithm, localMomentum } = spec.training;
	const isPlain = algorithm === "fedsgd" || (isAsked && algorithm === "fedavg" && localMomentum === 0);
	const hasSteps = !isPlain || spec.privacy.mechanism === "site_gaussian";
	const perParameter = (isAsked ? ASKED : COMPUTED) + (hasSteps ? LOCAL_STEPS : 0);
	const beside = besideParameters(spec, plan);
	// Client momentum needs a working copy.
	const vectors = clientMomentumOf(spec) > 0 ? 2 : 1;
	return (
		STATES_IN_USE * (globalParameterCount(plan) * FLOAT32 + beside) +
		// Parameters are read in place, and everything else is copied.
		beside +
		plan.parameterCount * perParameter +
		vectors * plan.length * FLOAT32
	);
}

/** The size of the global state without its parameters: float32 moments, and vectors for later rounds. */
function besideParameters(spec: ResolvedJobSpec, plan: TrainingPlan): number {
	const { momentum, adaptive } = optimizerOf(spec);
	const moments = (momentum > 0 ? 1 : 0) + (adaptive === undefined ? 0 : 1);
	const { correlation, shared, layout, whole } = plan;
	const values =
		// Two float32 copies of the weights, the whitening and the moments.
		(plan.columns === undefined ? 0 : shared.count + plan.columns.matrixLength + whole.length) +
		// The whitening, then the covariances, their pooled sums and the three copies of the weights.
		(plan.additive === undefined ? 0 : plan.additive.terms.matrixLength + 5 * whole.length) +
		(spec.training.algorithm === "scaffold" ? shared.count : 0) +
		(KEEPING_THE_MEAN.has(spec.robustness?.mode) ? whole.length : 0) +
		(correlation === undefined ? 0 : participationReach(correlation).releases * layout.update);
	return moments * globalParameterCount(plan) * FLOAT32 + values * FLOAT64;
}

/** The update before reduction and after restoration, and three copies of the remainder. */
function compressionBytes({ parameters, errorFeedback }: CompressionPlan): number {
	const kept = errorFeedback ? 3 * FLOAT32 : 0;
	return parameters * (2 * FLOAT64 + kept);
}
