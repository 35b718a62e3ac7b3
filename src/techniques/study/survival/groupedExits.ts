/** Sums a curve's exits in intervals, and spreads them over the grid again, so that the usual estimators apply. */
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { GroupExits } from "./exitCounts.ts";
import {
	type Counted,
	type Interval,
	joinIntervals,
	type Locate,
	type Search,
	searchIntervals,
	sumByInterval,
} from "./timeIntervals.ts";

export interface Grouping extends Search {
	readonly parts: number;
	/** The causes, and censoring. */
	readonly exits: number;
	/** Its series lists the exits of each part in turn. */
	readonly locate: Locate;
	/** Present with weights. By part, the totals of the weights and of their squares. */
	readonly scales: readonly (readonly number[])[] | undefined;
}

/** Returns the exits of each part. Their counts are fractions. */
export function* sumGroupedExits(grouping: Grouping): Steps<ExactSum, Omit<GroupExits, "group">[]> {
	const { parts, exits, locate, scales, smallestCell } = grouping;
	const locatePart: Locate = (table) => {
		const rows = locate(table);
		return { ...rows, series: rows.series.map((series) => Math.floor(series / exits)) };
	};
	const repeat = <One>(byPart: readonly One[]) => byPart.flatMap((one) => Array<One>(exits).fill(one));
	const { searched, chosen } = yield* searchIntervals(parts, locatePart, grouping);
	const joined = searched.map((intervals) =>
		joinIntervals(rankLastTime(intervals, chosen, smallestCell), smallestCell),
	);
	const counted = yield* sumByInterval("events and censorings", repeat(joined), locate);
	const steps = counted.map((intervals) => joinIntervals(intervals, smallestCell));
	const spans = scales && repeat(scales).map((scale) => scale.map((total) => 2 * total));
	const weighed = spans && (yield* sumByInterval("weights", steps, locate, spans));

	return searched.map((intervals, part) => {
		const series = Array.from({ length: exits }, (_, exit) => part * exits + exit);
		const ties = findTies(intervals, smallestCell);
		const counts = series.map((own, exit) => {
			// The censorings of a tie follow its events.
			const cells = moveToEnds(spreadRows(intervals), exit === exits - 1 ? ties : []);
			return rescale(cells, joined[part]!, counted[own]!, "rows");
		});
		const weigh = (key: "rows" | "units") =>
			series.map((own, exit) =>
				weighed ? rescale(counts[exit]!, steps[own]!, weighed[own]!, key) : counts[exit]!,
			);
		const found = intervals.filter(({ rows }) => rows > 0);
		const ends = [...(weighed ? steps[part * exits]! : joined[part]!), ...found.slice(-1)].map(
			({ to }) => to,
		);
		const grouped = { chosen, counted: ends, found, ties, steps: series.map((own) => steps[own]!) };
		return { counts, weights: weigh("rows"), squaredWeights: weigh("units"), grouped };
	});
}

/** A narrow, crowded interval beside a nearly empty one holds a time that many records share. */
function findTies(intervals: readonly Counted[], smallestCell: number): Interval[] {
	return intervals.filter(({ from, to, rows }, at) => {
		const empty = [intervals[at - 1], intervals[at + 1]].filter((one) => (one?.rows ?? 0) < rows / 8);
		// The search leaves an early visit's interval wide, but then both its neighbors are nearly empty.
		if (empty.length === 2 && rows >= 2 * smallestCell) return 2 * (to - from) <= to;
		return rows >= smallestCell && 8 * (to - from) <= to && empty.length > 0;
	});
}

/** Keeps the cut at the tables' last time before a tie that ends the follow-up, or events would pass for its censorings. */
function rankLastTime(
	intervals: readonly Counted[],
	chosen: readonly number[],
	smallestCell: number,
): Counted[] {
	const end = intervals.findLast(({ rows }) => rows > 0);
	const tie = findTies(intervals, smallestCell).find((one) => one === end);
	const last = intervals.findLast(({ to }) => tie && to <= tie.from && chosen.includes(to));
	return intervals.map((one) => (one === last ? { ...one, rank: -1 } : one));
}

function spreadRows(intervals: readonly Counted[]): Float64Array {
	const cells = new Float64Array(intervals.at(-1)!.to + 1);
	for (const { from, to, rows } of intervals) cells.fill(rows / (to - from), from + 1, to + 1);
	return cells;
}

/**
 * Moves the contents of each interval to its last cell.
 * @param intervals in the order of their ends
 */
export function moveToEnds(cells: Float64Array, intervals: readonly Interval[]): Float64Array {
	const moved = cells.slice();
	for (const { from, to } of intervals) {
		moved[to] = moved.subarray(from + 1, to + 1).reduce((sum, value) => sum + value);
		moved.fill(0, from + 1, to);
	}
	return moved;
}

/** Scales the cells of each interval, which add up to its rows, so that they add up to its total instead. */
function rescale(
	cells: Float64Array,
	intervals: readonly Counted[],
	totals: readonly Counted[],
	key: "rows" | "units",
) {
	const scaled = cells.slice();
	for (const [at, { from, to, rows }] of intervals.entries())
		for (let cell = from + 1; cell <= to; cell++) scaled[cell]! *= totals[at]![key] / (rows || 1);
	return scaled;
}
