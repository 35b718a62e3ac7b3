/** Counts the records and events at each level of some terms, and hides the counts of a term that has a small cell. */
import type { ExactSum, RowWeights, Steps } from "../contract/analysis.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { findYesNoColumn, nameLevel, YES_NO } from "../formula/levelNames.ts";
import type { Design, Frame } from "../formula/types.ts";
import { isSmall, unitsByPart } from "../regression/smallCounts.ts";
import type { CountedLevels, LevelCount } from "./result.ts";

/** The levels of a factor or a yes-no term. */
export interface Levels {
	readonly term: string;
	readonly column?: string;
	/** In the design's order. */
	readonly names: readonly string[];
	/** Returns the level of each row of the table, or -1 for a row that the term's model drops. */
	read(table: StudyTable, weights: RowWeights | undefined): Int32Array;
}

/** The records that are counted, and their outcome. */
export interface Counting {
	readonly setting: StudySetting;
	readonly weights: RowWeights | undefined;
	/** Absent if the outcome has no events. An `event` is 0 or 1. */
	readonly outcome: "event" | "count" | undefined;
	readFrame(table: StudyTable): Frame;
}

/** A greater outcome could overflow a sum of counts. */
const MAX_COUNT = 1e6;
/** The records, the events, the units, the units with an event, and the units with a record without one. */
const VALUES_PER_CELL = 5;

/** Returns undefined unless the design has this term, and it is a factor or a yes-no column. */
export function findLevels(design: Design, term: string, setting: StudySetting): Levels | undefined {
	const j = design.terms.findIndex(({ label }) => label === term);
	if (j < 0) return undefined;
	const reader = (levelAt: (frame: Frame, row: number) => number): Levels["read"] => {
		return (table, weights) => {
			const frame = design.frame(table, weights);
			const levels = new Int32Array(table.rows).fill(-1);
			for (let row = 0; row < frame.rows; row++) levels[frame.sourceRows[row]!] = levelAt(frame, row);
			return levels;
		};
	};

	const f = design.factors.findIndex(({ name }) => name === term);
	if (f >= 0) {
		const { levels, column } = design.factors[f]!;
		const names = levels.map((level) => nameLevel(column, level));
		return {
			term,
			...(column && { column: column.name }),
			names,
			read: reader((frame, row) => frame.levels[f]![row]!),
		};
	}

	const column = findYesNoColumn(design.terms[j]!, setting);
	if (column === undefined) return undefined;
	const read = reader(({ x }, row) => x[row * design.terms.length + j]!);
	return { term, column, names: YES_NO, read };
}

/** Returns the length of the sum of {@link countLevels}. Each term has one more cell, for the records without a level. */
export function measureLevelSum(terms: readonly Levels[]): number {
	return terms.reduce((length, { names }) => length + VALUES_PER_CELL * (names.length + 1), 1);
}

export function* countLevels(terms: readonly Levels[], counting: Counting): Steps<ExactSum, CountedLevels[]> {
	if (terms.length === 0) return [];
	const local = (table: StudyTable) => {
		const frame = counting.readFrame(table);
		const isCount = (y: number) => Number.isInteger(y) && y >= 0 && y <= MAX_COUNT;
		const outcomes = counting.outcome === undefined ? new Float64Array(frame.rows) : frame.y;
		const events = outcomes.map((y) => (isCount(y) ? y : 0));
		const cells = terms.flatMap((term) =>
			countCells(frame, events, term.read(table, counting.weights), term.names.length),
		);
		return Float64Array.from([outcomes.filter((y) => !isCount(y)).length, ...cells]);
	};
	const totals = yield { name: "level counts", length: measureLevelSum(terms), span: "counts", local };

	const outcome = totals[0] === 0 ? counting.outcome : undefined;
	let end = 1;
	return terms.map(({ term, column, names }) => {
		const cells = [...names, undefined].map((level) => {
			end += VALUES_PER_CELL;
			const [records = 0, events = 0, units = 0, withEvent = 0, without = 0] = totals.slice(
				end - VALUES_PER_CELL,
				end,
			);
			return { level, records, events, units, withEvent, without };
		});

		// All levels are hidden together, so that none follows from the total.
		const isFew = (count: number) => isSmall(count, counting.setting.smallestCell);
		const hidesRecords = cells.some(({ units }) => isFew(units));
		const hidesEvents =
			hidesRecords ||
			cells.some(({ withEvent, without }) => isFew(withEvent) || (outcome === "event" && isFew(without)));
		const levels = cells.flatMap(({ level, records, events }): LevelCount[] => {
			if (level === undefined || records === 0) return [];
			return [
				{
					level,
					records: hidesRecords ? null : records,
					...(outcome && { events: hidesEvents ? null : events }),
				},
			];
		});
		return { term, ...(column !== undefined && { column }), levels };
	});
}

/** @param levels by the table's rows, as {@link Levels.read} returns them */
function countCells(frame: Frame, events: Float64Array, levels: Int32Array, count: number): number[] {
	const cells = Int32Array.from(frame.sourceRows, (row) => (levels[row]! < 0 ? count : levels[row]!));
	const [records, totals] = [new Float64Array(count + 1), new Float64Array(count + 1)];
	for (let row = 0; row < frame.rows; row++) {
		records[cells[row]!]!++;
		totals[cells[row]!]! += events[row]!;
	}

	const countUnits = (isCounted: (row: number) => boolean) =>
		unitsByPart(frame, { parts: count + 1, partOf: (_, row) => (isCounted(row) ? cells[row]! : -1) });
	const units = [() => true, (row: number) => events[row]! > 0, (row: number) => events[row] === 0].map(
		countUnits,
	);
	return [...records.keys()].flatMap((cell) => [records, totals, ...units].map((values) => values[cell]!));
}
