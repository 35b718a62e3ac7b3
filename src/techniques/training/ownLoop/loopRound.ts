/**
 * A round of code that owns its training loop: FedAvg (McMahan et al. 2017), as one secure sum modulo 2^64.
 *
 * The vector is [ test set's sums | for each metric: weight x value, weight | weight | weight x update ], where a weight
 * is the number of examples or steps in the loop's reply. Only an `epoch=` loop has the node's test set. The final
 * evaluation ends after the first `weight`. Nothing is clipped or noised. A participant whose values could overflow the
 * sum sends nothing.
 */

import { AlthingError } from "../../../../crypto/error.ts";
import { fromWide, toWide, WIDE_BITS } from "../../../../crypto/masking/wideRing.ts";
import { applyGradient, integerPower, type OptimizerSettings } from "../../../learning/optimizer.ts";
import type { Evaluation } from "../../../learning/trainer.ts";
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
import { metricsOf } from "../evaluation/metrics.ts";
import { metricEntries, namedMetricsOf } from "../evaluation/namedMetrics.ts";
import { bufferCount } from "../job/bufferChoice.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { rateFactorsOf } from "../job/learningRateFactors.ts";
import { loopOf } from "../job/loopChoice.ts";
import { optimizerOf } from "../job/trainingChoice.ts";
import type { AppReply } from "../local/appMessages.ts";
import { evaluatesCurve } from "../plan/plan.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import type { GlobalState } from "../release/globalState.ts";
import { maxErrorOf } from "../release/labelUnit.ts";
import { bestAfter, stopsEarly } from "./earlyStopping.ts";

/** Integer units for a value of 1. Rounding moves a mean by at most 2^-25 x participants / the total weight. */
const SCALE = 2 ** 24;
/** Half of the ring's positive range. */
const MAX_SUM = 2 ** 62;
/** The loss, the score and the number of the records in the node's test set. */
const TEST_SUMS = 3;

/** A loop's answer after training or evaluating. */
export interface LoopReply extends AppReply {
	/** The sums over the node's test set, after an `epoch=` loop's evaluation. */
	readonly tested?: Evaluation;
}

/** One participant's loop. Rounds count from 0, and both methods get the model that the round starts from. */
export interface LocalLoop {
	/** @returns undefined if the loop has no evaluation of its own for this model */
	evaluate(round: number, parameters: Float32Array): Promise<LoopReply | undefined>;
	train(round: number, parameters: Float32Array): Promise<LoopReply>;
}

type Job = { readonly spec: ResolvedJobSpec; readonly plan: TrainingPlan };

/** @param parameters 0 for the final evaluation */
export function loopRing(spec: ResolvedJobSpec, parameters: number) {
	return { length: metricSums(spec) + 1 + parameters, modulusBits: WIDE_BITS };
}

/** Returns the number of coordinates before the update's weight. */
function metricSums(spec: ResolvedJobSpec): number {
	return testSums(spec) + 2 * namedMetricsOf(spec.training).length;
}

function testSums(spec: ResolvedJobSpec): number {
	return loopOf(spec) === "epoch" ? TEST_SUMS : 0;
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

	const { lossSum = 0, correct = 0, examples = 0 } = evaluated?.tested ?? {};
	const tested = [lossSum / plan.lossBound, correct, examples].slice(0, testSums(spec));
	const named = namedMetricsOf(spec.training).flatMap(({ name, low, high }) => {
		const reply = [evaluated, trained].find((one) => one?.metrics.has(name));
		if (reply === undefined) return [0, 0];
		return [reply.weight * Math.min(high, Math.max(low, reply.metrics.get(name)!)), reply.weight];
	});

	const { weight = 0, delta = new Float32Array() } = trained ?? {};
	const sums = valuesOf(Float64Array.of(...tested, ...named, weight));
	return encoded(concatenated([sums, scaled(valuesOf(delta), weight)]), plan.participants);
}

function encoded(values: Values, participants: number): Uint32Array {
	const largest = Math.floor(MAX_SUM / SCALE / participants);
	const words = new Uint32Array(2 * values.length);
	forEachBlock(values, (block, from) => {
		if (!roundWithin(block, largest))
			throw new AlthingError(
				"learning.not_finite",
				`A change of a parameter, or a metric, times the number of examples exceeds ${largest}, so the sum could overflow. Lower the loop's learning rate, or narrow the bounds in training.metrics.`,
			);
		toWide(block, words.subarray(2 * from));
	});
	return words;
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

/** Returns the test set's metrics, and the weighted means of the named metrics that any participant reported. */
export function loopMetrics({ spec, plan }: Job, sum: Uint32Array): Record<string, number> {
	const sums = fromWide(sum.subarray(0, 2 * metricSums(spec)));
	const [loss = 0, score = 0, count = 0] = sums.subarray(0, testSums(spec));
	const largestError = maxErrorOf(plan.model.task, spec.data.description);
	const tested = metricsOf({ loss, score, count, noiseVariance: 0 }, largestError);

	const named = namedMetricsOf(spec.training).flatMap(({ name }, i) => {
		const [total = 0, weight = 0] = sums.subarray(testSums(spec) + 2 * i);
		return weight > 0 ? metricEntries(name, total / weight) : [];
	});
	return { ...tested, ...Object.fromEntries(named) };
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
	const best = bestAfter(job.spec, state, round, metrics);
	if (stopsEarly(job.spec, best)) return { state, metrics: { ...metrics, stoppedEarly: 1 }, finished: true };

	return { state: { ...stepped(job.spec, state, sum, inPlace), ...(best && { best }) }, metrics };
}

/** Steps the global model by the weighted mean update. It stays as it is if no participant had examples. */
function stepped(spec: ResolvedJobSpec, state: GlobalState, sum: Uint32Array, inPlace: boolean): GlobalState {
	const words = sum.subarray(2 * metricSums(spec));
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
