/** The sentences about the disclosure guards of regression models. They are in no certified state, so you can reword them. */
import { listText } from "#src/jobs/results/methods.ts";
import type { SharedSentences } from "../facts.ts";
import { quote } from "./quoting.ts";

export const GUARD_SENTENCES = {
	"study.disclosive/few_units": ({ smallestCell }) =>
		`Fewer than ${smallestCell} records or persons have a value in every column of the model. Widen the cohort, or remove columns with many missing values.`,
	"study.disclosive/many_parameters": ({ maxPerUnit }) =>
		`The model has more than ${maxPerUnit} parameters per record or person, so its sums could reveal individual values. Remove terms, or widen the cohort.`,
	"study.disclosive/rare_levels": ({ subject, smallestCell, levels, hasMore, comparison }) => {
		const listed = listText([...levels.map(quote), ...(hasMore ? ["others"] : [])]);
		const [start, them] =
			levels.length === 1
				? [`The level ${listed} of "${subject}" has`, "it"]
				: [`The levels ${listed} of "${subject}" each have`, "them"];
		const remedy =
			comparison === undefined
				? `Remove the term, or widen the cohort. If at least two levels would remain, you can also exclude ${them} with \`where\`, or merge levels in a derived column.`
				: `Exclude ${them} with \`where\`, or merge levels in a derived column or with a comparison, as in ${comparison}.`;
		const unlisted = levels.includes("other")
			? ' If "other" stands for values that the schema does not list, `where` must name the levels to keep, with `in (...)`.'
			: "";
		return `${start} fewer than ${smallestCell} records or persons. ${remedy}${unlisted}`;
	},
	"study.disclosive/rare_combination": ({ subject, smallestCell }) =>
		`A combination of levels of "${subject}" has fewer than ${smallestCell} records or persons. Merge levels, exclude the rare ones with \`where\`, or remove the interaction.`,
	"study.disclosive/rare_value": ({ subject, smallestCell }) =>
		`"${subject}" has the same value for all but fewer than ${smallestCell} records or persons, so the sums would reveal them. Leave it out, or widen the cohort.`,
	"study.disclosive/near_copy": ({ subject, other, smallestCell }) =>
		`"${subject}" follows from "${other}" for all but fewer than ${smallestCell} records or persons, so the coefficients would reveal the exceptions. Leave one of them out.`,
	"study.disclosive/rare_outcome": ({ subject, smallestCell }) =>
		`The outcome "${subject}" has the same value for all but fewer than ${smallestCell} records or persons, so the sums would reveal the exceptions. Widen the cohort, or define a more balanced outcome. If nearly all records have the event and its time is known, use a cox analysis.`,
	"study.disclosive/far_values": ({ subject, smallestCell }) =>
		`"${subject}" is far outside its bounds for fewer than ${smallestCell} records or persons, so the sums would reveal their values. If those are codes for a missing value, such as 99999, list them under the column's \`missingValues\` in the schema. Otherwise correct them, or exclude their records with \`where\`.`,
	"study.disclosive/weights": ({ smallestCell }) =>
		`The weights put nearly all of their mass on a few records or persons: the effective sample size is below ${smallestCell}. Cap the weights, or for a propensity model use \`estimand: overlap\`.`,
	"study.disclosive/treatment_weights": ({ smallestCell }) =>
		`The weights leave a treatment group with an effective sample size below ${smallestCell}. Use \`estimand: overlap\`, or restrict the cohort to records that could have had either treatment.`,
	"study.disclosive/site_term": ({ term, smallestCell }) => {
		const fault =
			term === undefined
				? "has too few records or persons for this model"
				: `has a level or value of "${term}" that singles out fewer than ${smallestCell} records or persons`;
		return `With site(), each organization's own totals are revealed, and an organization ${fault}.`;
	},
	"study.disclosive/polynomial": ({ spline }) =>
		`${spline} has too few records or distinct values for its degree, so its orthogonal polynomials would reveal single values. Lower the degree, or add raw = TRUE, which gives the same predictions.`,
	"study.disclosive/knots": ({ spline, minUnits }) =>
		`Fewer than ${minUnits} records or persons have a value for ${spline}, too few to place its knots. Specify the knots, or widen the cohort.`,
	"study.empty_level/one_level": ({ factor }) =>
		`${factor} has fewer than two levels among the complete rows. Remove it from the formula.`,
	"study.empty_level/reference": ({ factor, level }) =>
		`No complete row has the reference level "${level}" of ${factor}. Choose another one.`,
	"study.empty_level/other_reference": () => "The reference differs.",
	"study.underflow/values": ({ column }) =>
		`The values of "${column}" are too small relative to the column's bounds. Rescale them, or narrow the bounds.`,
} satisfies Partial<SharedSentences>;
