/** What a job takes of a site's memory, worked out before it is accepted. */

import type { FootprintFacts } from "../../../jobs/jobPlan.ts";
import { sumBytes } from "../../../jobs/sumRounds.ts";
import { chunkSizes } from "../../../learning/engine/chunkSizes.ts";
import { exampleValues } from "../../../learning/gradientCost.ts";
import { participationReach } from "../../../privacy/correlatedNoise/strategy.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { keepsLocalState } from "../job/personalizationChoice.ts";
import { optimizerOf } from "../job/trainingChoice.ts";
import { clientMomentumOf, isScreened } from "../robustness/robustnessChoice.ts";
import type { CompressionPlan } from "./compressionPlan.ts";
import { commonParameterCount, type TrainingPlan } from "./plan.ts";

const FLOAT32 = 4;
const FLOAT64 = 8;
/** What the site keeps for itself: before and after a round, and each once more as bytes. */
const OWN_STATES = 4;
/** The common state is on the disk; it is read for training while the last round's model is hashed for its record. */
const STATES_IN_USE = 2;
/** Local steps: the parameters as they move, and how far they have, in double precision. */
const LOCAL_STEPS = FLOAT32 + FLOAT64;
/** A question to an organization's own trainer, and its answer. */
const ASKED = 2 * FLOAT32;
/** The node's own engine: parameters, gradients and their sum in float32, and the sum over batches in double precision. */
const COMPUTED = 3 * FLOAT32 + FLOAT64;
/** Modes of robustness, some of whose rules go by the last round's mean update. */
const KEEPING_THE_MEAN = new Set<string | undefined>(["reputation", "clear", "secret_sharing"]);

/**
 * An estimate from above of the bytes a job holds at one site while it computes. Not counted: the program itself,
 * and messages on the network's own account (`network.limits`).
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
	// Inputs are screened, or wait for their senders' public parts.
	const keepsInputs = isScreened(spec) || publicValues !== undefined || report !== undefined;
	const shown = participants * FLOAT64 * (publicValues ?? 0);
	const own = keepsLocalState(spec) ? OWN_STATES * parameterCount * FLOAT64 : 0;
	const past = correlation === undefined ? 0 : 2 * participationReach(correlation).releases;
	// Of the last round that counted, and of the one that is under way.
	const momenta = clientMomentumOf(spec) > 0 ? 2 * length * FLOAT32 : 0;
	// The steps of a round follow each other, and each gives back what it had.
	const largestStep = Math.max(
		trainingBytes(spec, plan),
		sumBytes({ length, modulusBits: encoding.modulusBits }, participants, keepsInputs),
	);
	return (
		rows * (model.inputs + 1) * FLOAT32 +
		largestStep +
		own +
		momenta +
		shown +
		(onShares?.vectorBytes ?? 0) +
		past * length * FLOAT64 +
		(compression === undefined ? 0 : compressionBytes(compression)) +
		chunkSizes(model).at(-1)! * exampleValues(model) * FLOAT32
	);
}

/** From the common state to the encoded vector. */
function trainingBytes(spec: ResolvedJobSpec, plan: TrainingPlan): number {
	const isAsked = plan.model.tensors !== undefined;
	const { algorithm, localMomentum } = spec.training;
	const isPlain = algorithm === "fedsgd" || (isAsked && algorithm === "fedavg" && localMomentum === 0);
	const hasSteps = !isPlain || spec.privacy.mechanism === "site_gaussian";
	const perParameter = (isAsked ? ASKED : COMPUTED) + (hasSteps ? LOCAL_STEPS : 0);
	const beside = besideParameters(spec, plan);
	// The client's momentum is there once more while it is worked on.
	const vectors = clientMomentumOf(spec) > 0 ? 2 : 1;
	return (
		STATES_IN_USE * (commonParameterCount(plan) * FLOAT32 + beside) +
		// Parameters are read where they lie, everything else is taken out.
		beside +
		plan.parameterCount * perParameter +
		vectors * plan.length * FLOAT32
	);
}

/** What the common state has beside the parameters: moments in float32, and vectors that later rounds need. */
function besideParameters(spec: ResolvedJobSpec, plan: TrainingPlan): number {
	const { momentum, adaptive } = optimizerOf(spec);
	const moments = (momentum > 0 ? 1 : 0) + (adaptive === undefined ? 0 : 1);
	const { correlation, shared, layout, whole } = plan;
	const values =
		(spec.training.algorithm === "scaffold" ? shared.count : 0) +
		(KEEPING_THE_MEAN.has(spec.robustness?.mode) ? whole.length : 0) +
		(correlation === undefined ? 0 : participationReach(correlation).releases * layout.update);
	return moments * commonParameterCount(plan) * FLOAT32 + values * FLOAT64;
}

/** The update before it is reduced and after it is restored, what is not sent (three times on its way). */
function compressionBytes({ parameters, errorFeedback }: CompressionPlan): number {
	const kept = errorFeedback ? 3 * FLOAT32 : 0;
	return parameters * (2 * FLOAT64 + kept);
}
