/** Finds where each numeric column's values lie within its public bounds, from noised histograms of all groups together. */

import { clamp } from "#src/statistics/clamp.ts";
import { countWhile } from "#src/statistics/countWhile.ts";
import { exp, log } from "#src/statistics/elementary.ts";
import type { NoisedSum, Steps } from "../../contract/analysis.ts";
import { type Histogram, occupiedHistogram } from "../../noisyCounts/estimates.ts";
import { type Summing, sumOfRows } from "../../noisyCounts/rowSums.ts";
import type { NumberColumn } from "../layout.ts";

type Range = readonly [number, number];

/** Each zoom narrows a range by a factor of up to 16. */
export const ZOOMS = 3;
const ZOOM_CELLS = 32;
/** Cells on each side of the center. They grow as sinh(cell / 2), which reaches the bounds after any zoom. */
const TAIL_CELLS = 24;
export const MAX_CELLS = 2 * TAIL_CELLS;
/** A tail is measured at the point with this many standard deviations of noise beyond it, in records. */
const TAIL_NOISES = 3;
/** Only bounds this many times wider than the data are narrowed, because outliers that the noise hides then bias the mean. */
const LOOSE = 6;

export interface Location {
	readonly center: number;
	/** Values are clamped to it for the mean. It is meant to hold all but a negligible part of them. */
	readonly window: Range;
	/** Distances from the center are cut to it for the variance. */
	readonly radius: number;
	/** Ascending points that divide the values into cells of about equal counts. */
	cuts(count: number): number[];
	/** The number of values, or 0 if the noise hides them. */
	readonly count: number;
}

/** Returns the number of ascending `cuts` below a value. */
export function cellOf(cuts: readonly number[], value: number): number {
	return countWhile(cuts.length, (cut) => cuts[cut]! < value);
}

function evenly([low, high]: Range, points: number): number[] {
	return Array.from({ length: points }, (_, index) => low + ((high - low) * index) / (points - 1));
}

/** Counts each column's values between its `edges`. All columns have the same number of edges. */
function* histograms(
	summing: Summing,
	columns: readonly NumberColumn[],
	{ name, share, edges }: { name: string; share: number; edges: readonly number[][] },
): Steps<NoisedSum, { counts: Float64Array[]; noise: number }> {
	const cells = edges[0]!.length - 1;
	const { totals, noise } = yield* sumOfRows(summing, {
		name,
		share,
		length: columns.length * cells,
		rowBound: Math.sqrt(columns.length),
		local(table) {
			const values = columns.map((column) => table.values(column.name));
			// Edges beyond the lower bound coincide with it, and only the last of them opens a cell.
			const firsts = edges.map((own) => Math.min(own.lastIndexOf(own[0]!), cells - 1));
			return (row, weight, vector) => {
				for (let c = 0; c < values.length; c++) {
					const [value, own] = [values[c]![row]!, edges[c]!];
					if (value >= own[0]! && value <= own[cells]!)
						vector[c * cells + Math.max(cellOf(own, value) - 1, firsts[c]!)]! += weight;
				}
			};
		},
	});
	return { counts: columns.map((_, c) => totals.subarray(c * cells, (c + 1) * cells)), noise };
}

/** Narrows a range to its full cells, with half a cell on each side. */
function zoomed(range: Range, counts: Float64Array, noise: number): Range {
	const level = Math.max(3.5 * noise, Math.max(...counts) / 10);
	const [first, last] = [counts.findIndex((n) => n > level), counts.findLastIndex((n) => n > level)];
	if (first < 0) return range;
	const at = (cell: number) => range[0] + (range[1] - range[0]) * clamp(cell / ZOOM_CELLS, 0, 1);
	return [at(first - 0.5), at(last + 1.5)];
}

function sinh(x: number): number {
	return (exp(x) - exp(-x)) / 2;
}

function tailEdges([low, high]: Range, bounds: Range): number[] {
	const inner = Array.from({ length: MAX_CELLS - 1 }, (_, edge) =>
		clamp((low + high) / 2 + ((high - low) / 6) * sinh((edge + 1 - TAIL_CELLS) / 2), ...bounds),
	);
	return [bounds[0], ...inner, bounds[1]];
}

function withinBounds(bounds: Range, core: Range, count: number): Location {
	const center = (core[0] + core[1]) / 2;
	const radius = Math.max(center - bounds[0], bounds[1] - center);
	return { center, window: bounds, radius, cuts: (points) => evenly(core, points), count };
}

/** Extends each tail beyond its last measurable point, as if it decayed exponentially. */
function located(bounds: Range, { total, valueAt }: Histogram, tail: number): Location {
	const inner = Math.min(4 * tail, total / 2);
	const center = valueAt(total / 2);
	const distance = (side: number, count: number) =>
		Math.abs(valueAt(side === 0 ? count : total - count) - center);
	const reach = (side: number, decay: number) => {
		const [far, near] = [distance(side, tail), distance(side, inner)];
		return far + ((far - near) * log(decay)) / log(inner / tail);
	};
	const room = bounds.map((bound) => Math.abs(bound - center));
	const [below, above] = room.map((limit, side) => {
		// The long tail of a very skewed column usually decays more slowly than that.
		const skew = clamp(distance(side, tail) / distance(1 - side, tail) / 4 || 1, 1, 2.5);
		return Math.min(limit, skew * reach(side, 200));
	}) as [number, number];
	const isLoose = bounds[1] - bounds[0] > LOOSE * (below + above);
	return {
		center,
		window: isLoose
			? [below < room[0]! ? center - below : bounds[0], above < room[1]! ? center + above : bounds[1]]
			: bounds,
		radius: Math.max(...room.map((limit, side) => Math.min(limit, reach(side, 8)))),
		cuts: (points) => evenly([tail, total - tail], points).map(valueAt),
		count: total,
	};
}

function locationOf(bounds: Range, core: Range, counts: Float64Array, noise: number): Location {
	const histogram = occupiedHistogram(tailEdges(core, bounds), counts, noise);
	const tail = TAIL_NOISES * noise;
	if (histogram === undefined) return withinBounds(bounds, core, 0);
	// If one cell holds nearly everything, as with a rare nonzero value, the tails show nothing of the other values.
	const isSpike = histogram.total - Math.max(...counts) < 2 * tail;
	if (isSpike || histogram.total < 4 * tail) return withinBounds(bounds, core, histogram.total);
	return located(bounds, histogram, tail);
}

/** Takes {@link ZOOMS} sums with the share `zoom`, and one with the share `tails`. */
export function* locate(
	summing: Summing,
	columns: readonly NumberColumn[],
	shares: { readonly zoom: number; readonly tails: number },
): Steps<NoisedSum, Location[]> {
	let cores = columns.map(({ bounds }) => bounds);
	for (let zoom = 0; zoom < ZOOMS; zoom++) {
		const edges = cores.map((core) => [...evenly(core, ZOOM_CELLS + 1).slice(0, -1), core[1]]);
		const { counts, noise } = yield* histograms(summing, columns, {
			name: `zoom ${zoom}`,
			share: shares.zoom,
			edges,
		});
		cores = cores.map((core, c) => zoomed(core, counts[c]!, noise));
	}
	const edges = cores.map((core, c) => tailEdges(core, columns[c]!.bounds));
	const { counts, noise } = yield* histograms(summing, columns, {
		name: "tails",
		share: shares.tails,
		edges,
	});
	return columns.map(({ bounds }, c) => locationOf(bounds, cores[c]!, counts[c]!, noise));
}
