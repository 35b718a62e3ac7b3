/** Counts, shares, quantiles and tests from totals with Gaussian noise of a known size. */
import { clamp } from "#src/statistics/clamp.ts";
import { isotonic } from "#src/statistics/isotonic.ts";
import { dot, invertPositiveDefinite, multiplyVector } from "#src/statistics/matrices.ts";
import type { HypothesisTest } from "../contract/answer.ts";
import { chiSquaredTest } from "../survival/curves.ts";

/** The normal distribution's 97.5th percentile. */
export const Z_95 = 1.959963984540054;
/** A count supports an estimate if it is at least this many standard deviations of its noise. */
export const CLEAR = 4;

/** Rounds a noisy count, and never below 0. */
export function shownCount(count: number): number {
	return Math.max(0, Math.round(count));
}

/** Rounds a count that is often 0, such as of missing values. It is 0 unless it stands out from its noise. */
export function shownIfClear(count: number, noise: number): number {
	return count > 2.5 * noise ? shownCount(count) : 0;
}

/** The variance of an estimate of the share p: sampling × p(1 − p) + own × (1 − p)² + rest × p². */
export interface ShareVariance {
	readonly sampling: number;
	readonly own: number;
	readonly rest: number;
}

/**
 * Returns the shares in [0, 1] that a 95% score test does not reject. Without noise, this is Wilson's interval; without
 * sampling, Fieller's.
 * @param share may lie outside [0, 1]. It is moved to within one standard error, so that the interval is never empty.
 */
export function shareInterval(share: number, { sampling, own, rest }: ShareVariance): [number, number] {
	const center = clamp(share, -Math.sqrt(own), 1 + Math.sqrt(rest));
	const square = Z_95 * Z_95;
	const a = 1 - square * (own + rest - sampling);
	const b = center + square * (sampling / 2 - own);
	if (a <= 0) return [0, 1];
	const root = Math.sqrt(Math.max(0, b * b - a * (center * center - square * own)));
	return [clamp((b - root) / a, 0, 1), clamp((b + root) / a, 0, 1)];
}

/** A distribution that is uniform within each cell of a histogram. */
export interface Histogram {
	readonly total: number;
	/** Returns the value with `count` records below it. */
	valueAt(count: number): number;
}

/** @param edges ascending, and one more than `counts`, which may be negative */
export function histogramOf(edges: readonly number[], counts: ArrayLike<number>): Histogram {
	let total = 0;
	const running = Array.from(counts, (count) => {
		total += count;
		return total;
	});
	const below = [
		0,
		...isotonic(running.slice(0, -1)).map((count) => clamp(count, 0, Math.max(0, total))),
		total,
	];
	const valueAt = (count: number) => {
		const end = below.findIndex((reached, edge) => edge > 0 && reached >= count);
		if (end < 0) return edges.at(-1)!;
		const share = (count - below[end - 1]!) / (below[end]! - below[end - 1]!) || 0;
		return edges[end - 1]! + clamp(share, 0, 1) * (edges[end]! - edges[end - 1]!);
	};
	return { total, valueAt };
}

/**
 * Returns the histogram between the outermost cells that stand out from the noise, with those beside them that are
 * probably not empty. Returns undefined if no cell stands out.
 */
export function occupiedHistogram(
	edges: readonly number[],
	counts: Float64Array,
	noise: number,
): Histogram | undefined {
	const exceeds = (cell: number, level: number) =>
		edges[cell + 1]! > edges[cell]! && counts[cell]! > level * noise;
	let first = counts.findIndex((_, cell) => exceeds(cell, CLEAR));
	let last = counts.findLastIndex((_, cell) => exceeds(cell, CLEAR));
	if (first < 0) return undefined;
	while (exceeds(first - 1, 1)) first -= 1;
	while (exceeds(last + 1, 1)) last += 1;
	return histogramOf(edges.slice(first, last + 2), counts.subarray(first, last + 1));
}

/** Tests whether a normal vector has the mean 0. Returns undefined if its covariance is singular. */
export function waldTest(
	name: string,
	vector: Float64Array,
	covariance: Float64Array,
): HypothesisTest | undefined {
	const inverse = vector.length > 0 ? invertPositiveDefinite(covariance, 1e-12) : undefined;
	if (inverse === undefined) return undefined;
	return chiSquaredTest(name, dot(vector, multiplyVector(inverse, vector)), vector.length);
}
