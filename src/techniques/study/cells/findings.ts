/** The warnings and refusals of rates and two-by-two tables. */
import { z } from "zod";
import { defineFindings } from "../findings/table.ts";

export const cellFindings = defineFindings(
	{
		"study.repeated_persons/cells": {},
		"study.outcome/not_counts": { outcome: z.string() },
		"study.outcome/negative_person_time": { personTime: z.string() },
		"study.disclosive/few_followed": { personTime: z.string(), smallestCell: z.number() },
		"study.disclosive/small_stratum": { smallestCell: z.number(), isAtSite: z.boolean() },
	},
	{
		"study.repeated_persons/cells": () =>
			"Some persons have several records, and the intervals and tests treat these as independent. If they are not, set `onePerPerson`, or use a glm analysis, whose errors are clustered by person.",
		"study.outcome/not_counts": ({ outcome }) =>
			`The outcome "${outcome}" has negative values or fractions, and a rate needs counts of events. Correct them, or exclude their records with \`where\`.`,
		"study.outcome/negative_person_time": ({ personTime }) =>
			`The person-time "${personTime}" has negative values. Correct them, or exclude their records with \`where\`.`,
		"study.disclosive/few_followed": ({ personTime, smallestCell }) =>
			`In one group, fewer than ${smallestCell} records or persons have a person-time "${personTime}" above 0, so the group's total would reveal their values. Merge that group with another, or exclude it with \`where\`.`,
		"study.disclosive/small_stratum": ({ smallestCell, isAtSite }) =>
			`${isAtSite ? "With site(), each organization's own tables are revealed. At one of them, a cell or a margin" : "Within a stratum, a level of the exposure"} has fewer than ${smallestCell} records or persons, so the counts would reveal their outcomes. Use fewer or wider strata, or adjust for them in a glm analysis.`,
	},
);
