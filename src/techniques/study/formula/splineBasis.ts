/** The basis of R's `splines::ns`: cubic B-splines, turned so that each is a straight line beyond the boundary knots. */
import { dot } from "#src/statistics/matrices.ts";
import type { Expression } from "../contract/modelTerms.ts";
import type { Bounds } from "./types.ts";

export interface BasisFunction {
	at(x: number): number;
	/** Contains its values for every x within the given bounds. */
	boundsWithin(bounds: Bounds): Bounds;
	describe(x: Expression): Expression;
}

/**
 * Returns one function for each knot but the first. All are 0 at the first.
 * @param knots strictly ascending, with the two boundary knots
 */
export function naturalBasis(knots: readonly number[]): BasisFunction[] {
	const [first, last] = [knots[0]!, knots.at(-1)!];
	const padded = [first, first, first, ...knots, last, last, last];
	const size = knots.length + 2;

	// The second derivatives of the B-splines at each boundary, up to a positive factor. As in R, the first is left out.
	const bend = (near: number, far: number) => [1 / near, -1 / near - 1 / far, 1 / far];
	const [left, right] = [new Float64Array(size), new Float64Array(size)];
	left.set(bend(padded[4]! - first, padded[5]! - first));
	right.set(bend(last - padded[size - 1]!, last - padded[size - 2]!).reverse(), size - 3);
	left[0] = 0;

	// R takes the last columns of Q in LINPACK's QR decomposition of these two constraints.
	const outer = reflection(left, 1);
	const inner = reflection(outer(right), 2);
	return knots.slice(1).map((_, column) => {
		const unit = new Float64Array(size).fill(1, column + 3, column + 4);
		return splineOf(padded, outer(inner(unit)));
	});
}

/** Returns Householder's reflection that clears a vector after `pivot`, and leaves the entries before it alone. */
function reflection(vector: Float64Array, pivot: number): (other: Float64Array) => Float64Array {
	const tail = vector.slice().fill(0, 0, pivot);
	const length = Math.sqrt(dot(tail, tail)) * (tail[pivot]! < 0 ? -1 : 1);
	const normal = tail.map((value, i) => value / length + Number(i === pivot));
	return (other) => {
		const share = dot(normal, other) / normal[pivot]!;
		return other.map((value, i) => value - share * normal[i]!);
	};
}

/** @param weights one for each B-spline on the knots `t` */
function splineOf(t: readonly number[], weights: Float64Array): BasisFunction {
	const end = weights.length - 1;
	const [first, last] = [t[0]!, t.at(-1)!];
	const leftSlope = (3 * (weights[1]! - weights[0]!)) / (t[4]! - first);
	const rightSlope = (3 * (weights[end]! - weights[end - 1]!)) / (last - t[end]!);
	const points = new Float64Array(4);

	const at = (x: number) => {
		if (x <= first) return weights[0]! + (leftSlope && leftSlope * (x - first));
		if (x >= last) return weights[end]! + (rightSlope && rightSlope * (x - last));

		// De Boor's algorithm.
		let piece = 0;
		while (t[piece + 4]! <= x) piece++;
		for (let j = 0; j < 4; j++) points[j] = weights[piece + j]!;
		for (let step = 1; step < 4; step++)
			for (let j = 3; j >= step; j--) {
				const share = (x - t[piece + j]!) / (t[piece + j + 4 - step]! - t[piece + j]!);
				points[j] = (1 - share) * points[j - 1]! + share * points[j]!;
			}
		return points[3]!;
	};
	return {
		at,
		describe: (spline) => ({ spline, knots: t.slice(3, -3), values: t.slice(3, -3).map(at) }),
		boundsWithin(bounds) {
			// Between the boundary knots, every value is a weighted mean of the weights.
			const extremes = [...weights, ...bounds.map(at)];
			return [Math.min(...extremes), Math.max(...extremes)];
		},
	};
}
