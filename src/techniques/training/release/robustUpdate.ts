/**
 * Prepares an update for robust aggregation: client momentum, equal weights (a claimed record count could be
 * inflated), and clipping to the public L2 bound. With `norm_bound` and `reputation`, the bound follows the
 * certified norms of the previous round (runningBound.ts).
 */

import type { ValidationRules } from "#crypto/aggregation/validationRules.ts";
import { blend } from "#src/learning/vectors/passes.ts";
import { divided, forEachBlock, normOf, scaled, type Values, valuesOf } from "#src/privacy/values.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { boundedWeightOf, weightedWithin } from "../plan/boundedWeight.ts";
import { sharedNoiseBound } from "../plan/noise/sharedNoiseBound.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import { clientMomentumOf, weighsAlike } from "../robustness/robustnessChoice.ts";
import { nextNormBound } from "../robustness/runningBound.ts";
import type { GlobalState } from "./globalState.ts";
import { reputationRules } from "./reputationUpdate.ts";

type Choice = Pick<ResolvedJobSpec, "robustness" | "aggregation" | "privacy">;

/** Returns the L2 bound on an update before encoding, for the round that starts from a state. */
export function siteNormBound(
	{ aggregation }: Pick<Choice, "aggregation">,
	{ normBound = aggregation.updateNormBound }: Pick<GlobalState, "normBound">,
): number {
	return Math.min(normBound, aggregation.updateNormBound);
}

/**
 * The bound of the next round.
 * @param norms estimated norms of the survivors' vectors, in integer units, as certified
 */
export function normBoundAfter(
	spec: Choice,
	plan: TrainingPlan,
	state: GlobalState,
	norms: readonly number[] | undefined,
): Pick<GlobalState, "normBound"> {
	const { normBound } = state;
	if (normBound === undefined || norms === undefined || norms.length === 0)
		return { ...(normBound === undefined ? {} : { normBound }) };
	const lengths = norms.map((norm) => norm / plan.encoding.scale);
	return { normBound: nextNormBound(lengths, normBound, spec.aggregation.updateNormBound) };
}

/**
 * Returns the input validation rules of a round. `normBound` is the largest norm of an honest vector, in
 * integer units.
 */
export function inputValidationRules(
	spec: Choice & Pick<ResolvedJobSpec, "training">,
	plan: TrainingPlan,
	state: GlobalState,
): ValidationRules {
	const { robustness } = spec;
	const { update } = plan.layout;
	if (spec.privacy.mechanism === "distributed_gaussian")
		return { coordinates: update, hidesLengths: true, normBound: sharedNoiseBound(spec, plan) };
	const bound = siteNormBound(spec, state);
	// Rounding moves a coordinate by at most half a unit, and stochastic rounding by one. The margin covers
	// floating-point error.
	const rounding = Math.sqrt(update) / (plan.compression === undefined ? 2 : 1);
	return {
		coordinates: update,
		...(spec.privacy.mechanism === "site_gaussian" ? { privateInputs: true } : {}),
		...(robustness?.mode === "reputation" ? { reputation: reputationRules(robustness, state) } : {}),
		normBound: (bound * plan.encoding.scale + rounding) * (1 + 2 ** -20),
	};
}

/**
 * Computes m <- decay m + (1 - decay) u, followed by the total weight 1 - decay^t after t rounds. Dividing by
 * it corrects the initial bias, as in Adam (Kingma and Ba 2015).
 */
function averaged(update: Values, momentum: Float32Array | undefined, decay: number): Float32Array {
	const next = new Float32Array(update.length + 1);
	const before = momentum?.length === next.length ? momentum : next;
	forEachBlock(update, (block, from) =>
		blend(next.subarray(from), decay, before.subarray(from), 1 - decay, block),
	);
	next[update.length] = decay * before[update.length]! + (1 - decay);
	return next;
}

function corrected(momentum: Float32Array): Values {
	const weights = momentum.at(-1)!;
	return divided(valuesOf(momentum.subarray(0, -1)), weights);
}

export interface RobustUpdate {
	/** Followed by the bounded weight, if the job has one. */
	readonly update: Values;
	readonly weight: number;
	/** The momentum for the next round if this vector is in the sum, followed by its total weight. */
	readonly momentum?: Float32Array;
}

/**
 * Applies the job's robustness mode to a participant's update.
 * @param sent the clipped update and its nominal weight
 * @param momentum from the last round whose sum included this participant
 */
export function robustUpdate(
	spec: Choice,
	state: GlobalState,
	sent: { readonly update: Values; readonly weight: number },
	momentum: Float32Array | undefined,
): RobustUpdate {
	if (!weighsAlike(spec)) return sent;
	const weight = spec.privacy.mechanism === "none" ? spec.aggregation.updateNormBound : 0;
	const decay = clientMomentumOf(spec);
	const bound = siteNormBound(spec, state);
	if (boundedWeightOf(spec) !== undefined) {
		const kept = decay === 0 ? undefined : averaged(sent.update, momentum, decay);
		const share = sent.weight / spec.aggregation.updateNormBound;
		const update = weightedWithin(kept === undefined ? sent.update : corrected(kept), share, bound);
		return { update, weight: sent.weight, ...(kept === undefined ? {} : { momentum: kept }) };
	}
	if (decay === 0) return { update: sent.update, weight };
	const kept = averaged(sent.update, momentum, decay);
	const average = corrected(kept);
	const length = normOf(average);
	const factor = length > 0 ? Math.min(1, bound / length) : 1;
	return { update: scaled(average, factor), weight, momentum: kept };
}
