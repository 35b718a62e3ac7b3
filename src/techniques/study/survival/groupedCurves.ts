/** Reduces curves of grouped times to the points that a study may report. README.md has the method. */
import { clamp } from "#src/statistics/clamp.ts";
import { log10, pow } from "#src/statistics/elementary.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { Curve, Estimate, SurvivalPoint } from "../contract/answer.ts";
import { estimateAt } from "./chosenTimes.ts";
import type { GroupExits } from "./exitCounts.ts";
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
 * Keeps the ends of a cause's steps. It adds the times of the tables and the curve's end, where the estimate is rounded,
 * because it would otherwise count the few events since the last step.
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
	const count = (own: typeof events, after: number, until: number) =>
		sumOf(own.map(({ time, rows }) => (time > after && time <= until ? rows : 0)));

	const [records, whole] = [Math.round(curve.records), dropFractions(curve)];
	const grain = findGrain(records, smallestCell);
	const read = (time: number, unit: number) => {
		const point = whole.findLast((one) => !isBeyond(one.time, time));
		const round = (value: number | null) =>
			value && Number((unit * Math.round(value / unit)).toPrecision(12));
		// An interval would tell a single event from none, and one of no width would deny a few.
		if (!point || round(point.estimate) === initial)
			return { time, estimate: initial, lower: null, upper: null };
		return { time, estimate: round(point.estimate)!, lower: round(point.lower), upper: round(point.upper) };
	};
	// More digits would count the few censorings within a step.
	const ofSteps = events.map(({ time }) => read(time, Math.min(grain / 10, 0.001)));

	const { last, unknown } = findKnownCells(exits);
	const end = timeOf(last);
	const known = times.filter((_, at) => !unknown.includes(chosen[at]!));
	const wanted = new Set([...events.map(({ time }) => time), ...known, end]);
	const kept = [...wanted].filter((time) => time > 0 && !isBeyond(time, end)).sort((a, b) => a - b);
	const points = kept.map((time, at): SurvivalPoint => {
		const [earlier, next] = [kept[at - 1] ?? -1, ofSteps.filter((one) => one.time < time).length];
		const { lower, upper, ...own } = ofSteps[next]?.time === time ? ofSteps[next] : read(time, grain);
		const neighbors = [ofSteps[next - 1]?.estimate ?? initial, ofSteps[next]?.estimate ?? 1 - initial];
		const estimate = clamp(own.estimate, Math.min(...neighbors), Math.max(...neighbors));
		return {
			time,
			atRisk: records - count(shown.flat(), -1, earlier),
			events: count(events, earlier, time),
			censored: count(censorings, earlier, time),
			estimate,
			lower: lower && Math.min(lower, estimate),
			upper: upper === null ? null : Math.max(upper, estimate),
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
 * Returns the variance that grouping adds to a reduced curve's estimate, from the reported numbers alone. Within a step,
 * it takes the largest rounding error as the standard deviation, because the count is also interpolated.
 */
export function computeRoundingVariance(
	{ points, records }: Curve,
	time: number,
	smallestCell: number,
): number {
	const endsStep = points.findLast((point) => !isBeyond(point.time, time))?.events;
	return endsStep ? 0 : (findGrain(records, smallestCell) / 2) ** 2;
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

/** Returns the largest of 1, 2 or 5 times a power of ten that is at most the share of half the smallest cell. */
function findGrain(records: number, smallestCell: number): number {
	const limit = smallestCell / 2 / records;
	const power = Math.floor(log10(limit) + 1e-9);
	return [5, 2, 1].map((digit) => Number(`${digit}e${power}`)).find((grain) => grain <= limit * (1 + 1e-8))!;
}
