/**
 * One lane's step toward the penalized optimum. It is Newton's step where the curvature is exact. Otherwise the curvature
 * starts L-BFGS (Nocedal 1980). The studies' solver does not fit here, because it needs the whole Hessian, keeps no
 * plain state, and refuses collinear or separating columns.
 */
import { clamp } from "#src/statistics/clamp.ts";
import { dot, moveAlong } from "#src/statistics/matrices.ts";
import { limitSize } from "../stage.ts";
import type { SmoothLane } from "../state.ts";
import type { Curvature, Inverse } from "./curvature.ts";
import type { Layout } from "./layout.ts";
import { listPenalties, updateVariances } from "./priors.ts";

export const HISTORY_STEPS = 4;
/** A step that raised the objective is shortened to this share. */
const BACKTRACKING = 0.3;
const MAX_COEFFICIENT = 1000;
/** Without a squared loss, a step changes no coefficient by more than this. */
const MAX_STEP = 3;

/** The totals of one lane at its present coefficients, without the penalty. */
export interface Evaluation {
	readonly loss: number;
	readonly dispersion: number;
	readonly gradient: Float64Array;
	readonly curvature: Curvature;
}

export interface Descent {
	readonly lane: SmoothLane;
	/** About twice the log likelihood that the step gains. It is infinite after a step that failed. */
	readonly decrement: number;
	/** Returns the coefficients to end with, if all penalties are multiplied by a factor. */
	finish(factor: number): Float64Array;
}

/** @param limited the variances for the next step. The last step is judged by those with which it was taken */
export function descend(layout: Layout, lane: SmoothLane, here: Evaluation, limited: Float64Array): Descent {
	const { coefficients, accepted } = lane;
	const outputs = coefficients.length / layout.coefficients;
	const weigh = (penalties: Float64Array, vector: Float64Array) =>
		vector.map((value, at) => value * penalties[Math.floor(at / outputs)]!);

	const present = listPenalties(layout, lane.variances, lane.dispersion);
	const penalize = (loss: number, point: Float64Array) => loss + dot(point, weigh(present, point)) / 2;
	const slack = 0.01 * lane.dispersion;
	if (
		accepted &&
		penalize(here.loss, coefficients) > penalize(accepted.loss, accepted.coefficients) + slack
	) {
		const shortened = moveAlong(
			accepted.coefficients,
			moveAlong(coefficients, accepted.coefficients, -1),
			BACKTRACKING,
		);
		const decrement = Number.POSITIVE_INFINITY;
		return { lane: { ...lane, coefficients: shortened }, decrement, finish: () => accepted.coefficients };
	}

	const isExact = outputs === 1 && (layout.blocks[0]?.terms.length ?? 0) === layout.terms.length;
	const latest = accepted && {
		step: moveAlong(coefficients, accepted.coefficients, -1),
		change: moveAlong(here.gradient, accepted.gradient, -1),
	};
	const history = latest && !isExact ? [...lane.history, latest].slice(-HISTORY_STEPS) : [];
	const propose = (variances: Float64Array, factor: number) => {
		const penalties = listPenalties(layout, variances, factor * here.dispersion);
		const inverse = here.curvature.invert(penalties);
		const gradient = moveAlong(here.gradient, weigh(penalties, coefficients), 1);
		const pairs = history.map(({ step, change }) => ({
			step,
			change: moveAlong(change, weigh(penalties, step), 1),
		}));
		const direction = applyHistory(inverse, pairs, gradient, isExact ? 1 : 0.5);
		const longest = direction.reduce((most, value) => Math.max(most, Math.abs(value)), 0);
		const share = lane.loss === "squared" ? 1 : Math.min(1, MAX_STEP / longest);
		const point = moveAlong(coefficients, direction, -share).map((value) =>
			limitSize(value, MAX_COEFFICIENT),
		);
		return { point, inverse, decrement: Math.abs(dot(gradient, direction)) / here.dispersion };
	};

	let variances = limited;
	let proposal = propose(variances, 1);
	// An inexact first step is too short, and would make every variance look small.
	const updates = Number(isExact || history.length > 0);
	for (let update = 0; update < updates; update++) {
		variances = updateVariances(layout, variances, proposal.point, proposal.inverse.countFreedom());
		proposal = propose(variances, 1);
	}
	const { point, decrement } = proposal;
	const reached = { coefficients, gradient: here.gradient, loss: here.loss };
	return {
		lane: {
			...lane,
			coefficients: point,
			variances,
			dispersion: here.dispersion,
			accepted: reached,
			history,
		},
		decrement,
		finish: (factor) => (factor === 1 ? point : propose(variances, factor).point),
	};
}

/**
 * The two-loop recursion of L-BFGS.
 * @param firstScale the factor on the inverse while there is no step to measure it by
 */
function applyHistory(
	inverse: Inverse,
	history: SmoothLane["history"],
	gradient: Float64Array,
	firstScale: number,
): Float64Array {
	const pairs = history.filter(({ step, change }) => dot(step, change) > 1e-12);
	const shares: number[] = [];
	let rest = gradient;
	for (const { step, change } of pairs.toReversed()) {
		shares.unshift(dot(step, rest) / dot(step, change));
		rest = moveAlong(rest, change, -shares[0]!);
	}
	const last = pairs.at(-1);
	const scale = last
		? clamp(dot(last.step, last.change) / dot(last.change, inverse.solve(last.change)), 0.05, 1)
		: firstScale;
	let direction: Float64Array = inverse.solve(rest).map((value) => scale * value);
	for (const [i, { step, change }] of pairs.entries())
		direction = moveAlong(direction, step, shares[i]! - dot(change, direction) / dot(step, change));
	return direction;
}
