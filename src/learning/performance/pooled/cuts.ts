/**
 * Where the predictions may be cut. Thresholds, the decision curve and calibration groups all count the rows on one side
 * of a cut, so a reader can subtract any two. All cuts together must therefore leave no small cell.
 */

import { sumOf } from "#src/statistics/sumOf.ts";
import { sortDistinct } from "../binFinder.ts";
import { CURVE_GROUPS } from "../localPlan.ts";
import type { Edges } from "../plan.ts";
import { isFew } from "./counts.ts";
import { placeRanges, type Range, type Resolution } from "./survey.ts";

/** A growing set of cuts between lines. The cut at position i has i lines below it. */
class Cuts {
	readonly #below: readonly Float64Array[];
	readonly #smallestCell: number;
	readonly #positions: number[];

	/** @param series the units in each line, for each set of rows that must have no small cell */
	constructor(series: readonly Float64Array[], smallestCell: number) {
		this.#below = series.map(accumulate);
		this.#smallestCell = smallestCell;
		this.#positions = [0, series[0]!.length];
	}

	/** Ascending, with both ends. */
	get positions(): readonly number[] {
		return this.#positions;
	}

	/** Adds the cut unless it leaves a small cell on either side, and returns whether it is in the set. */
	add(position: number): boolean {
		const next = this.#positions.findIndex((other) => other >= position);
		if (this.#positions[next] === position) return true;

		const [start, end] = [this.#positions[next - 1]!, this.#positions[next]!];
		const isSmall = (from: number, to: number) =>
			this.#below.some((below) => isFew(below[to]! - below[from]!, this.#smallestCell));
		if (isSmall(start, position) || isSmall(position, end)) return false;
		this.#positions.splice(next, 0, position);
		return true;
	}
}

function accumulate(units: Float64Array): Float64Array {
	const below = new Float64Array(units.length + 1);
	for (let line = 0; line < units.length; line++) below[line + 1] = below[line]! + units[line]!;
	return below;
}

/**
 * Joins ranges into bins that are empty or have the least weight. Returns at most `bins - 1` edges besides `preferred`.
 * @param preferred values that become edges if they can, the most important first. No range may straddle one.
 */
export function chooseBins(
	ranges: readonly Range[],
	resolution: Resolution,
	preferred: readonly number[] = [],
): Edges {
	const cuts = new Cuts([Float64Array.from(ranges, ({ weight }) => weight)], resolution.minWeight);
	const edges = preferred.filter((edge) => cuts.add(ranges.findLastIndex(({ low }) => low < edge) + 1));

	const places = placeRanges(ranges, resolution);
	const findSlot = (at: number) =>
		ranges.length <= resolution.bins
			? at
			: Math.min(resolution.bins - 1, Math.floor((places[at]! + places[at + 1]!) / 2));
	for (let at = 1, slot = findSlot(0); at < ranges.length; at++) {
		if (!(findSlot(at) > slot && cuts.add(at))) continue;
		edges.push(ranges[at]!.low);
		slot = findSlot(at);
	}
	return sortDistinct(edges);
}

/** The cuts that are wanted before and after those of the calibration curve. */
export interface WantedCuts {
	readonly first: readonly number[];
	readonly hasCurve: boolean;
	readonly last: readonly number[];
}

export interface ChosenCuts {
	/** Every value at which the result may cut the predictions. */
	readonly allowed: Edges;
	/** Those of them that divide the calibration groups. */
	readonly curve: Edges;
}

/**
 * Chooses among the edges of bins. A calibration group ends at a tenth of the rows, or else at the nearest other cut.
 * @param series the units in each bin, for each outcome of each set of rows
 */
export function chooseCuts(
	edges: Edges,
	series: readonly Float64Array[],
	{ first, hasCurve, last }: WantedCuts,
	smallestCell: number,
): ChosenCuts {
	const cuts = new Cuts(series, smallestCell);
	const add = (value: number) => edges.includes(value) && cuts.add(edges.indexOf(value) + 1);
	const below = accumulate(series[0]!.map((_, bin) => sumOf(series.map((units) => units[bin]!))));
	const tenths = Array.from({ length: hasCurve ? CURVE_GROUPS - 1 : 0 }, (_, at) => {
		const rank = Math.ceil(((at + 1) * below.at(-1)!) / CURVE_GROUPS);
		return below.findLastIndex((units) => units <= rank);
	});

	const allowed = first.filter(add);
	for (const position of tenths) cuts.add(position);
	const curve = tenths.flatMap((tenth) => {
		const measureDistance = (position: number) => Math.abs(below[position]! - below[tenth]!);
		const [nearest] = cuts.positions.toSorted((one, other) => measureDistance(one) - measureDistance(other));
		return edges[nearest! - 1] ?? [];
	});
	return { allowed: sortDistinct([...allowed, ...curve, ...last.filter(add)]), curve: sortDistinct(curve) };
}
