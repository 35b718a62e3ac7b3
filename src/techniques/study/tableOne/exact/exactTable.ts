/** Table 1 without noise: guarded counts, then moments, then the search for quartiles. */
import type { AnswerWarning } from "../../../../jobs/results/answerWarnings.ts";
import type { ExactAnalysis, ExactSum, Steps } from "../../contract/analysis.ts";
import type {
	HypothesisTest,
	LevelSummary,
	NumberSummary,
	TableOne,
	TableOneRow,
} from "../../contract/answer.ts";
import type { StudySetting } from "../../contract/table.ts";
import { sumOf } from "../../noisyCounts/estimates.ts";
import { outsideWarnings } from "../../regression/guards.ts";
import type { Sample } from "../../regression/moments.ts";
import { differenceOfMeans, differenceOfProportions } from "../differences.ts";
import type { Layout, LevelColumn, NumberColumn } from "../layout.ts";
import {
	type ColumnCounts,
	type Counts,
	guardedCounts,
	MAX_COUNT_SUMS,
	smallLevelReason,
	valuesIn,
} from "./counts.ts";
import { MAX_MOMENT_SUMS, type Moments, pooledMoments, sampleMoments } from "./moments.ts";
import { MAX_SEARCH_SLOTS, MAX_SEARCH_SUMS, quartilesOf } from "./quartiles.ts";
import { hiddenCells } from "./suppression.ts";
import { testOfCounts, testOfMeans } from "./tests.ts";

/** Cochran's rule for the chi-squared approximation. */
const MIN_EXPECTED = 5;

/** A numeric column in one group, or without `group` in all. */
interface Measured {
	readonly column: NumberColumn;
	readonly group?: number;
	readonly moments: Moments;
	readonly quartiles: readonly number[];
}

/** The groups that the table shows, and the number of records in every group. */
interface Groups {
	readonly shown: readonly number[];
	readonly sizes: readonly number[];
}

/**
 * Measures every numeric column that passed the guards, in each group that has enough values. If none has too
 * few, it also measures all groups together.
 */
function* measure(layout: Layout, counts: Counts, participants: number): Steps<ExactSum, Measured[]> {
	const sampleOf = (column: NumberColumn, count: number, group?: number): Sample => ({
		count,
		bounds: column.bounds,
		values: (table) => valuesIn(layout, table, column.name, (one) => one === (group ?? one)),
	});
	const countsOf = (column: NumberColumn) => counts.columns[layout.columns.indexOf(column)]!;
	const parts = layout.numbers.flatMap((column) => {
		const { values, withheld, hasFew } = countsOf(column);
		return values.flatMap((count, group) =>
			count > 0 && withheld === undefined && !hasFew[group] ? [{ column, group, count }] : [],
		);
	});
	const samples = parts.map(({ column, count, group }) => sampleOf(column, count, group));
	const moments = yield* sampleMoments(samples, participants);
	const byGroup = parts.map(({ column, group }, index) => ({ column, group, moments: moments[index]! }));
	const overall = [...Map.groupBy(byGroup, ({ column }) => column)]
		.filter(([column, groups]) => groups.length > 1 && !countsOf(column).hasFew.includes(true))
		.map(([column, groups]) => ({ column, moments: pooledMoments(groups.map((one) => one.moments)) }));
	const all = [...overall, ...byGroup];
	const quartiles = yield* quartilesOf(
		[...overall.map((one) => sampleOf(one.column, one.moments.count)), ...samples],
		all.map((one) => one.moments),
		participants,
	);
	return all.map((one, index) => ({ ...one, quartiles: quartiles[index]! }));
}

function comparison(standardizedDifference: number | undefined, test: HypothesisTest | undefined) {
	return { ...(standardizedDifference !== undefined && { standardizedDifference }), ...(test && { test }) };
}

function numberSummary(records: number, measured: Measured | undefined): NumberSummary {
	const count = measured?.moments.count ?? 0;
	const [lowerQuartile = null, median = null, upperQuartile = null] = measured?.quartiles ?? [];
	return {
		count,
		missing: records - count,
		mean: measured?.moments.mean ?? null,
		standardDeviation: measured ? Math.sqrt(measured.moments.variance) : null,
		lowerQuartile,
		median,
		upperQuartile,
	};
}

/** @param measured the column's, beginning with all groups together or with the only group that has values */
function numberRow(
	{ name, kind }: NumberColumn,
	measured: readonly Measured[],
	{ hasFew }: ColumnCounts,
	{ shown, sizes }: Groups,
): TableOneRow {
	const groups = shown.map((group) => measured.find((one) => one.group === group));
	const moments = groups.flatMap((one) => one?.moments ?? []);
	const hidden = { ...numberSummary(0, undefined), count: null, missing: null };
	const hasHidden = hasFew.includes(true);
	return {
		column: name,
		kind,
		overall: hasHidden ? hidden : numberSummary(sumOf(sizes), measured[0]),
		groups: shown.map((group, index) =>
			hasFew[group] ? hidden : numberSummary(sizes[group]!, groups[index]),
		),
		...(hasHidden ? { hasHidden } : comparison(differenceOfMeans(moments), testOfMeans(moments))),
	};
}

