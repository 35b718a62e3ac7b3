/** The sentences about an exact Table 1. They are in no certified state, so you can reword them. */
import type { SharedSentences } from "../facts.ts";

const describeFew = (smallestCell: number) => `1 to ${smallestCell - 1} records or persons`;

export const TABLE_ONE_SENTENCES = {
	"study.disclosive/table_cohort": ({ smallestCell }) =>
		`The table has fewer than ${smallestCell} records or persons. Widen the cohort.`,
	"study.disclosive/table_site": ({ smallestCell }) =>
		`An organization has ${describeFew(smallestCell)}. Widen the cohort, or leave out \`by\`.`,
	"study.disclosive/table_group": ({ subject, groups, smallestCell }) =>
		`These groups of "${subject}" have ${describeFew(smallestCell)}: ${groups.join(", ")}. Merge them with others in a derived column, or exclude them with \`where\`.`,
	"study.withheld/few_values": ({ smallestCell }) =>
		`In a group, only ${describeFew(smallestCell)} have a value, or lack one. Use fewer groups, or widen the cohort.`,
	"study.withheld/rare_value": ({ smallestCell }) =>
		`The column has very few distinct values, and ${describeFew(smallestCell)} in a group differ from the rest. Use fewer groups, or widen the cohort.`,
	"study.withheld/small_level": ({ smallestCell }) =>
		`A level has ${describeFew(smallestCell)} in a group. Merge levels in a derived column, or use fewer groups.`,
	"study.small_expected_counts": ({ column, minExpected }) =>
		`The chi-squared test of "${column}" has an expected count below ${minExpected}, so its p-value may be inaccurate. Merge levels in a derived column.`,
	"study.rounded_table": () =>
		"Means and similar figures are rounded, by about as much as one record changes them, because some analyses of this or an earlier study differ by only a few records, in all or in one level. For all digits, select records that differ from theirs by more, or leave out the columns with rare levels.",
	"study.fisher_too_large": ({ column }) =>
		`The counts of "${column}" are too large for Fisher's exact test, so the chi-squared test is used instead. Merge levels in a derived column, or remove the column from \`fisher\`.`,
	"study.sites_joined": ({ smallestCell }) =>
		`Organizations with fewer than ${smallestCell} records or persons do not get their own column in the table. They are combined in one column, together with the next larger organizations where needed. This is because each organization in that column can subtract its own records to learn about the others.`,
	"study.repeated_persons/table": () =>
		"Some persons have several records. The table counts records, and its tests treat them as independent, so p-values may be too small. Select one record per person with `onePerPerson`.",
} satisfies Partial<SharedSentences>;
