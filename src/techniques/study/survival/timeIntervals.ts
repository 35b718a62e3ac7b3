/** Finds intervals of a time grid that hold at least the smallest cell of units each. README.md has the method. */
import { sumOf } from "#src/statistics/sumOf.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { StudyTable } from "../contract/table.ts";
import { binAt } from "./eventBins.ts";
import { gridTicks } from "./timeGrid.ts";

export const MAX_SEARCH_SUMS = 24;
/** Of one series. */
export const MAX_INTERVALS = 200;
/** No cut leaves less than this share of its time, or of the median time, so the search cannot close in on a record. */
const MIN_WIDTH = 1 / 50;

/** The cells above `from` and up to `to`. Time 0 ends cell 0. */
export interface Interval {
	readonly from: number;
	readonly to: number;
	/** The rank of the cut at `to`. Intervals are joined across the highest ranks first. */
	readonly rank: number;
}

export interface Counted extends Interval {
	readonly rows: number;
	readonly units: number;
}

/** Returns by row the index of its list of intervals or NaN, its cell, and its weight. */
export type Locate = (
	table: StudyTable,
) => Record<"series" | "cell" | "weight", Float64Array> & Pick<StudyTable, "unitStarts">;

/**
 * Adds up the rows and the units in each interval of each series. A unit counts only at its first row in a series, so
 * that the units of several intervals are distinct.
 * @param spans by series. With them, it adds up the weights as `rows`, and their squares as `units`
 */
export function* sumByInterval(
	name: string,
	series: readonly (readonly Interval[])[],
	locate: Locate,
	spans?: readonly (readonly number[])[],
): Steps<ExactSum, Counted[][]> {
	const starts = [0];
	for (const intervals of series) starts.push(starts.at(-1)! + 2 * intervals.length);
	const length = starts.at(-1)!;
	const local = (table: StudyTable) => {
		const [rows, sums] = [locate(table), new Float64Array(length)];
		const lastUnits = new Int32Array(series.length).fill(-1);
		for (let row = 0, unit = 0; row < rows.cell.length; row++) {
			while (row >= rows.unitStarts[unit + 1]!) unit++;
			const [own, weight] = [rows.series[row]!, rows.weight[row]!];
			if (Number.isNaN(own)) continue;
			const at = starts[own]! + 2 * binAt(series[own]!, rows.cell[row]!);
			sums[at]! += spans ? weight : 1;
			sums[at + 1]! += spans ? weight * weight : Number(lastUnits[own] !== unit);
			lastUnits[own] = unit;
		}
		return sums;
	};
	const span = spans && Float64Array.from(series.flatMap((own, at) => own.flatMap(() => spans[at]!)));
	const totals = yield { name, length, span: span ?? "counts", local };
	return series.map((intervals, own) =>
		intervals.map((one, at) => {
			const [rows = 0, units = 0] = totals.subarray(starts[own]! + 2 * at);
			return { ...one, rows, units };
		}),
	);
}

export interface Search {
	readonly lastCell: number;
	/** The cells that end at the job's `times`. */
	readonly chosen: readonly number[];
	readonly smallestCell: number;
	readonly maxIntervals: number;
}

/**
 * Cuts each series' crowded intervals in two, until none is left. If the job has no `times`, it then chooses round ones
 * within the follow-up, and cuts there too.
 */
export function* searchIntervals(
	count: number,
	locate: Locate,
	stated: Search,
): Steps<ExactSum, { searched: Counted[][]; chosen: readonly number[] }> {
	let search = stated;
	let series: Interval[][] | undefined = Array(count).fill([{ from: -1, to: search.lastCell, rank: 0 }]);
	for (let pass = 1; ; pass++) {
		const searched: Counted[][] = yield* sumByInterval(`follow-up ${pass}`, series, locate);
		series = cutSeries(searched, pass, search);
		if (series === undefined && search.chosen.length === 0) {
			const ends = searched.map((intervals) => intervals.findLast(({ rows }) => rows > 0)?.from ?? 0);
			search = { ...search, chosen: gridTicks(Math.max(0, ...ends) || search.lastCell, 1).slice(1) };
			series = cutSeries(searched, pass, search);
		}
		if (series === undefined) return { searched, chosen: search.chosen };
	}
}

/** Returns undefined if the search is over. */
function cutSeries(searched: readonly Counted[][], pass: number, search: Search): Interval[][] | undefined {
	if (pass === MAX_SEARCH_SUMS) return undefined;
	const series = searched.map((intervals) => cutIntervals(intervals, pass, search));
	return series.flat().length > searched.flat().length ? series : undefined;
}

function cutIntervals(intervals: readonly Counted[], pass: number, search: Search): Interval[] {
	const { chosen, smallestCell, lastCell, maxIntervals } = search;
	const sizes = intervals.map(({ units }) => units);
	const median = intervals.find((_, at) => 2 * sumOf(sizes.slice(0, at + 1)) >= sumOf(sizes))!.to;
	let room = maxIntervals - intervals.length;
	return intervals.flatMap((interval) => {
		const { from, to, units } = interval;
		const distance = (cell: number) => Math.abs(2 * cell - from - to);
		// One cell is usually a single time. Only a crowded range needs that, and its parts are rarely small.
		const least = Number(units < 4 * smallestCell);
		const isWide = (cell: number, scale = cell) =>
			Math.min(cell - from, to - cell) > Math.max(least, MIN_WIDTH * scale);
		const [time] = chosen
			.filter((cell) => isWide(cell))
			.sort((one, other) => distance(one) - distance(other));
		const cut = time ?? findRoundMiddle(from, to);

		// Even a small group must show where its follow-up starts and ends, and whether many records end it together.
		const isAtEnd = from < 0 || to === lastCell || chosen.includes(to) || time !== undefined;
		if (units < (isAtEnd ? 1 : 2) * smallestCell || cut === undefined || room <= 0) return interval;
		if (time === undefined && !isWide(cut, Math.max(cut, median))) return interval;
		room--;
		return [
			{ from, to: cut, rank: time === undefined ? pass : 0 },
			{ ...interval, from: cut },
		];
	});
}

/** Returns the roundest cell in the middle three fifths of an interval, so that all curves share most of their cuts. */
function findRoundMiddle(from: number, to: number): number | undefined {
	return [1e5, 1e4, 1000, 100, 10, 1]
		.map((unit) => unit * Math.round((Math.max(0, from) + to) / 2 / unit))
		.find((cell) => 5 * Math.min(cell - from, to - cell) >= to - from);
}

/** Joins neighbors until each has the smallest cell of units, or only one is left. */
export function joinIntervals(intervals: readonly Counted[], smallestCell: number): Counted[] {
	const join = (first: number, end: number): Counted => {
		const own = intervals.slice(first, end);
		const add = (key: "rows" | "units") => sumOf(own.map((one) => one[key]));
		return { ...own.at(-1)!, from: own[0]!.from, rows: add("rows"), units: add("units") };
	};
	const starts = [0, intervals.length];
	const cuts = [...intervals.keys()].slice(1);
	for (const cut of cuts.sort((one, other) => intervals[one - 1]!.rank - intervals[other - 1]!.rank)) {
		const next = starts.findIndex((start) => start > cut);
		const sides = [join(starts[next - 1]!, cut), join(cut, starts[next]!)];
		if (sides.every(({ units }) => units >= smallestCell)) starts.splice(next, 0, cut);
	}
	return starts.slice(1).map((end, at) => join(starts[at]!, end));
}
