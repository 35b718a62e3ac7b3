/** Computes a participant's update from its local steps, before encoding and distributed noise. */

import { AlthingError } from "#crypto/error.ts";
import { sampleExamples } from "#src/data/batches/exampleBatches.ts";
import { gather } from "#src/data/dataset.ts";
import { personCount } from "#src/data/persons/drawRows.ts";
import { sumExactly } from "#src/jobs/kernel/sampleSums.ts";
import { type PrivateLocalTrainingPlan, trainLocallyInPrivate } from "#src/learning/localTraining.ts";
import { addTo } from "#src/learning/vectors/passes.ts";
import { unlessFailed } from "#src/privacy/kernel/failures.ts";
import { divided, normOf, scaled, type Values, valuesOf, whole, withLast } from "#src/privacy/values.ts";
import { automaticStatistic, exactSamplingRate } from "../automatic/automaticRound.ts";
import { automaticLength } from "../automatic/columns.ts";
import type { SharedNoise } from "../job/privacyChoice.ts";
import { appendsSums } from "../job/statisticsChoice.ts";
import { boundedWeightOf } from "../plan/boundedWeight.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import { MAX_STEPS } from "../plan/updateLayout.ts";
import type { LocalBuffers } from "../release/bufferMeans.ts";
import type { GlobalState } from "../release/globalState.ts";
import { siteNormBound } from "../release/robustUpdate.ts";
import type { RoundCompression } from "../release/roundCompression.ts";
import { clientMomentumOf, weighsAlike } from "../robustness/robustnessChoice.ts";
import type { LocalState } from "./localState.ts";
import { type LocalContext, type LocalSteps, plainSteps, runLocalSteps } from "./localSteps.ts";

/** Weights are record counts capped at this value, so that no participant dominates without bound. */
const WEIGHT_CAP = 100_000;

/** The inputs from which a round's update is computed. */
export interface RoundContext extends LocalContext {
	readonly compression: RoundCompression | undefined;
	/** With error feedback, the remainder that has not been sent yet. */
	readonly unsent: Float32Array | undefined;
	/** The local state before the round. */
	readonly own: LocalState;
}

/** Returns the number of training records or, with `unit: person`, persons. */
function trainingExamples({ train, streamed }: LocalContext): number {
	return streamed?.trainingRows ?? personCount(train);
}

/** A participant's update, clipped and multiplied by its weight. */
export interface LocalUpdate {
	readonly update: Values;
	/** In the order of the plan's update layout; zeros if weights are equal. */
	readonly weights: Float64Array;
	/** The local state that takes effect if the update is in the sum. */
	readonly own: LocalState;
	/** With error feedback, the remainder that is not sent. */
	readonly unsent?: Float32Array;
	/** Present if the job has buffers, and this participant has trained. */
	readonly buffers?: LocalBuffers;
}

/** For adaptive clipping, scales the update to units of the norm and appends the count. */
function withCount({ withinUnit }: TrainingPlan, sent: Values, norm: number, count: number): Values {
	return withLast(divided(sent, norm), withinUnit * count);
}

/**
 * Returns the participant's whole update, clipped for client-level privacy. Adaptive clipping works as in
 * roundStatistic.ts, with the participant as the only example.
 */
export async function clientUpdate(
	site: RoundContext,
	privacy: SharedNoise,
	round: number,
	state: GlobalState,
): Promise<LocalUpdate> {
	const { plan, own } = site;
	const norm = state.clippingNorm ?? privacy.clippingNorm;
	const train = async () => {
		const steps = await runLocalSteps(site, round, state, own, plainSteps(site));
		const parts = split(site, steps.direction);
		return Number.isFinite(normOf(parts.sent)) ? { steps, ...parts } : undefined;
	};
	const trained = trainingExamples(site) === 0 ? undefined : await unlessFailed(train);
	const { steps, sent, ...rest } = trained ?? { steps: undefined, ...split(site, zeros(plan.whole.length)) };
	const factor = shrinkage(sent, norm);
	const update = scaled(sent, factor);
	// An organization without records must count as zero, because it is the neighboring input in the guarantee.
	const within = trainingExamples(site) === 0 ? 0 : factor === 1 ? 0.5 : -0.5;
	return {
		update: state.clippingNorm === undefined ? update : withCount(plan, update, norm, within),
		weights: new Float64Array(plan.whole.weights),
		own: steps?.keep(factor) ?? own,
		...rest,
	};
}

/**
 * Adds the remainder of earlier rounds to an update, and splits the result into the parts that are sent and
 * kept. Clipping comes afterwards, so the bound holds for whatever is sent.
 */
function split(
	{ compression, plan, unsent }: RoundContext,
	direction: Values,
): { readonly sent: Values; readonly unsent?: Float32Array } {
	if (compression === undefined) return { sent: direction };
	const update = whole(direction);
	if (unsent !== undefined) addTo(update, unsent);
	const sent = valuesOf(compression.reduce(update));
	return plan.compression?.errorFeedback === true ? { sent, unsent: compression.unsent(update) } : { sent };
}

