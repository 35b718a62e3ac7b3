/**
 * Divides a column's values, of all groups together, into intervals for a rank test. An interval is halved only while it
 * has twice the smallest cell, so the search never closes in on a rare value. ../README.md says what it reveals.
 */
import { countWhile } from "#src/statistics/countWhile.ts";
import { log10 } from "#src/statistics/elementary.ts";
import { addTerms } from "#src/statistics/exactSummation.ts";
import type { ExactSum, Steps } from "../../contract/analysis.ts";
import { raiseMaximum, type Scans, type Tally, valuesFrom } from "../../contract/scan.ts";
import type { StudyTable } from "../../contract/table.ts";
import { unitsByPart } from "../../regression/smallCounts.ts";
import type { Layout } from "../layout.ts";
import type { Moments } from "./moments.ts";
import { decimal, thresholdsBetween } from "./quartiles.ts";

export const MAX_BIN_SUMS = 30;
/** The most values that one sum has for a column. Its largest intervals go first, and the others wait. */
export const MAX_BIN_SLOTS = 900;
/** Values that differ by less than this share count as tied. */
const TIE_TOLERANCE = 1e-12;

/** The values above `low`, up to and including `high`. */
export interface Range {
	readonly low: number;
	readonly high: number;
}

export interface Interval extends Range {
	readonly rows: number;
	readonly units: number;
	/**
	 * `tied`: all its values are equal. `uniform`: no organization has two different values in it. `closed`: it has too
	 * few units to be divided.
	 */
	readonly state: "open" | "uniform" | "tied" | "closed";
}

export interface RankedColumn {
	readonly name: string;
	/** Of all groups together, with a positive variance. */
	readonly moments: Moments;
}

/** Counts the rows and the units in each part of an interval, and the organizations that have different values in it. */
interface Probe {
	readonly interval: Interval;
	readonly parts: readonly Range[];
}

const FLAGS = 2;
const countSlots = ({ parts }: Probe) => FLAGS + 2 * parts.length;

/** Returns each column's intervals in ascending order, without empty ones. */
export function* findIntervals(
	layout: Layout,
	columns: readonly RankedColumn[],
): Steps<ExactSum, Interval[][]> {
	const found = columns.map(({ moments: { count } }): Interval[] => [
		{ low: -Infinity, high: Infinity, rows: count, units: count, state: "open" },
	]);
	for (let round = 0; round < MAX_BIN_SUMS; round++) {
		const probes = columns.map(({ moments }, c) => chooseProbes(found[c]!, moments, layout.smallestCell));
		if (probes.flat().length === 0) break;

		let totals: Float64Array = yield buildSum(`rank bins ${round}`, layout, columns, probes);
		for (const [c, own] of probes.entries()) {
			const refined = new Map<Interval, Interval[]>();
			for (const probe of own) {
				refined.set(probe.interval, refine(probe, totals, layout.smallestCell));
				totals = totals.subarray(countSlots(probe));
			}
			found[c] = found[c]!.flatMap((interval) => refined.get(interval) ?? interval);
		}
	}
	return found;
}

/** Returns the index of the range that holds a value, or -1. The ranges are ascending, and do not overlap. */
export function locateValue(ranges: readonly Range[], value: number): number {
	const first = countWhile(ranges.length, (at) => value > ranges[at]!.high);
	return first < ranges.length && value > ranges[first]!.low ? first : -1;
}

function chooseProbes(intervals: readonly Interval[], moments: Moments, smallestCell: number): Probe[] {
	const waiting = intervals.filter(({ state }) => state === "open" || state === "uniform");
	const probes: Probe[] = [];
	let slots = 0;
	for (const interval of waiting.sort((a, b) => b.rows - a.rows)) {
		const ends = [interval.low, ...chooseThresholds(interval, moments, smallestCell), interval.high];
		const probe = { interval, parts: ends.slice(1).map((high, at) => ({ low: ends[at]!, high })) };
		slots += countSlots(probe);
		if (slots > MAX_BIN_SLOTS) break;
		probes.push(probe);
	}
	return probes.sort((a, b) => a.interval.high - b.interval.high);
}

