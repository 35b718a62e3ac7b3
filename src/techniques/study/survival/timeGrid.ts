/**
 * A public grid over a time column. A cell holds the times above the previous cell's time and up to its own, so times are
 * rounded up. Within a cell, events come before censorings.
 */

import { numberTicks } from "#src/charts/scales.ts";
import { log10 } from "#src/statistics/elementary.ts";
import { refuseJob } from "../contract/addedKeys.ts";
import type { Finding } from "../contract/finding.ts";
import { createFinding } from "../findings/shared.ts";
import type { Frame } from "../formula/types.ts";

/** A multiple of the step may miss it by this share after a division, or after storage as float32. */
const TOLERANCE = 1.2e-7;

export const MAX_TICKS = 8;

export interface TimeGrid {
	readonly step: number;
	/** The number of cells. The first is at time 0, or below if the bounds allow negative times. */
	readonly cells: number;
	timeOf(cell: number): number;
	/** Returns the cell of a time within the bounds. Times beyond the horizon are in the last cell. */
	cellOf(time: number): number;
	/** Whether {@link cellOf} rounds a time up. */
	isRounded(time: number): boolean;
}

type Bounds = readonly [number, number];

function isNear(value: number, target: number): boolean {
	return Math.abs(value - target) <= TOLERANCE * Math.abs(target);
}

export function isMultiple(time: number, step: number): boolean {
	return isNear(time / step, Math.round(time / step));
}

/** Whether a record is censored at the horizon. An event at the horizon itself counts. */
export function isBeyond(time: number, horizon: number | undefined): boolean {
	return horizon !== undefined && time > horizon && !isNear(time, horizon);
}

export function censored(frame: Frame, horizon: number | undefined): Frame {
	if (horizon === undefined) return frame;
	const y = frame.y.map((event, row) => (isBeyond(frame.time[row]!, horizon) ? 0 : event));
	return { ...frame, y, time: frame.time.map((time) => Math.min(time, horizon)) };
}

/** @throws AlthingError `job.invalid` if the horizon would censor every record */
export function checkHorizon([lower]: Bounds, horizon: number | undefined): void {
	if (isBeyond(lower, horizon))
		throw refuseJob(
			`The horizon ${horizon} is below the time's lower bound, ${lower}. Give it in the unit of the time column.`,
		);
}

function extentOf([lower, upper]: Bounds, horizon: number | undefined): Bounds {
	return [Math.min(0, lower), Math.min(upper, horizon ?? upper)];
}

/** Returns the smallest power of ten that divides the time up to the horizon into at most `maxIntervals`. */
export function finestStep(bounds: Bounds, horizon: number | undefined, maxIntervals: number): number {
	const [start, end] = extentOf(bounds, horizon);
	if (end <= start) return 1;
	return Number(`1e${Math.ceil(log10((end - start) / maxIntervals) - TOLERANCE)}`);
}

/**
 * @param bounds the public bounds of the time
 * @throws AlthingError `job.invalid` if the grid has more than `maxCells`, and as {@link checkHorizon}
 */
export function timeGridOf(
	bounds: Bounds,
	{ step, horizon }: { readonly step: number; readonly horizon?: number | undefined },
	maxCells: number,
): TimeGrid {
	checkHorizon(bounds, horizon);
	const stepsTo = (time: number) =>
		isMultiple(time, step) ? Math.round(time / step) : Math.ceil(time / step);
	const [start, end] = extentOf(bounds, horizon);
	const first = stepsTo(start);
	const cells = stepsTo(end) - first + 1;
	if (!(cells <= maxCells))
		throw refuseJob(
			`A step of ${step} divides the time from ${start} to ${end} into more than ${maxCells - 1} intervals, the limit for this analysis. Use a larger step, or set a horizon.`,
		);
	const isAtEnd = (time: number) => horizon !== undefined && (time > horizon || isNear(time, horizon));
	return {
		step,
		cells,
		// 3 × 0.1 is 0.30000000000000004.
		timeOf: (cell) => Math.min(Number(((first + cell) * step).toPrecision(15)), horizon ?? Infinity),
		cellOf: (time) => Math.max(0, Math.min(cells - 1, stepsTo(time) - first)),
		isRounded: (time) => !isAtEnd(time) && !isMultiple(time, step),
	};
}

/** Returns round times from 0 if they are multiples of the step, and otherwise other multiples. */
export function gridTicks(last: number, step: number): number[] {
	if (last === 0) return [0];
	const round = (numberTicks([0, last], MAX_TICKS)[1]?.value ?? last) / step;
	const isOnGrid = Math.abs(round - Math.round(round)) < 1e-9 * round;
	const spacing = step * (isOnGrid ? Math.round(round) : Math.ceil(last / step / MAX_TICKS));
	const length = 1 + Math.floor(last / spacing + 1e-9);
	return Array.from({ length }, (_, at) => Number((at * spacing).toPrecision(15)));
}

/** The warning that the times of `rounded` records were not on the grid. */
export function roundedTimes(rounded: number, { step }: TimeGrid): Finding[] {
	return rounded === 0 ? [] : [createFinding("study.rounded_times", { records: rounded, step })];
}
