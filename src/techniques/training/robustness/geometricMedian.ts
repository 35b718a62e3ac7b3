/**
 * The geometric median: the point with the least total distance to the vectors (RFA: Pillutla, Kakade and
 * Harchaoui 2022).
 */

import { medianOf } from "#crypto/aggregation/orderStatistics.ts";
import { addScaled } from "#src/statistics/matrices.ts";
import { requireBreakdown } from "./breakdown.ts";
import { type PairMatrix, squaredDistances } from "./gram.ts";
import { requireVectors, type Vectors } from "./vectors.ts";

/** The maximum number of iterations. A few are enough for the accuracy that training needs. */
const MAXIMUM_STEPS = 100;
/** Iteration stops after a step shorter than this fraction of the median distance. */
const TOLERANCE = 1e-7;
/** Distances are floored at this fraction of the median distance, which keeps the weights bounded. */
const SMOOTHING = 1e-6;

/**
 * Computes the geometric median by smoothed Weiszfeld iteration, starting from the mean. Whatever the
 * attackers send, its distance from any point is at most 2 (n - f) / (n - 2 f) times the largest distance of
 * an honest vector from that point.
 * Distances to a weighted mean follow from the pairwise distances, so the iteration works on n weights. The
 * vectors are read only for the n^2 / 2 pairs and once for the result.
 * @throws AlthingError `robustness.too_many_attackers`, `robustness.bad_vectors`
 */
export function geometricMedian(vectors: Vectors, attackers: number): Float64Array {
	const length = requireVectors(vectors);
	requireBreakdown("geometric_median", vectors.length, attackers);
	const pairs = squaredDistances(vectors);
	let weights = new Float64Array(vectors.length).fill(1 / vectors.length);
	for (let step = 0; step < MAXIMUM_STEPS; step++) {
		const distances = distancesTo(weights, pairs);
		const scale = medianOf(distances);
		const next = distances.map((distance) => 1 / Math.max(distance, scale * SMOOTHING));
		let total = 0;
		for (const weight of next) total += weight;
		// If a majority of the vectors are equal, that vector is the median.
		if (!Number.isFinite(total)) return vectors[distances.findIndex((d) => d <= scale)]!.slice();
		for (let i = 0; i < next.length; i++) next[i]! /= total;
		const moved = Math.sqrt(
			Math.max(
				0,
				-spread(
					next.map((weight, i) => weight - weights[i]!),
					pairs,
				),
			),
		);
		weights = next;
		if (moved <= TOLERANCE * scale) break;
	}
	const center = new Float64Array(length);
	for (const [index, vector] of vectors.entries()) addScaled(center, vector, weights[index]!);
	return center;
}

/** |x_i - sum_j w_j x_j| of every i, for weights that add up to 1: the squares are sum_j w_j d_ij^2 - spread(w). */
function distancesTo(weights: Float64Array, pairs: PairMatrix): Float64Array {
	const within = spread(weights, pairs);
	return weights.map((_, i) => Math.sqrt(Math.max(0, row(i, weights, pairs) - within)));
}

/** Half the sum of w_i w_j d_ij^2. For weights that add up to 0 it is -|sum_i w_i x_i|^2. */
function spread(weights: Float64Array, pairs: PairMatrix): number {
	let sum = 0;
	for (let i = 0; i < pairs.size; i++) sum += weights[i]! * row(i, weights, pairs);
	return sum / 2;
}

function row(i: number, weights: Float64Array, { size, values }: PairMatrix): number {
	let sum = 0;
	for (let j = 0; j < size; j++) sum += weights[j]! * values[i * size + j]!;
	return sum;
}
