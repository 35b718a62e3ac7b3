/** Applies the rules for small cells across a study's analyses to a Table 1. */

import { sumOf } from "#src/statistics/sumOf.ts";
import type { NumberSummary, TableOne, TableOneRow } from "../contract/answer.ts";
import type { SmallCells } from "../contract/presentation.ts";
import type {
	Averaged,
	CellCounts,
	EventTotal,
	GroupCount,
	PrintedCounts,
} from "../contract/printedCounts.ts";
import { createFinding } from "../findings/shared.ts";
import { fewRecords } from "../presentation/flowTotals.ts";
import { decimalsOf } from "../presentation/numbers.ts";
import { exactly, minus } from "../presentation/ranges.ts";
import type { Rules } from "../presentation/smallCells.ts";
import { roundBeyondOne, roundOutward, roundTest } from "../rounding.ts";
import { anchorCounts, listCellCounts } from "./cellCounts.ts";
import { withoutStoredMissing } from "./exact/fewMissing.ts";
import { hideZeros } from "./hiddenZeros.ts";
import { restateCategory } from "./roundedCategory.ts";

export type ShownRow = Exclude<TableOneRow, { kind: "withheld" }>;
type NumberRow = Exclude<ShownRow, { kind: "category" }>;

export const tableOneCells: SmallCells<TableOne> = {
	listCounts: (table, rules) => listCounts(guardStored(table, rules), rules),
	hideFields(table, rules) {
		const rows = guardStored(table, rules).rows.map((row) => roundRow(hideZeros(row, table), table, rules));
		// These two are about the tests of the true counts.
		const warnings = table.warnings.filter(({ code }) => !(rules.size && /small_expected|fisher/.test(code)));
		if (rules.hasNearSets && rows.some((row) => row.kind !== "withheld" && row.kind !== "category"))
			warnings.push(createFinding("study.rounded_table"));
		return { rows, warnings };
	},
};

/** A stored answer cannot change, so one that has small counts of missing values loses them when it is shown. */
function guardStored(table: TableOne, { setting }: Rules): TableOne {
	return setting.earlier?.showedFewMissing ? withoutStoredMissing(table, setting) : table;
}

/** Returns the decimals with which a table prints a numeric row. */
export function chooseDecimals(summaries: readonly NumberSummary[], { kind, isSkewed }: ShownRow): number {
	const { standardDeviation, mean, lowerQuartile, upperQuartile } =
		summaries.find(({ count, hasFewMissing }) => count || hasFewMissing) ?? summaries[0]!;
	// A long tail inflates the standard deviation, which would cost the quartiles their digits.
	const spread = (isSkewed && upperQuartile! - lowerQuartile!) || standardDeviation;
	return kind === "date" ? 0 : decimalsOf(spread || mean, 3);
}

/** Rounds a row whose digits would give a bounded size, or totals from which those of nearly the same records subtract. */
function roundRow(row: TableOneRow, table: TableOne, rules: Rules): TableOneRow {
	if (row.kind === "withheld" || !rules.hasNearSets) return row;
	if (row.kind !== "category")
		return anchorCounts(roundNumbers(row, table, rules.size !== undefined), table, rules);
	return rules.size ? restateCategory(anchorCounts(row, table, rules), table, rules) : row;
}

/** Of n values, one moves a mean by about 1/n standard deviations, and the root of a test statistic by about 1/√n. */
function roundNumbers(row: NumberRow, table: TableOne, hidesSize: boolean): NumberRow {
	const summaries = [row.overall, ...row.groups];
	// A person moves a mean by all of their records.
	const share = (table.persons ?? table.records) / table.records;
	const counts = [table, ...table.groups].map(({ records }, at) => share * (summaries[at]?.count || records));
	const [place, fewest] = [-chooseDecimals(summaries, row), Math.min(...counts)];
	const [overall, ...groups] = summaries.map((summary, at) => {
		const shift = (summary.standardDeviation ?? 0) / counts[at]!;
		const round = (value: number | null) => value && roundBeyondOne(value, shift, place);
		return { ...summary, mean: round(summary.mean), standardDeviation: round(summary.standardDeviation) };
	});
	return JSON.parse(JSON.stringify({ ...row, overall, groups }), (key, value) => {
		// The last degrees of freedom of a test of means follow from the counts and the variances.
		if (key === "degreesOfFreedom")
			return hidesSize && !row.isSkewed ? value.slice(0, -1) : value.map(Math.round);
		if (key === "pValueBounds" || key === "likelyPValues")
			return [roundOutward(value[0], -1, 1), roundOutward(value[1], 1, 1)];
		if (typeof value !== "number") return value;
		// A record adds its rank in the other group to Wilcoxon's W.
		if (key === "statistic" && row.isSkewed && groups.length === 2)
			return roundBeyondOne(value, table.records / share / 4);
		if (key === "standardizedDifference") return roundBeyondOne(value, 1 / fewest, -3);
		return roundTest(key, value, fewest);
	});
}

