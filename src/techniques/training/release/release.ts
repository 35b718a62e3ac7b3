/**
 * Turns a round's unmasked sum into the next global state. This is the server's step in federated learning:
 * it decodes the sum, scales it to a mean update, and applies the global optimizer.
 *
 * There is no server here, so every participant performs the step itself, and the next round's decision
 * certifies the hash of the result. All nodes must therefore agree on every bit, and the arithmetic must be
 * exactly rounded and in a fixed order.
 *
 * The step reads no records, only values that the round has revealed to all participants. In a private job it
 * is post-processing, and costs no privacy budget.
 */

import type { OpenedSum } from "#src/jobs/sumRounds.ts";
import { nextClippingNorm } from "#src/learning/adaptiveClipping.ts";
import { decodeRound, fillVoidRounds } from "#src/privacy/correlatedNoise/decoder.ts";
import { decodedValues } from "#src/privacy/fixedPoint.ts";
import { concatenated, part, scaled, type Values, valueAt, valuesOf, whole } from "#src/privacy/values.ts";
import type { RoundMetrics } from "../evaluation/metrics.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { type ClusterPhase, clusterPhase } from "../job/personalizationChoice.ts";
import { allocationAfter } from "../plan/adaptiveNoise.ts";
import { boundedWeightOf, weightedDivisor } from "../plan/boundedWeight.ts";
import { expectedBatchOf } from "../plan/declaredBatch.ts";
import { noiseLevelOf } from "../plan/plan.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import { MAX_STEPS, variateUnit } from "../plan/updateLayout.ts";
import { clearChoiceOf, sharedChoiceOf, validatesInputs } from "../robustness/robustnessChoice.ts";
import { setBufferMeans } from "./bufferMeans.ts";
import { robustMean } from "./clearUpdate.ts";
import { curvePoint } from "./curve.ts";
import type { GlobalState } from "./globalState.ts";
import { takeMetrics } from "./metricPacking.ts";
import { globalOptimizerOf } from "./optimizers.ts";
import { reputationAfter } from "./reputationUpdate.ts";
import { normBoundAfter, siteNormBound } from "./robustUpdate.ts";
import { type RoundCompression, roundCompression } from "./roundCompression.ts";

interface Release extends OpenedSum {
	readonly spec: ResolvedJobSpec;
	readonly plan: TrainingPlan;
	readonly state: GlobalState;
	/** Whether the next state may overwrite the vectors of `state`. */
	readonly inPlace?: boolean;
	/**
	 * The sum of the updates in real units, if it is already decoded. It replaces the first coordinates of
	 * `sum`.
	 */
	readonly update?: Values | undefined;
}

/**
 * Applies one round's sum to the global state.
 * @param input `sum` holds the survivors' total modulo 2^modulusBits in the plan's layout, and `survivors` is
 *   their number
 * @returns the next state, the round's metrics and, if a robust rule was applied to plaintext updates, the
 *   indices of the survivors that it left out
 */
