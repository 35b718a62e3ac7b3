/** One participant's rows in the order of their risk sets. Cells and groups are as in efron.ts. */
import type { Scans } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Frame } from "../formula/types.ts";
import type { Guarded } from "../regression/guards.ts";
import { indexClusters } from "../regression/localClusters.ts";
import type { Pool } from "../regression/valueGuards.ts";

/** The cells of one or more strata, each in the order of time. */
export interface Cells {
	/** Stratum s has the cells from `strataStarts[s]` up to `strataStarts[s + 1]`. */
	readonly strataStarts: readonly number[];
	/** By row of the frame. */
	readonly cellOfRow: Uint32Array;
}

export interface RiskRows extends Pick<Frame, "errorClusters"> {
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
	/** By cell, if each has one time. */
	readonly times?: Float64Array;
}

type TimedRows = Pick<
	Frame,
	"rows" | "x" | "y" | "time" | "offset" | "weight" | "stratum" | "unitStarts" | "errorClusters"
>;

/**
 * Follows each row that has a start with a copy that is censored then and has the opposite weight. The two cancel in
 * every risk set up to the start, so sums, residuals and pairs need no other rule for late entry.
 */
export function withEntries(frame: Frame): TimedRows {
	const { rows, start, x, y, time, offset, weight, stratum, unitStarts } = frame;
	if (start === undefined || rows === 0) return frame;

	const p = x.length / rows;
	const paired = (own: ArrayLike<number>, copy = own) =>
		new Float64Array(2 * rows).map((_, at) => (at % 2 === 0 ? own : copy)[at >> 1]!);
	const doubled = new Float64Array(2 * x.length);
	for (let at = 0; at < 2 * rows; at++)
		for (let j = 0; j < p; j++) doubled[at * p + j] = x[(at >> 1) * p + j]!;
	return {
		rows: 2 * rows,
		x: doubled,
		y: paired(y, new Float64Array(rows)),
		time: paired(time, start),
		offset: paired(offset),
		weight: paired(
			weight,
			weight.map((own) => -own),
		),
		stratum: new Uint32Array(paired(stratum)),
		errorClusters: frame.errorClusters && paired(frame.errorClusters),
		unitStarts: unitStarts.map((row) => 2 * row),
	};
}

/** The complete rows of a design. */
export type FramedRows = Pick<Guarded, "design" | keyof Pool>;

/** Crosses the formula's strata with this participant's clusters, if it has a `grouping`, and counts them. */
export function* withOwnStrata<Rows extends FramedRows>(
	pool: Rows,
): Scans<Rows & { readonly strata: number }> {
	const stated = Math.max(1, pool.design.strata.length);
	if (pool.design.grouping === undefined) return { ...pool, strata: stated };

	const index = yield* indexClusters(pool, "grouping");
	const frameOf = (table: StudyTable) => {
		const frame = pool.frameOf(table);
		return {
			...frame,
			stratum: frame.stratum.map((own, row) => own + stated * index.get(frame.grouping![row]!)!),
		};
	};
	return { ...pool, frameOf, strata: stated * Math.max(1, index.size) };
}

/** Returns one cell for each distinct time in each stratum. */
function distinctTimes({ rows, stratum, time }: TimedRows): Cells {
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
export function unitsOfRows({ rows, unitStarts }: Pick<Frame, "rows" | "unitStarts">): Uint32Array {
	const units = new Uint32Array(rows);
	for (let unit = 0; unit + 1 < unitStarts.length; unit++)
		units.fill(unit, unitStarts[unit], unitStarts[unit + 1]);
	return units;
}

/** @param center is subtracted from the p terms, and its last value from the offset */
export function riskSetsOf(
	frame: Omit<TimedRows, "time" | "stratum">,
	{ strataStarts, cellOfRow }: Cells,
	center: Float64Array,
): RiskSets {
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
	const errorClusters = frame.errorClusters?.map((_, at, codes) => codes[order[at]!]!);
	return {
		p,
		x,
		offset,
		weight,
		group,
		unit,
		units,
		errorClusters,
		groupStarts,
		strataStarts,
		events,
		eventWeight,
	};
}

/**
 * Returns the risk sets of a participant that has its own baseline hazards. Each stratum is centered on its last row,
 * which is in all its risk sets unless it enters late. A term that is constant within them becomes exactly 0 there.
 */
export function ownRiskSets(frame: Frame, p: number): RiskSets {
	const rows = withEntries(frame);
	const cells = distinctTimes(rows);
	const sets = riskSetsOf(rows, cells, new Float64Array(p + 1));
	const times = new Float64Array(sets.events.length);
	for (const [row, cell] of cells.cellOfRow.entries()) times[cell] = rows.time[row]!;

	const { x, groupStarts, strataStarts } = sets;
	for (let stratum = 0; stratum + 1 < strataStarts.length; stratum++) {
		const [start, end] = [
			groupStarts[2 * strataStarts[stratum]!]!,
			groupStarts[2 * strataStarts[stratum + 1]!]!,
		];
		const center = x.slice((end - 1) * p, end * p);
		for (let at = start * p; at < end * p; at++) x[at]! -= center[at % p]!;
	}
	return { ...sets, times };
}
