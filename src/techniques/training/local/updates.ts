/** Computes a participant's update for each privacy mechanism, before encoding and distributed noise. */

import { AlthingError } from "../../../../crypto/error.ts";
import { batchOfExamples, sampleExamples } from "../../../data/batches/exampleBatches.ts";
import { personCount } from "../../../data/persons/drawRows.ts";
import { rowsOfRound } from "../../../data/split/participation.ts";
import type { Batch } from "../../../learning/batch.ts";
import { type Clipping, equalLayerNorms } from "../../../learning/clipping.ts";
import { trainLocallyInPrivate } from "../../../learning/localTraining.ts";
import type { Model } from "../../../learning/model.ts";
import { addTo } from "../../../learning/vectors/passes.ts";
import type { EncodingPlan } from "../../../privacy/fixedPoint.ts";
import { unlessFailed } from "../../../privacy/kernel/failures.ts";
import type { Noise } from "../../../privacy/kernel/noise.ts";
import { divided, normOf, scaled, type Values, valuesOf, whole, withLast } from "../../../privacy/values.ts";
import { additiveSum } from "../additive/additiveRound.ts";
import { automaticSum, exactSamplingRate } from "../automatic/automaticRound.ts";
import { type PrivacyChoice, personBounds, recordRate, type SharedNoise } from "../job/privacyChoice.ts";
import { appendsSums } from "../job/statisticsChoice.ts";
import { boundedWeightOf } from "../plan/boundedWeight.ts";
import { expectedBatchOf } from "../plan/declaredBatch.ts";
import { fitsPublicBatch, maxSampleSize } from "../plan/recordReach.ts";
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
	readonly noise: Noise;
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

/** The noise of local DP-SGD steps. */
export interface LocalNoise {
	readonly grid: EncodingPlan;
	readonly sigma: number;
}

/**
 * Returns the clipped gradient sum of the round's batch. The batch is a secret Poisson sample or, with
 * `slots`, the examples whose turn it is in the cycle. With adaptive clipping the sum is in units of the norm
 * and is followed by the count of unclipped gradients, to which each example adds or subtracts half a unit.
 */
export async function recordUpdate(
	site: RoundContext,
	privacy: SharedNoise,
	state: GlobalState,
	round: number,
	slots: Uint32Array | undefined,
): Promise<Values> {
	const { spec, plan, trainer, compression, streamed } = site;
	requireRoom(fitsPublicBatch(spec, trainingExamples(site), plan));
	const norm = state.clippingNorm ?? privacy.clippingNorm;
	const batch = streamed?.batches[0] ?? batchOf(site, chosenIn(site, privacy, round, slots));
	const { model, columns, summation } = plan;
	// A keyed hash spreads records as evenly as random sampling. The rounding error is bounded only up to this
	// size.
	requireRoom(personCount(batch) <= maxSampleSize(expectedBatchOf(spec, plan)));
	if (plan.additive !== undefined)
		return valuesOf(additiveSum({ ...plan.additive, spec }, state.additive!, round, batch));
	if (columns !== undefined)
		return valuesOf(
			await automaticSum({ spec, model, columns, summation }, trainer, state.automatic!, batch, round),
		);
	const clipping = { ...clippingOf(privacy.clipping, model, norm), ...summation };
	const { sum, withinNorm, examples } = await trainer.clippedGradientSum(state.parameters, batch, clipping);
	site.onComputed?.(sum);
	// Selecting coordinates cannot lengthen a clipped gradient.
	const sent = reduced(compression, valuesOf(sum));
	if (state.clippingNorm === undefined) return sent;
	return withCount(plan, sent, norm, withinNorm - examples / 2);
}

/** For adaptive clipping, scales the update to units of the norm and appends the count. */
function withCount({ withinUnit }: TrainingPlan, sent: Values, norm: number, count: number): Values {
	return withLast(divided(sent, norm), withinUnit * count);
}

function reduced(compression: RoundCompression | undefined, update: Values): Values {
	return compression === undefined ? update : valuesOf(compression.reduce(whole(update)));
}

function batchOf({ spec, train }: LocalContext, examples: Int32Array): Batch {
	return batchOfExamples(train, examples, personBounds(spec.privacy)?.rowsPerPerson ?? 1);
}

function chosenIn(
	{ plan, train }: LocalContext,
	privacy: SharedNoise,
	round: number,
	slots: Uint32Array | undefined,
): Int32Array {
	return slots === undefined
		? sampleExamples(train, recordRate(privacy))
		: rowsOfRound(slots, plan.correlation!.minimumSeparation, round);
}

/**
 * Returns the participant's whole update, clipped for client-level privacy. Adaptive clipping works as in
 * {@link recordUpdate}, with the participant as the only example.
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
 */
export async function privateLocalUpdate(
	site: RoundContext,
	privacy: Extract<PrivacyChoice, { mechanism: "site_gaussian" }>,
	round: number,
	state: GlobalState,
	{ grid, sigma }: LocalNoise,
): Promise<LocalUpdate> {
	const { spec, plan, train, trainer, own, streamed } = site;
	requireRoom(fitsPublicBatch(spec, trainingExamples(site)));
	const { samplingRate } = privacy;
	const mechanism = {
		name: "local step",
		reads: ["train"],
		samplingRate,
		sensitivity: grid.sensitivity,
		sigma,
	} as const;
	const steps = await undefinedIfDiverged(() =>
		runLocalSteps(site, round, state, own, (start, rule) =>
			trainLocallyInPrivate(trainer, start, {
				...rule,
				steps: plan.localSteps,
				clipping: clippingOf(privacy.clipping, plan.model, privacy.clippingNorm),
				expectedBatchSize: spec.training.localBatch,
				sample: (step) =>
					streamed === undefined
						? batchOf(site, sampleExamples(train, samplingRate))
						: streamed.batches[step]!,
				addNoise: (sum) => site.noise.addOnGrid(sum, grid, mechanism),
			}),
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
	const batch = streamed?.batches[0] ?? batchOf(site, sampleExamples(train, exactSamplingRate(train.rows)));
	const sum = await automaticSum({ spec, model, columns }, trainer, automatic!, batch, round);
	return {
		direction: scaled(valuesOf(sum), 1 / Math.max(1, batch.rows)),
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

function clippingOf(clipping: SharedNoise["clipping"], model: Model, norm: number): Clipping {
	switch (clipping) {
		case "flat":
		case "adaptive":
			return { mode: "flat", norm };
		case "automatic":
			return { mode: "automatic", norm };
		case "per_layer":
			return { mode: "perLayer", norms: equalLayerNorms(model, norm) };
	}
}

function zeros(length: number): Values {
	return { length, read: (_, into) => into.fill(0) };
}

/** Returns the factor in (0, 1] that clips a vector to an L2 norm of `bound`. */
function shrinkage(vector: Values, bound: number): number {
	return Math.min(1, bound / normOf(vector));
}

/**
 * Rejects a sample that is too large for the public expected batch size, since it would break the bound on
 * summation errors.
 */
function requireRoom(fits: boolean): void {
	if (fits) return;
	throw new AlthingError(
		"job.batch_too_small",
		"training.expectedBatch (or localBatch, with local steps) is smaller than the batch that this participant alone samples. Submit the job with a larger value.",
	);
}
