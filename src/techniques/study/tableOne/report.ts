/** The tidy rows of a Table 1. */

import type { LevelSummary, NumberSummary, TableOne } from "../contract/answer.ts";
import type { KindReport, TidyRow } from "../contract/presentation.ts";
import { describeFinding } from "../findings/shared.ts";
import { COUNTS, fieldRows, testRows } from "../presentation/commonRows.ts";

export const tableOneReport: KindReport<TableOne> = {
	rows: tableRows,
	startsWithCounts: true,
};

const BINNED_NOTES = [
	[
		"pValueBounds",
		"The test ranks binned values. The p-value of the unbinned values is certain to lie in this range.",
	],
	[
		"likelyPValues",
		"This range very likely contains the p-value for the unbinned values: about 99% of the possible orderings of the values within the bins give a p-value in it.",
	],
] as const;

/** The rows for all records have no group. */
function tableRows({ groups, rows }: TableOne): TidyRow[] {
	const sizes = groups.flatMap((one) => fieldRows(one, COUNTS, { group: one.group }));
	const summaries = rows.flatMap((row): TidyRow[] => {
		const term = row.column;
		if (row.kind === "withheld") return [{ quantity: "withheld", term, note: describeFinding(row.reason) }];
		const note = row.kind === "date" ? "Dates are days since 1970-01-01." : undefined;
		return [
			...[row.overall, ...row.groups].flatMap((one, at) =>
				summaryRows(one, { term, group: groups[at - 1]?.group, note }).map((own) =>
					withMissingNote(own, one),
				),
			),
			...[...fieldRows(row, ["standardizedDifference"], { term }), ...testRows(row.test, term)].map((one) =>
				withMissingNote(one, row.overall),
			),
			...BINNED_NOTES.flatMap(([quantity, note]) => {
				const range = row.test?.[quantity];
				return range ? { quantity, term, lower: range[0], upper: range[1], note } : [];
			}),
			...(row.hasHidden
				? [{ quantity: "hidden", term, note: "Some values are left empty to protect a small cell." }]
				: []),
		];
	});
	return [...sizes, ...summaries];
}

/** Each row has the note, because readers filter rows. */
function withMissingNote(row: TidyRow, summary: NumberSummary | LevelSummary): TidyRow {
	if (!summary.hasFewMissing) return row;
	const note = `Few values are missing. ${"levels" in summary ? "They count in the proportions' denominator" : "The mean, the standard deviation and the comparison are rounded"}.`;
	return { ...row, note: row.note ? `${row.note} (${note})` : note };
}

function summaryRows(summary: NumberSummary | LevelSummary, place: Partial<TidyRow>): TidyRow[] {
	const bounds = (interval?: readonly [number, number]) => ({ lower: interval?.[0], upper: interval?.[1] });
	const counts = fieldRows(summary, ["count", "missing"], place);
	if ("levels" in summary)
		return [
			...counts,
			...summary.levels.flatMap(({ level, count, proportion, interval, withMissing }) => [
				{ ...place, quantity: "count", level, estimate: count },
				{ ...place, quantity: "proportion", level, estimate: proportion, ...bounds(interval) },
				...Object.entries(withMissing ?? {}).map(([key, estimate]) => ({
					...place,
					quantity: `${key}WithMissing`,
					level,
					estimate,
				})),
			]),
		];
	return [
		...counts,
		{ ...place, quantity: "mean", estimate: summary.mean, ...bounds(summary.meanInterval) },
		...fieldRows(summary, ["standardDeviation", "lowerQuartile", "median", "upperQuartile"], place),
	];
}
