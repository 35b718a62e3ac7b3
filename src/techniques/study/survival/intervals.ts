/**
 * The intervals of an adaptive common baseline. All events of an interval see one risk set, to which a row belongs by the
 * share of the interval that it was followed. Shares are measured in Nelson and Aalen's pooled cumulative hazard, and not
 * in time, so the hazard need not be constant within an interval.
 */
import { clamp } from "#src/statistics/clamp.ts";
import { log1p } from "#src/statistics/elementary.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { StudyTable } from "../contract/table.ts";
import { createRefusal } from "../findings/shared.ts";
import type { Frame } from "../formula/types.ts";
import type { Guarded } from "../regression/guards.ts";
import { unitsByPart } from "../regression/smallCounts.ts";
import { type Bin, binAt, eventBins, isBefore, MAX_BIN_SUMS, MAX_BINS } from "./eventBins.ts";
import {
	type BinCounts,
	type Censoring,
	type Staying,
	sumCensoring,
	weighStaying,
} from "./pooledCensoring.ts";
import type { CoxSpec } from "./survivalKeys.ts";

/** Over all strata, besides one for each stratum with few events. */
export const MAX_INTERVALS = 100;
/** Each attempt doubles the events of an interval, because some persons have several. */
const MAX_ATTEMPTS = 8;
export const MAX_INTERVAL_SUMS = MAX_BIN_SUMS + 1 + MAX_ATTEMPTS;
/** A bin's events, and the rows at risk at its two ends. */
const BIN_COUNTS = 3;

export interface IntervalKeys extends Pick<CoxSpec, "revealTimes" | "ties"> {
	/** Present in a Fine-Gray model. By row of a table's frame: 1 if it ended in a competing event, and otherwise 0. */
	readonly markCompeting?: ((table: StudyTable) => Float64Array) | undefined;
}

/** A time within the intervals. */
export interface Place {
	readonly interval: number;
	/** The share of the interval that lies before it. */
	readonly share: number;
}

export interface Intervals {
	/** Stratum s has the intervals from `strataStarts[s]` up to `strataStarts[s + 1]`. One without events has none. */
	readonly strataStarts: readonly number[];
	/** By interval: about the most rows at risk in it. */
	readonly sizes: Float64Array;
	/** Returns where a row enters, if it has a start, and where it leaves. Undefined if it is in no risk set. */
	placesOf(frame: Frame, row: number): { readonly entry?: Place; readonly exit: Place } | undefined;
	/** Present in a Fine-Gray model. */
	readonly staying?: Staying;
}

/** One stratum's part of a bin. */
interface Step {
	readonly events: number;
	readonly atRisk: number;
	/** The increase of the cumulative hazard. */
	readonly hazard: number;
	/** If the events are tied, the share of it that they are at risk for on average. */
	readonly tiedShare: number;
}

/** Returns the words of the longest sum of {@link chooseIntervals}. */
export function intervalsLength(strata: number): number {
	return BIN_COUNTS * strata * MAX_BINS;
}

/**
 * Returns intervals in each of which the smallest cell of units have an event. A stratum's only interval needs as many
 * at risk instead.
 * @param end the latest possible time
 * @throws AlthingError `study.disclosive`, and as {@link eventBins}
 */
export function* chooseIntervals(
	pool: Guarded,
	end: number,
	events: number,
	{ revealTimes, ties, markCompeting }: IntervalKeys,
): Steps<ExactSum, Intervals> {
	const { smallestCell, frameOf } = pool;
	const strata = Math.max(1, pool.design.strata.length);
	const wanted = Math.max(smallestCell, events / MAX_INTERVALS);
	const bins = yield* eventBins(pool, end, events, revealTimes ? 1 : 2 * wanted);

	const length = BIN_COUNTS * strata * bins.length;
	const local = (table: StudyTable) => binCounts(frameOf(table), bins, length);
	const counts = yield { name: "numbers at risk", length, span: "counts", local };
	const followed = Array.from({ length: strata }, (_, stratum) =>
		bins.map((_, at) => {
			const [events = 0, before = 0, after = 0] = counts.subarray(BIN_COUNTS * (stratum * bins.length + at));
			return { events, before, after };
		}),
	);
	const censoring = markCompeting && (yield* sumCensoring(pool, markCompeting, bins, followed));
	const steps = followed.map((own, stratum) =>
		(censoring?.[stratum]?.counts ?? own).map((one, at) => stepOf(bins[at]!, one, ties)),
	);

	for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
		const intervals = intervalsOf(bins, steps, wanted * (1 << attempt), censoring);
		const units = yield {
			name: `intervals ${attempt + 1}`,
			length: intervals.sizes.length,
			span: "counts",
			local: (table) => unitsByInterval(frameOf(table), intervals),
		};
		const small = units.findIndex((count) => count < smallestCell);
		if (small < 0) return intervals;

		const stratum = intervals.strataStarts.findLastIndex((start) => start <= small);
		if (isOnly(intervals, stratum))
			throw createRefusal("study.disclosive/few_at_risk", {
				stratum: pool.design.strata[stratum],
				smallestCell,
			});
	}
	throw createRefusal("study.disclosive/chosen_interval", { smallestCell });
}

