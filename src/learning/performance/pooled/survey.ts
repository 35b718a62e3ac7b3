/**
 * Finds the distribution of a number from sums. The first sum counts its orders of magnitude, and each later one finds
 * another decimal digit where many values lie. Every limit is a round number, and not a row's value.
 */

import { log10 } from "#src/statistics/elementary.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { getBinFinder, sortDistinct } from "../binFinder.ts";
import type { Edges } from "../plan.ts";
import type { PooledSteps } from "./sums.ts";

/** The magnitudes, and then eight digits. Values that agree in all of them count as tied. */
export const MAX_SURVEY_SUMS = 9;
const MAX_EXPONENT = 150;
/** A probability's distance from 1 is surveyed down to 10^-15. */
const NINES = 15;
/** As a share of its lowest value. */
const MIN_HALVED_WIDTH = 1 / 25;
const MAX_STEPS = 12;
/** The steps of a range, its lowest value apart, and the gap up to the next range. */
const MAX_LINES_PER_RANGE = MAX_STEPS + 3;

/** The values from `low` up to below `high`. */
export interface Range {
	readonly low: number;
	readonly high: number;
	readonly weight: number;
}

export interface Resolution {
	/** The number of bins that are wanted. */
	readonly bins: number;
	/** The least weight of a bin. A range with less than twice this is not divided. */
	readonly minWeight: number;
	/** Whether the bins get narrower toward both ends, where outcomes change most. */
	readonly stretchesTails: boolean;
}

export interface Survey extends Resolution {
	readonly isProbability: boolean;
	/** Values that no range may straddle. */
	readonly limits: readonly number[];
	/** Whether a range is only cut in two, and only while it is wide, so that no sum closes in on a single value. */
	readonly halves?: boolean;
	/** Sums the weight of each bin. */
	weigh(edges: Edges, step: number): PooledSteps<Float64Array>;
}

export function boundSurveyLength(bins: number, limits: number): number {
	return Math.max(listMagnitudes(false).length + limits, MAX_LINES_PER_RANGE * bins) + 1;
}

/** Returns the ranges that hold a value, in ascending order. */
export function* surveyValues(survey: Survey): PooledSteps<Range[]> {
	const first = sortDistinct([...listMagnitudes(survey.isProbability), ...survey.limits]);
	let ranges = listRanges(first, yield* survey.weigh(first, 1));
	for (let step = 2; step <= MAX_SURVEY_SUMS; step++) {
		const open = new Set(chooseOpen(ranges, survey));
		if (open.size === 0) break;

		const edges = sortDistinct([...open].flatMap(survey.halves ? halveRange : divideRange));
		const parts = listRanges(edges, yield* survey.weigh(edges, step));
		const wholes = ranges;
		const countStarted = getBinFinder(Float64Array.from(wholes, ({ low }) => low));
		const isInOpen = ({ low, high }: Range) => {
			const whole = wholes[countStarted(low) - 1];
			return whole !== undefined && open.has(whole) && high <= whole.high;
		};
		ranges = [...wholes.filter((range) => !open.has(range)), ...parts.filter(isInOpen)];
		ranges.sort((one, other) => one.low - other.low);
	}
	return ranges;
}

/** Returns the bins that have a weight. */
export function listRanges(edges: Edges, weights: Float64Array): Range[] {
	const ranges = Array.from(weights, (weight, bin) => ({
		low: edges[bin - 1] ?? -Number.MAX_VALUE,
		high: edges[bin] ?? Number.MAX_VALUE,
		weight,
	}));
	return ranges.filter(({ weight }) => weight > 0);
}

/** Returns where each range starts on a scale from 0 to `bins`, and then where the last one ends. */
export function placeRanges(ranges: readonly Range[], { bins, stretchesTails }: Resolution): number[] {
	const total = sumOf(ranges.map(({ weight }) => weight));
	let below = 0;
	const ends = ranges.map(({ weight }) => {
		below += weight;
		const share = Math.min(1, below / total);
		return bins * (stretchesTails ? share / 2 + (1 + Math.sqrt(share) - Math.sqrt(1 - share)) / 4 : share);
	});
	return [0, ...ends];
}

/** Returns the next higher number, or one that is so close that no real value lies between. */
export function stepAbove(value: number): number {
	return value + Math.max(Math.abs(value) * Number.EPSILON, 1e-200);
}

function listMagnitudes(isProbability: boolean): number[] {
	const powers = Array.from({ length: 2 * MAX_EXPONENT + 1 }, (_, at) => Number(`1e${at - MAX_EXPONENT}`));
	if (!isProbability) return [0, ...powers, ...powers.map((power) => -power)];
	const nines = Array.from({ length: NINES }, (_, at) => Number(`0.${"9".repeat(at + 1)}`));
	return [0, ...powers.filter((power) => power <= 1), ...nines, stepAbove(1)];
}

function chooseOpen(ranges: readonly Range[], survey: Survey): Range[] {
	const places = placeRanges(ranges, survey);
	const isOpen = ({ low, high, weight }: Range, at: number) =>
		weight >= 2 * survey.minWeight &&
		places[at + 1]! - places[at]! > 1 &&
		high > stepAbove(survey.halves ? low * (1 + MIN_HALVED_WIDTH) : low);
	return ranges.filter(isOpen).slice(0, survey.bins);
}

function halveRange({ low, high }: Range): number[] {
	return [low, Number((low / 2 + high / 2).toPrecision(3)), high];
}

/** Returns the edges of a range's parts. Its lowest value is a part of its own, so a round value that many share is found. */
function divideRange({ low, high }: Range): number[] {
	// The factor makes a range from 3 to 4 step by 0.1, whichever way its width is rounded.
	const exponent = Math.floor(log10(0.99 * (high - low)));
	const first = Math.floor(low / Number(`1e${exponent}`));
	const steps = Array.from({ length: MAX_STEPS }, (_, at) => Number(`${first + at}e${exponent}`));
	return [low, stepAbove(low), ...steps.filter((step) => step > low && step < high), high];
}
