/**
 * Computes the figures of a category from the rounded counts that its table shows. Those of the true counts would give the
 * counts back, even with few digits, to a reader who tries every small change to an earlier table.
 */
import { sumOf } from "#src/statistics/sumOf.ts";
import type { LevelSummary, TableOne, TableOneRow } from "../contract/answer.ts";
import type { Rules } from "../contract/printedCounts.ts";
import { roundPart } from "../presentation/sizes.ts";
import { roundedAt, roundTest } from "../rounding.ts";
import { compareCounts } from "./exact/categoryRow.ts";
import { comparison, testOfCounts } from "./exact/tests.ts";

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
	return {
		...rest,
		overall: restate(row.overall, table.records),
		groups: row.groups.map((one, at) => restate(one, table.groups[at]!.records)),
		...(!row.hasHidden && compareRounded(row.groups.map(listCounts), rules.setting.smallestCell)),
	};
}

/** Rounding adds step² / 12 to a cell's variance. There is no test if that is over a quarter of its sampling variance. */
function compareRounded(counts: readonly number[][], step: number) {
	const { standardizedDifference: difference } = compareCounts(counts);
	const { test, leastExpected = 0 } = testOfCounts(counts.filter((own) => sumOf(own) > 0)) ?? {};
	const rounded = difference && roundedAt(difference, -2);
	if (!test || leastExpected < step ** 2 / 3) return comparison(rounded, undefined);
	const statistic = Number(test.statistic.toPrecision(2));
	return comparison(rounded, { ...test, statistic, pValue: roundTest("pValue", test.pValue, 1) });
}
