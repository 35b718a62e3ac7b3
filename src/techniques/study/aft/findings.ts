/** The refusals of an accelerated failure time model. */
import { z } from "zod";
import { quoteAll } from "../findings/sentences/quoting.ts";
import { defineFindings } from "../findings/table.ts";

const terms = z.array(z.string());

export const aftFindings = defineFindings(
	{
		"study.disclosive/few_censored": { subject: z.string(), smallestCell: z.number() },
		"study.outcome/zero_times": { time: z.string() },
		"study.collinear/aft": { terms },
		"study.separation/aft": { terms },
		"study.not_converged/aft": {},
	},
	{
		"study.disclosive/few_censored": ({ smallestCell }) =>
			`Fewer than ${smallestCell} records or persons are censored, so the sums would reveal them. Set a \`horizon\` that censors more of them, or use a cox analysis.`,
		"study.outcome/zero_times": ({ time }) =>
			`Some records have a time of 0 in "${time}", and this model takes the logarithm of the time. Give them a positive time, such as half a day, or exclude them with \`where\`.`,
		"study.collinear/aft": ({ terms }) =>
			terms.length === 1
				? `The term ${quoteAll(terms)} does not vary. Remove it from the formula.`
				: `The terms ${quoteAll(terms)} are collinear. Remove one of them from the formula.`,
		"study.separation/aft": ({ terms }) =>
			`There is no finite estimate for ${quoteAll(terms)}, because a group that the terms define has no events. Merge levels, or remove the term.`,
		"study.not_converged/aft": () =>
			"The fit did not converge. The events may all have the same time, or the terms may predict their times exactly. Check the time column, and transform columns that have extreme values.",
	},
);
