/**
 * Computes the figures of a category from the rounded counts that its table shows. Those of the true counts would give the
 * counts back, even with few digits, to a reader who tries every small change to an earlier table.
 */
import { sumOf } from "#src/statistics/sumOf.ts";
import type { LevelSummary, TableOne, TableOneRow } from "../contract/answer.ts";
import type { Rules } from "../contract/printedCounts.ts";
import { roundPart } from "../presentation/sizes.ts";
import { roundedAt } from "../rounding.ts";
import { compareCounts } from "./exact/categoryRow.ts";
import { comparison } from "./exact/tests.ts";

type CategoryRow = Extract<TableOneRow, { kind: "category" }>;

/** It leaves the counts as they are, because the gate rounds those of every result. */
export function restateCategory(row: CategoryRow, table: TableOne, rules: Rules): CategoryRow {
	const show = (count: number) => (count === table.records ? rules.shownRecords! : roundPart(count, rules));
	const listCounts = ({ levels }: LevelSummary) =>
		levels.map(({ count, withMissing }) => show(withMissing?.count ?? count ?? Number.NaN));
	const restate = (summary: LevelSummary, records: number): LevelSummary => {
		const total = sumOf(listCounts(summary)) || show(summary.count || records);
		return JSON.parse(JSON.stringify(summary), function (this: { count: number }, key, value) {
			return key === "proportion" && value ? roundedAt(show(this.count) / total, -2) : value;
		});
	};

	const { standardizedDifference: _, test: __, ...rest } = row;
	const difference = row.hasHidden
		? undefined
		: compareCounts(row.groups.map(listCounts)).standardizedDifference;
	return {
		...rest,
		overall: restate(row.overall, table.records),
		groups: row.groups.map((one, at) => restate(one, table.groups[at]!.records)),
		// A test of rounded counts could move from 0.18 to 0.07 in 800 records.
		...comparison(difference && roundedAt(difference, -2), undefined),
	};
}
