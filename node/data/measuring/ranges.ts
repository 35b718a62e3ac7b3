/**
 * Derives a column's bounds from its noisy histogram, by post-processing. The histogram shows where most values lie,
 * and its noise hides the tails. The bounds therefore reach well beyond what it shows: a model can find a column's
 * scale within loose bounds, but cannot recover a clamped value.
 */

import { sumOf } from "#src/statistics/sumOf.ts";
import {
	boundsFrom,
	CLEARLY_FILLED,
	DATE_EDGES,
	NUMBER_EDGES,
} from "#src/techniques/queries/measuredBounds.ts";

export interface NoisyCells {
	readonly counts: readonly number[];
	/** The standard deviation of the noise on each count. */
	readonly sigma: number;
}

/** The part of a histogram that stands out from the noise. */
export interface Bulk {
	/** The outer edges of the filled cells. */
	readonly span: readonly [least: number, largest: number];
	/** The lower and upper edge of the cell that holds the median. */
	readonly medianCell: readonly [from: number, to: number];
	readonly filledCells: number;
	/** The noisy number of records in the filled cells. */
	readonly count: number;
}

/** Neighboring cells are also tested together, because a wide distribution may fill none of them clearly. */
const NUMBER_RUNS = [2, 4];
const DATE_RUNS = [2, 4, 8, 16, 32];
/** Noise alone lifts one of a column's runs above this many standard deviations in fewer than 1 of 10,000 columns. */
const CLEARLY_FILLED_RUN = 5.3;
/** A cell beside a filled one needs less evidence, because a mistake moves the bound by only one cell. */
const PROBABLY_FILLED = 2.5;
/** Cells this many times beyond all others need this many standard deviations, which noise reaches once in 1e9 columns. */
const STRAY = { factor: 32, sigmas: 7 };
/** The factor by which a bound exceeds the bulk. */
const WIDENING = 16;
const SMALL_LABEL_WIDENING = 4;
/**
 * Values of one magnitude, such as years, rarely have long tails. If the ends of a bulk differ by at most this factor,
 * it is widened by only as much.
 */
const NARROW_SPREAD = 4;
/** The standard deviations by which a cell must fall short for the values to count as thinning out. */
const THINNING = 2;
/** If the noise could hide a larger share of negative values, zero is no safe bound. */
const MAX_HIDDEN_NEGATIVES = 0.02;
const ZERO_CELL = NUMBER_EDGES.indexOf(0);
const DAY_MS = 86_400_000;

/** Public bounds for a column that the histograms missed: the ends of their grids. Numbers then need a logarithm. */
export const WIDE = {
	numbers: [NUMBER_EDGES[0]!, NUMBER_EDGES.at(-1)!],
	dates: ["1900-01-01", "2100-01-01"],
	typicalDate: "2000-07-01",
} as const;

export function numberBulk(cells: NoisyCells): Bulk | undefined {
	const isFilled = filledCellsOf(NUMBER_RUNS, cells, ZERO_CELL);
	return bulkOf(NUMBER_EDGES, withoutStrayCells(isFilled, cells), cells);
}

/**
 * Drops cells of a much larger magnitude than all others, unless they are certainly filled. One that noise has lifted
 * would widen the bounds until float32 rounds all values to one.
 */
function withoutStrayCells(isFilled: readonly boolean[], { counts, sigma }: NoisyCells): boolean[] {
	const magnitudeOf = (cell: number) => Math.max(-NUMBER_EDGES[cell]!, NUMBER_EDGES[cell + 1]!);
	const ascending = [...isFilled.keys()]
		.filter((cell) => isFilled[cell] && cell !== ZERO_CELL)
		.sort((one, other) => magnitudeOf(one) - magnitudeOf(other));

	const far = ascending.findLastIndex(
		(cell, place) => place > 0 && magnitudeOf(cell) > STRAY.factor * magnitudeOf(ascending[place - 1]!),
	);
	if (far < 0) return [...isFilled];

	const countIn = (cells: readonly number[]) => sumOf(cells.map((cell) => counts[cell]!));
	const beyond = ascending.slice(far);
	const certain = STRAY.sigmas * sigma * Math.sqrt(beyond.length);
	const isStray = countIn(beyond) < Math.min(certain, countIn(ascending.slice(0, far)));
	return isFilled.map((filled, cell) => filled && !(isStray && beyond.includes(cell)));
}

/** Rough percentiles of a column: the 10th, the 50th and the 90th. */
export type NumberRange = Readonly<Record<"low" | "median" | "high", number>>;

/** Estimates percentiles from the filled cells, by logarithmic interpolation within each, rounded to two digits. */
export function estimateRange(cells: NoisyCells): NumberRange | undefined {
	const isFilled = withoutStrayCells(filledCellsOf(NUMBER_RUNS, cells, ZERO_CELL), cells);
	const kept = cells.counts.map((count, cell) => (isFilled[cell] ? Math.max(0, count) : 0));
	const total = sumOf(kept);
	if (total === 0) return undefined;

	const findPercentile = (share: number) => {
		let [cell, rest] = [0, share * total];
		while (rest > kept[cell]!) rest -= kept[cell++]!;
		const [from, to] = [NUMBER_EDGES[cell]!, NUMBER_EDGES[cell + 1]!];
		return from * to === 0 ? 0 : Number((from * (to / from) ** (rest / kept[cell]!)).toPrecision(2));
	};
	return { low: findPercentile(0.1), median: findPercentile(0.5), high: findPercentile(0.9) };
}

