/**
 * One cycle of explainable boosting: every term is split at random and updated by the residuals on either
 * side (Nori et al. 2021). The paper updates the terms in turn. Here they are updated together, with
 * momentum, so that a cycle takes one round.
 */

import { sumOf, sumOfSquares } from "#src/statistics/sumOf.ts";
import type { Table } from "../job/table.ts";
import { drawsOf, type Step, type StepSize } from "../state/step.ts";
import type { MovingTerm, TreeState } from "../state/treeState.ts";
import { contrastSums } from "./contrastSums.ts";
import { type Contrasts, contrastsOf, maxContrasts, normalized } from "./contrasts.ts";
import { pairsSought } from "./pairSearch.ts";
import { PAIR_CELLS, strengthOf, termsOf } from "./terms.ts";

/** The number of random splits of a single column, and along each column of a pair. */
const SPLITS = 6;
const PAIR_SPLITS = 3;
const MOMENTUM = 0.6;
/** The decay of the moving average of squared gradients. */
const GRADIENT_MEMORY = 0.7;
/** The share of a round's budget spread evenly over the terms, and the intercept's approximate share. */
const EVEN_SHARE = 0.25;
const INTERCEPT_SHARE = 0.02;
/** The length of a step at learning rate 1, in log-odds or in spreads of the label. */
const STEP_LENGTH = { binary: 8, multiclass: 8, regression: 2 };
/** The weight of all rounds' noise variance relative to the squared gradient. */
const NOISE_DAMPING = 3;

export function cycleSize(table: Table): StepSize {
	const pairs = table.namedPairs.length + pairsSought(table);
	const [first = 0, second = 0] = maxContrasts(table, PAIR_SPLITS, PAIR_CELLS).sort((a, b) => b - a);
	const length = (1 + sumOf(maxContrasts(table, SPLITS)) + pairs * first * second) * table.outputs;
	return { length, touched: length };
}

export function cycleStep(table: Table, state: TreeState): Step {
	const terms = termsOf(table, state);
	const draw = drawsOf(state);
	const contrasts = normalized(
		terms.map(({ axes }) =>
			contrastsOf(table, state.bins, axes, axes.length === 1 ? SPLITS : PAIR_SPLITS, draw),
		),
		weightsOf(terms, state),
	);
	const sums = contrastSums(table, state, contrasts);
	return {
		...sums,
		next(sum, deviation) {
			const parts = sums.parts(sum);
			const variance = deviation * deviation;
			const measured =
				sumOf(parts.map((part) => sumOfSquares(part) - part.length * variance)) / table.outputs;
			const memory = state.terms.length === 0 ? 0 : GRADIENT_MEMORY;
			const squaredGradient = memory * state.squaredGradient + (1 - memory) * Math.max(0, measured);
			const size = stepSize(table, state.steps, squaredGradient, variance);
			return {
				...state,
				squaredGradient,
				terms: terms.map((term, i) => moved(term, contrasts[i]!, parts[i]!, size)),
			};
		},
	};
}

/**
 * Gives more of the budget to terms that have proved important. The other terms then accumulate less noise.
 */
function weightsOf([, ...terms]: readonly MovingTerm[], { bins }: TreeState): number[] {
	const strengths = terms.map((term) => strengthOf(term, bins));
	const mean = sumOf(strengths) / strengths.length;
	return [
		1 + INTERCEPT_SHARE * terms.length,
		...strengths.map((strength) => (mean > 0 ? EVEN_SHARE + ((1 - EVEN_SHARE) * strength) / mean : 1)),
	];
}

/**
 * Returns the step size. Steps are divided by the norm of recent gradients, so they cannot diverge for any
 * number of records or correlation between columns. They also shrink as the noise grows, so that a model
 * accumulates the same noise at every epsilon, and they decay over the second half of the rounds.
 */
function stepSize({ spec, task }: Table, steps: number, squaredGradient: number, variance: number): number {
	const { rounds, learningRate } = spec.training;
	const length = Math.sqrt(squaredGradient + NOISE_DAMPING * variance * rounds);
	const remaining = Math.min(1, 2 * (1 - steps / rounds));
	return length > 0 ? (learningRate * STEP_LENGTH[task] * remaining) / length : 0;
}

/** @param sums [contrasts, outputs] */
function moved(
	{ axes, scores, velocity: before }: MovingTerm,
	{ values, shares }: Contrasts,
	sums: Float64Array,
	size: number,
): MovingTerm {
	const outputs = scores.length / shares.length;
	const velocity = before.map((value) => MOMENTUM * value);
	for (const [i, contrast] of values.entries())
		for (let cell = 0, at = 0; cell < contrast.length; cell++)
			for (let k = 0; k < outputs; k++)
				velocity[at++]! += (1 - MOMENTUM) * size * contrast[cell]! * sums[i * outputs + k]!;
	return { axes, velocity, scores: scores.map((score, at) => score + velocity[at]!) };
}
