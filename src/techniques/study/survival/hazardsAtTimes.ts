/** The pooled baseline hazard at the times of the key `times`, with what its variance needs. README.md has the method. */
import { clamp } from "#src/statistics/clamp.ts";
import { exp, log1p } from "#src/statistics/elementary.ts";
import { dot } from "#src/statistics/matrices.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { CoxFit, TimedHazard } from "../contract/fits.ts";
import type { StudyTable } from "../contract/table.ts";
import { listSharedStrata } from "../formula/strata.ts";
import type { Design, Frame } from "../formula/types.ts";
import type { Guarded } from "../regression/guards.ts";
import { preciseSum } from "../regression/preciseSum.ts";
import { countUnitsWhere } from "../regression/smallCounts.ts";
import { addRow, findCenter, INTERVAL_VALUES, type SummedStratum } from "./baselineHazard.ts";
import { coxFindings } from "./findings.ts";
import { forTiedEvents } from "./tiedEvents.ts";
import { censored, isBeyond } from "./timeGrid.ts";

export const MAX_TIMED_SUMS = 2;
/** The span of a term's sum, as a multiple of the hazard times the term's standard deviation. */
const SPAN = 256;
/** The counts of {@link GuardedTime} for each stratum. */
const STRATUM_COUNTS = 3;

/** Returns the words of the longest sum. */
export function countTimedWords(design: Design, times: number): number {
	return 2 * times * (1 + countStrata(design) * (design.terms.length + 1));
}

function countStrata(design: Design): number {
	return Math.max(1, listSharedStrata(design).names.length);
}

interface Fitted {
	readonly pool: Guarded;
	/** Undefined if the fit has no baseline hazard. */
	readonly summed: readonly SummedStratum[] | undefined;
	readonly beta: Float64Array;
}

/** Returns the fit with the times that pass the guards, and with its hazards at them. The others cost a warning only. */
export function* addTimes(fit: CoxFit, fitted: Fitted, stated: readonly number[]): Steps<ExactSum, CoxFit> {
	const { pool, summed, beta } = fitted;
	const guarded = yield* guardTimes(fitted, stated);
	const hazards = summed && (yield* sumHazardsAt(pool, summed, guarded, beta));

	const times = guarded.map(({ time }) => time);
	const omitted = { times: stated.filter((time) => !times.includes(time)), smallestCell: pool.smallestCell };
	const warnings = [
		omitted.times.length > 0 && coxFindings.create("study.omitted_times", omitted),
		hazards === undefined && coxFindings.create("study.no_baseline"),
		pool.units < pool.records && coxFindings.create("study.repeated_persons/risks"),
	].filter((warning) => warning !== false);
	const timed = { ...fit, times, warnings: [...fit.warnings, ...warnings] };
	if (hazards === undefined) return timed;

	const { center, strata } = fit.baselineHazard!;
	return {
		...timed,
		baselineHazard: { center, strata: strata.map((one, at) => ({ ...one, atTimes: hazards[at]! })) },
	};
}

/** Its arrays count rows by stratum. */
interface GuardedTime {
	readonly time: number;
	readonly events: Float64Array;
	readonly followed: Float64Array;
	/** Those at risk at the start of the baseline's interval that the time divides, if there is one. */
	readonly entering: Float64Array;
}

/** Returns the index of the interval that a time divides, or -1. Tied events are not divided. */
function findDivided(stratum: SummedStratum | undefined, time: number): number {
	return stratum?.intervals.findIndex(({ from, to, isTie }) => !isTie && from < time && time < to) ?? -1;
}

/** Keeps the times that enough units reach, and before which enough have had their first event since the last such time. */
function* guardTimes({ pool, summed }: Fitted, times: readonly number[]): Steps<ExactSum, GuardedTime[]> {
	const [strata, { findStratum }] = [countStrata(pool.design), listSharedStrata(pool.design)];
	const width = 2 + STRATUM_COUNTS * strata;
	const countAt = (frame: Frame, end: number) => {
		const starts = summed?.map((own) => own.intervals[findDivided(own, end)]?.from);
		const hasEvent = (row: number) => frame.y[row] === 1 && !isBeyond(frame.time[row]!, end);
		const isFollowed = (row: number) => !isBeyond(end, frame.time[row]!) && (frame.start?.[row] ?? 0) < end;
		const enters = (row: number) => {
			const from = starts?.[findStratum(frame.stratum[row]!)];
			return (
				from !== undefined && (from === 0 || frame.time[row]! > from) && (frame.start?.[row] ?? 0) <= from
			);
		};
		const byStratum = new Float64Array(STRATUM_COUNTS * strata);
		for (const [at, isCounted] of [hasEvent, isFollowed, enters].entries())
			for (let row = 0; row < frame.rows; row++)
				if (isCounted(row)) byStratum[at * strata + findStratum(frame.stratum[row]!)]! += 1;
		return [countUnitsWhere(frame, hasEvent), countUnitsWhere(frame, isFollowed), ...byStratum];
	};
	const local = (table: StudyTable) => {
		const frame = pool.frameOf(table);
		return Float64Array.from(times.flatMap((time) => countAt(frame, time)));
	};
	const totals = yield { name: "chosen times", length: width * times.length, span: "counts", local };

	let earlier = 0;
	return times.flatMap((time, at) => {
		const counts = totals.subarray(width * at, width * (at + 1));
		if (Math.min(counts[0]! - earlier, counts[1]!) < pool.smallestCell) return [];
		earlier = counts[0]!;
		const part = (index: number) => counts.subarray(2 + index * strata, 2 + (index + 1) * strata);
		return { time, events: part(0), followed: part(1), entering: part(2) };
	});
}