/** The thresholds are round numbers, so that a tied value soon is the upper end of its interval. */
function chooseThresholds(
	{ low, high, units, state }: Interval,
	moments: Moments,
	smallestCell: number,
): number[] {
	const { mean } = moments;
	const deviation = Math.sqrt(moments.variance);
	// The search for the quartiles starts with the same counts.
	if (low === -Infinity && high === Infinity) return thresholdsBetween(mean - deviation, mean + deviation);
	if (state === "open" && units < 2 * smallestCell) return [];

	if (high === Infinity) return [findRoundMiddle(low, low + 2 * Math.max(deviation, low - mean))];
	if (low === -Infinity) return [findRoundMiddle(high - 2 * Math.max(deviation, mean - high), high)];
	return state === "uniform" ? thresholdsBetween(low, high) : [findRoundMiddle(low, high)];
}

/** Returns the number with the fewest digits in the middle half of a range. */
function findRoundMiddle(low: number, high: number): number {
	const [middle, width] = [low / 2 + high / 2, high - low];
	const candidates = [0, 1, 2].map((digit) => {
		const exponent = Math.ceil(log10(width)) - digit;
		return decimal(Math.round(middle / decimal(1, exponent)), exponent);
	});
	return candidates.find((value) => Math.abs(value - middle) <= width / 4) ?? middle;
}

function buildSum(
	name: string,
	layout: Layout,
	columns: readonly RankedColumn[],
	probes: readonly (readonly Probe[])[],
): ExactSum {
	const parts = probes.map((own) => own.flatMap((probe) => probe.parts));
	const allParts = parts.flat().length;

	// For each part, the tally has its rows and units, and its largest value and minus its smallest.
	function add(block: StudyTable, tally: Tally): void {
		const groups = layout.groupsOf(block);
		const counts = new Float64Array(2 * allParts);
		let start = 0;
		for (const [c, own] of parts.entries()) {
			if (own.length === 0) continue;
			const values = block.values(columns[c]!.name);
			const places = values.map((value, row) => (Number.isNaN(groups[row]) ? -1 : locateValue(own, value)));
			for (let row = 0; row < places.length; row++) {
				if (places[row]! < 0) continue;
				const at = start + 2 * places[row]!;
				counts[at]!++;
				raiseMaximum(tally, at, values[row]!);
				raiseMaximum(tally, at + 1, -values[row]!);
			}
			const units = unitsByPart(block, { parts: own.length, partOf: (_, row) => places[row]! });
			for (const [part, count] of units.entries()) counts[start + 2 * part + 1] = count;
			start += 2 * own.length;
		}
		addTerms(tally.sums, counts);
	}

	function* scans(): Scans<Float64Array> {
		const { sums, maxima } = yield { sums: 2 * allParts, maxima: 2 * allParts, add };
		const values: number[] = [];
		let start = 0;
		for (const probe of probes.flat()) {
			const end = start + 2 * probe.parts.length;
			const extremes = maxima.subarray(start, end);
			const largest = Math.max(...extremes.filter((_, at) => at % 2 === 0));
			const smallest = -Math.max(...extremes.filter((_, at) => at % 2 === 1));
			values.push(
				Number(smallest < probe.interval.high),
				Number(smallest < largest),
				...sums.subarray(start, end),
			);
			start = end;
		}
		return Float64Array.from(values);
	}
	return { name, length: FLAGS * probes.flat().length + 2 * allParts, span: "counts", ...valuesFrom(scans) };
}

/** @param totals begin with the probe's */
function refine({ interval, parts }: Probe, totals: Float64Array, smallestCell: number): Interval[] {
	const [withLowerValue, withTwoValues] = totals;
	if (withLowerValue === 0) return [{ ...interval, state: "tied" }];
	if (parts.length === 1) return [{ ...interval, state: withTwoValues === 0 ? "uniform" : "closed" }];

	return parts.flatMap(({ low, high }, at): Interval[] => {
		const counted = { low, high, rows: totals[FLAGS + 2 * at]!, units: totals[FLAGS + 2 * at + 1]! };
		if (counted.rows === 0) return [];
		if (counted.units < smallestCell) return [{ ...counted, state: "closed" }];
		if (high - low <= TIE_TOLERANCE * Math.min(Math.abs(low), Math.abs(high)))
			return [{ ...counted, state: "tied" }];
		return [{ ...counted, state: withTwoValues === 0 ? "uniform" : "open" }];
	});
}