/** A row with a hidden cell has no comparison, whose digits would give the cell away. */
function categoryRow(
	{ name, levels }: LevelColumn,
	{ cells, cellUnits, hasFew }: ColumnCounts,
	{ shown, sizes }: Groups,
	setting: StudySetting,
) {
	const hasFewGroup = hasFew.includes(true);
	const hidden = cellUnits && hiddenCells(cellUnits, hasFewGroup, setting);
	const hasHidden = hidden?.flat().includes(true) ?? false;
	const countsIn = (groups: readonly number[]) =>
		levels.map((_, level) => sumOf(groups.map((group) => cells?.[group]?.[level] ?? 0)));
	/** @param line a group, or the number of groups for all of them */
	const summary = (records: number, counts: readonly number[], line: number): LevelSummary => {
		const isWhole = hasFew[line] ?? hasFewGroup;
		const total = sumOf(counts);
		const own = counts.map((count, at) =>
			isWhole || hidden?.[line]?.[at]
				? { level: levels[at]!, count: null, proportion: null }
				: { level: levels[at]!, count, proportion: total > 0 ? count / total : null },
		);
		return isWhole
			? { count: null, missing: null, levels: own }
			: { count: total, missing: records - total, levels: own };
	};
	const filled = shown.map((group) => countsIn([group])).filter((counts) => sumOf(counts) > 0);
	const { test, leastExpected = Infinity } = testOfCounts(filled) ?? {};
	const proportions = filled.map((counts) => counts.map((count) => count / sumOf(counts)));
	const row = {
		column: name,
		kind: "category" as const,
		overall: summary(sumOf(sizes), countsIn([...sizes.keys()]), sizes.length),
		groups: shown.map((group) => summary(sizes[group]!, countsIn([group]), group)),
		...(hasHidden ? { hasHidden } : comparison(differenceOfProportions(proportions), test)),
	};
	return { row, isSparse: !hasHidden && leastExpected < MIN_EXPECTED };
}

function* steps(layout: Layout, setting: StudySetting): Steps<ExactSum, TableOne> {
	const { organizations, hasPersons } = setting;
	const counts = yield* guardedCounts(layout, setting);
	const measured = yield* measure(layout, counts, organizations.length);
	const [sizes, records] = [counts.groups, sumOf(counts.groups)];
	const shown = layout.by === undefined ? [] : [...sizes.keys()].filter((group) => sizes[group]! > 0);
	const warnings = outsideWarnings(counts.outside);
	const rows = layout.columns.map((column, c): TableOneRow => {
		const own = counts.columns[c]!;
		if (own.withheld !== undefined) return { column: column.name, kind: "withheld", reason: own.withheld };
		if (column.kind !== "category")
			return numberRow(
				column,
				measured.filter((one) => one.column === column),
				own,
				{ shown, sizes },
			);
		const { row, isSparse } = categoryRow(column, own, { shown, sizes }, setting);
		if ([row.overall, ...row.groups].every(({ levels }) => levels.every(({ count }) => count === null)))
			return { column: column.name, kind: "withheld", reason: smallLevelReason(layout) };
		if (isSparse) warnings.push(smallExpected(column.name));
		return row;
	});
	if (counts.units < records) warnings.push(repeatedPersons(setting));
	return {
		kind: "table_one",
		...(layout.by !== undefined && { by: layout.by }),
		records,
		dropped: counts.dropped,
		...(hasPersons && { persons: counts.units }),
		groups: shown.map((group) => ({ group: layout.groups[group]!, records: sizes[group]! })),
		rows,
		warnings,
	};
}

function smallExpected(column: string): AnswerWarning {
	return {
		code: "study.small_expected_counts",
		message: `The chi-squared test of "${column}" has an expected count below ${MIN_EXPECTED}, so its p-value may be inaccurate. Merge levels in a derived column.`,
	};
}

function repeatedPersons({ isRevised }: StudySetting): AnswerWarning {
	return {
		code: "study.repeated_persons",
		message: `Some persons have several records. The table counts records, and its tests treat them as independent, so p-values may be too small. Select one record per person with ${isRevised ? "`onePerPerson`" : "data.where"}.`,
	};
}

export function exactTable(layout: Layout, setting: StudySetting): ExactAnalysis<TableOne> {
	const { groups, columns, numbers, categories } = layout;
	const parts = 1 + 2 * numbers.length + sumOf(categories.map(({ levels }) => levels.length));
	return {
		maxSums: MAX_COUNT_SUMS + (numbers.length > 0 ? MAX_MOMENT_SUMS + MAX_SEARCH_SUMS : 0),
		maxLength: Math.max(
			2 * (groups.length * parts + columns.length + 2),
			numbers.length * (groups.length + 1) * MAX_SEARCH_SLOTS,
		),
		steps: () => steps(layout, setting),
	};
}
