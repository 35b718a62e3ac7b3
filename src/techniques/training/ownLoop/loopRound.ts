/**
 * A round of code that owns its training loop: FedAvg (McMahan et al. 2017), as one secure sum modulo 2^64.
 *
 * The vector is [ metrics (loopMetrics.ts) | weight | weight x update ], where a weight is the number of examples or steps
 * in the loop's reply. The final evaluation ends after `weight`. Nothing is clipped or noised. A participant whose values
 * could overflow the sum sends nothing.
 */

import { AlthingError } from "../../../../crypto/error.ts";
import { fromWide, toWide, WIDE_BITS } from "../../../../crypto/masking/wideRing.ts";
import { applyGradient, integerPower, type OptimizerSettings } from "../../../learning/optimizer.ts";
import {
	concatenated,
	divided,
	forEachBlock,
	part,
	scaled,
	type Values,
	valueAt,
	valuesOf,
	whole,
} from "../../../privacy/values.ts";
import { isFinalEvaluation } from "../evaluation/evaluationBudget.ts";
import { isUncapped } from "../evaluation/uncappedJobs.ts";
import { bufferCount } from "../job/bufferChoice.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { rateFactorsOf } from "../job/learningRateFactors.ts";
import { loopOf } from "../job/loopChoice.ts";
import { monitoredMetric } from "../job/monitoredMetric.ts";
import { optimizerOf } from "../job/trainingChoice.ts";
import { evaluatesCurve } from "../plan/plan.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import type { GlobalState } from "../release/globalState.ts";
import { bestAfter, stopsEarly } from "./earlyStopping.ts";
import {
	countMetricSums,
	encodeLoopSums,
	type LoopReply,
	listCappedSums,
	loopMetrics,
} from "./loopMetrics.ts";
import { selectModelMetrics } from "./trainingMetrics.ts";

/** Integer units for a value of 1. Rounding moves a mean by at most 2^-25 x participants / the total weight. */
const SCALE = 2 ** 24;
/** Half of the ring's positive range. */
const MAX_SUM = 2 ** 62;

/** One participant's loop. Rounds count from 0, and both methods get the model that the round starts from. */
export interface LocalLoop {
	/** @returns undefined if the loop has no evaluation of its own for this model */
	evaluate(round: number, parameters: Float32Array): Promise<LoopReply | undefined>;
	train(round: number, parameters: Float32Array): Promise<LoopReply>;
}

type Job = { readonly spec: ResolvedJobSpec; readonly plan: TrainingPlan };

/** @param parameters 0 for the final evaluation */
export function loopRing(spec: ResolvedJobSpec, parameters: number) {
	return { length: countMetricSums(spec) + 1 + parameters, modulusBits: WIDE_BITS };
}

/**
 * Evaluates the round's starting model and then trains it, which is the order of Flower's messages.
 * @throws AlthingError as `loop`; `learning.not_finite` if a value is too large for the sum
 */
export async function loopContribution(
	{ spec, plan }: Job,
	round: number,
	parameters: Float32Array,
	loop: LocalLoop,
): Promise<Uint32Array> {
	const isFinal = isFinalEvaluation(spec.training, round);
	const evaluates = isFinal || evaluatesCurve(spec, plan, round);
	const evaluated = evaluates ? await loop.evaluate(round, parameters) : undefined;
	const trained = isFinal ? undefined : await loop.train(round, parameters);

	const { weight = 0, delta = new Float32Array() } = trained ?? {};
	const update = concatenated([valuesOf(Float64Array.of(weight)), scaled(valuesOf(delta), weight)]);
	const replies = [evaluated, trained].filter((reply) => reply !== undefined);
	const words = new Uint32Array(2 * (countMetricSums(spec) + update.length));
	if (isUncapped(spec)) {
		const sums = encodeLoopSums(spec, replies, isFinal);
		toWide(sums, words);
		encode(update, plan.participants, words.subarray(2 * sums.length));
	} else
		encode(concatenated([valuesOf(listCappedSums(spec, plan, replies)), update]), plan.participants, words);
	return words;
}

function encode(values: Values, participants: number, words: Uint32Array): void {
	const largest = Math.floor(MAX_SUM / SCALE / participants);
	forEachBlock(values, (block, from) => {
		if (!roundWithin(block, largest))
			throw new AlthingError(
				"learning.not_finite",
				`A change of a parameter, or a metric, times the number of examples exceeds ${largest}, so the sum could overflow. Lower the loop's learning rate, or narrow the bounds in training.metrics.`,
			);
		toWide(block, words.subarray(2 * from));
	});
}

/** Rounds to integer units in place, as `Math.round` does. @returns false if a value exceeds `largest` or is NaN */
function roundWithin(block: Float64Array, largest: number): boolean {
	for (let i = 0; i < block.length; i++) {
		if (!(Math.abs(block[i]!) <= largest)) return false;
		const units = block[i]! * SCALE;
		const below = Math.floor(units);
		// `Math.round` takes a branch here, which the processor cannot predict.
		block[i] = below + Number(units - below >= 0.5);
	}
	return true;
}

/**
 * Applies the sum of a training round. A job that stops early keeps the model that the round has evaluated, and
 * discards the round's update.
 * @param inPlace whether the next state may overwrite the vectors of `state`
 * @throws AlthingError `learning.not_finite`
 */
export function applyLoopRound(
	job: Job,
	state: GlobalState,
	{ round, sum }: { readonly round: number; readonly sum: Uint32Array },
	inPlace = false,
): { state: GlobalState; metrics: Record<string, number>; finished?: true } {
	const metrics = loopMetrics(job, sum);
	const compared = selectModelMetrics(metrics, monitoredMetric(job.spec)?.name);
	const best = bestAfter(job.spec, state, round, compared);
	if (stopsEarly(job.spec, best))
		return { state, metrics: { ...selectModelMetrics(metrics), stoppedEarly: 1 }, finished: true };

	return { state: { ...stepped(job.spec, state, sum, inPlace), ...(best && { best }) }, metrics };
}

/** Steps the global model by the weighted mean update. It stays as it is if no participant had examples. */
function stepped(spec: ResolvedJobSpec, state: GlobalState, sum: Uint32Array, inPlace: boolean): GlobalState {
	const words = sum.subarray(2 * countMetricSums(spec));
	const sums: Values = {
		length: words.length / 2,
		read: (from, into) => fromWide(words.subarray(2 * from, 2 * (from + into.length)), into),
	};
	const weight = valueAt(sums, 0);
	if (weight <= 0) return state;

	const buffers = bufferCount(spec);
	const trainable = sums.length - 1 - buffers;
	// Buffers take no optimizer step, which a gradient of zero ensures under every rule.
	const gradient = concatenated([
		divided(part(sums, 1, trainable), -weight),
		valuesOf(new Float32Array(buffers)),
	]);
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

	for (const [i, change] of whole(divided(part(sums, 1 + trainable, buffers), weight)).entries())
		parameters[trainable + i]! += change;
	return { ...state, parameters, optimizer };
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
