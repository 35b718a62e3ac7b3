/** The tidy rows of two-by-two tables. */
import type { KindReport, TidyRow } from "../contract/presentation.ts";
import { eventRows, fieldRows, testRows } from "../presentation/commonRows.ts";
import type { TwoByTwo } from "./twoByTwo.ts";

export const twoByTwoReport: KindReport<TwoByTwo> = {
	rows: (result) => [
		...eventRows(result.eventLevel),
		...result.groups.flatMap(({ crude, mantelHaenszel: pooled, ...counts }) => {
			const { test, ...measures } = crude ?? {};
			const estimates = { ...measures, ...(pooled && { mantelHaenszelOddsRatio: pooled.oddsRatio }) };
			const rows: TidyRow[] = [
				...fieldRows(counts, ["records", "events"]),
				...Object.entries(estimates).map(([quantity, estimate]) => ({ quantity, ...estimate })),
				...[test, pooled?.test, pooled?.homogeneity].flatMap((one) => testRows(one)),
			];
			return rows.map((row) => ({ ...row, term: result.by, group: counts.group }));
		}),
	],
};