export function applyRelease(input: Release): {
	state: GlobalState;
	metrics: RoundMetrics;
	leftOut?: readonly number[];
} {
	const { spec, plan, state, round, sum, survivors, fastSet, inPlace } = input;
	const { metrics: figures, weights } = takeMetrics(plan, sum);
	const compression =
		plan.compression === undefined ? undefined : roundCompression(plan.compression, state.compression, round);
	const { estimate, ...decoded } = input.update
		? { estimate: input.update }
		: releasedValues(plan, state, round, sum, compression);
	const phase = clusterPhase(spec.personalization, spec.training, round);
	const units = unitsOf(spec, plan, phase, state, {
		weights,
		survivors,
		// If the job weights participants by their records under a norm bound, the update's last coordinate is
		// the weight, which was clipped together with it.
		bounded: plan.layout.update === 0 ? 0 : valueAt(estimate, plan.layout.update - 1),
	});
	const { shown } = input;
	const robust =
		shown === undefined || clearChoiceOf(spec) === undefined
			? undefined
			: robustMean(spec, plan, state, shown.parts, shown.beacon);
	const aggregate = input.aggregate ?? robust?.mean;
	const means = aggregate === undefined ? meansOf(plan, estimate, units) : valuesOf(aggregate);
	const restored = compression?.restore(whole(means));
	const clippingNorm = clippingNormAfter(spec, plan, state, estimate, publicDivisor(spec, plan, survivors));
	const controlVariate = controlVariateAfter(spec, plan, state, estimate);
	const reputation = reputationAfter(spec, state, () => whole(means), input.alignments, round);
	const update = restored === undefined ? means : valuesOf(restored);
	const released = {
		round,
		phase,
		sum: estimate,
		unit: units[0]!,
		means: update,
		survivors,
		fastSet,
		inPlace,
	};
	const stepped = globalOptimizerOf(spec, plan).step(state, released);
	setBufferMeans(plan, sum, stepped.parameters, phase === "joint");
	const { rounds } = spec.training;
	const noise = plan.noise[noiseLevelOf(plan, round, rounds, state)]!;
	const { metrics, loss } = curvePoint(spec, plan, noise, { round, figures, sum, survivors });
	return {
		state: {
			...stepped,
			...(clippingNorm === undefined ? {} : { clippingNorm }),
			...(controlVariate === undefined ? {} : { controlVariate }),
			...decoded,
			...normBoundAfter(spec, plan, state, input.norms),
			...robust?.kept,
			...keptOfShared(spec, input.aggregate),
			...reputation,
			...(state.compression === undefined ? {} : { compression: state.compression }),
			...(plan.allocation === undefined || state.allocation === undefined
				? {}
				: { allocation: allocationAfter(plan.allocation, state.allocation, { round, rounds, loss }) }),
		},
		metrics,
		...(robust === undefined ? {} : { leftOut: robust.leftOut }),
	};
}

/**
 * Keeps the aggregate in the state if the job computes a trimmed mean under MPC, which takes the next round's
 * range from it.
 */
function keptOfShared(
	spec: ResolvedJobSpec,
	aggregate: Float64Array | undefined,
): Pick<GlobalState, "lastAggregate"> {
	return aggregate !== undefined && sharedChoiceOf(spec)?.rule === "trimmed_mean"
		? { lastAggregate: aggregate }
		: {};
}

/**
 * Decodes the summed update to real units. With correlated noise, it also inverts the strategy matrix to
 * estimate this round's sum. The values are decoded lazily, except that compression and correlated noise need
 * the whole vector in memory.
 */
function releasedValues(
	{ layout, encoding, correlation }: TrainingPlan,
	state: GlobalState,
	round: number,
	sum: Uint32Array,
	compression: RoundCompression | undefined,
): { readonly estimate: Values } & Pick<GlobalState, "decoder" | "decodedRounds"> {
	const released = decodedValues(sum.subarray(0, layout.update), encoding);
	if (compression === undefined && correlation === undefined) return { estimate: released };
	const values = whole(released);
	compression?.gatherBack(values);
	if (correlation === undefined) return { estimate: valuesOf(values) };

	const gap = { first: state.decodedRounds ?? round, end: round };
	const before = fillVoidRounds(correlation, state.decoder ?? [], gap, values.length);
	const decoded = decodeRound(correlation, before, round, values);
	return {
		estimate: valuesOf(decoded.estimate),
		decoder: decoded.state,
		...(state.decodedRounds !== undefined && { decodedRounds: round + 1 }),
	};
}

/**
 * Returns the expected batch size if the sum is over sampled records or persons, and otherwise the number of
 * survivors. Both are public. The actual batch size depends on the records, so it is never used.
 */
function publicDivisor(
	{ privacy, training }: ResolvedJobSpec,
	plan: TrainingPlan,
	survivors: number,
): number {
	const perRecord = privacy.mechanism === "distributed_gaussian" && privacy.unit !== "client";
	return perRecord ? expectedBatchOf({ training }, plan) : survivors;
}

