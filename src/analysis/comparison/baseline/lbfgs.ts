/** Minimizes a smooth convex function by L-BFGS (Nocedal and Wright, Numerical Optimization, algorithm 7.5). */

import { dot } from "#src/statistics/matrices.ts";

type Objective = (point: Float64Array) => { readonly value: number; readonly gradient: Float64Array };

/** A step, and the change of the gradient along it. */
interface Correction {
	readonly step: Float64Array;
	readonly change: Float64Array;
	readonly product: number;
}

const MAX_STEPS = 100;
const MAX_HALVINGS = 30;
const KEPT_CORRECTIONS = 8;
/** A step that lowers the value by less than this share of it is the last. */
const TOLERANCE = 1e-6;
/** Armijo's constant. */
const SUFFICIENT_DECREASE = 1e-4;

/**
 * @param objective must not be negative
 * @param curvatures a positive guess at the diagonal of the Hessian
 */
export function minimized(objective: Objective, start: Float64Array, curvatures: Float64Array): Float64Array {
	let now = { point: start, ...objective(start) };
	const corrections: Correction[] = [];
	for (let steps = 0; steps < MAX_STEPS; steps++) {
		const next = lower(objective, now, directionOf(now.gradient, corrections, curvatures));
		if (next === undefined) break;
		if (now.value - next.value <= TOLERANCE * now.value) return next.point;

		const [step, change] = [plus(next.point, -1, now.point), plus(next.gradient, -1, now.gradient)];
		const product = dot(step, change);
		if (product > 0) corrections.push({ step, change, product });
		if (corrections.length > KEPT_CORRECTIONS) corrections.shift();
		now = next;
	}
	return now.point;
}

/** Searches against a direction. Returns undefined if rounding leaves no lower point. */
function lower(
	objective: Objective,
	now: ReturnType<Objective> & { readonly point: Float64Array },
	direction: Float64Array,
) {
	const slope = dot(direction, now.gradient);
	for (let halvings = 0; halvings < MAX_HALVINGS; halvings++) {
		const length = 2 ** -halvings;
		const point = plus(now.point, -length, direction);
		const found = objective(point);
		if (found.value <= now.value - SUFFICIENT_DECREASE * length * slope) return { point, ...found };
	}
	return undefined;
}

/** Multiplies the gradient by the estimate of the inverse Hessian. */
function directionOf(
	gradient: Float64Array,
	corrections: readonly Correction[],
	curvatures: Float64Array,
): Float64Array {
	const divided = (vector: Float64Array) => vector.map((value, at) => value / curvatures[at]!);
	let direction = gradient;
	const shares = corrections.toReversed().map(({ step, change, product }) => {
		const share = dot(step, direction) / product;
		direction = plus(direction, -share, change);
		return share;
	});

	const last = corrections.at(-1);
	const scale = last === undefined ? 1 : last.product / dot(last.change, divided(last.change));
	direction = divided(direction).map((value) => value * scale);
	for (const { step, change, product } of corrections)
		direction = plus(direction, shares.pop()! - dot(change, direction) / product, step);
	return direction;
}

function plus(vector: Float64Array, factor: number, other: Float64Array): Float64Array {
	const sum = new Float64Array(vector.length);
	for (let at = 0; at < sum.length; at++) sum[at] = vector[at]! + factor * other[at]!;
	return sum;
}
