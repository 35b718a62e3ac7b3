/** The sentences about the records that an analysis dropped or changed. They are in no certified state, so you can reword them. */
import { listText } from "#src/jobs/results/methods.ts";
import type { SharedSentences } from "../facts.ts";
import { quote } from "./quoting.ts";

const describeLevels = (column: string) =>
	`The levels of a numeric column are the integers within its bounds, unless the job lists them, as in \`levels: {${column}: [0, 0.5, 1]}\`.`;

function countRecords(records: number | undefined): string {
	if (records === undefined) return "some records";
	return records === 1 ? "1 record" : `${records} records`;
}

const WIDEN_ADVICE =
	"If they are codes for a missing value, such as -99, list them under the column's `missingValues` in the schema. If they are real values, the schema must include them. Write a new schema with `althing data describe`, and have each member register its file with that schema under a new name, using `althing data add`.";
const KEPT_ADVICE =
	"If they are real values, nothing needs to change. If they are codes for a missing value, such as -99, list them under the column's `missingValues` in the schema. If they are errors, correct them, or exclude their records with `where`.";

export const COHORT_SENTENCES = {
	"study.outside_bounds/category": ({ column }) =>
		`Some values of "${column}" are not among those that the schema lists. They count as missing, because the column is an outcome or cannot have a further level in this analysis. ${WIDEN_ADVICE}`,
	"study.outside_bounds/listed": ({ column }) =>
		`Some values of "${column}" are outside its bounds or its \`levels\`. When the column is used for grouping, a value that is not listed under \`levels\` counts as missing. For other purposes, it was used as recorded.`,
	"study.outside_bounds/number": ({ column, formsGroups }) => {
		const asGroups = formsGroups
			? " When the column is used for grouping or marks an event, these values count as missing instead, unless the job lists them under `levels`."
			: "";
		return `Some values of "${column}" are outside its bounds, and were used as recorded. ${KEPT_ADVICE}${asGroups}`;
	},
	"study.outside_bounds/time": ({ time }) =>
		`Some values of the time "${time}" are above its upper bound, and were used as recorded. ${KEPT_ADVICE}`,
	"study.negative_times": ({ time, records }) =>
		`The time "${time}" is negative in ${countRecords(records)}, which the analysis dropped. That is an error in the data, such as swapped dates. Correct it, or exclude such records with \`where\`.`,
	"study.late_times": ({ time, records, bound }) =>
		`The time "${time}" is above its upper bound in ${countRecords(records)}, so follow-up was censored at ${bound}. Raise the bound to use the full follow-up.`,
	"study.rounded_times": ({ records, step }) =>
		`The times of ${records ?? "some"} of the records were rounded up to multiples of ${step}, and count as tied within each interval. A smaller step is more accurate, but reveals more.`,
	"study.bad_starts": ({ start, records, isBounded }) =>
		`The start "${start}" is negative${isBounded ? ", above its upper bound" : ""} or not before the stop in ${countRecords(records)}, which the analysis dropped. Correct the times${isBounded ? " or the bound" : ""}, or exclude such records with \`where\`.`,
	"study.absent_organizations": ({ contributors, organizations }) =>
		`Only ${contributors} of ${organizations} organizations contributed records, so the result says nothing about the others. The others have no complete record in the cohort, which can happen if a column was not collected. A Table 1 with \`by: site()\` shows where values are missing.`,
	"study.not_a_level/dropped": ({ column }) =>
		`Some records were dropped because their value of "${column}" is not one of its levels. ${describeLevels(column)}`,
	"study.not_a_level/possible": ({ column }) =>
		`If "${column}" has values that are not integers, their records are among the dropped ones. ${describeLevels(column)}`,
	"study.not_finite": ({ term }) =>
		`Some records were dropped because ${term} is not finite or has no level for them. For example, log(0) is not finite, and a value outside the breaks of cut() has no level. Change the term, or exclude these records with \`where\`.`,
	"study.levels_merged": ({ factor, levels, smallestCell }) =>
		`The levels ${listText(levels.map(quote))} of ${quote(factor)} were merged into ${quote(levels.join(" + "))}, because all but one of them have fewer than ${smallestCell} records or persons. To choose another grouping, use fct_collapse().`,
	"study.tied_rows": () =>
		"Some persons have several different rows that are tied for first or last in the `onePerPerson` order. One row was chosen arbitrarily, and another analysis may have chosen a different one. Order the rows by a column with fewer ties.",
} satisfies Partial<SharedSentences>;
