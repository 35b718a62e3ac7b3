/** The first sums of an exact Table 1. They count, and apply the disclosure guards before any group's values are added. */
import { addTerms } from "#src/statistics/exactSummation.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { ExactSum, Steps } from "../../contract/analysis.ts";
import type { Finding } from "../../contract/finding.ts";
import { addToSet, type Scans, type Tally, valuesFrom } from "../../contract/scan.ts";
import type { StudySetting, StudyTable } from "../../contract/table.ts";
import { createFinding, createRefusal } from "../../findings/shared.ts";
import { SITE } from "../../formula/columns.ts";
import { isBeyondBounds } from "../../regression/farValues.ts";
import { preciseSum } from "../../regression/preciseSum.ts";
import { canMergeLevels, countUnitsWhere, isSmall, unitsByPart } from "../../regression/smallCounts.ts";
import type { Layout, LevelColumn, NumberColumn } from "../layout.ts";
import { leavesOneMissing } from "./fewMissing.ts";

export const MAX_COUNT_SUMS = 3;
/** A value is far outside its bounds from this many of their widths. Real values rarely exceed a usual range by so much. */
export const FAR_WIDTHS = 100;

type Column = NumberColumn | LevelColumn;

/** A division of the rows into `parts` within each group. */
interface Division {
	readonly parts: number;
	/** Returns a function from a row to its part, or to NaN for none. */
	partsOf(table: StudyTable): (row: number) => number;
}

export interface ColumnCounts {
	/** Why no further sum is taken for the column. */
	readonly withheld?: Finding;
	/** Whether each group has too few values, or too few that differ. No further sum covers it. */
	readonly hasFew: readonly boolean[];
	/** The number of values in each group. */
	readonly values: readonly number[];
	/** By group: the number of units that lack a value if that must be hidden, and otherwise 0. */
	readonly fewMissing: readonly number[];
	/** By group and level. */
	readonly cells?: readonly number[][];
	readonly cellUnits?: readonly number[][];
}

export interface Counts {
	readonly groups: readonly number[];
	readonly dropped: number;
	/** The number of persons, or of records if the schema names no person. */
	readonly units: number;
	readonly columns: readonly ColumnCounts[];
	/** The columns, including `by`, that have values outside the schema. */
	readonly outside: readonly string[];
}

/**
 * Counts the rows and the units in each group and part. The `extra` counts follow, and then for each of `samples` the
 * number of participants at which it has three distinct values.
 */
function* tally(
	{ groups, groupsOf, smallestCell }: Layout,
	name: string,
	divisions: readonly Division[],
	extra: readonly ((table: StudyTable) => number)[] = [],
	samples: readonly ((table: StudyTable) => Float64Array)[] = [],
) {
	const countsIn = (table: StudyTable) => {
		const group = groupsOf(table);
		const tallies = divisions.flatMap(({ parts, partsOf }) => {
			const own = partsOf(table);
			const cells = group.map((g, row) => g * parts + own(row)).map((cell) => (cell >= 0 ? cell : -1));
			const rows = new Float64Array(groups.length * parts);
			for (const cell of cells) if (cell >= 0) rows[cell]! += 1;
			return [...rows, ...unitsByPart(table, { parts: rows.length, partOf: (_, row) => cells[row]! })];
		});
		return Float64Array.from([...tallies, ...extra.map((count) => count(table))]);
	};
	const counts = 2 * groups.length * sumOf(divisions.map(({ parts }) => parts)) + extra.length;
	const add = (block: StudyTable, found: Tally) => {
		addTerms(found.sums, countsIn(block));
		for (const [index, valuesOf] of samples.entries()) addToSet(found, index, threeOf(valuesOf(block)));
	};
	function* scans(): Scans<Float64Array> {
		const { sums, sets } = yield { sums: counts, sets: samples.map(() => 3), add };
		return Float64Array.from([...sums, ...sets.map(({ length }) => Number(length === 3))]);
	}
	const length = counts + samples.length;
	let totals: Float64Array = yield { name, length, span: "counts", ...valuesFrom(scans) } satisfies ExactSum;
	const tallies = divisions.map(({ parts }) => {
		const [own, size] = [totals, groups.length * parts];
		totals = totals.subarray(2 * size);
		const byGroup = (all: Float64Array) =>
			groups.map((_, g) => [...all.subarray(g * parts, (g + 1) * parts)]);
		const units = byGroup(own.subarray(size));
		const hasSmall = units.map((cells) => cells.some((count) => isSmall(count, smallestCell)));
		return { rows: byGroup(own), units, hasSmall };
	});
	return { tallies, extra: [...totals] };
}

