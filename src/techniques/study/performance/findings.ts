/** The refusals and warnings of the exact form. */
import { z } from "zod";
import { defineFindings } from "../findings/table.ts";

const smallestCell = z.number();

export const performanceFindings = defineFindings(
	{
		"study.disclosive/few_scored": { smallestCell },
		"study.disclosive/rare_outcome": { column: z.string(), smallestCell },
		"study.small_groups/joined": { column: z.string(), smallestCell },
		"study.small_groups/none": { column: z.string(), smallestCell },
	},
	{
		"study.disclosive/few_scored": ({ smallestCell }) =>
			`Fewer than ${smallestCell} records or persons have both a prediction and an outcome. Widen the cohort, or check that the model's columns have values.`,
		"study.disclosive/rare_outcome": ({ column, smallestCell }) =>
			`An outcome in "${column}" occurs in fewer than ${smallestCell} records or persons. Widen the cohort.`,
		"study.small_groups/joined": ({ column, smallestCell }) =>
			`Some subgroups of "${column}" are shown together, because a level or the missing values have fewer than ${smallestCell} records, persons or cases of an outcome.`,
		"study.small_groups/none": ({ column, smallestCell }) =>
			`The subgroups of "${column}" are withheld, because any division would leave fewer than ${smallestCell} records, persons or cases of an outcome.`,
	},
);
