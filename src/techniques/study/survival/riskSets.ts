/** One participant's rows in the order of their risk sets. Cells and groups are as in efron.ts. */
import type { Frame } from "../formula/types.ts";

/** The cells of one or more strata, each in the order of time. */
export interface Cells {
	/** Stratum s has the cells from `strataStarts[s]` up to `strataStarts[s + 1]`. */
	readonly strataStarts: readonly number[];
	/** By row of the frame. */
	readonly cellOfRow: Uint32Array;
}

export interface RiskRows {
	/** The number of terms. */
	readonly p: number;
	/** Shape [rows, p]. Like `offset`, it is centered, which changes no result and avoids cancellation. */
	readonly x: Float64Array;
	readonly offset: Float64Array;
	readonly weight: Float64Array;
	readonly group: Uint32Array;
	/** Each row's person, or its own index. It is below `units`. */
	readonly unit: Uint32Array;
	readonly units: number;
}

/** Arrays by row are sorted by group. */
export interface RiskSets extends RiskRows {
	/** Group g has the rows from `groupStarts[g]` up to `groupStarts[g + 1]`. */
	readonly groupStarts: Uint32Array;
	readonly strataStarts: readonly number[];
	/** By cell: the number of events. */
	readonly events: Float64Array;
	/** By cell: the sum of the events' weights. */
	readonly eventWeight: Float64Array;
}

/** Returns one cell for each distinct time in each stratum. */
function distinctTimes({ rows, stratum, time }: Frame): Cells {
	const order = Uint32Array.from({ length: rows }, (_, row) => row).sort(
		(one, other) => stratum[one]! - stratum[other]! || time[one]! - time[other]!,
	);
	const cellOfRow = new Uint32Array(rows);
	const strataStarts: number[] = [];
	let [cells, previous] = [0, -1];
	for (const row of order) {
		const isNewStratum = stratum[row] !== stratum[previous];
		if (isNewStratum) strataStarts.push(cells);
		if (isNewStratum || time[row] !== time[previous]) cells += 1;
		cellOfRow[row] = cells - 1;
		previous = row;
	}
	return { strataStarts: [...strataStarts, cells], cellOfRow };
}

/** Returns each row's unit. */
export function unitsOfRows({ rows, unitStarts }: Frame): Uint32Array {
	const units = new Uint32Array(rows);
	for (let unit = 0; unit + 1 < unitStarts.length; unit++)
		units.fill(unit, unitStarts[unit], unitStarts[unit + 1]);
	return units;
}

/** @param center is subtracted from the p terms, and its last value from the offset */
export function riskSetsOf(frame: Frame, { strataStarts, cellOfRow }: Cells, center: Float64Array): RiskSets {
	const [p, cells, { rows }] = [center.length - 1, strataStarts.at(-1)!, frame];
	const groupOf = cellOfRow.map((cell, row) => 2 * cell + 1 - frame.y[row]!);
	const groupStarts = new Uint32Array(2 * cells + 1);
	for (const group of groupOf) groupStarts[group + 1]! += 1;
	for (let group = 0; group < 2 * cells; group++) groupStarts[group + 1]! += groupStarts[group]!;
	const [order, next, unitOf] = [new Uint32Array(rows), groupStarts.slice(), unitsOfRows(frame)];
	const [events, eventWeight] = [new Float64Array(cells), new Float64Array(cells)];
	const [x, offset, weight] = [new Float64Array(rows * p), new Float64Array(rows), new Float64Array(rows)];
	for (let row = 0; row < rows; row++) {
		const at = next[groupOf[row]!]!++;
		order[at] = row;
		for (let j = 0; j < p; j++) x[at * p + j] = frame.x[row * p + j]! - center[j]!;
		offset[at] = frame.offset[row]! - center[p]!;
		weight[at] = frame.weight[row]!;
		events[cellOfRow[row]!]! += frame.y[row]!;
		eventWeight[cellOfRow[row]!]! += frame.y[row]! * frame.weight[row]!;
	}
	const [group, unit] = [order.map((row) => groupOf[row]!), order.map((row) => unitOf[row]!)];
	const units = frame.unitStarts.length - 1;
	return { p, x, offset, weight, group, unit, units, groupStarts, strataStarts, events, eventWeight };
}

/**
 * Returns the risk sets of a participant that has its own baseline hazards. Each stratum is centered on its last row,
 * which is in all its risk sets. A term that is constant within them becomes exactly 0 there.
 */
export function ownRiskSets(frame: Frame, p: number): RiskSets {
	const sets = riskSetsOf(frame, distinctTimes(frame), new Float64Array(p + 1));
	const { x, groupStarts, strataStarts } = sets;
	for (let stratum = 0; stratum + 1 < strataStarts.length; stratum++) {
		const [start, end] = [
			groupStarts[2 * strataStarts[stratum]!]!,
			groupStarts[2 * strataStarts[stratum + 1]!]!,
		];
		const center = x.slice((end - 1) * p, end * p);
		for (let at = start * p; at < end * p; at++) x[at]! -= center[at % p]!;
	}
	return sets;
}
