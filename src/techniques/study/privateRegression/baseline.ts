/**
 * The follow-up of a private survival model, and its baseline hazard before revision 5. That hazard is constant within
 * each interval on the scale time^power. An interval's coefficient is the logarithm of the hazard that accumulates over it.
 */
import { exp, log, pow } from "#src/statistics/elementary.ts";
import { sandwich } from "#src/statistics/matrices.ts";
import type { Frame } from "../formula/types.ts";
import { isBeyond } from "../survival/timeGrid.ts";
import type { Location } from "./locate.ts";
import { clamp, type Meter, type Noised } from "./meter.ts";
import { overUnits, type Sample } from "./units.ts";

export const MAX_INTERVALS = 8;
export const MAX_TIME_BINS = 32;
export const MIN_INTERVALS = 2;
/**
 * The more rows have an event, the more those at risk change over time, and the more a wrong shape biases the coefficients.
 * So whatever the budget, there is an interval for each tenth of the rows that has one, up to this many.
 */
export const NEEDED_INTERVALS = 4;
/** Further intervals leave units × mu at this many times parameters^1.5, so that the terms keep their support. */
const UNITS_PER_PARAMETER = 20;
/** The first k of K intervals hold (k / K)^this of the events. Early ones are short, as the rows at risk change fastest then. */
const SHARE_POWER = 1.5;
/** The histogram of event times has bins of equal width on the scale time^(1 / BIN_POWER). */
const BIN_POWER = 1.5;
/** The histogram ends at most this many spreads after the mean follow-up. */
const MAX_SPREADS = 2.5;
const [MIN_POWER, MAX_POWER] = [0.25, 5];

export interface FollowUp extends Sample {
	/** Later times are censored here. */
	readonly horizon: number | undefined;
}

export function timeOf({ horizon }: FollowUp, frame: Frame, row: number): number {
	return clamp(frame.time[row]!, 0, horizon ?? Number.POSITIVE_INFINITY);
}

export function isEvent({ horizon }: FollowUp, frame: Frame, row: number): boolean {
	return frame.y[row] === 1 && !isBeyond(frame.time[row]!, horizon);
}

/**
 * Returns the edges of the intervals, from 0. The last interval continues beyond its edge. More events and budget give
 * more intervals.
 */
export function* chooseEdges(
	meter: Meter,
	followUp: FollowUp,
	time: Location,
	{ units, eventShare }: { readonly units: number; readonly eventShare: number },
): Noised<Float64Array> {
	const events = eventShare * units;
	const end = Math.min(time.window[1], time.center + MAX_SPREADS * time.spread);
	const bins = clamp(Math.floor(events / (2 * meter.nextNoise())), 2, MAX_TIME_BINS);
	const { total, noise } = yield* meter.measure("event times", {
		length: bins,
		bound: 1,
		local: overUnits(followUp, (frame) => (from, to, vector) => {
			for (let row = from; row < to; row++) {
				if (!isEvent(followUp, frame, row)) continue;
				const bin = Math.floor(bins * pow(timeOf(followUp, frame, row) / end, 1 / BIN_POWER));
				vector[clamp(bin, 0, bins - 1)]! += 1 / (to - from);
			}
		}),
	});
	const counts = total.map((count) => Math.max(count, noise / 2));
	const intervals = intervalsFor(meter.mu, followUp.design.terms.length, units, eventShare);
	return Float64Array.from({ length: intervals + 1 }, (_, edge) => {
		const share = pow(Math.min(edge, intervals - 0.5) / intervals, SHARE_POWER);
		return end * pow(quantileOf(counts, share), BIN_POWER);
	});
}

/** Returns as many intervals as the events or the units support, because too few bias the coefficients. */
export function intervalsFor(mu: number, terms: number, units: number, eventShare: number): number {
	const byEvents = 1 + (mu * Math.sqrt((eventShare * units) / (terms + 1))) / 2;
	const byUnits = Math.min(
		pow((mu * units) / UNITS_PER_PARAMETER, 2 / 3) - terms,
		2 * MAX_INTERVALS * eventShare,
	);
	const needed = clamp(Math.ceil(10 * eventShare), MIN_INTERVALS, NEEDED_INTERVALS);
	return clamp(Math.floor(Math.max(byEvents, byUnits)), needed, MAX_INTERVALS);
}

/** Returns the position, from 0 to 1, below which a share of a histogram's positive counts lies. */
export function quantileOf(counts: Float64Array, share: number): number {
	let left = share * counts.reduce((sum, count) => sum + count, 0);
	let bin = 0;
	while (bin < counts.length - 1 && left > counts[bin]!) left -= counts[bin++]!;
	return (bin + left / counts[bin]!) / counts.length;
}

/** Returns the power that the coefficients suggest: the slope of their Weibull plot. */
function powerOf(edges: Float64Array, beta: Float64Array): number {
	const logTimes = edges.slice(1).map(log);
	const center = logTimes.reduce((sum, value) => sum + value, 0) / logTimes.length;
	let [cumulative, product, square] = [0, 0, 0];
	for (const [interval, logTime] of logTimes.entries()) {
		cumulative += exp(beta[interval]! - beta[0]!);
		product += (logTime - center) * log(cumulative);
		square += (logTime - center) ** 2;
	}
	return clamp(product / square, MIN_POWER, MAX_POWER);
}

/**
 * Adds the power's error to a covariance, by the delta method. With one interval, as in a Weibull model, the terms'
 * coefficients are about proportional to the power. With K intervals, 1 / (K + 1) of that is left in simulation.
 */
export function withPowerError(
	edges: Float64Array,
	beta: Float64Array,
	covariance: Float64Array,
): Float64Array {
	const [size, intervals, nudge] = [beta.length, edges.length - 1, 1e-4];
	const change = covariance.map((_, at) => Number(at % (size + 1) === 0));
	for (let interval = 0; interval < intervals; interval++) {
		const nudged = beta.with(interval, beta[interval]! + nudge);
		const slope = log(powerOf(edges, nudged) / powerOf(edges, beta)) / nudge;
		for (let term = intervals; term < size; term++)
			change[term * size + interval] = (slope * beta[term]!) / (intervals + 1);
	}
	return sandwich(change, covariance);
}

/** Returns the interval in which each row's follow-up ends, and the part of that interval that it covers. */
export function exitsOf(followUp: FollowUp, edges: Float64Array, frame: Frame) {
	const scaled = (time: number) => log(time / edges.at(-1)!);
	const intervals = new Uint8Array(frame.rows);
	const logTimes = new Float64Array(frame.rows);
	for (let row = 0; row < frame.rows; row++) {
		const time = timeOf(followUp, frame, row);
		while (intervals[row]! < edges.length - 2 && time > edges[intervals[row]! + 1]!) intervals[row]!++;
		logTimes[row] = scaled(time);
	}
	/** The power follows every step. One that stayed at an early estimate would add an error that the covariance lacks. */
	const partsAt = (beta: Float64Array) => {
		const power = powerOf(edges, beta);
		const marks = edges.map((edge) => exp(power * scaled(edge)));
		return (row: number) => {
			const start = marks[intervals[row]!]!;
			return Math.max(0, exp(power * logTimes[row]!) - start) / (marks[intervals[row]! + 1]! - start);
		};
	};
	return { intervals, partsAt };
}
