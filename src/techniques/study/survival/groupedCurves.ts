/** Reduces curves of grouped times to the points that a study may report. README.md has the method. */
import { clamp } from "#src/statistics/clamp.ts";
import { pow } from "#src/statistics/elementary.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { Curve, Estimate, SurvivalPoint } from "../contract/answer.ts";
import { estimateAt } from "./chosenTimes.ts";
import type { GroupExits } from "./exitCounts.ts";
import { findGrain, roundTo } from "./grain.ts";
import { totalsAtRisk } from "./jackknife.ts";
import { isBeyond, type TimeGrid } from "./timeGrid.ts";

/** The largest standard deviation that grouping may add to a curve of 500 or more records. Smaller ones get more. */
const MAX_ERROR = 0.0015;
/** The most that the exchanged events and censorings of one range may move it, where its value is interpolated. */
const MAX_INTERPOLATION = 0.003;

interface Place {
	readonly cause: number;
	/** As in {@link estimateAt}. */
	readonly initial: 0 | 1;
	readonly times: readonly number[] | undefined;
	readonly smallestCell: number;
}

/**
 * Returns the cell after which the curve depends too much on the unknown order of events and censorings, and the cells
 * of the tables at which it does.
 */
export function findKnownCells({ counts, grouped }: GroupExits): { last: number; unknown: number[] } {
	const [atRisk, censoredLater] = [totalsAtRisk(counts), totalsAtRisk(counts.slice(-1))];
	const { found, chosen, counted } = grouped!;
	const allowance = Math.max(1, 500 / atRisk[0]!);
	const unknown: number[] = [];
	let [survival, variance, last] = [1, 0, 0];
	for (const { from, to } of found) {
		const [before, after] = [atRisk[from + 1]! + 1, atRisk[to]! + 1];
		const censored = censoredLater[from + 1]! - censoredLater[to]!;
		const eventShare = before > after ? clamp(1 - censored / (before - after), 0, 1) : 0;
		survival *= pow(after / before, eventShare);
		variance += (censored * eventShare * (survival / after - survival / before) ** 2) / 12;
		// The follow-up may end anywhere in a wide last range.
		const mayHaveEnded = to === found.at(-1)!.to && censored > 0 && 10 * (to - from) > to;
		if (mayHaveEnded || Math.sqrt(variance) > MAX_ERROR * allowance) break;

		const mixed = Math.max(1, Math.min(censored, (before - after) * eventShare));
		const isPrecise = (mixed * survival) / after <= MAX_INTERPOLATION * allowance * Math.min(2, allowance);
		const isKnown = (cell: number) => isPrecise || counted.includes(cell);
		unknown.push(...chosen.filter((cell) => cell > from && cell <= to && !isKnown(cell)));
		if (isKnown(to)) last = to;
	}
	return { last, unknown };
}

/** Drops the first points, up to one whole event. The interval for a fraction of one would reach from 0 to 1. */
export function dropFractions({ points }: Curve): SurvivalPoint[] {
	let events = 1e-9;
	return points.filter((point) => {
		events += point.events;
		return events >= 1;
	});
}

/**
 * Keeps the ends of a cause's steps, the times of the tables and the curve's end. Another curve of the same records has
 * other times, so every count and estimate is rounded. Their difference would otherwise count the few records in between.
 */
export function reduceCurve<Own extends Curve>(
	curve: Own,
	exits: GroupExits,
	{ timeOf }: TimeGrid,
	place: Place,
): Own {
	const { found, chosen, steps } = exits.grouped!;
	const { initial, smallestCell, times = chosen.map(timeOf) } = place;
	const shown = steps.map((own) =>
		own.flatMap(({ to, rows, units }) =>
			units < smallestCell ? [] : { time: timeOf(Math.min(to, found.at(-1)!.to)), rows },
		),
	);
	const [events, censorings] = [shown[place.cause]!, shown.at(-1)!];
	const countUntil = (own: typeof events, until: number) => {
		const cells = (end: number) =>
			sumOf(own.map(({ time, rows }) => (time <= end ? rows : 0))) / smallestCell;
		return smallestCell * Math.min(Math.round(cells(until)), Math.floor(cells(Infinity)));
	};

	const [records, whole] = [Math.round(curve.records), dropFractions(curve)];
	const grain = findGrain(smallestCell / records);
	const { last, unknown } = findKnownCells(exits);
	const end = timeOf(last);
	const known = times.filter((_, at) => !unknown.includes(chosen[at]!));
	const wanted = new Set([...events.map(({ time }) => time), ...known, end]);
	const kept = [...wanted].filter((time) => time > 0 && !isBeyond(time, end)).sort((a, b) => a - b);
	const points = kept.map((time, at): SurvivalPoint => {
		const earlier = kept[at - 1] ?? -1;
		return {
			time,
			atRisk: records - sumOf(shown.map((own) => countUntil(own, earlier))),
			events: countUntil(events, time) - countUntil(events, earlier),
			censored: countUntil(censorings, time) - countUntil(censorings, earlier),
			...roundEstimate(whole, time, grain, initial),
		};
	});

	// Only a curve on which every record has had an event is known after its end.
	const isSettled = found.at(-1)!.to === last && curve.points.at(-1)!.censored === 0;
	const atTimes = times.map((time) => {
		const isKnown = known.includes(time) && (isSettled || !isBeyond(time, end));
		return { ...estimateAt({ points: isKnown ? points : [] }, Math.min(time, end), initial), time };
	});
	return { ...curve, records, events: Math.round(curve.events), points, atTimes };
}

/**
 * Returns a curve's value at a time as a multiple of the grain. Its interval covers those of all points that round to this
 * multiple, because the interval at the time itself would tell in which direction the value was rounded.
 */
function roundEstimate(
	points: readonly SurvivalPoint[],
	time: number,
	grain: number,
	initial: 0 | 1,
): Estimate {
	const exact = points.findLast((point) => !isBeyond(point.time, time))?.estimate ?? initial;
	const estimate = roundTo(exact, grain);
	// An interval would tell a single event from none, and one of no width would deny a few.
	if (estimate === initial) return { estimate, lower: null, upper: null };

	const alike = points.filter(
		(point) => point.lower !== null && roundTo(point.estimate!, grain) === estimate,
	);
	if (alike.length === 0) return { estimate, lower: null, upper: null };
	const lower = alike.reduce((least, point) => Math.min(least, point.lower!), estimate);
	const upper = alike.reduce((largest, point) => Math.max(largest, point.upper!), estimate);
	return {
		estimate,
		lower: roundTo(lower, grain, Math.floor),
		upper: Math.min(1, roundTo(upper, grain, Math.ceil)),
	};
}

/** Extends a median's interval over a crowded range in which it ends, because all of the range's records may share any time in it. */
export function widenMedian(
	{ estimate, lower, upper }: Estimate,
	{ grouped }: GroupExits,
	{ timeOf }: TimeGrid,
	smallestCell: number,
): Estimate {
	const crowded = grouped!.found.filter(({ rows }) => rows >= 2 * smallestCell);
	const findRange = (time: number | null) =>
		crowded.find(({ from, to }) => time !== null && time >= timeOf(from + 1) && time <= timeOf(to));
	const [first, last] = [findRange(lower), findRange(upper)];
	return { estimate, lower: first ? timeOf(first.from + 1) : lower, upper: last ? timeOf(last.to) : upper };
}
