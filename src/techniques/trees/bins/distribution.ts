/** The distribution of an ordered column, estimated from noisy measurements of it at single points. */

import type { Bounds } from "#src/data/features/featureColumns.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { edgesUpTo } from "../model/treeModel.ts";
import { startsOf } from "../state/step.ts";
import type { Probe } from "../state/treeState.ts";

/** A distribution function that is linear between its points; both lists ascend. */
export interface Distribution {
	readonly codes: readonly number[];
	readonly shares: readonly number[];
}

/** Adjacent probes that violate monotonicity, and their mean. */
interface Pool {
	readonly probes: readonly Probe[];
	readonly code: number;
	readonly share: number;
}

/** Pools adjacent violators. @param sorted by code */
function pooled(sorted: readonly Probe[]): Pool[] {
	const pools: { codes: number; shares: number; count: number }[] = [];
	for (const [code, share] of sorted) {
		const pool = { codes: code, shares: share, count: 1 };
		for (
			let last = pools.at(-1);
			last && last.shares / last.count > pool.shares / pool.count;
			last = pools.at(-1)
		) {
			pool.codes += last.codes;
			pool.shares += last.shares;
			pool.count += last.count;
			pools.pop();
		}
		pools.push(pool);
	}
	const starts = startsOf(pools.map(({ count }) => count));
	return pools.map(({ codes, shares, count }, i) => ({
		probes: sorted.slice(starts[i], starts[i + 1]),
		code: codes / count,
		share: Math.max(0, Math.min(1, shares / count)),
	}));
}

/**
 * Returns the points to insert between the centers of two adjacent pools. There are none unless the straight
 * line between the centers passes beyond all probes of either pool. In that case the distribution jumps in
 * the gap between the pools and is flat on both sides. The line would spread a frequent value over empty
 * bins.
 */
function jumpBetween(left: Pool, right: Pool | undefined): Probe[] {
	if (right === undefined) return [];
	const [end, start] = [left.probes.at(-1)![0], right.probes[0]![0]];
	const line = (code: number) =>
		left.share + ((right.share - left.share) * (code - left.code)) / (right.code - left.code);
	const leftEnd: Probe[] = end > left.code ? [[end, left.share]] : [];
	const rightEnd: Probe[] = start < right.code ? [[start, right.share]] : [];
	const isJump =
		(leftEnd.length > 0 && left.probes.every(([, share]) => share < line(end))) ||
		(rightEnd.length > 0 && right.probes.every(([, share]) => share > line(start)));
	return isJump ? [...leftEnd, ...rightEnd] : [];
}

/**
 * Centred isotonic regression (Oron and Flournoy 2017): probes that contradict each other are pooled at their mean. Jumps
 * are kept.
 */
export function fitDistribution([least, largest]: Bounds, probes: readonly Probe[]): Distribution {
	// Among probes at the same code, the largest comes first, so that all of them are pooled.
	const sorted = probes.toSorted((a, b) => a[0] - b[0] || b[1] - a[1]);
	const points = pooled(sorted).flatMap((pool, i, pools): Probe[] => [
		[pool.code, pool.share],
		...jumpBetween(pool, pools[i + 1]),
	]);
	// Extend the fit flat to the outermost probes, so that a frequent value at a bound, such as zero, keeps its
	// share.
	const [first, last] = [points[0], points.at(-1)];
	if (first !== undefined && last !== undefined) {
		points.unshift([Math.min(first[0], sorted[0]![0]), first[1]]);
		points.push([Math.max(last[0], sorted.at(-1)![0]), last[1]]);
	}
	return {
		codes: [least, ...points.map(([code]) => code), largest],
		shares: [0, ...points.map(([, share]) => share), 1],
	};
}

function shareBelow({ codes, shares }: Distribution, code: number): number {
	const measured = codes.indexOf(code);
	return measured < 0 ? interpolated(codes, shares, code) : shares[measured]!;
}

export function quantileOf({ codes, shares }: Distribution, share: number): number {
	return interpolated(shares, codes, share);
}

function interpolated(xs: readonly number[], ys: readonly number[], x: number): number {
	const next = edgesUpTo(xs, x);
	if (next === 0 || next === xs.length) return ys[Math.max(0, next - 1)]!;
	const part = (x - xs[next - 1]!) / (xs[next]! - xs[next - 1]!);
	return ys[next - 1]! + part * (ys[next]! - ys[next - 1]!);
}

/** Returns the share of each bin between ascending edges. There is one more bin than edges. */
export function sharesBetween(distribution: Distribution, edges: readonly number[]): number[] {
	const below = [0, ...edges.map((edge) => shareBelow(distribution, edge)), 1];
	return below.slice(1).map((share, bin) => Math.max(0, share - below[bin]!));
}

/**
 * Merges adjacent bins until at most `most` remain and none is empty. The pair whose shares have the smallest
 * product is merged first, which evens out the bins and leaves a frequent value in its own bin.
 * @returns the indices of the remaining edges; edge i follows bin i
 */
export function evenEdges(binShares: readonly number[], most: number): number[] {
	const shares = [...binShares];
	const edges = shares.slice(1).map((_, place) => place);
	const cost = (edge: number) => shares[edge]! * shares[edge + 1]!;
	while (edges.length > 1) {
		let cheapest = 0;
		for (let edge = 1; edge < edges.length; edge++) if (cost(edge) < cost(cheapest)) cheapest = edge;
		if (shares.length <= most && cost(cheapest) > 0) break;
		shares.splice(cheapest, 2, shares[cheapest]! + shares[cheapest + 1]!);
		edges.splice(cheapest, 1);
	}
	return edges;
}

/** The interquartile range of a normal distribution, in standard deviations. */
const DEVIATIONS_BETWEEN_QUARTILES = 1.35;

/**
 * Estimates the standard deviation from the quartiles, or from a tail if Chebyshev's inequality gives a
 * larger value. The tail matters for columns such as costs, which are zero for most people.
 * @param doubt the share of values that noise may have put into a tail
 */
export function spreadOf(distribution: Distribution, doubt: number): number {
	const [low, median, high] = [0.25, 0.5, 0.75].map((share) => quantileOf(distribution, share)) as [
		number,
		number,
		number,
	];
	const byTails = distribution.shares.map(
		(share, i) =>
			Math.abs(distribution.codes[i]! - median) * Math.sqrt(Math.max(0, Math.min(share, 1 - share) - doubt)),
	);
	return Math.max((high - low) / DEVIATIONS_BETWEEN_QUARTILES, ...byTails);
}

/**
 * Estimates shares from noisy counts, using the nearest non-negative counts with the same total (Norm-Sub,
 * Wang et al. 2020). Simply clamping negative counts would keep the positive noise in every empty bin.
 */
export function sharesOf(counts: readonly number[]): number[] {
	const total = sumOf(counts);
	if (!(total > 0)) return counts.map((_, bin) => Number(bin === 0));
	let [above, excess] = [0, 0];
	for (const [rank, count] of counts.toSorted((a, b) => b - a).entries()) {
		above += count;
		if (count > (above - total) / (rank + 1)) excess = (above - total) / (rank + 1);
	}
	return counts.map((count) => Math.max(0, count - excess) / total);
}
