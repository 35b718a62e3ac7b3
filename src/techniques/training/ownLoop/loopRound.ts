/**
 * A round of code that owns its training loop: FedAvg (McMahan et al. 2017), as one secure sum modulo 2^64.
 *
 * The vector is [ metrics (loopMetrics.ts) | weight | weight x update ], where a weight is the number of examples or steps
 * in the loop's reply. The final evaluation ends after `weight`. Nothing is clipped or noised. A participant whose values
 * could overflow the sum sends nothing. If the app's own server code takes the step, serverStep.ts extends the vector.
 * In a narrow ring, the large tensors leave this vector and are rounded (narrowLoop.ts).
 */

import { toWide, WIDE_BITS } from "#crypto/masking/wideRing.ts";
import type { OpenedSum } from "#src/jobs/sumRounds.ts";
import { applyGradient, integerPower, type OptimizerSettings } from "#src/learning/optimizer.ts";
import {
	concatenated,
	divided,
	normOf,
	part,
	scaled,
	type Values,
	valuesOf,
	whole,
} from "#src/privacy/values.ts";
import { isFinalEvaluation } from "../evaluation/evaluationBudget.ts";
import { bufferCount } from "../job/bufferChoice.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { rateFactorsOf } from "../job/learningRateFactors.ts";
import { keepsServerState, loopOf } from "../job/loopChoice.ts";
import { monitoredMetric } from "../job/monitoredMetric.ts";
import { optimizerOf } from "../job/trainingChoice.ts";
import { countMetricSums } from "../plan/loopLayout.ts";
import { evaluatesCurve } from "../plan/plan.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import type { GlobalState } from "../release/globalState.ts";
import { decodeScaled, encodeScaled, type ScaledRound } from "../release/narrow/scaledRing.ts";
import { planScaledRound, updateNarrowState } from "../release/narrow/scales.ts";
import { bestAfter, stopsEarly } from "./earlyStopping.ts";
import { encodeLoopSums, type LoopReply, listLoggedMeans, loopMetrics } from "./loopMetrics.ts";
import { mergeSegments, omitSegments } from "./narrowLoop.ts";
import { applyServerRound, countStepSums, encodeStep } from "./serverStep.ts";
import { selectModelMetrics } from "./trainingMetrics.ts";
import { encodeFixedPoint, readMeanUpdate, requireEncodable } from "./weightedUpdate.ts";

/** One participant's loop. Rounds count from 0, and both methods get the model that the round starts from. */
export interface LocalLoop {
	/** @returns undefined if the loop has no evaluation of its own for this model */
	evaluate(round: number, parameters: Float32Array): Promise<LoopReply | undefined>;
	train(round: number, parameters: Float32Array): Promise<LoopReply>;
}

type Job = { readonly spec: ResolvedJobSpec; readonly plan: TrainingPlan };

/** @param parameters 0 for the final evaluation */
export function loopRing(spec: ResolvedJobSpec, parameters: number) {
	const step = parameters > 0 ? countStepSums(spec) : 0;
	return { length: countMetricSums(spec) + 1 + parameters + step, modulusBits: WIDE_BITS };
}

/**
 * Evaluates the round's starting model and then trains it, which is the order of Flower's messages.
 * @param narrow the encoding of a round in the narrow ring
 * @throws AlthingError as `loop`; `learning.not_finite` if a value is too large for the sum
 */
export async function loopContribution(
	{ spec, plan }: Job,
	round: number,
	parameters: Float32Array,
	loop: LocalLoop,
	narrow?: ScaledRound,
): Promise<Uint32Array> {
	const isFinal = isFinalEvaluation(spec.training, round);
	const evaluates = isFinal || evaluatesCurve(spec, plan, round);
	const evaluated = evaluates ? await loop.evaluate(round, parameters) : undefined;
	const trained = isFinal ? undefined : await loop.train(round, parameters);

	// The reply to a step has a model in place of an update, and its weight is that of its evaluation.
	const { weight = 0, delta = new Float32Array(narrow ? parameters.length : 0) } =
		trained?.delta === undefined ? {} : trained;
	const weighted = scaled(valuesOf(delta), weight);
	const exact = narrow ? omitSegments(weighted, narrow.ring) : weighted;
	const update = concatenated([valuesOf(Float64Array.of(weight)), exact]);
	const replies = [evaluated, trained].filter((reply) => reply !== undefined);
	const length = narrow?.ring.exactValues ?? loopRing(spec, isFinal ? 0 : parameters.length).length;
	const words = new Uint32Array(2 * length);
	const sums = encodeLoopSums(spec, replies, isFinal);
	toWide(sums, words);
	encodeFixedPoint(update, plan.participants, words.subarray(2 * sums.length));

	if (trained !== undefined && spec.training.serverStep !== undefined)
		encodeStep(trained, parameters, words.subarray(2 * (countMetricSums(spec) + 1)));
	if (narrow === undefined) return words;

	// Such an update would void the round, and the next one would then wait for this participant, which would refuse it.
	requireEncodable(delta, weight, plan.participants);
	const vector = new Uint32Array(narrow.ring.length);
	encodeScaled(narrow, weighted, words, vector);
	return vector;
}

