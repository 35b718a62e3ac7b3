/** Counts of units, on which the choice of bins and the rule for small cells rest. */
import { AlthingError } from "#crypto/error.ts";
import type { ScoredRows } from "../localRows.ts";
import { type GroupedRows, type PooledSteps, roundUpToPowerOfTwo } from "./sums.ts";

export const BAD_TOTALS = "evaluation.bad_totals";

/** Shares of units are rounded when they are summed, so ten of them can add up to slightly less than 10. */
const TOLERANCE = 1e-3;

/** Divides rows into a few classes, such as their outcomes. */
export interface Classes {
	readonly count: number;
	find(rows: ScoredRows, row: number): number;
}

export const ONE_CLASS: Classes = { count: 1, find: () => 0 };

export interface Table {
	readonly name: string;
	readonly lines: number;
	readonly classes: Classes;
	/** Returns the function that finds each row's line. */
	locate(rows: GroupedRows): (row: number) => number;
}

/** Whether a number of units is a small cell. As in studies, 0 is not. */
export function isFew(units: number, smallestCell: number): boolean {
	return units > 0 && units < smallestCell - TOLERANCE;
}

/**
 * Sums values that cannot be negative.
 * @param most bounds each total
 * @throws AlthingError `evaluation.bad_totals`
 */
export function* sumCounts(
	name: string,
	length: number,
	most: number,
	local: (rows: GroupedRows) => Float64Array,
): PooledSteps<Float64Array> {
	const span = roundUpToPowerOfTwo(2 * most);
	const totals = yield { name, length, spans: new Float64Array(length).fill(span), local };
	if (totals.every((total) => total >= 0 && total <= span)) return totals;
	throw new AlthingError(BAD_TOTALS, "A total is not a possible count, so a participant sent false values.");
}

/**
 * Returns the units of each line and class, at `line * classes.count + class`. A unit counts once in each of its classes,
 * divided equally among its rows of that class. A sum of any lines of a class is thus at most its number of distinct units.
 */
export function countUnits(table: Table, records: number): PooledSteps<Float64Array> {
	const { name, lines, classes, locate } = table;
	return sumCounts(name, lines * classes.count, records, (rows) => {
		const { outcomes, units } = rows;
		const findLine = locate(rows);
		const counts = new Float64Array(lines * classes.count);
		const rowsOfClass = new Float64Array(classes.count);
		for (let start = 0, end = 1; end <= outcomes.length; end++) {
			if (units !== undefined && units[end] === units[start]) continue;
			for (let row = start; row < end; row++) rowsOfClass[classes.find(rows, row)]!++;
			for (let row = start; row < end; row++) {
				const own = classes.find(rows, row);
				counts[findLine(row) * classes.count + own]! += 1 / rowsOfClass[own]!;
			}
			for (; start < end; start++) rowsOfClass[classes.find(rows, start)] = 0;
		}
		return counts;
	});
}
