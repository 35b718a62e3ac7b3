/** The sentences of revisions 1 to 4 about the disclosure guards of regression models. */
import { listText, quote, type ReleasedSentences } from "../wording.ts";

export const GUARD_SENTENCES: ReleasedSentences = {
	"study.disclosive/few_units": ({ smallestCell }) =>
		`Fewer than ${smallestCell} records or persons have a value in every column of the model. Widen the cohort, or remove columns with many missing values.`,
	"study.disclosive/many_parameters": ({ maxPerUnit }) =>
		`The model has more than ${maxPerUnit} parameters per record or person, so its sums could reveal them. Remove terms, or widen the cohort.`,
	"study.disclosive/rare_levels": ({ subject, smallestCell, levels, hasMore }, { advisesNewerKeys }) => {
		if (!advisesNewerKeys)
			return `A level of "${subject}" has fewer than ${smallestCell} records or persons. Merge levels, exclude the rare ones with \`where\`, or remove the term.`;
		const listed = listText([...levels.map(quote), ...(hasMore ? ["others"] : [])]);
		const [start, them] =
			levels.length === 1
				? [`The level ${listed} of "${subject}" has`, "it"]
				: [`The levels ${listed} of "${subject}" each have`, "them"];
		return `${start} fewer than ${smallestCell} records or persons. Exclude ${them} with \`where\`, or merge levels in a derived column or with a comparison, as in I(grade >= 2).`;
	},
	"study.disclosive/rare_combination": ({ subject, smallestCell }) =>
		`A combination of levels of "${subject}" has fewer than ${smallestCell} records or persons. Merge levels, exclude the rare ones with \`where\`, or remove the interaction.`,
	"study.disclosive/rare_value": ({ subject, smallestCell }) =>
		`"${subject}" has the same value for all but fewer than ${smallestCell} records or persons, so the sums would reveal them. Leave it out, or widen the cohort.`,
	"study.disclosive/rare_outcome": ({ subject, smallestCell, guard }, { advisesNewerKeys, describe }) =>
		advisesNewerKeys
			? `The outcome "${subject}" has the same value for all but fewer than ${smallestCell} records or persons, so the sums would reveal them. Widen the cohort, or define a more balanced outcome. For a time to an event, use a cox analysis.`
			: describe({ code: "study.disclosive", facts: { variant: guard, subject, smallestCell } }),
	"study.disclosive/weights": ({ smallestCell }) =>
		`The weights put nearly all of their mass on a few records or persons: the effective sample size is below ${smallestCell}. Cap the weights, or for a propensity model use \`estimand: overlap\`.`,
	"study.disclosive/treatment_weights": ({ smallestCell }) =>
		`The weights leave a treatment group with an effective sample size below ${smallestCell}. Use \`estimand: overlap\`, or restrict the cohort to records that could have had either treatment.`,
	"study.disclosive/site_term": (
		{ term, smallestCell, isSurvival },
		{ advisesNewerKeys, advisesAlternatives },
	) => {
		const fault =
			term === undefined
				? "has too few records or persons for this model"
				: `has a level or value of "${term}" that singles out fewer than ${smallestCell} records or persons`;
		const reason = `With site(), each organization's own totals are revealed, and an organization ${fault}.`;
		if (advisesAlternatives) return reason;
		const advice =
			advisesNewerKeys && !isSurvival
				? "In a glm, write strata(site()) instead, which adjusts for organizations without reporting their intercepts. Otherwise, remove"
				: "Remove";
		return `${reason} ${advice} site(), or simplify the model.`;
	},
	"study.disclosive/knots": ({ spline, minUnits }) =>
		`Fewer than ${minUnits} records or persons have a value for ${spline}, too few to place its knots. Write the knots, or widen the cohort.`,
	"study.empty_level/one_level": ({ factor }) =>
		`${factor} has fewer than two levels among the complete rows. Remove it from the formula.`,
	"study.empty_level/reference": ({ factor, level }) =>
		`No complete row has the reference level "${level}" of ${factor}. Choose another one.`,
	"study.empty_level/other_reference": () => "The reference differs.",
	"study.underflow/values": ({ column }) =>
		`The values of "${column}" are too small for their bounds. Rescale them, or narrow the bounds.`,
};