/**
 * Applies the sum of a training round. A job that stops early keeps the model that the round has evaluated, and
 * discards the round's update.
 * @param inPlace whether the sum and the vectors of `state` may be overwritten
 * @throws AlthingError `learning.not_finite`
 */
export function applyLoopRound(
	job: Job,
	state: GlobalState,
	opened: Opened,
	inPlace = false,
): { state: GlobalState; metrics: Record<string, number>; finished?: true; isDiscarded?: true } {
	const { round } = opened;
	if (job.spec.training.serverStep !== undefined) return applyServerRound(job, state, opened);

	const decoded = decodeSum(job, state, opened, inPlace);
	if (decoded === undefined) return { state, metrics: {}, isDiscarded: true };
	const { sum, weight, norms } = decoded;
	const metrics = loopMetrics(job, sum);
	const compared = selectModelMetrics(metrics, monitoredMetric(job.spec)?.name);
	const best = bestAfter(job.spec, state, round, compared);
	if (stopsEarly(job.spec, best))
		return { state, metrics: { ...selectModelMetrics(metrics), stoppedEarly: 1 }, finished: true };

	const { survivors = job.plan.participants, isNarrow = false } = opened;
	const narrow = norms && weight > 0 && updateNarrowState(job, state, { norms, survivors, isNarrow });
	const next = stepped(job.spec, state, round, decoded, inPlace);
	return { state: { ...next, ...(best && { best }), ...(narrow && { narrow }) }, metrics };
}

type Opened = Pick<OpenedSum, "round" | "sum" | "isNarrow"> & Partial<Pick<OpenedSum, "survivors">>;

interface DecodedSum {
	/** Begins with the metrics, in the full ring. */
	readonly sum: Uint32Array;
	readonly weight: number;
	readonly mean: Values;
	/** If the job has a narrow ring, the L2 norms of its segments' sums. */
	readonly norms: readonly number[] | undefined;
}

/** @returns undefined if the sum does not fit its narrow ring */
function decodeSum(job: Job, state: GlobalState, opened: Opened, inPlace: boolean): DecodedSum | undefined {
	const readFrom = (sum: Uint32Array) => ({
		sum,
		...readMeanUpdate(sum.subarray(2 * countMetricSums(job.spec))),
	});
	const narrow = opened.isNarrow ? planScaledRound(job, state, opened.round) : undefined;
	if (narrow === undefined) {
		const full = readFrom(opened.sum);
		const segments = job.plan.narrow?.kind === "scaled" ? job.plan.narrow.segments : undefined;
		const norms = segments?.map(
			({ offset, length }) => full.weight * normOf(part(full.mean, offset, length)),
		);
		return { ...full, norms };
	}

	const decoded = decodeScaled(narrow, inPlace ? opened.sum : opened.sum.slice());
	if (decoded === undefined) return undefined;
	const { sum, weight, mean } = readFrom(decoded.exact);
	const means = decoded.segments.map((segment) => divided(segment, weight));
	return { sum, weight, mean: mergeSegments(mean, means, narrow.ring), norms: decoded.norms };
}

/** Steps the global model by the weighted mean update. It stays as it is if no participant had examples. */
function stepped(
	spec: ResolvedJobSpec,
	state: GlobalState,
	round: number,
	{ sum, weight, mean }: DecodedSum,
	inPlace: boolean,
): GlobalState {
	if (weight <= 0) return state;

	const buffers = bufferCount(spec);
	const trainable = mean.length - buffers;
	// Buffers take no optimizer step, which a gradient of zero ensures under every rule.
	const gradient = concatenated([scaled(part(mean, 0, trainable), -1), valuesOf(new Float32Array(buffers))]);
	const usual = optimizerOf(spec);
	const settings = {
		...(loopOf(spec) === "flower" ? asInFlower(usual, state.optimizer.step + 1) : usual),
		factors: rateFactorsOf(spec),
	};
	const { parameters, state: optimizer } = applyGradient(
		settings,
		state.optimizer,
		state.parameters,
		gradient,
		inPlace,
	);

	for (const [i, change] of whole(part(mean, trainable, buffers)).entries())
		parameters[trainable + i]! += change;
	const server = keepsServerState(spec) && { log: [{ round, weight, means: listLoggedMeans(spec, sum) }] };
	return { ...state, parameters, optimizer, ...(server && { server }) };
}

/**
 * Returns the settings with which the node's optimizer takes the step of Flower's strategy. The node's step is
 * rate (m / a) / (sqrt(v / b) + epsilon), with Adam's corrections a and b. Flower's is rate m / (sqrt(v) + tau), and its
 * FedAdam multiplies the rate by the corrections of the following step.
 * @param step from 1
 */
function asInFlower(settings: OptimizerSettings, step: number): OptimizerSettings {
	const { learningRate, momentum, adaptive } = settings;
	if (adaptive === undefined) return settings;

	const { rule, secondMomentDecay, epsilon } = adaptive;
	const root = (at: number) => (rule === "adagrad" ? 1 : Math.sqrt(1 - integerPower(secondMomentDecay, at)));
	const correction = (at: number) => root(at) / (1 - integerPower(momentum, at));
	return {
		momentum,
		learningRate: (learningRate * (rule === "adam" ? correction(step + 1) : 1)) / correction(step),
		adaptive: { ...adaptive, epsilon: epsilon / root(step) },
	};
}