/**
 * Runs local DP-SGD and returns the negated change in parameters. The result is already private and needs no
 * noise share.
 * @param site holds no records
 */
export async function privateLocalUpdate(
	site: RoundContext,
	round: number,
	state: GlobalState,
	noisedSum: PrivateLocalTrainingPlan["noisedSum"],
): Promise<LocalUpdate> {
	const { spec, plan, own } = site;
	const descent = { steps: plan.localSteps, expectedBatchSize: spec.training.localBatch, noisedSum };
	const steps = await undefinedIfDiverged(() =>
		runLocalSteps(site, round, state, own, (start, rule) =>
			trainLocallyInPrivate(start, { ...rule, ...descent }),
		),
	);
	const { sent, ...rest } = split(site, steps?.direction ?? zeros(plan.whole.length));
	const factor = shrinkage(sent, boundOf(spec, state));
	return {
		update: scaled(sent, factor),
		// Equal weights keep the record count private.
		weights: new Float64Array(plan.whole.weights),
		own: steps?.keep(factor) ?? own,
		...rest,
	};
}

/**
 * Without differential privacy, returns the clipped update times the participant's weight, and the weights.
 */
export async function unprotectedUpdate(
	site: RoundContext,
	round: number,
	state: GlobalState,
): Promise<LocalUpdate> {
	const { spec, plan, unsent, own } = site;
	const rows = trainingExamples(site);
	const { whole: layout, compression } = plan;
	const weights = new Float64Array(layout.weights);
	if (rows === 0) {
		const nothing = zeros(compression?.values ?? layout.length);
		return { update: nothing, weights, own, ...(unsent === undefined ? {} : { unsent }) };
	}
	if (appendsSums(spec)) {
		// Neither weighted nor clipped: an answer that is longer than the bound has already been refused.
		const { sum } = await site.trainer.gradientSum(state.parameters, site.train);
		return { update: valuesOf(sum), weights, own };
	}
	const bounded = boundedWeightOf(spec);
	const largest = bounded ?? compression?.largestWeight ?? WEIGHT_CAP;
	const claimed = Math.min(rows, largest) / largest;
	// Under a norm bound, the weight is applied together with the bound (robustUpdate.ts).
	const share = weighsAlike(spec) ? 1 : claimed;
	const { direction, cluster, steps, buffers, keep }: LocalSteps =
		(await automaticMean(site, state, round)) ??
		(await runLocalSteps(site, round, state, own, plainSteps(site)));
	const { sent, ...rest } = split(site, direction);
	const factor = shrinkage(sent, boundOf(spec, state));
	// Control variates are an unweighted mean over the participants.
	const update = scaled(scaled(sent, factor), share, layout.variates);
	const weight = (bounded === undefined ? share : claimed) * spec.aggregation.updateNormBound;
	weights[cluster] = weight;
	if (layout.steps !== undefined) weights[layout.steps] = (weight * steps) / MAX_STEPS;
	const records = bounded === undefined && weighsAlike(spec) ? 1 : Math.min(rows, largest);
	const learned = buffers && { buffers: { values: buffers, cluster, weight: records } };
	return { update, weights, own: keep(factor), ...learned, ...rest };
}

/** Returns the automatic optimizer's mean over a sample, as the outcome of one local step; undefined with another optimizer. */
async function automaticMean(site: RoundContext, { automatic }: GlobalState, round: number) {
	const { spec, plan, train, trainer, streamed, own } = site;
	const { model, columns } = plan;
	if (columns === undefined) return undefined;
	const batch = streamed?.batches[0] ?? gather(train, sampleExamples(train, exactSamplingRate(train.rows)));
	const statistic = automaticStatistic({ spec, model, columns }, automatic!, round);
	const length = automaticLength(spec, columns, plan.parameterCount);
	const sum = await sumExactly(batch, statistic, { model, trainer }, length);
	return {
		direction: scaled(sum, 1 / Math.max(1, batch.rows)),
		cluster: 0,
		steps: 1,
		keep: () => own,
	};
}

/**
 * Returns the norm to clip to. With momentum or a weight, this is the job's bound, and the round's bound is
 * applied later.
 */
function boundOf(spec: RoundContext["spec"], state: GlobalState): number {
	const later = clientMomentumOf(spec) > 0 || boundedWeightOf(spec) !== undefined;
	return later ? spec.aggregation.updateNormBound : siteNormBound(spec, state);
}

/**
 * Returns undefined if training diverges, so that the update is zeros. Missing the round instead would reveal
 * something about the records without a charge.
 */
async function undefinedIfDiverged<T>(train: () => Promise<T>): Promise<T | undefined> {
	try {
		return await train();
	} catch (error) {
		if (error instanceof AlthingError && error.code === "learning.not_finite") return undefined;
		throw error;
	}
}

function zeros(length: number): Values {
	return { length, read: (_, into) => into.fill(0) };
}

/** Returns the factor in (0, 1] that clips a vector to an L2 norm of `bound`. */
function shrinkage(vector: Values, bound: number): number {
	return Math.min(1, bound / normOf(vector));
}
