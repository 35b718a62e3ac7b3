/** A value's rank within its bin, as far as the survey's narrower ranges give it. */
import { clamp } from "#src/statistics/clamp.ts";
import { getBinFinder } from "../binFinder.ts";
import type { Edges } from "../plan.ts";
import type { Range } from "./survey.ts";

/** The share of a bin's width over which its scores are spread, so that rounding cannot move one into the next. */
const SPREAD = 0.5;

/** Returns the function that ranks a value from -0.5 to 0.5. Within a range, values are taken to be evenly spread. */
export function createRanker(ranges: readonly Range[], edges: Edges): (value: number) => number {
	const below = [0];
	for (const { weight } of ranges) below.push(below.at(-1)! + weight);
	const starts = [
		0,
		...Array.from(edges, (edge) => below[ranges.findLastIndex(({ low }) => low < edge) + 1]!),
		below.at(-1)!,
	];
	const [findBin, countStarted] = [
		getBinFinder(edges),
		getBinFinder(Float64Array.from(ranges, ({ low }) => low)),
	];

	return (value) => {
		const [bin, at] = [findBin(value), countStarted(value) - 1];
		const binWeight = starts[bin + 1]! - starts[bin]!;
		if (at < 0 || !(binWeight > 0)) return 0;
		const { low, high, weight } = ranges[at]!;
		const rank = below[at]! + weight / 2 + Math.max(0, weight - 1) * ((value - low) / (high - low) - 0.5);
		return clamp((rank - starts[bin]!) / binWeight - 0.5, -0.5, 0.5);
	};
}

/** Maps scores on any scale to numbers between 0 and 1, in which each bin has the same width and keeps its ranks. */
export function mapScores(ranges: readonly Range[], edges: Edges) {
	const [findBin, rankScore] = [getBinFinder(edges), createRanker(ranges, edges)];
	const bins = edges.length + 1;
	return {
		placeScore: (score: number) => (findBin(score) + 0.5 + SPREAD * rankScore(score)) / bins,
		placeEdge: (edge: number) => findBin(edge) / bins,
		rank: (place: number) => (((place * bins) % 1) - 0.5) / SPREAD,
	};
}
