/**
 * Turns a verified sum into the next global state. This is public arithmetic that every node repeats bit for
 * bit.
 */

import type { OpenedSum } from "../../../jobs/sumRounds.ts";
import { nextClippingNorm } from "../../../learning/adaptiveClipping.ts";
import { decodeRound, fillVoidRounds } from "../../../privacy/correlatedNoise/decoder.ts";
import { decodedValues } from "../../../privacy/fixedPoint.ts";
import {
	concatenated,
	part,
	scaled,
	type Values,
	valueAt,
	valuesOf,
	whole,
} from "../../../privacy/values.ts";
import type { RoundMetrics } from "../evaluation/metrics.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { type ClusterPhase, clusterPhase } from "../job/personalizationChoice.ts";
import { requireNoRetiredOptions } from "../job/retiredOptions.ts";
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
	/** The sum of the updates in real units, if it is decoded already. It replaces the first coordinates of `sum`. */
	readonly update?: Values | undefined;
}

export function applyRelease(input: Release): {
	state: GlobalState;
	metrics: RoundMetrics;
	leftOut?: readonly number[];
} {
	const { spec, plan, state, round, sum, survivors, fastSet, inPlace } = input;
	requireNoRetiredOptions(spec);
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
		// The weight that was clipped together with the update, if the job weights by records under a norm bound.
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

/** The trimmed mean under MPC takes its next round's range from this aggregate. */
function keptOfShared(
	spec: ResolvedJobSpec,
	aggregate: Float64Array | undefined,
): Pick<GlobalState, "lastAggregate"> {
	return aggregate !== undefined && sharedChoiceOf(spec)?.rule === "trimmed_mean"
		? { lastAggregate: aggregate }
		: {};
}

/** Decodes the sum to real units. Compression and correlated noise need the whole vector in memory. */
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

/** Returns the expected batch size or the number of survivors. The divisor never depends on records. */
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
			// Cluster sizes would have to be noised and charged, so they are assumed to be equal.
			const parted = phase === "parting" || phase === "apart" ? whole.clusters : 1;
			// Adaptive clipping sums gradients in units of the norm of their round.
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

/** Adds the summed changes to c, divided by all participants. Those outside the sum changed nothing. */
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

/** The norm that the next round clips to, from the noised count of gradients within this round's. */
function clippingNormAfter(
	{ privacy }: ResolvedJobSpec,
	plan: TrainingPlan,
	state: GlobalState,
	estimate: Values,
	divisor: number,
): number | undefined {
	if (state.clippingNorm === undefined || privacy.mechanism !== "distributed_gaussian") return undefined;
	const { clippingNorm: initialNorm, targetQuantile = 0.5, clippingRate: rate = 0.2 } = privacy;
	// Each example adds or subtracts half a unit, so only the public divisor is needed.
	const withinShare = valueAt(estimate, plan.layout.update - 1) / plan.withinUnit / divisor + 0.5;
	return nextClippingNorm({ targetQuantile, rate, initialNorm }, state.clippingNorm, withinShare);
}
