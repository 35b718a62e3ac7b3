/** The row of a category in an exact Table 1, without its small cells. */

import { sumOf } from "#src/statistics/sumOf.ts";
import type { LevelSummary } from "../../contract/answer.ts";
import type { StudySetting } from "../../contract/table.ts";
import { isSmall, unitsTogether } from "../../regression/smallCounts.ts";
import { differenceOfProportions } from "../differences.ts";
import type { LevelColumn } from "../layout.ts";
import { hiddenCells } from "./suppression.ts";
import { comparison, testCountsExactly, testOfCounts } from "./tests.ts";

/** Cochran's rule for the chi-squared approximation. */
export const MIN_EXPECTED = 5;

export type CellRules = Pick<StudySetting, "smallestCell" | "hasPersons" | "listMergedLevels">;

/** One group's values of a category. */
export interface GroupCells {
	/** With those that lack a value. */
	readonly records: number;
	/** The rows and the units with each level. They are zeros if the group is hidden. */
	readonly rows: readonly number[];
	readonly units: readonly number[];
	readonly isHidden: boolean;
	/** The number of units that lack a value if that is small, and otherwise 0. */
	readonly fewMissing: number;
}

/** A column of the printed table. */
interface Line extends Omit<GroupCells, "fewMissing"> {
	/** The levels whose counts include missing values. */
	readonly joined: readonly number[];
}

/**
 * A row with a hidden or joined cell has no comparison, whose digits would give the cell away. Only Fisher's test is also
 * taken of joined cells, if all counts that enter it are printed.
 * @param shown the groups that the table lists
 */
export function categoryRow(
	{ name, levels, usesFisher }: Pick<LevelColumn, "name" | "levels" | "usesFisher">,
	groups: readonly GroupCells[],
	shown: readonly number[],
	rules: CellRules,
) {
	const countUnits = (level: number) =>
		unitsTogether(
			groups.map(({ units }) => units[level]!),
			rules.hasPersons,
		);
	const rare = [...levels.keys()].filter((level) => isSmall(countUnits(level), rules.smallestCell));
	const lines = groups.map((group) => joinMissing(group, rare, rules));
	const overall = {
		records: sumOf(lines.map(({ records }) => records)),
		rows: levels.map((_, level) => sumOf(lines.map(({ rows }) => rows[level]!))),
		isHidden: lines.some(({ isHidden }) => isHidden),
		joined: lines.flatMap(({ joined }) => joined),
	};
	const hidden = hiddenCells(
		lines.map(({ units }) => units),
		overall.isHidden,
		rules,
		lines.map(({ joined }) => joined),
		(units) => rules.listMergedLevels?.({ name, levels }, units) ?? [],
	);
	const isPrinted = !hidden.flat().includes(true);
	const hasHidden = !isPrinted || overall.joined.length > 0;

	const counts = shown.map((group) => lines[group]!.rows);
	const { isSparse, ...compared } = compareCounts(counts);
	const exact = usesFisher && isPrinted ? testCountsExactly(counts) : undefined;
	const test = exact === "too large" ? undefined : exact;
	const row = {
		column: name,
		kind: "category" as const,
		overall: summaryOf(overall, levels, hidden.at(-1)!),
		groups: shown.map((group) => summaryOf(lines[group]!, levels, hidden[group]!)),
		...(hasHidden ? { hasHidden } : compared),
		...(test && { test }),
	};
	return { row, isSparse: !hasHidden && !test && isSparse, isTooLarge: exact === "too large" };
}

/** @param counts by group and level */
export function compareCounts(counts: readonly (readonly number[])[]) {
	const filled = counts.filter((own) => sumOf(own) > 0);
	const { test, leastExpected = Infinity } = testOfCounts(filled) ?? {};
	const proportions = filled.map((own) => own.map((count) => count / sumOf(own)));
	return {
		...comparison(differenceOfProportions(proportions), test),
		isSparse: leastExpected < MIN_EXPECTED,
	};
}

/**
 * Counts a few missing values with the group's first level. Any choice by size would bound them: if the larger of 76 and
 * 75 holds them, there is exactly one.
 * @param rare the levels that are small overall. Every group counts as having them, or the mark's place would tell which do
 */
function joinMissing(group: GroupCells, rare: readonly number[], { hasPersons }: CellRules): Line {
	const { records, rows, units, fewMissing, isHidden } = group;
	if (fewMissing === 0 || isHidden) return { ...group, joined: [] };
	const first = rows.findIndex((count, level) => count > 0 || rare.includes(level));
	return {
		...group,
		rows: rows.with(first, rows[first]! + records - sumOf(rows)),
		units: units.with(first, unitsTogether([units[first]!, fewMissing], hasPersons)),
		joined: [first],
	};
}

function summaryOf(
	{ records, rows, isHidden, joined }: Omit<Line, "units">,
	names: readonly string[],
	hidden: readonly boolean[],
): LevelSummary {
	const total = sumOf(rows);
	const levels = names.map((level, at) => {
		const [count, unknown] = [rows[at]!, { level, count: null, proportion: null }];
		if (isHidden || hidden[at]) return unknown;
		if (joined.includes(at)) return { ...unknown, withMissing: { count, proportion: count / total } };
		return { level, count, proportion: total > 0 ? count / total : null };
	});

	if (isHidden) return { count: null, missing: null, levels };
	if (joined.length > 0) return { count: null, missing: null, hasFewMissing: true, levels };
	return { count: total, missing: records - total, levels };
}