/**
 * @param partOf is not called for a missing value
 * @param isLeftOut by group
 */
function divisionOf(
	layout: Layout,
	column: Column,
	parts: number,
	partOf: (value: number) => number,
	isLeftOut: readonly boolean[] = [],
): Division {
	return {
		parts,
		partsOf(table) {
			const own = layout.valuesOf(table, column.name);
			const groups = isLeftOut.includes(true) ? layout.groupsOf(table) : undefined;
			return (row) =>
				Number.isNaN(own[row]) || (groups && isLeftOut[groups[row]!]) ? Number.NaN : partOf(own[row]!);
		},
	};
}

/** Its only part holds the rows without a value. */
function gapsOf(layout: Layout, column: Column): Division {
	return {
		parts: 1,
		partsOf(table) {
			const own = layout.valuesOf(table, column.name);
			return (row) => (Number.isNaN(own[row]) ? 0 : Number.NaN);
		},
	};
}

/** Its only part holds the rows with a value far outside the bounds. A mean and a variance would reveal a few such values. */
function selectFarValues(layout: Layout, column: NumberColumn): Division {
	return divisionOf(layout, column, 1, (value) =>
		isBeyondBounds(value, column.bounds, FAR_WIDTHS) ? 0 : Number.NaN,
	);
}

/** Returns this participant's values in some groups, without missing ones. */
export function valuesIn(
	layout: Layout,
	table: StudyTable,
	column: string,
	includes: (group: number) => boolean = () => true,
): Float64Array {
	const groups = layout.groupsOf(table);
	const values = table.values(column).slice();
	let count = 0;
	for (let row = 0; row < values.length; row++)
		if (!Number.isNaN(values[row]! + groups[row]!) && includes(groups[row]!)) values[count++] = values[row]!;
	return values.subarray(0, count);
}

/** Returns up to three distinct values. */
function threeOf(values: Float64Array): Float64Array {
	const distinct = new Set<number>();
	for (let i = 0; i < values.length && distinct.size < 3; i++) distinct.add(values[i]!);
	return Float64Array.from(distinct);
}

/** Counts the numbers that are not among their column's listed levels. */
function countUnlisted(layout: Layout, table: StudyTable, column: string): number {
	const levels = layout.valuesOf(table, column);
	return table.values(column).filter((value, row) => !Number.isNaN(value) && Number.isNaN(levels[row]))
		.length;
}

/** Withholds a column if no group is left. */
function withFew(counts: ColumnCounts, reason: Finding): ColumnCounts {
	const isWithheld = counts.hasFew.includes(true) && openValues(counts) === 0;
	return isWithheld ? { ...counts, withheld: reason } : counts;
}

function openValues({ values, hasFew }: ColumnCounts): number {
	return sumOf(values.filter((_, group) => !hasFew[group]));
}

/** Counts each group's records and values, and refuses a small group before anything else is known of it. */
function* countValues(layout: Layout, { hasPersons }: StudySetting) {
	const { columns, by, names, smallestCell } = layout;
	// A person can both have a value and lack one, so subtraction does not count those who lack one.
	const gaps = hasPersons ? columns.map((column) => gapsOf(layout, column)) : [];
	const far = layout.numbers.map((column) => selectFarValues(layout, column));
	const everyone: Division = { parts: 1, partsOf: () => () => 0 };
	const unitsOf = (table: StudyTable) => {
		const groups = layout.groupsOf(table);
		return countUnitsWhere(table, (row) => !Number.isNaN(groups[row]));
	};
	const { tallies, extra } = yield* tally(
		layout,
		"values",
		[everyone, ...columns.map((column) => divisionOf(layout, column, 1, () => 0)), ...gaps, ...far],
		[
			unitsOf,
			(table) => layout.groupsOf(table).filter(Number.isNaN).length,
			...names.map((name) => (table: StudyTable) => table.outside(name) + countUnlisted(layout, table, name)),
		],
		layout.numbers.map(
			({ name }) =>
				(table) =>
					valuesIn(layout, table, name),
		),
	);
	const [units = 0, dropped = 0, ...flags] = extra;
	if (units < layout.smallestCell) throw createRefusal("study.disclosive/table_cohort", { smallestCell });
	const hasSmallGroup = tallies[0]!.hasSmall.includes(true);
	if (hasSmallGroup && by === SITE)
		throw createRefusal("study.disclosive/table_site", { subject: by, smallestCell });
	if (hasSmallGroup)
		throw createRefusal("study.disclosive/table_group", {
			subject: by!,
			groups: layout.groups.filter((_, group) => tallies[0]!.hasSmall[group]),
			smallestCell,
			canMerge: canMergeLevels(tallies[0]!.units.flat(), smallestCell),
		});
	const reason = createFinding("study.withheld/few_values", {
		smallestCell,
		guardsMissing: true,
	});
	const sizes = tallies[0]!.rows.flat();
	const firstGap = 1 + columns.length;
	const gapTallies = tallies.slice(firstGap, firstGap + gaps.length);
	const dominated = layout.numbers.filter((_, n) =>
		tallies[firstGap + gaps.length + n]!.hasSmall.includes(true),
	);
	const counted = columns.map(({ name }, c): ColumnCounts => {
		const { rows, hasSmall } = tallies[1 + c]!;
		const values = rows.flat();
		const missing = gapTallies[c]?.units.flat() ?? values.map((count, g) => sizes[g]! - count);
		const fewMissing = missing.map((count) => (isSmall(count, smallestCell) ? count : 0));
		const hasFew = hasSmall.map(
			(isFew, g) => isFew || (fewMissing[g]! > 0 && leavesOneMissing(sizes[g]!, smallestCell)),
		);
		if (layout.exposed?.includes(name)) hasFew[hasFew.length - 1] = true;
		if (dominated.some((column) => column.name === name))
			return {
				values,
				hasFew,
				fewMissing,
				withheld: createFinding("study.disclosive/far_values", { subject: name, smallestCell }),
			};
		return withFew({ values, hasFew, fewMissing }, reason);
	});
	const varied = layout.numbers.filter((_, n) => flags[names.length + n]! > 0);
	const outside = names.filter((_, c) => flags[c]! > 0);
	return { groups: sizes, dropped, units, columns: counted, outside, varied };
}

