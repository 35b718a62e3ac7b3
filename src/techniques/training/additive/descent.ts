/**
 * DP-SGD with momentum in the whitened coordinates. The clipping norm follows two measured quantiles (Andrew et al. 2021),
 * and the learning rate follows from the noise. The constants were chosen on the development tables of
 * `npm run bench -- tables`.
 */
import { clamp } from "#src/statistics/clamp.ts";
import { type AdditiveState, coordinateCount, type PhaseRound, type PhaseRules } from "./additiveState.ts";
import { candidatesOf } from "./pairs.ts";
import { createGradientWriter } from "./rows/products.ts";
import { normOf, scorerOf } from "./scorer.ts";
import type { Terms } from "./terms.ts";
import { termWeights } from "./whitening.ts";

interface Rule {
	/** The clipping norm, over the median row's length and the state's `residual`. */
	readonly clipping: number;
	/** The standard deviation that the noise of all steps would add to an output, if no later step corrected it. */
	readonly outputNoise: number;
	/** The learning rate with little noise. It applies to the moving average of the gradients. */
	readonly maxRate: number;
}

const RULES = {
	classes: { clipping: 0.8, outputNoise: 0.8, maxRate: 8 },
	number: { clipping: 1, outputNoise: 0.6, maxRate: 3.3 },
	survival: { clipping: 0.6, outputNoise: 0.7, maxRate: 8 },
} satisfies Record<string, Rule>;

const FEW_CLASSES = 2.5;
const MAX_CLASS_FACTOR = 4;

/** A row's vector is its gradient, and ±0.1 each for a long row and a clipped gradient: 0.989² + 2 × 0.1² < 1. */
const GRADIENT_SHARE = 0.989;
const VOTE_UNIT = 0.1;
/** The share of a regression's gradients that should be clipped. */
const CLIPPED_SHARE = 0.3;
/** A model with cells clips fewer where the noise on a mean is small, because clipping biases a skewed label. */
const CLIPPED_PER_NOISE = 80;
const MIN_CLIPPED_SHARE = 0.06;
const RESIDUAL_RANGE = { least: 0.02, largest: 30 };
/** If more of the labels are equal, a constant fits them, and the tracked residual would shrink until the others hardly count. */
const MAX_TIED_SHARE = 0.4;
/** The most that one round changes the tracked length or residual, relative to itself. */
const TRACKING_RATE = 0.5;
/** The share of a phase's rounds whose weights are averaged. The joint fit starts near its end point. */
const AVERAGED_SHARE = { curves: 0.5, joint: 0.75 };

/** Returns the norm to which the gradient of a row of this length is clipped. */
export function clippingNormOf(terms: Terms, { residual }: AdditiveState, length: number): number {
	return RULES[terms.task].clipping * residual * length;
}

function learningRateOf({ terms, schedule, state, spec }: PhaseRound, noise: number): number {
	const { outputNoise, maxRate } = RULES[terms.task];
	const steps =
		schedule.joint -
		schedule.screening +
		schedule.cells -
		schedule.tables +
		schedule.curves -
		schedule.covariances;
	const gradientNoise = noise * clippingNormOf(terms, state, state.length);
	// Among many classes, the right logit must lead the best of more rivals, which takes longer steps.
	const reach = Math.sqrt(clamp(terms.outputs / FEW_CLASSES, 1, MAX_CLASS_FACTOR));
	const quiet = (reach * outputNoise) / (gradientNoise * state.length * Math.sqrt(steps));
	// Tighter clipping limits each step, so a higher rate is still stable.
	return spec.training.serverLearningRate * Math.min(quiet, maxRate / Math.sqrt(Math.min(1, state.residual)));
}

/** Moves a quantile's estimate toward the value that `wanted` of the rows exceed. Noisy votes move it less. */
function tracked(estimate: number, vote: number, wanted: number, noise: number): number {
	const above = clamp(0.5 + vote / (2 * VOTE_UNIT), 0, 1);
	const trust = VOTE_UNIT / (VOTE_UNIT + noise);
	return estimate * (1 + TRACKING_RATE * trust * (above - wanted));
}

function residualAfter(
	{ cells }: Terms,
	{ residual, label }: AdditiveState,
	vote: number,
	noise: number,
): number {
	const least = clamp((label.tiedShare - MAX_TIED_SHARE) / MAX_TIED_SHARE, RESIDUAL_RANGE.least, 1.5);
	const share =
		cells === 0 ? CLIPPED_SHARE : clamp(CLIPPED_PER_NOISE * noise, MIN_CLIPPED_SHARE, CLIPPED_SHARE);
	return clamp(tracked(residual, vote, share, noise), least, RESIDUAL_RANGE.largest);
}

export const jointPhase: PhaseRules = {
	length: (terms) => coordinateCount(terms) * terms.outputs + 2,

	writer({ terms, state }) {
		const { inputs, squares, residuals, score } = scorerOf(terms, state, state.weights, "coordinates");
		const writeGradient = createGradientWriter(inputs.length, terms.outputs);
		const [bound, usualLength] = [clippingNormOf(terms, state, state.length), state.length];
		return (row, into) => {
			score(row);
			const length = Math.sqrt(squares[0]!);
			const norm = length * normOf(residuals);
			writeGradient(inputs, residuals, GRADIENT_SHARE / Math.max(bound, norm), into);
			into[into.length - 2] = length > usualLength ? VOTE_UNIT : -VOTE_UNIT;
			into[into.length - 1] = norm > bound ? VOTE_UNIT : -VOTE_UNIT;
		};
	},

	step(round, { values, noise }) {
		const { terms, state, spec, remaining } = round;
		const { momentum } = spec.training;
		const unit = clippingNormOf(terms, state, state.length) / GRADIENT_SHARE;
		const rate = learningRateOf(round, noise);
		// Noise would otherwise collect in the places of absent pairs.
		const [from, to] = [terms.count + state.pairs.length, coordinateCount(terms) - 1].map(
			(at) => at * terms.outputs,
		);
		const velocity = state.velocity
			.map((last, i) => momentum * last + (1 - momentum) * unit * values[i]!)
			.fill(0, from, to);
		const weights = state.weights.map((weight, i) => weight - rate * velocity[i]!);

		const share = state.phase === "curves" ? AVERAGED_SHARE.curves : AVERAGED_SHARE.joint;
		// Rounds that cells leave unused go on from the fit before them.
		const isContinued = state.phase !== "curves" && state.phase !== "joint";
		const isAveraged = isContinued || remaining + 1 < share * (state.sums + 1 + remaining);
		const averaged = isAveraged ? state.averaged + 1 : 1;
		const average = state.average.map((mean, i) => mean + (weights[i]! - mean) / averaged);

		const length = Math.max(state.bias, tracked(state.length, values.at(-2)!, 0.5, noise));
		const residual =
			terms.task === "number" ? residualAfter(terms, state, values.at(-1)!, noise) : state.residual;
		return { velocity, weights, average, averaged, length, residual };
	},
};

export const curvesPhase: PhaseRules = {
	...jointPhase,
	end: (terms, { covariances, whitening, average }) =>
		candidatesOf(terms, covariances, termWeights(terms, whitening, average)),
};
