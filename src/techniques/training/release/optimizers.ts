/**
 * The optimizers of the global model, behind one interface. Their steps only post-process a released sum, with arithmetic
 * that gives every node the same bits. What a participant adds to that sum is in local/updates.ts.
 */

import type { FastSet } from "#crypto/aggregation/fastSums.ts";
import { applyGradient, type OptimizerState } from "#src/learning/optimizer.ts";
import { splitShare } from "#src/privacy/noiseShares.ts";
import { concatenated, part, type Values, whole } from "#src/privacy/values.ts";
import { afterAdditiveRound } from "../additive/additiveRound.ts";
import { type AdditivePlan, type AdditiveState, initialAdditiveState } from "../additive/additiveState.ts";
import { afterAutomaticRound } from "../automatic/automaticRound.ts";
import { type AutomaticState, initialAutomaticState } from "../automatic/automaticState.ts";
import type { Columns } from "../automatic/columns.ts";
import type { Total } from "../automatic/counts.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { rateFactorsOf } from "../job/learningRateFactors.ts";
import type { ClusterPhase } from "../job/personalizationChoice.ts";
import { placedValues } from "../job/sharedParameters.ts";
import { appendsSums } from "../job/statisticsChoice.ts";
import { optimizerOf } from "../job/trainingChoice.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import { LOSS_UNIT } from "../plan/updateLayout.ts";
import { withAppendedSum } from "./appendedSums.ts";

/** The part of the global state that an optimizer steps. */
export interface Optimized {
	/** Empty in a compact state, whose network `withNetwork` writes. */
	readonly parameters: Float32Array;
	readonly optimizer: OptimizerState;
	/** With the automatic optimizer, what it has measured, and the weights that it trains. */
	readonly automatic?: AutomaticState;
	/** The same for an additive model. */
	readonly additive?: AdditiveState;
	/** For clustering, each global model's measured mean loss, up to a common constant. */
	readonly clusterLosses?: readonly number[];
}

/** What a round has released, in real units. */
interface ReleasedRound {
	/** Counted from 0. */
	readonly round: number;
	readonly phase: ClusterPhase;
	/** The sum of the survivors' updates, with its noise. */
	readonly sum: Values;
	/** The factor that turns the first global model's sum into a mean. */
	readonly unit: number;
	/** Each global model's mean or robust aggregate, after decompression. */
	readonly means: Values;
	readonly survivors: number;
	readonly fastSet: FastSet | undefined;
	/** Whether the next state may overwrite the vectors of the last. */
	readonly inPlace: boolean | undefined;
}

interface GlobalOptimizer {
	/** Returns the fields of its own in the state before the first round. */
	initial?(parameters: Float32Array): Partial<Optimized>;
	/**
	 * Returns its part of the next state, and no other field of `before`.
	 * @throws AlthingError `learning.not_finite`
	 */
	step(before: Optimized, released: ReleasedRound): Optimized;
}

export function globalOptimizerOf(spec: ResolvedJobSpec, plan: TrainingPlan): GlobalOptimizer {
	if (plan.additive !== undefined) return additiveOptimizer(spec, plan, plan.additive);
	if (plan.columns !== undefined) return automaticOptimizer(spec, plan, plan.columns);
	return appendsSums(spec) ? appendingOptimizer(spec, plan) : gradientOptimizer(spec, plan);
}

function additiveOptimizer(spec: ResolvedJobSpec, plan: TrainingPlan, own: AdditivePlan): GlobalOptimizer {
	const job = { ...own, spec };
	return {
		initial: () => ({ additive: initialAdditiveState(own.terms) }),
		step: ({ optimizer, additive: before }, released) => {
			const additive = afterAdditiveRound(job, before!, released.round, totalOf(plan, released));
			// The state leaves out the much larger network that computes the model (see `withNetwork`).
			return { parameters: new Float32Array(0), optimizer, additive };
		},
	};
}

function automaticOptimizer(spec: ResolvedJobSpec, plan: TrainingPlan, columns: Columns): GlobalOptimizer {
	const job = { spec, model: plan.model, columns };
	return {
		initial: (parameters) => ({ automatic: initialAutomaticState(plan.model, columns, parameters) }),
		step: ({ parameters, optimizer, automatic }, released) => {
			const before = { parameters, optimizer, automatic: automatic! };
			return afterAutomaticRound(job, before, totalOf(plan, released), released.round);
		},
	};
}

/** Returns a round's sum with the size of its noise, for the optimizers that derive their own settings from both. */
function totalOf(plan: TrainingPlan, { sum, unit, survivors, fastSet }: ReleasedRound): Total {
	const noise = plan.noise[0]!;
	// Too low for sums of two, which keep whole shares. But all builds must compute the same state.
	const split = plan.shareCounts && fastSet && splitShare(noise.parameterSigma, plan.shareCounts, fastSet);
	const share = split?.sigmaFast ?? noise.parameterSigma;
	const sigma = (share * Math.sqrt(survivors)) / plan.encoding.scale;
	const sums = whole(part(sum, 0, plan.whole.length));
	return { values: sigma === 0 ? sums.map((value) => value * unit) : sums, sigma, survivors };
}

function appendingOptimizer(spec: ResolvedJobSpec, plan: TrainingPlan): GlobalOptimizer {
	return {
		step: ({ parameters, optimizer }, { sum }) => ({
			parameters: withAppendedSum(spec, plan, parameters, sum),
			optimizer,
		}),
	};
}

/** Steps the global models against their mean gradients or, in the `measured` phase, records their losses. */
function gradientOptimizer(spec: ResolvedJobSpec, plan: TrainingPlan): GlobalOptimizer {
	return {
		step: ({ parameters, optimizer, clusterLosses }, { phase, means, inPlace }) => {
			if (phase === "measured") {
				const losses = whole(part(means, 0, plan.whole.clusters));
				return { parameters, optimizer, clusterLosses: Array.from(losses, (value) => value / LOSS_UNIT) };
			}
			const settings = { ...optimizerOf(spec), factors: rateFactorsOf(spec) };
			const next = applyGradient(settings, optimizer, parameters, gradientOf(plan, phase, means), inPlace);
			return { parameters: next.parameters, optimizer: next.state, ...(clusterLosses && { clusterLosses }) };
		},
	};
}

/** Places the means in a gradient over all global models' parameters. */
function gradientOf(
	{ whole: { clusters }, shared }: TrainingPlan,
	phase: ClusterPhase,
	means: Values,
): Values {
	if (clusters === 1 && shared.count === shared.of) return part(means, 0, shared.count);
	const models = Array.from({ length: clusters }, (_, cluster) => {
		const from = (phase === "joint" ? 0 : cluster) * shared.count;
		return placedValues(shared, part(means, from, shared.count));
	});
	return concatenated(models);
}