export function dateBulk(cells: NoisyCells): Bulk | undefined {
	return bulkOf(DATE_EDGES, filledCellsOf(DATE_RUNS, cells), cells);
}

/** Returns bounds that are zero or powers of two. */
export function numberBounds(bulk: Bulk, cells: NoisyCells): [number, number] {
	const [least, largest] = bulk.span;
	const spread = least * largest > 0 ? Math.max(least / largest, largest / least) : Number.POSITIVE_INFINITY;
	const widening = spread <= NARROW_SPREAD ? spread : WIDENING;
	if (least < 0) return [Math.min(widening * least, -largest), Math.max(widening * largest, -least)];
	return [spread <= NARROW_SPREAD || endsAtZero(bulk, cells) ? 0 : -largest, widening * largest];
}

/**
 * Like {@link numberBounds}, for the label of a small table. Its histogram is so noisy that even a narrow bulk may have
 * tails, and its training cannot find the scale within very loose bounds.
 */
export function smallLabelBounds(bulk: Bulk, cells: NoisyCells): [number, number] {
	const [least, largest] = bulk.span;
	const reach = SMALL_LABEL_WIDENING * Math.max(-least, largest);
	return [least < 0 ? -reach : endsAtZero(bulk, cells) ? 0 : -largest, reach];
}

/** Whether only the cells of 0 and of 1 stand out. */
export function seemsBinary({ span: [least, largest], filledCells }: Bulk): boolean {
	return largest === 1 && filledCells <= (least === 0 ? 2 : 1);
}

/** Whether values that show no negative one pile up at zero, thin out before it, or are too many to hide any. */
function endsAtZero({ span: [least], count }: Bulk, { counts, sigma }: NoisyCells): boolean {
	const lowest = NUMBER_EDGES.indexOf(least);
	// At an even density, a cell holds half as many values as the one above it.
	const thinsOut = least > 0 && counts[lowest]! / 2 - counts[lowest - 1]! > THINNING * sigma;
	const pilesUp = counts[ZERO_CELL]! > CLEARLY_FILLED * sigma;
	return thinsOut || pilesUp || CLEARLY_FILLED * sigma <= MAX_HIDDEN_NEGATIVES * count;
}

/** Returns a value near the median: zero, or the middle of the median's cell. */
export function typicalNumber({ medianCell: [from, to] }: Bulk): number {
	return from === 0 ? 0 : (from + to) / 2;
}

/** Returns ISO dates that lie beyond the bulk by twice its length, so within the years 1500 to 2500. */
export function dateBounds({ span }: Bulk): [string, string] {
	const [first, last] = span.map((day) => new Date(day * DAY_MS).getUTCFullYear()) as [number, number];
	const margin = 2 * (last - first);
	return [`${first - margin}-01-01`, `${last + margin}-01-01`];
}

/** Returns the first of July in the year of the median. */
export function typicalDate({ medianCell: [from] }: Bulk): string {
	return `${new Date(from * DAY_MS).getUTCFullYear()}-07-01`;
}

/** Whether bounds and a stand-in for missing values have the form that this file gives them. */
export function looksEstimated({
	bounds,
	missing,
}: {
	readonly bounds: readonly (number | string)[];
	readonly missing?: number | string | undefined;
}): boolean {
	if (typeof missing !== "number")
		return missing?.endsWith("-07-01") === true && bounds.every((bound) => String(bound).endsWith("-01-01"));
	const isEdge = (value: number) => value === 0 || Number.isInteger(Math.log2(Math.abs(value)));
	return [...bounds.map(Number), missing / 1.5].every(isEdge);
}

function bulkOf(edges: readonly number[], isFilled: readonly boolean[], cells: NoisyCells): Bulk | undefined {
	const kept = cells.counts.map((count, cell) => (isFilled[cell] ? Math.max(0, count) : 0));
	const span = boundsFrom(edges, kept, 0);
	if (span === undefined) return undefined;

	const count = sumOf(kept);
	let below = 0;
	const median = kept.findIndex((inCell) => {
		below += inCell;
		return below >= count / 2;
	});
	const filledCells = kept.filter((inCell) => inCell > 0).length;
	return { span, medianCell: [edges[median]!, edges[median + 1]!], filledCells, count };
}

/** @param isolated a cell that says nothing about its neighbors, as zeros say nothing about tiny numbers */
function filledCellsOf(runs: readonly number[], { counts, sigma }: NoisyCells, isolated?: number): boolean[] {
	const isFilled = counts.map((count) => count > CLEARLY_FILLED * sigma);

	for (const length of runs) {
		const unexplained = counts.map((count, cell) => (isFilled[cell] ? 0 : count));
		const totals = unexplained.map((_, first) => sumOf(unexplained.slice(first, first + length)));
		const best = Math.max(...totals);
		const first = totals.indexOf(best);
		if (best > CLEARLY_FILLED_RUN * sigma * Math.sqrt(length)) isFilled.fill(true, first, first + length);
	}

	const joins = (cell: number, neighbor: number) =>
		neighbor !== isolated && isFilled[neighbor] === true && counts[cell]! > PROBABLY_FILLED * sigma;
	for (let cell = 0; cell < counts.length; cell++) isFilled[cell] ||= joins(cell, cell - 1);
	for (let cell = counts.length - 1; cell >= 0; cell--) isFilled[cell] ||= joins(cell, cell + 1);
	return isFilled;
}
