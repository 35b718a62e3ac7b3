/**
 * The time grid of a survival curve. Cell 0 holds time 0, and cell k the times above k - 1 widths and up to k widths, so
 * the product up to cell k is the curve at k widths. Within a cell, events count before censorings.
 */

import { cellOf, numberOf, type QueryRecords, rowFilter } from "#src/techniques/queries/records.ts";
import { countedRows } from "../../countedRows.ts";
import type { SurvivalChoice } from "./survivalKeys.ts";

/** An exact job divides its steps until all groups together have about this many cells. */
const WANTED_CELLS = 256;
/** A time that is a multiple of the step may be a little above it after a division, or after storage as float32. */
const TIME_TOLERANCE = 1e-7;

export interface TimeGrid {
	/** Times at which the curve is shown: 0, step, 2 step, ... */
	readonly points: number;
	/** Cells in one step. */
	readonly parts: number;
	/** Cells of one group. */
	readonly cells: number;
}

/** @param isNoised each cell gets noise of its own, so a noised job does not divide its steps */
export function gridOf(choice: SurvivalChoice, isNoised: boolean): TimeGrid {
	const { until, step } = choice;
	const steps = Math.floor((until / step) * (1 + TIME_TOLERANCE));
	const most = isNoised
		? 1
		: Math.max(1, Math.floor(WANTED_CELLS / groupsOf(choice).length / Math.max(1, steps)));
	// Integer times then fall on the grid, where the order of events and censorings is known.
	const parts = Number.isInteger(step) && most >= step ? most - (most % step) : most;
	return { points: steps + 1, parts, cells: steps * parts + 1 };
}

export function groupsOf({ by }: SurvivalChoice): readonly string[] {
	return by === undefined ? ["survival"] : by.categories.map((category) => `${by.column} = ${category}`);
}

/**
 * Counts an organization's records that end in each group, kind and cell. The kinds are events, censorings at
 * the end of a cell, and censorings inside it. A noised job has no third kind: it moves those to the nearer
 * end, which is the actuarial estimate on average. Records that are observed beyond the last time are
 * censored there. `lastEnds` counts, by group and cell, the persons whose last record in that group ends there.
 */
export function localEnds(
	choice: SurvivalChoice,
	records: QueryRecords,
	isNoised: boolean,
): Record<"ends" | "lastEnds", Float64Array> {
	const { parts, cells } = gridOf(choice, isNoised);
	const kinds = isNoised ? 2 : 3;
	const ends = new Float64Array(groupsOf(choice).length * kinds * cells);
	const lastEnds = new Float64Array(groupsOf(choice).length * cells);
	const meets = rowFilter(records, choice.where, [choice.time, choice.event.column]);
	const time = numberOf(records, choice.time);
	const happened = rowFilter(records, [choice.event]);
	const group = choice.by === undefined ? () => 0 : cellOf(records, choice.by);
	const endOf = (row: number): readonly [kind: number, cell: number] => {
		const widths = (Math.max(0, time(row)) / choice.step) * parts;
		const cell = Math.ceil(widths * (1 - TIME_TOLERANCE));
		if (cell >= cells) return [1, cells - 1];
		if (happened(row)) return [0, cell];
		if (isNoised) return [1, Math.round(widths)];
		return [widths * (1 + TIME_TOLERANCE) >= cell ? 1 : 2, cell];
	};
	for (const rows of countedRows(records.dataset, choice, (row) => (meets(row) ? group(row) : -1))) {
		const lastCells = new Map<number, number>();
		for (const row of rows) {
			const own = group(row);
			const [kind, cell] = endOf(row);
			ends[(kinds * own + kind) * cells + cell]! += 1;
			lastCells.set(own, Math.max(cell, lastCells.get(own) ?? 0));
		}
		for (const [own, cell] of lastCells) lastEnds[own * cells + cell]! += 1;
	}
	return { ends, lastEnds };
}
