/** The follow-up of a private survival model, and the number of intervals of its baseline hazard. */
import { pow } from "#src/statistics/elementary.ts";
import type { Frame } from "../formula/types.ts";
import { isBeyond } from "../survival/timeGrid.ts";
import { clamp } from "./meter.ts";
import type { Sample } from "./units.ts";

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
