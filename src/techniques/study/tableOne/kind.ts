/** The analysis `table_one`. */
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { levelIn } from "../cohort/needs.ts";
import type { TableOne } from "../contract/answer.ts";
import { type AnalysisKind, analysisName } from "../contract/kind.ts";
import type { StudySetting } from "../contract/table.ts";
import { columnOf, groupsBy, SITE } from "../formula/columns.ts";
import { summedColumn } from "../summedSets.ts";
import { FAR_WIDTHS } from "./exact/counts.ts";
import { exactTable } from "./exact/exactTable.ts";
import { layoutOf } from "./layout.ts";
import { foreseeTable, privateTable } from "./private/privateTable.ts";
import { tableOnePresentation } from "./section.ts";
import { tableOneCells } from "./shownCells.ts";

const MAX_COLUMNS = 100;

const column = z.string().min(1).max(256);

const keys = z
	.strictObject({
		kind: z.literal("table_one").describe("The characteristics of the cohort, overall and by group."),
		name: analysisName.optional(),
		by: column
			.optional()
			.describe(
				"The column whose levels form the groups, or `site()` for the organizations. Records without a value in it are dropped and counted.",
			),
		columns: z
			.array(column)
			.min(1)
			.max(MAX_COLUMNS)
			.describe(
				"The columns to summarize. Numbers and dates get a mean, a standard deviation and quartiles. Categories and yes-no columns get counts and proportions.",
			),
		skewed: z
			.array(column)
			.min(1)
			.max(MAX_COLUMNS)
			.optional()
			.describe(
				"Numbers or dates among `columns` that are shown by their median and quartiles alone, and get Wilcoxon's rank-sum test or the Kruskal-Wallis test. Rare values are grouped into bins before ranking, and the result then gives a range for the p-value. It needs an exact study.",
			),
		fisher: z
			.array(column)
			.min(1)
			.max(MAX_COLUMNS)
			.optional()
			.describe(
				"Categories or yes-no columns among `columns` that get Fisher's exact test. A table that is too large for it gets the chi-squared test and a warning. It needs an exact study.",
			),
	})
	.describe("Table 1: counts, missing values, summaries, standardized differences and tests.");

type TableOneSpec = z.infer<typeof keys>;

declare module "../contract/answer.ts" {
	interface ResultsByKind {
		table_one: TableOne;
	}
}

export const tableOneKind: AnalysisKind<TableOneSpec, TableOne> = {
	keys,
	budgetWeight: 1,
	columns: (spec, setting) => layoutOf(spec, setting).names,
	needs: ({ by }, setting) => (by === undefined ? [] : [levelIn(groupsBy(setting, by))]),
	exact: (spec, setting) => exactTable(layoutOf(spec, setting), setting),
	private(spec, setting, bounds) {
		if (spec.skewed === undefined && spec.fisher === undefined)
			return privateTable(layoutOf(spec, setting), bounds);
		throw new AlthingError(
			"job.invalid",
			"Rank tests and Fisher's test have no differentially private form. Remove `skewed` and `fisher`, or set privacy.mechanism to none.",
		);
	},
	foresee: (spec, setting, prospect) => foreseeTable(layoutOf(spec, setting), setting.hasPersons, prospect),
	reveals,
	disclosedAs: {
		id: "table_one_sums",
		describe(analyses) {
			const hasRanks = analyses.some(({ spec }) => isRanked(spec as TableOneSpec));
			const ranks = hasRanks ? ", and for a rank test a fine histogram of the column" : "";
			return `for Table 1, counts, means, variances, and the values at and near the quartiles${ranks}`;
		},
	},
	summed: ({ columns, by }, setting) =>
		columns.map((name) => ({
			...summedColumn(columnOf(setting, name), by === undefined ? by : groupsBy(setting, by)),
			gives: "means",
		})),
	smallCells: tableOneCells,
	presentation: tableOnePresentation,
	loadReport: async () => (await import("./report.ts")).tableOneReport,
};

function isRanked({ by, skewed }: TableOneSpec): boolean {
	return by !== undefined && skewed !== undefined;
}

/** The sums of exact/rankBins.ts and exact/rankTests.ts. */
function describeRankSums({ skewed = [] }: TableOneSpec, { smallestCell }: StudySetting): string[] {
	return [
		`for the rank tests of ${skewed.join(", ")}, a histogram of the records and persons of all groups together. An interval is halved only if it holds at least ${2 * smallestCell} of them. It is split into up to ten parts if it holds at least ${smallestCell} and no organization has two different values in it. A part may then hold a single record, such as the largest, whose value can be inferred if the values are whole or rounded numbers`,
		`for each interval with at least ${smallestCell} records or persons, how many organizations have a value below its upper end, and how many have two different values in it`,
		`each group's sum of ranks, where at least ${smallestCell} records or persons share each rank; if a column has only a few distinct values, this sum, the mean and the variance can reveal how often each value occurs in the group`,
	];
}

function reveals(spec: TableOneSpec, setting: StudySetting): string[] {
	const { by, columns } = spec;
	const where =
		by === undefined
			? ""
			: `, overall and ${by === SITE ? "at each organization" : `in each group of ${by}`}`;
	return [
		`the numbers of records and persons, and of those with a value and with each level in ${columns.join(", ")}${where}, even a small count that refuses the table or is hidden in it; and the numbers of dropped records and of values outside the schema`,
		"for each numeric column, how many organizations have more than two distinct values; if none has, its overall mean and the counts on each side of it, even if the column is then withheld",
		`for each numeric column that is not withheld${where}: the mean, the variance, the one or two values that define each quartile, and the numbers of values up to or below at most 550 thresholds that close in on those values`,
		"from those thresholds, which lie within two standard deviations of the mean, the approximate or exact values near each quartile; no sum asks for a minimum or a maximum, but one that lies in this range can be bounded or found",
		...(isRanked(spec) ? describeRankSums(spec, setting) : []),
		...(setting.hasPersons
			? [`the number of persons who lack a value in each column${where}, however small`]
			: []),
		`for each numeric column${where}, the numbers of records and persons whose value is outside the bounds by more than ${FAR_WIDTHS} times their width, however small`,
		...(by === SITE
			? [
					`of an organization with fewer than ${setting.smallestCell} records or persons, their number and how many have a value in each column; the values themselves are added to those of the next larger organizations, which can find them if those with values all collude`,
				]
			: []),
	];
}