/** One stratum's hazard at one time, with an equal share of the divided interval's hazard for each of its events. */
interface Reached extends Omit<TimedHazard, "means"> {
	readonly stratum: number;
	/** In the layout of {@link addRow}. A row's values times these are its part of the hazard, which weights its terms. */
	readonly factors: Float64Array;
	/** As {@link findDivided} returns it. */
	readonly divided: number;
	/** The events of that interval up to the time, and the harmonic mean of the rows at risk at them. */
	readonly partEvents: number;
	readonly partAtRisk: number;
}

/**
 * Returns each stratum's hazards. It has none at a time beyond its follow-up or its baseline. Risks and terms are summed
 * over whole intervals only, so that nearby times cannot single out a record. The rows have no weights.
 */
function* sumHazardsAt(
	pool: Guarded,
	strata: readonly SummedStratum[],
	times: readonly GuardedTime[],
	beta: Float64Array,
): Steps<ExactSum, TimedHazard[][]> {
	const reached = strata.flatMap((own, stratum) =>
		times
			.filter(
				({ time, followed }) =>
					own.intervals.length > 0 && followed[stratum]! > 0 && !isBeyond(time, own.end),
			)
			.map((time) => accumulateEvents(own, stratum, time)),
	);
	if (reached.length === 0) return strata.map(() => []);

	const span = Float64Array.from(
		reached.flatMap(({ cumulative }) => [
			2 * pool.records,
			...pool.terms.map(({ spread }) => SPAN * (cumulative || 1) * spread),
		]),
	);
	const local = (table: StudyTable) => sumTerms(pool, strata, reached, beta, table);
	const sum = { name: "terms at risk", length: span.length, span, local };
	const { total } = yield* preciseSum(sum, pool.organizations);

	return strata.map(({ totals }, own) =>
		reached.flatMap(({ stratum, time, cumulative, variance, divided, partEvents, partAtRisk }, at) => {
			if (stratum !== own) return [];
			const [meanAtRisk = 0, ...sums] = total.subarray(at * (beta.length + 1), (at + 1) * (beta.length + 1));
			const means = pool.terms.map(({ mean }, j) => mean + sums[j]! / (cumulative || 1));
			if (partEvents === 0) return { time, cumulative, variance, means };

			// More are at risk early in an interval than on average, so its first events have a smaller hazard.
			const equal = 1 / totals[INTERVAL_VALUES * divided + 2]!;
			const each = (equal * meanAtRisk) / partAtRisk;
			return {
				time,
				cumulative: cumulative + partEvents * (each - equal),
				variance: variance + partEvents * (each * each - equal * equal),
				means,
			};
		}),
	);
}

function accumulateEvents(own: SummedStratum, stratum: number, counts: GuardedTime): Reached {
	const { time } = counts;
	const [factors, divided] = [new Float64Array(own.totals.length), findDivided(own, time)];
	let [cumulative, variance, partEvents, left] = [0, 0, 0, counts.events[stratum]!];
	for (const at of own.intervals.keys()) {
		const first = INTERVAL_VALUES * at;
		const [total = 0, , risk = 0, tiedRisk = 0] = own.totals.subarray(first);
		const count = Math.round(total);
		const events = clamp(left, 0, count);
		left -= count;
		if (at === divided) partEvents = events;
		forTiedEvents(count, (gone, repeats) => {
			const atRisk = risk - (gone / count) * tiedRisk;
			const increment = (repeats * events) / count / atRisk;
			cumulative += increment;
			variance += increment / atRisk;
			factors[first + 2]! += increment / atRisk;
			factors[first + 3]! -= (increment * gone) / count / atRisk;
		});
	}

	// The rows at risk are taken to change evenly from event to event.
	const followed = counts.followed[stratum]!;
	const drop = counts.entering[stratum]! - followed;
	const partAtRisk = drop === 0 ? followed : drop / log1p(drop / (followed + 0.5));
	return { stratum, time, cumulative, variance, factors, divided, partEvents, partAtRisk };
}

/** Returns for each hazard the mean number at risk in its divided interval, and then the weighted sums of the centered terms. */
function sumTerms(
	pool: Guarded,
	strata: readonly SummedStratum[],
	reached: readonly Reached[],
	beta: Float64Array,
	table: StudyTable,
): Float64Array {
	const frame = censored(pool.frameOf(table), Math.max(...strata.map(({ end }) => end)));
	const [p, center, { findStratum }] = [beta.length, findCenter(pool, beta), listSharedStrata(pool.design)];
	const byStratum = Map.groupBy(reached.entries(), ([, { stratum }]) => stratum);
	const ofRows = strata.map(({ totals }) => new Float64Array(totals.length));
	const sums = new Float64Array(reached.length * (p + 1));
	for (let row = 0; row < frame.rows; row++) {
		const stratum = findStratum(frame.stratum[row]!);
		const x = frame.x.subarray(row * p, (row + 1) * p);
		const risk = exp(dot(x, beta) + frame.offset[row]! - center);
		const own = ofRows[stratum]!.fill(0);
		addRow(own, strata[stratum]!.intervals, frame, row, 1);
		for (const [at, { factors, divided }] of byStratum.get(stratum) ?? []) {
			if (divided >= 0) sums[at * (p + 1)]! += own[INTERVAL_VALUES * divided + 2]!;
			const part = risk * dot(own, factors);
			for (let j = 0; j < p; j++) sums[at * (p + 1) + 1 + j]! += part * (x[j]! - pool.terms[j]!.mean);
		}
	}
	return sums;
}
