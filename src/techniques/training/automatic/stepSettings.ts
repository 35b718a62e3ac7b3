/**
 * The clipping norm, learning rate and initial weights of training in standardized coordinates. The constants were chosen
 * on the development tables of `npm run bench -- untuned`.
 */
import { type Model, parameterCount, parameterLayout } from "#src/learning/model.ts";
import { USUAL_MOMENTUM } from "../job/automaticChoice.ts";
import { tightening } from "./residuals.ts";
import type { Whitening } from "./whitening.ts";

interface Rule {
	/** The clipping norm over the length of a typical row. A regression multiplies it by {@link residualBound}. */
	readonly clipping: number;
	/** The standard deviation that the noise of all steps may add to an output of the first layer. */
	readonly outputNoise: number;
	/** The learning rate with little noise, for inputs of variance at most 1 and the usual momentum. */
	readonly maxRate: number;
}

const RULES = {
	linear: {
		classes: { clipping: 0.5, outputNoise: 2.5, maxRate: 30 },
		regression: { clipping: 1, outputNoise: 0.2, maxRate: 0.5 },
	},
	perceptron: {
		classes: { clipping: 0.7, outputNoise: 2, maxRate: 10 },
		regression: { clipping: 0.4, outputNoise: 0.5, maxRate: 0.3 },
	},
} satisfies Record<string, Record<string, Rule>>;

/**
 * Scales a perceptron's initial first and last layers. Small ones start out almost linear, so no budget goes to undoing a
 * random function. A classifier needs larger ones to find curved boundaries within its rounds.
 */
const OUTER_LAYER_SCALE = { classes: 0.75, regression: 0.3 };

interface Circumstances {
	readonly whitening: Whitening;
	/** The standard deviation of the noise on a mean gradient, in clipping norms. */
	readonly noise: number;
	readonly loss: number;
	readonly steps: number;
	readonly momentum: number;
}

/** @returns `learningRate` applies to the moving average of the mean gradients */
export function stepSettings(
	model: Model,
	{ whitening, noise, loss, steps, momentum }: Circumstances,
): { readonly clippingNorm: number; readonly learningRate: number } {
	const isRegression = model.task === "regression";
	const rule = RULES[isLinear(model) ? "linear" : "perceptron"][labelOf(model)];
	// The bias is one more input of size 1.
	const squaredLength = whitening.totalVariance + 1;
	const residual = isRegression
		? tightening(loss) * residualBound(Math.sqrt(steps) / (noise * squaredLength))
		: 1;
	const trust = isRegression ? 1 : trustOf(noise * Math.sqrt(parameterCount(model) / steps));
	const clippingNorm = trust * rule.clipping * residual * Math.sqrt(squaredLength);
	const quiet =
		(Math.sqrt(trust) * rule.outputNoise) / (noise * clippingNorm * Math.sqrt(steps * squaredLength));
	// Tighter clipping limits each step, so a higher rate is still stable.
	const maxRate = rule.maxRate / Math.sqrt(tightening(loss));
	const stable = maxRate * Math.min(1, stability(momentum) / stability(USUAL_MOMENTUM));
	return { clippingNorm, learningRate: Math.min(quiet, stable / whitening.largestVariance) };
}

/**
 * Where noise dominates, a classifier does better if nearly all gradients are clipped, and its steps are shorter.
 * @param noiseNorm the L2 norm of the noise on the mean of all steps' gradients, in clipping norms
 */
function trustOf(noiseNorm: number): number {
	return Math.min(1, Math.max(0.4, 0.01 / noiseNorm));
}

/** Clipping biases the fit of a skewed label, so the bound grows as far as the signal-to-noise ratio allows. */
function residualBound(signalToNoise: number): number {
	return Math.min(40, Math.max(1, Math.sqrt(signalToNoise)));
}

/** The largest stable learning rate of the heavy-ball method, relative to that without momentum. */
function stability(momentum: number): number {
	return (1 + momentum) / (1 - momentum);
}

function labelOf({ task }: Model): "classes" | "regression" {
	return task === "regression" ? "regression" : "classes";
}

function isLinear({ layers }: Model): boolean {
	return layers.length === 1;
}

/** @param random the model's usual initial parameters */
export function initialWeights(model: Model, random: Float32Array): Float32Array {
	if (isLinear(model)) return new Float32Array(random.length);
	const weights = random.slice();
	const kernels = parameterLayout(model).filter(({ role }) => role === "kernel");
	for (const { offset, length } of [kernels[0]!, kernels.at(-1)!])
		for (let i = offset; i < offset + length; i++) weights[i]! *= OUTER_LAYER_SCALE[labelOf(model)];
	return weights;
}