/** Returns each column's mean over its open groups, which lies between the values of a column that has two. */
function* meansOf(
	layout: Layout,
	columns: readonly { column: NumberColumn; counts: ColumnCounts }[],
	participants: number,
) {
	if (columns.length === 0) return [];
	const local = (table: StudyTable) =>
		Float64Array.from(columns, ({ column: { name, bounds }, counts }) => {
			const [own, count] = [
				valuesIn(layout, table, name, (group) => !counts.hasFew[group]),
				openValues(counts),
			];
			return own.reduce((sum, value) => sum + (value - bounds[0]) / count, 0);
		});
	const span = Float64Array.from(columns, ({ column: { bounds } }) => 1.001 * (bounds[1] - bounds[0]));
	const { total } = yield* preciseSum(
		{ name: "two values", length: columns.length, span, local },
		participants,
	);
	return columns.map(({ column }, c) => column.bounds[0] + total[c]!);
}

/** @throws AlthingError `study.disclosive` if a group is small */
export function* guardedCounts(layout: Layout, setting: StudySetting): Steps<ExactSum, Counts> {
	const { organizations } = setting;
	const { varied, ...counts } = yield* countValues(layout, setting);
	const countsOf = (column: Column) => counts.columns[layout.columns.indexOf(column)]!;
	const isOpen = (column: Column) =>
		countsOf(column).withheld === undefined && sumOf(countsOf(column).values) > 0;
	const categories = layout.categories.filter(isOpen);
	const twoValued = layout.numbers.filter((column) => isOpen(column) && !varied.includes(column));
	const sized = twoValued.map((column) => ({ column, counts: countsOf(column) }));
	const means = yield* meansOf(layout, sized, organizations.length);
	const divided: Column[] = [...categories, ...twoValued];
	if (divided.length === 0) return counts;
	const { tallies } = yield* tally(layout, "cells", [
		...categories.map((column) =>
			divisionOf(layout, column, column.levels.length, (level) => level, countsOf(column).hasFew),
		),
		...twoValued.map((column, c) =>
			divisionOf(layout, column, 2, (value) => Number(value > means[c]!), countsOf(column).hasFew),
		),
	]);
	const columns = layout.columns.map((column): ColumnCounts => {
		const [before, own] = [countsOf(column), tallies[divided.indexOf(column)]];
		if (own === undefined) return before;
		if (column.kind === "category") return { ...before, cells: own.rows, cellUnits: own.units };
		const hasFew = before.hasFew.map((isFew, group) => isFew || own.hasSmall[group]!);
		return withFew({ ...before, hasFew }, rareValueReason(layout));
	});
	return { ...counts, columns };
}

export function rareValueReason({ smallestCell }: Layout): Finding {
	return createFinding("study.withheld/rare_value", { smallestCell });
}

export function smallLevelReason({ smallestCell }: Layout): Finding {
	return createFinding("study.withheld/small_level", { smallestCell });
}
