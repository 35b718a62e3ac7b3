/**
 * Sparse sums over all units of some partitions. A technique's function sees a copy of one unit, and never a total. Only
 * the readers of records may import this file, because they say what they have read.
 */
import { isDeepStrictEqual } from "node:util";
import { AlthingError } from "#crypto/error.ts";
import type { Partition } from "../budget/records.ts";
import { inDoubles } from "../values.ts";
import { createCaps } from "./cellCaps.ts";
import { type CellWindow, requireNoState } from "./cellProbe.ts";
import { type AddToCell, type CellLayout, type CellRule, countCells, VALUE_STEPS } from "./cells.ts";
import { misuse } from "./custody.ts";

export interface CellOrigin {
	readonly reads: readonly Partition[];
	readonly isByPerson: boolean;
}

/** Totals without noise, with the caps that were enforced on them. It is plain data, so that it can leave a thread. */
export interface CellSum extends CellOrigin {
	readonly layout: CellLayout;
	/** In steps. They are integers, so they do not depend on the order of the units. */
	readonly totals: Float64Array;
	readonly units: number;
}

/** Rows that include all rows of their units. */
export interface UnitBlock<Field extends string> {
	readonly rows: number;
	/** Each person's first row, followed by the number of rows. */
	readonly personStarts?: Uint32Array | undefined;
	/** Row-major. */
	readonly fields: Readonly<Record<Field, ArrayLike<number>>>;
}

export interface CellSummer<Field extends string> {
	/** @throws AlthingError `data.no_person`; never because of a unit */
	add(block: UnitBlock<Field>): void;
	result(): CellSum;
}

/**
 * Starts a sum.
 * @param widths the values of one row in each field
 * @throws AlthingError `privacy.misuse`, and what the rule throws before it has seen a unit
 */
export function sumCells<Field extends string>(
	rule: CellRule<Field>,
	widths: Readonly<Record<Field, number>>,
	{ reads, isByPerson }: CellOrigin,
): CellSummer<Field> {
	const layout = structuredClone(rule.layout);
	const caps = createCaps(layout);
	const totals = new Float64Array(countCells(layout));
	const [grain, perGrain] = [layout.grain, 1 / layout.grain];
	let units = 0;
	/** Collects the terms of made-up rows, in place of the totals. */
	let probed: number[] | undefined;
	const add: AddToCell = (cell, steps) => {
		if (probed !== undefined) probed.push(cell, steps);
		else if (cell >>> 0 === cell && cell < totals.length) {
			const term = Math.trunc(steps * perGrain) * grain;
			const size = Math.abs(term);
			if (size > 0 && caps.admit(units, cell >>> 0, size)) totals[cell >>> 0]! += term;
		}
	};

	const names = Object.keys(widths) as Field[];
	const filled = names.filter((name) => widths[name] > 0);
	const rowWidths = filled.map((name) => widths[name]);

	const openWindow = (room: number): CellWindow => {
		const entries = names.map((name) => [name, new Float64Array(room * widths[name])]);
		const unit = Object.fromEntries(entries) as Record<Field, Float64Array>;
		return { room, arrays: filled.map((name) => unit[name]), write: rule.open(unit, add) };
	};
	// By their room's logarithm. One window that grew would show a unit the size of an earlier one.
	const windows = (isByPerson ? [1, 2, 4] : [1]).map(openWindow);

	const landmarks = filled.map((name) => rule.landmarks?.[name]);
	probed = [];
	for (const window of windows) requireNoState(window, probed, landmarks);
	probed = undefined;

	const addPerson = (sources: readonly Float64Array[], start: number, rows: number) => {
		units++;
		try {
			const bits = rows > 1 ? 32 - Math.clz32(rows - 1) : 0;
			windows[bits] ??= openWindow(2 ** bits);
			const { arrays, write } = windows[bits];
			for (let i = 0; i < arrays.length; i++)
				copyInto(arrays[i]!, sources[i]!, start * rowWidths[i]!, rows * rowWidths[i]!);
			write(rows);
		} catch {
			// The error and its text may depend on the unit.
		}
	};

	// Choosing and padding a window for each record would slow a mean by a tenth.
	const addRecords = (sources: readonly Float64Array[], rows: number) => {
		const { arrays, write } = windows[0]!;
		for (let row = 0; row < rows; row++) {
			units++;
			for (let i = 0; i < arrays.length; i++) {
				const window = arrays[i]!;
				const source = sources[i]!;
				const width = window.length;
				for (let j = 0; j < width; j++) window[j] = source[row * width + j]!;
			}
			try {
				write(1);
			} catch {
				// As for a person.
			}
		}
	};

	return {
		add({ rows, personStarts: starts, fields }) {
			const sources = filled.map((name) => inDoubles(fields[name]));
			if (!isByPerson) addRecords(sources, rows);
			else if (starts !== undefined)
				for (let i = 1; i < starts.length; i++)
					addPerson(sources, starts[i - 1]!, starts[i]! - starts[i - 1]!);
			else if (rows > 0)
				throw new AlthingError(
					"data.no_person",
					"The records have no person column. Register the dataset with `person: COLUMN` in its schema.",
				);
		},
		result() {
			return { layout, reads, isByPerson, units, totals: totals.slice() };
		},
	};
}

function copyInto(window: Float64Array, source: Float64Array, first: number, length: number): void {
	for (let i = 0; i < length; i++) window[i] = source[first + i]!;
	for (let i = length; i < window.length; i++) window[i] = 0;
}

/**
 * Adds two sums that have no unit in common, in the memory of the first.
 * @throws AlthingError `privacy.misuse` unless they have the same caps and origin
 */
export function mergeCells(sum: CellSum, other: CellSum): CellSum {
	const factsOf = ({ layout, reads, isByPerson, totals }: CellSum) => [
		layout,
		reads,
		isByPerson,
		totals.length,
	];
	if (!isDeepStrictEqual(factsOf(sum), factsOf(other)))
		throw misuse("the parts of a sum differ in their cells or caps");

	for (let i = 0; i < sum.totals.length; i++) sum.totals[i]! += other.totals[i]!;
	return { ...sum, units: sum.units + other.units };
}

/** Whether no partial sum can have been rounded. The public sizes that a plan accepts ensure it. */
export function isExact({ layout, units }: CellSum): boolean {
	const rows = units * (layout.kind === "rows" ? layout.lInfinity : 1);
	return rows * VALUE_STEPS <= 2 ** 53 * layout.grain;
}
