/**
 * Chooses the interactions, by a score test: a candidate is kept if its gradient at the first fit stands out from the noise.
 * The joint fit then starts in new coordinates, in which important columns have more of a row's norm.
 */
import { MAX_PAIRS } from "../job/additiveChoice.ts";
import { type AdditiveState, coordinateCount, type PhaseRules, pooledNoise } from "./additiveState.ts";
import { clippingNormOf } from "./descent.ts";
import { columnEffects } from "./effects.ts";
import { MAX_CANDIDATES, PAIR_VARIANCE, type Pair } from "./pairs.ts";
import { createGradientWriter } from "./rows/products.ts";
import { normOf, scorerOf } from "./scorer.ts";
import type { Terms } from "./terms.ts";
import { coordinateWeights, termWeights, whitened } from "./whitening.ts";

/** A test needs no unbiased gradient, so it clips more tightly than a fit. */
const CLIPPING = 0.7;
/** A candidate is kept if its squared gradient exceeds the noise's mean by this many standard deviations. */
const THRESHOLD = 2.5;
const PAIR_SCALE = 0.7;
/** Every column counts as having this share of the mean importance, since the first fit may have missed its effect. */
const MIN_IMPORTANCE = 0.1;

export const screeningPhase: PhaseRules = {
	length: ({ outputs }) => MAX_CANDIDATES * outputs,

	writer({ terms, state }) {
		const { inputs, squares, residuals, score } = scorerOf(terms, state, state.average, "candidates");
		const writeGradient = createGradientWriter(inputs.length, terms.outputs);
		const bound = CLIPPING * clippingNormOf(terms, state, Math.sqrt(varianceOf(state.candidates)));
		return (row, into) => {
			score(row);
			const norm = Math.sqrt(squares[0]!) * normOf(residuals);
			writeGradient(inputs, residuals, 1 / Math.max(bound, norm), into);
		};
	},

	end(terms, state) {
		const pairs = keptPairs(terms, state);
		const before = termWeights(terms, state.whitening, state.average);
		const emphasis = emphasisOf(terms, state, before);
		const { whitening, bias, length } = whitened(terms, state, emphasis);

		// The weights of unimportant columns are mostly noise.
		const shrunk = before.map(
			(weight, at) => weight * Math.min(1, emphasis[Math.floor(at / terms.outputs)]!),
		);
		const weights = new Float64Array(coordinateCount(terms) * terms.outputs);
		weights.set(coordinateWeights(terms, whitening, shrunk));
		const intercepts = state.average.slice(-terms.outputs).map((weight) => (weight * state.bias) / bias);
		weights.set(intercepts, weights.length - terms.outputs);

		return {
			candidates: [],
			pairs,
			whitening,
			bias,
			length: Math.sqrt(length * length + varianceOf(pairs)),
			weights,
			velocity: new Float64Array(weights.length),
			average: weights,
			averaged: 0,
		};
	},
};

function varianceOf(pairs: readonly Pair[]): number {
	return pairs.reduce((sum, { scale }) => sum + PAIR_VARIANCE * scale * scale, 0);
}

/** Returns the candidates with the strongest evidence. Weaker evidence gives a smaller scale, and so a smaller weight. */
function keptPairs({ outputs }: Terms, state: AdditiveState): Pair[] {
	if (state.sums === 0) return [];

	// The residuals of classes add up to zero, so their gradients' mean is only noise.
	const freedom = Math.max(1, outputs - 1);
	const limit = freedom + THRESHOLD * Math.sqrt(2 * freedom);
	const tested = state.candidates.map((pair, i) => {
		const scores = state.pooled
			.slice(i * outputs, (i + 1) * outputs)
			.map((value) => value / pooledNoise(state));
		const mean = outputs === 1 ? 0 : scores.reduce((sum, score) => sum + score) / outputs;
		return { pair, squares: scores.reduce((sum, score) => sum + (score - mean) * (score - mean), 0) };
	});

	return tested
		.filter(({ squares }) => squares > limit)
		.sort((one, other) => other.squares - one.squares)
		.slice(0, MAX_PAIRS)
		.map(({ pair, squares }) => ({ ...pair, scale: PAIR_SCALE * Math.sqrt(1 - (0.7 * limit) / squares) }));
}

/** Returns each term's factor: its column's relative importance to the power of 3/8 for a number, and otherwise of 1/2. */
function emphasisOf(terms: Terms, { covariances }: AdditiveState, weights: Float64Array): Float64Array {
	const effects = columnEffects(terms, covariances, weights);
	const mean = effects.reduce((sum, { importance }) => sum + importance, 0) / effects.length;
	const emphasis = new Float64Array(terms.count).fill(1);
	if (!(mean > 0)) return emphasis;

	for (const { range, importance } of effects) {
		const root = Math.sqrt((Math.max(0, importance) / mean + MIN_IMPORTANCE) / (1 + MIN_IMPORTANCE));
		emphasis.fill(terms.task === "number" ? root / Math.sqrt(Math.sqrt(root)) : root, ...range);
	}
	return emphasis;
}
