/** The cells of a Table 1 as they are printed, for the rules that compare them with other analyses' counts. */

import type { TableOne, TableOneRow } from "../contract/answer.ts";
import type { SmallCells } from "../contract/presentation.ts";
import type { EventTotal, PrintedCounts, Range } from "../contract/printedCounts.ts";
import type { Context } from "../presentation/context.ts";
import { fewRecords } from "../presentation/flowTotals.ts";
import { hideGroupSizes } from "../presentation/groupCounts.ts";
import { exactly, minus } from "../presentation/ranges.ts";
import type { Rules } from "../presentation/smallCells.ts";
import { withoutStoredMissing } from "./exact/fewMissing.ts";

export const tableOneCells: SmallCells<TableOne> = {
	listCounts: (table, rules) => listCounts(guardStored(table, rules), rules),
	hideFields: (table, context) => ({ ...shownRows(table, context), ...hideGroupSizes(table, context) }),
};

/** A stored answer cannot change, so one that has small counts of missing values loses them when it is shown. */
function guardStored(table: TableOne, { setting }: Rules): TableOne {
	return setting.earlier?.showedFewMissing ? withoutStoredMissing(table, setting) : table;
}

/** If a range stands for the table's size, its proportions are whole percents, because more digits would give the counts. */
export function shownTable(answer: TableOne, context: Context): TableOne {
	const table = guardStored(answer, context);
	if (!context.size) return table;
	return JSON.parse(JSON.stringify(table), (key, value) =>
		key === "proportion" && value !== null ? Math.round(100 * value) / 100 : value,
	);
}

function shownRows(table: TableOne, context: Context): { rows?: unknown } {
	const { rows } = shownTable(table, context);
	if (!context.size) return rows === table.rows ? {} : { rows };
	const isCount = (key: string) => key === "count" || key === "missing";
	return { rows: JSON.parse(JSON.stringify(rows), (key, value) => (isCount(key) && value ? null : value)) };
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
