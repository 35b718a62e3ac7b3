/** The warnings and refusals of the models of an outcome with three or more levels. */
import { z } from "zod";
import { quoteAll } from "../findings/sentences/quoting.ts";
import { defineFindings } from "../findings/table.ts";

const name = z.string();
const names = z.array(name);

const nameLevels = (levels: readonly string[]) =>
	`level${levels.length === 1 ? "" : "s"} ${quoteAll(levels)}`;

export const categoricalFindings = defineFindings(
	{
		"study.disclosive/outcome_levels": { subject: name, levels: names, smallestCell: z.number() },
		/** `levels` are those of the outcome. */
		"study.disclosive/outcome_cells": {
			subject: name,
			outcome: name,
			levels: names,
			smallestCell: z.number(),
		},
		"study.disclosive/outcome_parameters": { outcome: name, parameters: z.number() },
		"study.outcome/few_levels": { outcome: name },
		"study.outcome/unordered_levels": { outcome: name, levels: names },
		"study.separation/outcome_levels": { terms: names },
		"study.collinear/outcome_levels": { terms: names },
		"study.not_converged/outcome_levels": {},
		"study.no_odds_test": { smallestCell: z.number() },
		"study.unused_levels": { outcome: name, levels: names },
	},
	{
		"study.disclosive/outcome_levels": ({ subject, levels, smallestCell }) =>
			`The outcome "${subject}" has fewer than ${smallestCell} records or persons in its ${nameLevels(levels)}. Merge levels in a derived column, or exclude the rare ones with \`where\`. If only two levels remain, use logistic regression.`,
		"study.disclosive/outcome_cells": ({ subject, outcome, levels, smallestCell }) =>
			`In the ${nameLevels(levels)} of the outcome "${outcome}", a level or value of "${subject}" has fewer than ${smallestCell} records or persons, so the sums would reveal them. Merge levels of the outcome or of the term in a derived column, or remove the term.`,
		"study.disclosive/outcome_parameters": ({ outcome, parameters }) =>
			`The model has ${parameters} parameters, which is too many. Each parameter requires about three records or persons outside the most common level of "${outcome}". Remove terms, or merge levels of the outcome.`,
		"study.outcome/few_levels": ({ outcome }) =>
			`Fewer than three levels of the outcome "${outcome}" have complete records. Check the cohort. For an outcome with two levels, use logistic regression.`,
		"study.outcome/unordered_levels": ({ outcome, levels }) =>
			`Some records have the ${nameLevels(levels)} of "${outcome}", which \`order\` does not list. Complete \`order\`, or exclude those records with \`where\`.`,
		"study.separation/outcome_levels": ({ terms }) =>
			`There is no finite estimate for ${quoteAll(terms)}, because some level of the outcome never occurs, or always occurs, in a group that the terms define. Merge levels of the outcome or of the term, or remove the term.`,
		"study.collinear/outcome_levels": ({ terms }) =>
			terms.length === 1
				? `The term ${quoteAll(terms)} does not vary. Remove it from the formula.`
				: `The terms ${quoteAll(terms)} are collinear. Remove one of them from the formula.`,
		"study.not_converged/outcome_levels": () =>
			"The fit did not converge. Transform columns that have extreme values, and remove terms that almost separate the outcome's levels.",
		"study.no_odds_test": ({ smallestCell }) =>
			`Proportional odds were not tested, because some combination of a term's level and an outcome level has fewer than ${smallestCell} records, whose values the test could reveal. Compare the fit with a multinomial model instead.`,
		"study.unused_levels": ({ outcome, levels }) =>
			`No complete record has the ${nameLevels(levels)} of the outcome "${outcome}". The model includes only the other levels.`,
	},
);
