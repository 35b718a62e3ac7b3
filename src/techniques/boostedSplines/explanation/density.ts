/**
 * Estimates where a number's records lie, from the bins and knots that the model holds (see fit/survey/quantiles.ts).
 * A bin can be far wider than the values in it, so its edges alone would spread a frequent value over an empty stretch.
 */
import { clamp } from "#src/statistics/clamp.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { Stretch } from "../../trees/explanation/captions.ts";
import { type ColumnBins, edgesUpTo } from "../../trees/model/treeModel.ts";
import { type Curve, locateOnKnots } from "../model/model.ts";

/** Bins have similar sizes, so an outer one that is this many times the median holds a frequent value. */
const OVERSIZE = 2;
/** The part of the range by which float32 edges may be off. */
const TOLERANCE = 1e-6;

/** Returns a stretch within the curve's range for each bin, except that of the missing values. */
export function locateRecords(curve: Curve, bins: ColumnBins): Stretch[] {
	const [low, high] = curve.range;
	const { edges } = bins;
	const shares = bins.shares.slice(0, edges.length + 1);
	const starts = findStarts(curve, edges);
	const stretches = shares.map((share, bin) => {
		const from = clamp(starts[bin] ?? edges[bin - 1]!, low, high);
		// An edge lies in the middle of the gap between two bins.
		const end = bin === edges.length ? high : 2 * edges[bin]! - (starts[bin + 1] ?? edges[bin]!);
		return { from, to: clamp(end, from, high), share };
	});

	const median = shares.toSorted((a, b) => a - b)[(shares.length - 1) >> 1]!;
	const means = findMeans(curve, stretches);
	return stretches.map(({ from, to, share }, bin) => {
		const mean = means.get(bin);
		if (mean !== undefined) {
			const middle = clamp(mean, from, to);
			const reach = Math.min(middle - from, to - middle);
			return { from: middle - reach, to: middle + reach, share };
		}
		if (share > OVERSIZE * median && bin === 0) return { from, to: from, share };
		if (share > OVERSIZE * median && bin === edges.length) return { from: to, to, share };
		return { from, to, share };
	});
}

/** Returns the lowest value of each bin, where it is known. Every inner knot is the start of a bin. */
function findStarts({ knots, range: [low, high] }: Curve, edges: readonly number[]): (number | undefined)[] {
	const starts: (number | undefined)[] = [low];
	for (const knot of knots.slice(1, -1)) starts[edgesUpTo(edges, knot)] ??= knot;

	// The range's end starts the last bin if the gap below it fits. Unless the end is the largest value, that could be
	// chance, so it also takes a column with so few bins that all other starts are knots.
	const last = edges.length;
	if (last === 0 || (knots.at(-1) !== high && knots.length <= last)) return starts;
	const previous = starts[last - 1] ?? edges[last - 2]!;
	if (2 * edges[last - 1]! - high >= previous - TOLERANCE * (high - low)) starts[last] ??= high;
	return starts;
}

/**
 * Returns the mean of each bin that is alone between two knots. A record counts toward its two nearest knots in
 * proportion to how close they are, so the knots' shares determine the mean between each pair.
 */
function findMeans({ knots, shares }: Curve, stretches: readonly Stretch[]): Map<number, number> {
	const byKnot = Map.groupBy(stretches.keys(), (bin) =>
		Math.floor(locateOnKnots(knots, stretches[bin]!.from)),
	);
	const means = new Map<number, number>();
	let fromBelow = 0;
	for (let knot = 0; knot + 1 < knots.length; knot++) {
		const between = byKnot.get(knot) ?? [];
		const total = sumOf(between.map((bin) => stretches[bin]!.share));
		fromBelow = clamp(total + fromBelow - shares[knot]!, 0, total);
		if (between.length === 1 && total > 0)
			means.set(between[0]!, knots[knot]! + (fromBelow / total) * (knots[knot + 1]! - knots[knot]!));
	}
	return means;
}
