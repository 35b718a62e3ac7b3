/** Bins and knots from the ranges of a number. At least the smallest cell lies on each side of every cut. */
import { locateOnKnots } from "../../model/model.ts";
import type { Range } from "../state.ts";
import { findHigh, findLow, measureSizes, sumWeights } from "./ranges.ts";

/** The outer knots lie within this many times the distance between the inner ones, so that outliers cannot stretch them. */
const MAX_REACH = 30;
/** Adding this share of a float32's magnitude gives between 0.625 and 1.25 steps, which round to the next float32. */
const NEXT_FLOAT32 = 0.625 * 2 ** -23;

/** Groups consecutive ranges into at most `most` bins of similar size. A frequent value gets a bin of its own. */
export function groupRanges(ranges: readonly Range[], most: number, smallestCell: number): Range[][] {
	const sizes = measureSizes(ranges);
	for (let step = 1 / (8 * most); ; step *= 1.05) {
		const bins: Range[][] = [[]];
		let [size, weight, above] = [0, 0, sumWeights(ranges)];
		for (const [i, range] of ranges.entries()) {
			if (size + sizes[i]! / 2 > step && Math.min(weight, above) >= smallestCell) {
				bins.push([]);
				[size, weight] = [0, 0];
			}
			bins.at(-1)!.push(range);
			size += sizes[i]!;
			weight += range.weight;
			above -= range.weight;
		}
		if (bins.length <= most) return bins;
	}
}

/** Returns the float32 code from which a bin starts, in the middle of the gap below it. */
export function findEdge(below: readonly Range[], bin: readonly Range[]): number {
	const last = below.at(-1)!;
	const [high, low] = [findHigh(last), findLow(bin[0]!)];
	if (low > high) return Math.fround((high + low) / 2) > high ? Math.fround((high + low) / 2) : low;
	// A range that starts with an exact value excludes it.
	return last.steps === 0 ? Math.fround(high + Math.max(Math.abs(high) * NEXT_FLOAT32, 1e-30)) : low;
}

/** Returns the first range, from one end, up to which the smallest cell is reached. */
function findTail(ranges: readonly Range[], smallestCell: number): Range | undefined {
	let weight = 0;
	return ranges.find((range) => {
		weight += range.weight;
		return weight >= smallestCell;
	});
}

/** Returns the highest round number that the smallest cell reaches or exceeds, if there are so many values. */
export function findTop(ranges: readonly Range[], smallestCell: number): number | undefined {
	const tail = findTail(ranges.toReversed(), smallestCell);
	return tail && findLow(tail);
}

export interface Knots {
	readonly knots: number[];
	readonly range: [number, number];
}

/**
 * Places up to `most` knots at the starts of evenly spaced bins. If values lie beyond an outer knot, it is moved outward,
 * so that the curve continues straight for some distance before it turns flat.
 * @param bins at least two
 */
export function placeKnots(bins: readonly Range[][], most: number, smallestCell: number): Knots {
	const ranges = bins.flat();
	const [bottom, top] = [findTail(ranges, smallestCell)!, findTail(ranges.toReversed(), smallestCell)!];
	const isApart = findHigh(bottom) < findLow(top);
	let [low, high] = isApart ? [findHigh(bottom), findLow(top)] : [findLow(bottom), findHigh(top)];

	const starts = [...new Set(bins.map((bin) => findLow(bin[0]!)))].filter(
		(start) => start > low && start < high,
	);
	const count = Math.min(starts.length, most - 2);
	const inner = Array.from(
		{ length: count },
		(_, i) => starts[Math.floor(((i + 1) * (starts.length + 1)) / (count + 1)) - 1]!,
	);
	if (count > 1) {
		const reach = MAX_REACH * (inner.at(-1)! - inner[0]!);
		[low, high] = [Math.max(low, inner[0]! - reach), Math.min(high, inner.at(-1)! + reach)];
	}

	const middle = inner[count >> 1] ?? (low + high) / 2;
	const extend = (end: number, tail: Range) =>
		tail.steps === 0 && (tail === ranges[0] || tail === ranges.at(-1)) ? end : end + (end - middle);
	const knots = [extend(low, bottom), ...inner, extend(high, top)].map(Math.fround);
	return { knots: [...new Set(knots)], range: [Math.fround(low), Math.fround(high)] };
}

/** Returns the weight near each knot. A range counts at its middle. */
export function weighKnots(ranges: readonly Range[], knots: readonly number[]): number[] {
	const weights = knots.map(() => 0);
	for (const range of ranges) {
		const position = locateOnKnots(knots, (findLow(range) + findHigh(range)) / 2);
		const knot = Math.min(Math.floor(position), knots.length - 2);
		weights[knot]! += range.weight * (1 - (position - knot));
		weights[knot + 1]! += range.weight * (position - knot);
	}
	return weights;
}
