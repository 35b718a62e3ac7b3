/** The refusal of a prevalence. The answer holds its code and facts, so the sentence may change. */
import { z } from "zod";
import { defineFindings } from "#src/techniques/study/findings/table.ts";

export const prevalenceFindings = defineFindings(
	{ "study.disclosive/rare_condition": { column: z.string(), smallestCell: z.number() } },
	{
		"study.disclosive/rare_condition": ({ column, smallestCell }) =>
			`A value of "${column}" occurs in fewer than ${smallestCell} records. Widen the cohort.`,
	},
);
