/** Applies the rules for small cells across a study's analyses to a Table 1. */

import type { NumberSummary, TableOne, TableOneRow } from "../contract/answer.ts";
import type { SmallCells } from "../contract/presentation.ts";
import type { EventTotal, PrintedCounts, Range } from "../contract/printedCounts.ts";
import { fewRecords } from "../presentation/flowTotals.ts";
import { decimalsOf } from "../presentation/numbers.ts";
import { exactly, minus } from "../presentation/ranges.ts";
import type { Rules } from "../presentation/smallCells.ts";
import { placeOfDigit, roundedAt } from "../rounding.ts";
import { withoutStoredMissing } from "./exact/fewMissing.ts";

export type ShownRow = Exclude<TableOneRow, { kind: "withheld" }>;

export const tableOneCells: SmallCells<TableOne> = {
	listCounts: (table, rules) => listCounts(guardStored(table, rules), rules),
	hideFields: (table, rules) => ({ rows: guardStored(table, rules).rows.map((row) => roundRow(row, rules)) }),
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

/**
 * Rounds a row to the digits that are printed, if more would give a bounded size, or totals from which those of nearly the
 * same records could be subtracted.
 */
function roundRow(row: TableOneRow, { size, hasNearSets }: Rules): TableOneRow {
	if (row.kind === "withheld" || !(row.kind === "category" ? size : hasNearSets)) return row;
	const place = row.kind === "category" ? 0 : -chooseDecimals([row.overall, ...row.groups], row);
	return JSON.parse(JSON.stringify(row), (key, value) => {
		// The last degrees of freedom of a test of means follow from the counts.
		if (key === "degreesOfFreedom")
			return size && row.kind !== "category" && !row.isSkewed ? value.slice(0, -1) : value;
		if (typeof value !== "number") return value;
		if (key === "proportion") return roundedAt(value, -2);
		if (key === "mean" || key === "standardDeviation") return roundedAt(value, place);
		if (key === "standardizedDifference") return roundedAt(value, -3);
		return key === "statistic" || key === "pValue" ? roundedAt(value, placeOfDigit(value, 3)) : value;
	});
}

/** Any level may be another analysis's group or event. */
function listCounts(table: TableOne, rules: Rules): PrintedCounts {
	const { by, groups, rows } = table;
	const totals = [
		...rows.flatMap(levelTotals),
		...groups.map(({ group, records }) => ({ column: by!, level: group, count: records })),
	];
	const categories = rows.filter((row) => row.kind === "category");
	const levels = groups.flatMap(({ group }, at) =>
		categories.flatMap((row) =>
			row.groups[at]!.levels.map(({ count, withMissing }) => ({
				by,
				group,
				column: row.column,
				count: count ?? withMissing?.count,
			})),
		),
	);
	return {
		groups: totals.map(({ column, level, count }) => ({ by: column, group: level, records: count })),
		events: totals,
		cells: {
			present: presentValues(table, rules),
			levels,
			hiddenColumns: categories.flatMap(({ column, hasHidden }) => (hasHidden ? column : [])),
			hiddenMissing: rows.flatMap((row) =>
				row.kind !== "withheld" && row.overall.missing === null ? row.column : [],
			),
		},
	};
}

/** Returns, for each column, what a Table 1 shows of the number of records that have a value. */
function presentValues({ records, rows }: TableOne, rules: Rules): { column: string; range: Range }[] {
	return rows.flatMap((row) => {
		if (row.kind === "withheld") return [];
		const { column, overall, groups } = row;
		const missing = (overall.missing === null && groups.length > 0 ? groups : [overall]).map((one) => {
			if (one.missing !== null) return exactly(one.missing);
			return one.hasFewMissing ? fewRecords(rules) : { low: 0, high: Number.POSITIVE_INFINITY };
		});
		return { column, range: missing.reduce(minus, exactly(records)) };
	});
}

function levelTotals(row: TableOneRow): Required<EventTotal>[] {
	if (row.kind !== "category") return [];
	return row.overall.levels.flatMap(({ level, count, withMissing }) => {
		const shown = withMissing?.count ?? count;
		return shown === null ? [] : { column: row.column, level, count: shown };
	});
}