/** Any level may be another analysis's group or event. */
function listCounts(table: TableOne, rules: Rules): PrintedCounts {
	const { by, groups, rows, records } = table;
	const totals = [
		...rows.flatMap(levelTotals),
		...groups.map(({ group, records }) => ({ column: by!, level: group, count: records })),
	];
	const categories = rows.filter((row) => row.kind === "category");
	const numbers = rows.filter((row) => row.kind !== "withheld" && row.kind !== "category");
	const levels = groups.flatMap(({ group }, at) => [
		...categories.flatMap((row) =>
			row.groups[at]!.levels.map(({ count, withMissing }) => ({
				by,
				group,
				column: row.column,
				count: count ?? withMissing?.count,
			})),
		),
		...numbers.map((row) => ({ by, group, column: row.column, count: row.groups[at]!.count ?? undefined })),
	]);
	return {
		averaged: [{ records }, ...numbers.flatMap((row) => listAveraged(row, table))],
		groups: [
			...totals.map(({ column, level, count }) => ({ by: column, group: level, records: count })),
			...categories.flatMap((row) => listHiddenLevels(row, records)),
		],
		events: totals,
		cells: {
			present: presentValues(table, rules),
			levels,
			counts: listCellCounts(table),
			hiddenColumns: categories.flatMap(({ column, hasHidden }) => (hasHidden ? column : [])),
			hiddenMissing: rows.flatMap((row) =>
				row.kind !== "withheld" && row.overall.missing === null ? row.column : [],
			),
		},
	};
}

/** Subtraction gives the total of the hidden levels, so a later count of one of them must not come close to it. */
function listHiddenLevels(row: Extract<ShownRow, { kind: "category" }>, all: number): GroupCount[] {
	const { count, hasFewMissing, levels } = row.overall;
	if (count === null && !hasFewMissing) return [];
	const records = (count ?? all) - sumOf(levelTotals(row).map((one) => one.count));
	const hidden = levels.filter((one) => one.count === null && !one.withMissing);
	return hidden.map(({ level }) => ({ by: row.column, group: level, records }));
}

/** Returns the overall mean, or if that is rounded, those of the groups whose counts differ from their sizes. */
function listAveraged(
	{ column, overall, groups: summaries }: NumberRow,
	{ by, groups }: TableOne,
): Averaged[] {
	const lacking = summaries.flatMap((one, at) =>
		one.count && one.missing ? { ...one, parts: [{ by, group: groups[at]!.group, records: one.count }] } : [],
	);
	const exact = overall.count ? [{ ...overall, parts: lacking.flatMap(({ parts }) => parts) }] : lacking;
	return exact.map(({ count, mean, standardDeviation, parts }) => ({
		records: count!,
		means: [{ column, mean: mean!, standardDeviation: standardDeviation! }],
		parts,
	}));
}

/** Returns, for each column, what a Table 1 shows of the number of records that have a value. */
function presentValues({ records, rows }: TableOne, rules: Rules): CellCounts["present"] {
	return rows.flatMap((row) => {
		if (row.kind === "withheld") return [];
		const { column, overall, groups } = row;
		const missing = (overall.missing === null && groups.length > 0 ? groups : [overall]).map((one) => {
			if (one.missing !== null) return exactly(one.missing);
			return one.hasFewMissing ? fewRecords(rules) : { low: 0, high: Number.POSITIVE_INFINITY };
		});
		const hidesGroup = overall.missing === null && !overall.hasFewMissing;
		return { column, range: missing.reduce(minus, exactly(records)), ...(hidesGroup && { hidesGroup }) };
	});
}

function levelTotals(row: TableOneRow): (EventTotal & { level: string })[] {
	if (row.kind !== "category") return [];
	return row.overall.levels.flatMap(({ level, count, withMissing }) => {
		const shown = withMissing?.count ?? count;
		return shown === null ? [] : { column: row.column, level, count: shown };
	});
}
