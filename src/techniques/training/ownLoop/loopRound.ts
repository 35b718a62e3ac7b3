/**
 * A round of a Flower app: the weighted mean of Flower's FedAvg, as one secure sum modulo 2^64.
 *
 * The vector is [ for each metric: weight x value, weight | weight | weight x update ], where a weight is the
 * `num-examples` of the app's reply. The final evaluation ends after the first `weight`. Nothing is clipped or noised. A
 * participant whose values could overflow the sum sends nothing.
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
} from "../../../privacy/values.ts";
import { isFinalEvaluation } from "../evaluation/evaluationBudget.ts";
import { metricEntries, namedMetricsOf } from "../evaluation/namedMetrics.ts";
import type { FlowerChoice } from "../job/flowerConfig.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { rateFactorsOf } from "../job/learningRateFactors.ts";
import { flowerOf } from "../job/loopChoice.ts";
import { optimizerOf, proximalWeightOf } from "../job/trainingChoice.ts";
import { evaluatesCurve } from "../plan/plan.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import type { GlobalState } from "../release/globalState.ts";

/** Integer units for a value of 1. Rounding moves a mean by at most 2^-25 x participants / the total weight. */
const SCALE = 2 ** 24;
/** Half of the ring's positive range. */
const MAX_SUM = 2 ** 62;

/** The app's reply to a train or evaluate message. */
export interface FlowerReply {
	readonly weight: number;
	readonly metrics: ReadonlyMap<string, number>;
	/** The change in the parameters, after training. */
	readonly delta?: Float32Array;
}

export interface FlowerRequest extends Pick<FlowerChoice, "runConfig"> {
	readonly kind: "train" | "evaluate";
	readonly config: FlowerChoice["trainConfig"];
}

export type AskFlower = (request: FlowerRequest, parameters: Float32Array) => Promise<FlowerReply>;

type Job = { readonly spec: ResolvedJobSpec; readonly plan: TrainingPlan };

/** @param parameters 0 for the final evaluation */
export function flowerRing({ training }: ResolvedJobSpec, parameters: number) {
	return { length: 2 * namedMetricsOf(training).length + 1 + parameters, modulusBits: WIDE_BITS };
}

/**
 * Evaluates the round's starting model and then trains it, which is the order of Flower's messages.
 * @throws AlthingError as `ask`; `learning.not_finite` if a value is too large for the sum
 */
export async function flowerContribution(
	{ spec, plan }: Job,
	round: number,
	parameters: Float32Array,
	ask: AskFlower,
): Promise<Uint32Array> {
	const { training } = spec;
	const { runConfig, trainConfig, evaluateConfig } = flowerOf(spec)!;
	const isFinal = isFinalEvaluation(training, round);
	const send = (kind: FlowerRequest["kind"], config: FlowerRequest["config"], serverRound: number) =>
		ask({ kind, runConfig, config: { ...config, "server-round": serverRound } }, parameters);

	const evaluates = isFinal || (round > 0 && evaluatesCurve(spec, plan, round));
	const evaluated = evaluates && evaluateConfig ? await send("evaluate", evaluateConfig, round) : undefined;
	const proximal = training.algorithm === "fedprox" && { "proximal-mu": proximalWeightOf(training) };
	const trained = isFinal ? undefined : await send("train", { ...trainConfig, ...proximal }, round + 1);

	const sums = namedMetricsOf(training).flatMap(({ name, low, high }) => {
		const reply = [evaluated, trained].find((one) => one?.metrics.has(name));
		if (reply === undefined) return [0, 0];
		return [reply.weight * Math.min(high, Math.max(low, reply.metrics.get(name)!)), reply.weight];
	});
	const { weight = 0, delta = new Float32Array() } = trained ?? {};
	const values = concatenated([valuesOf(Float64Array.of(...sums, weight)), scaled(valuesOf(delta), weight)]);
	return encoded(values, plan.participants);
}

function encoded(values: Values, participants: number): Uint32Array {
	const largest = Math.floor(MAX_SUM / SCALE / participants);
	const words = new Uint32Array(2 * values.length);
	forEachBlock(values, (block, from) => {
		if (!roundWithin(block, largest))
			throw new AlthingError(
				"learning.not_finite",
				`A change of a parameter, or a metric, times num-examples exceeds ${largest}, so the sum could overflow. Lower the app's learning rate, or narrow the bounds in training.metrics.`,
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

/** Returns the weighted means of the metrics that any participant reported. */
export function flowerMetrics({ training }: ResolvedJobSpec, sum: Uint32Array): Record<string, number> {
	const named = namedMetricsOf(training);
	const sums = fromWide(sum.subarray(0, 4 * named.length));
	const entries = named.flatMap(({ name }, i) =>
		sums[2 * i + 1]! > 0 ? metricEntries(name, sums[2 * i]! / sums[2 * i + 1]!) : [],
	);
	return Object.fromEntries(entries);
}

/**
 * Steps the global model by the weighted mean update. It stays as it is if no participant had examples.
 * @param inPlace whether the next state may overwrite the vectors of `state`
 * @throws AlthingError `learning.not_finite`
 */
export function flowerStateAfter(
	spec: ResolvedJobSpec,
	state: GlobalState,
	sum: Uint32Array,
	inPlace = false,
): GlobalState {
	const words = sum.subarray(4 * namedMetricsOf(spec.training).length);
	const sums: Values = {
		length: words.length / 2,
		read: (from, into) => fromWide(words.subarray(2 * from, 2 * (from + into.length)), into),
	};
	const weight = valueAt(sums, 0);
	if (weight <= 0) return state;

	const gradient = divided(part(sums, 1, sums.length - 1), -weight);
	const settings = {
		...asInFlower(optimizerOf(spec), state.optimizer.step + 1),
		factors: rateFactorsOf(spec),
	};
	const { parameters, state: optimizer } = applyGradient(
		settings,
		state.optimizer,
		state.parameters,
		gradient,
		inPlace,
	);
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