/** Returns, for each global model, the factor that turns its sum of updates into a mean. */
function unitsOf(
	spec: ResolvedJobSpec,
	plan: TrainingPlan,
	phase: ClusterPhase,
	state: GlobalState,
	sums: { readonly weights: Float64Array; readonly survivors: number; readonly bounded: number },
): number[] {
	const { privacy, aggregation } = spec;
	const { whole } = plan;
	const { clippingNorm = 1 } = state;
	const { weights, survivors } = sums;
	if (boundedWeightOf(spec) !== undefined)
		return [1 / weightedDivisor(sums.bounded, siteNormBound(spec, state), survivors)];
	return Array.from({ length: whole.clusters }, (_, cluster) => {
		if (privacy.mechanism !== "none" || validatesInputs(spec)) {
			// Once the participants have split into clusters, the clusters are assumed to be of equal size. Their
			// true sizes would have to be noised and charged.
			const parted = phase === "parting" || phase === "apart" ? whole.clusters : 1;
			// With adaptive clipping, gradients are summed in units of the round's clipping norm.
			return (clippingNorm / publicDivisor(spec, plan, survivors)) * parted;
		}
		const weight = weights[cluster]!;
		// No participant had records or chose this model, so the sum is zero too.
		if (weight <= 0) return 1;
		const mean = aggregation.updateNormBound / weight;
		// FedNova multiplies the per-step update by the participants' mean number of steps.
		return whole.steps === undefined ? mean : mean * ((weights[whole.steps]! / weight) * MAX_STEPS);
	});
}

/** Returns each global model's mean update, without the coordinates that follow them. */
function meansOf({ whole, compression }: TrainingPlan, estimate: Values, units: readonly number[]): Values {
	// Compressed jobs have one global model.
	const { shared, clusters } =
		compression === undefined ? whole : { shared: compression.values, clusters: 1 };
	const means = units.slice(0, clusters).map((unit, i) => scaled(part(estimate, i * shared, shared), unit));
	return concatenated(means);
}

/**
 * Returns the next global control variate c of SCAFFOLD (Karimireddy et al. 2020). The summed changes are
 * divided by the number of all participants, because those outside the sum have not changed their own
 * variates.
 */
function controlVariateAfter(
	{ training }: ResolvedJobSpec,
	{ whole: layout, participants }: TrainingPlan,
	{ controlVariate, clippingNorm = 1 }: GlobalState,
	estimate: Values,
): Float64Array | undefined {
	if (controlVariate === undefined || layout.variates === undefined) return undefined;
	const changes = whole(part(estimate, layout.variates, controlVariate.length));
	const unit = clippingNorm / (variateUnit(training) * participants);
	return controlVariate.map((value, i) => value + changes[i]! * unit);
}

/**
 * Returns the next round's norm under adaptive clipping (Andrew et al. 2021), or undefined if the norm is
 * fixed. It follows from the noised fraction of gradients that were within this round's norm.
 */
function clippingNormAfter(
	{ privacy }: ResolvedJobSpec,
	plan: TrainingPlan,
	state: GlobalState,
	estimate: Values,
	divisor: number,
): number | undefined {
	if (state.clippingNorm === undefined || privacy.mechanism !== "distributed_gaussian") return undefined;
	const { clippingNorm: initialNorm, targetQuantile = 0.5, clippingRate: rate = 0.2 } = privacy;
	// Each example adds half a unit if it is within the norm, and otherwise subtracts it. The fraction can
	// therefore be estimated from the public divisor, without the actual batch size.
	const withinShare = valueAt(estimate, plan.layout.update - 1) / plan.withinUnit / divisor + 0.5;
	return nextClippingNorm({ targetQuantile, rate, initialNorm }, state.clippingNorm, withinShare);
}