function isOnly({ strataStarts }: Intervals, stratum: number): boolean {
	return strataStarts[stratum + 1]! - strataStarts[stratum]! === 1;
}

function unitsByInterval(frame: Frame, intervals: Intervals): Float64Array {
	const partOf = (_: Frame, row: number) => {
		const { entry, exit } = intervals.placesOf(frame, row) ?? {};
		if (exit === undefined) return -1;
		const isAtRisk = isOnly(intervals, frame.stratum[row]!) && exit.share > (entry?.share ?? 0);
		return frame.y[row] === 1 || isAtRisk ? exit.interval : -1;
	};
	return unitsByPart(frame, { parts: intervals.sizes.length, partOf });
}

function binCounts(frame: Frame, bins: readonly Bin[], length: number): Float64Array {
	const counts = new Float64Array(length);
	// The ends of the bins are numbered in order. A row changes the count at the last end before its time.
	const addBefore = (time: number, first: number, change: number) => {
		const at = binAt(bins, time);
		if (at < bins.length && !isBefore(time, bins[at]!)) counts[first + BIN_COUNTS * at + 1]! += change;
		else if (at > 0) counts[first + BIN_COUNTS * at - 1]! += change;
	};
	for (let row = 0; row < frame.rows; row++) {
		const [first, time] = [BIN_COUNTS * bins.length * frame.stratum[row]!, frame.time[row]!];
		const at = binAt(bins, time);
		if (at < bins.length) counts[first + BIN_COUNTS * at]! += frame.y[row]!;
		addBefore(time, first, 1);
		if (frame.start?.[row]) addBefore(frame.start[row]!, first, -1);
	}

	for (let at = length - 1, later = 0; at >= 0; at--) {
		if (at % BIN_COUNTS > 0) counts[at] = later += counts[at]!;
		if (at % (BIN_COUNTS * bins.length) === 0) later = 0;
	}
	return counts;
}

/** Spreads a bin's events evenly over a risk set that changes evenly. In Efron's method, tied events leave one by one. */
function stepOf({ isTie }: Bin, { events, before, after }: BinCounts, ties: CoxSpec["ties"]): Step {
	const atRisk = Math.max(before, events, 1);
	if (isTie && ties === "breslow") return { events, atRisk, hazard: events / atRisk, tiedShare: 1 };
	const left = isTie ? atRisk - events : after;
	const drop = atRisk - left;
	const hazard = events * (drop === 0 ? 1 / atRisk : log1p(drop / (left + 0.5)) / drop);
	return { events, atRisk, hazard, tiedShare: events && clamp(1 / hazard - left / events, 0, 1) };
}

/** Closes an interval as soon as it has `wanted` events, if as many remain. */
function intervalsOf(
	bins: readonly Bin[],
	steps: readonly Step[][],
	wanted: number,
	censoring: readonly Censoring[] | undefined,
): Intervals {
	const [strataStarts, sizes, hazards] = [[0], [] as number[], [] as number[]];
	// By stratum and bin: its interval, and the hazard of that interval's earlier bins.
	const starts = steps.map((own) => {
		let [held, left] = [0, own.reduce((sum, { events }) => sum + events, 0)];
		const placed = (left === 0 ? [] : own).map(({ events, atRisk, hazard }, at) => {
			if (at === 0 || (held >= wanted && left >= wanted)) {
				held = 0;
				sizes.push(0);
				hazards.push(0);
			}
			const interval = sizes.length - 1;
			const earlier = hazards[interval]!;
			[held, left] = [held + events, left - events];
			sizes[interval] = Math.max(sizes[interval]!, atRisk);
			hazards[interval]! += hazard;
			return { interval, earlier };
		});
		strataStarts.push(sizes.length);
		return placed;
	});

	const placeOf = (stratum: number, time: number, isEvent: boolean): Place => {
		const at = Math.min(binAt(bins, time), bins.length - 1);
		const [{ interval, earlier }, step] = [starts[stratum]![at]!, steps[stratum]![at]!];
		const passed = shareOfBin(bins[at]!, time, isEvent ? step.tiedShare : 1);
		return { interval, share: (earlier + passed * step.hazard) / hazards[interval]! };
	};
	const placesOf: Intervals["placesOf"] = ({ stratum, start, time, y }, row) => {
		if (starts[stratum[row]!]!.length === 0) return undefined;
		const exit = placeOf(stratum[row]!, time[row]!, y[row] === 1);
		if (!start?.[row]) return { exit };
		const entry = placeOf(stratum[row]!, start[row]!, false);
		return { entry: entry.interval === exit.interval && entry.share > exit.share ? exit : entry, exit };
	};
	const staying = censoring && weighStaying(bins, steps, { starts, hazards, strataStarts }, censoring);
	return { strataStarts, sizes: Float64Array.from(sizes), placesOf, ...(staying && { staying }) };
}

/** @param tiedShare 1 for a row without an event, which outlasts the events that it is tied with */
function shareOfBin(bin: Bin, time: number, tiedShare: number): number {
	if (isBefore(time, bin)) return 0;
	return bin.isTie ? tiedShare : Math.min(1, (time - bin.from) / (bin.to - bin.from));
}
