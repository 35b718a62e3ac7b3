/** Finds out roughly where the values lie, so that a later pass can place its bins. An error here only costs precision. */
import { clamp } from "#src/statistics/clamp.ts";
import { isotonic } from "#src/statistics/isotonic.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { getBinFinder } from "../binFinder.ts";
import type { Row } from "../passes.ts";
import { countWithNoise, type NoisedStatistic, type NoisyTotals } from "./passes.ts";

/** The part of a histogram that holds rows. Within a cell, they count as uniform. */
export interface Located {
	/** Ascending, and one more than `counts`. */
	readonly edges: readonly number[];
	/** None is negative, and at least one is positive. */
	readonly counts: readonly number[];
	readonly noise: number;
}

/** In standard deviations of the noise. Cells next to those that show are kept while they are probably not empty. */
const SHOWS = { alone: 5, near: 3, beside: 1 };
/** 0, and the powers of two from 2^-24 to 2^48 with either sign. */
export const OCTAVES: readonly number[] = listOctaves(2 ** -24, 73);
const WHOLE_ODDS = 2;
const MAX_ZOOM_CELLS = 48;
const MIN_ZOOM_CELLS = 6;

function listOctaves(smallest: number, count: number): number[] {
	const powers = [smallest];
	while (powers.length < count) powers.push(2 * powers.at(-1)!);
	return [...powers.map((power) => -power).reverse(), 0, ...powers];
}

/** Counts the values in each cell, in one pass. A value beyond the edges counts in the nearest cell, and NaN in none. */
function countValues(edges: readonly number[], read: (row: Row) => number): NoisedStatistic<NoisyTotals> {
	const findCell = getBinFinder(Float64Array.from(edges.slice(1, -1)));
	return countWithNoise(edges.length - 1, (row) => {
		const value = read(row);
		return Number.isNaN(value) ? -1 : findCell(value);
	});
}

/** Takes one pass. @returns undefined if no cell stands out from the noise */
export function* locateValues(
	edges: readonly number[],
	read: (row: Row) => number,
): NoisedStatistic<Located | undefined> {
	const { totals, noise } = yield* countValues(edges, read);
	let first = totals.findIndex((count) => count > SHOWS.alone * noise);
	let last = totals.findLastIndex((count) => count > SHOWS.alone * noise);
	if (first < 0) return undefined;
	const continues = (cell: number, step: number) =>
		totals[cell + step]! > SHOWS.beside * noise || totals[cell + 2 * step]! > SHOWS.near * noise;
	while (continues(first, -1)) first--;
	while (continues(last, 1)) last++;
	const counts = Array.from(totals.subarray(first, last + 1), (count) =>
		count > SHOWS.beside * noise ? count : 0,
	);
	return { edges: edges.slice(first, last + 2), counts, noise };
}

/** Takes one pass. @returns whether most values are whole numbers */
export function* detectWholeNumbers(read: (row: Row) => number): NoisedStatistic<boolean> {
	const { totals } = yield* countWithNoise(2, (row) => Number(Number.isInteger(read(row))));
	return totals[1]! > WHOLE_ODDS * totals[0]!;
}

/** Takes one pass over finer cells, of which each held about as many rows. It may count only some of those rows. */
export function* zoomIn(coarse: Located, read: (row: Row) => number): NoisedStatistic<Located> {
	const cells = clamp(Math.round(sumOf(coarse.counts) / (4 * coarse.noise)), MIN_ZOOM_CELLS, MAX_ZOOM_CELLS);
	const edges = splitEvenly(coarse, cells);
	const { totals, noise } = yield* countValues(edges, read);

	let below = 0;
	const running = isotonic(Array.from(totals, (count) => (below += count))).map((count) =>
		Math.max(0, count),
	);
	// The floor keeps the quantiles distinct where the noise hides the rows.
	const counts = running.map((count, cell) => count - (running[cell - 1] ?? 0) + noise / edges.length);
	return { edges, counts, noise };
}

/** Returns the distinct edges of `bins` bins with equal shares of the rows, from the lowest edge to the highest. */
export function splitEvenly(located: Located, bins: number): number[] {
	const inner = Array.from({ length: bins - 1 }, (_, i) => findQuantile(located, (i + 1) / bins));
	return [...new Set([located.edges[0]!, ...inner, located.edges.at(-1)!])];
}

/** Like {@link splitEvenly}, but the two ends follow from the deciles, because the outermost cells may be far too wide. */
export function splitBulk(located: Located, bins: number): number[] {
	const inner = splitEvenly(located, bins).slice(1, -1);
	const [low, middle, high] = [0.1, 0.5, 0.9].map((share) => findQuantile(located, share)) as [
		number,
		number,
		number,
	];
	const ends = [2 * low - middle, 2 * high - middle] as const;
	return [ends[0], ...inner.filter((edge) => edge > ends[0] && edge < ends[1]), ends[1]];
}

/** @param share strictly between 0 and 1 */
export function findQuantile({ edges, counts }: Located, share: number): number {
	let left = share * sumOf(counts);
	for (const [cell, count] of counts.entries()) {
		if (count > 0 && left <= count) return edges[cell]! + (left / count) * (edges[cell + 1]! - edges[cell]!);
		left -= count;
	}
	return edges.at(-1)!;
}

/** Returns the share of the rows below a value. */
export function findShareBelow({ edges, counts }: Pick<Located, "edges" | "counts">, value: number): number {
	const below = counts.map(
		(count, cell) => count * clamp((value - edges[cell]!) / (edges[cell + 1]! - edges[cell]!), 0, 1),
	);
	return sumOf(below) / sumOf(counts);
}
