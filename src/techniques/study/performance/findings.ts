/** The refusals and warnings of both forms. */
import { z } from "zod";
import { MEASURE_LABELS } from "#src/jobs/results/performance/shown.ts";
import { MEASURES } from "#src/learning/performance/report.ts";
import { defineFindings } from "../findings/table.ts";

const smallestCell = z.number();
const MORE = "Use more records, a larger epsilon, or an exact study.";

export const performanceFindings = defineFindings(
	{
		"study.disclosive/few_scored": { smallestCell },
		"study.disclosive/rare_outcome": { column: z.string(), smallestCell },
		"study.small_groups/joined": { column: z.string(), smallestCell },
		"study.small_groups/none": { column: z.string(), smallestCell },
		"study.too_noisy/few_scored": {},
		"study.too_noisy/measures": { measures: z.array(z.enum(MEASURES)), time: z.number().optional() },
		"study.too_noisy/horizon": { time: z.number() },
		"study.too_noisy/subgroups": { column: z.string(), levels: z.array(z.string()) },
		"study.weighted_persons/once": {},
	},
	{
		"study.too_noisy/few_scored": () =>
			`Too few records have both a prediction and an outcome for their number to be distinguished from the privacy noise. Check that the model's columns have values. ${MORE}`,
		"study.too_noisy/measures": ({ measures, time }) =>
			`The privacy noise is too large to estimate these metrics${time === undefined ? "" : ` at time ${time}`}, so they are not shown: ${measures.map((name) => MEASURE_LABELS[name]).join(", ")}. ${MORE}`,
		"study.too_noisy/horizon": ({ time }) =>
			`There are no metrics at time ${time}, because too few records were followed for that long, given the privacy noise. Choose an earlier horizon or a larger epsilon.`,
		"study.too_noisy/subgroups": ({ column, levels }) =>
			`These subgroups of "${column}" are too small relative to the privacy noise, and are not shown: ${levels.join(", ")}.`,
		"study.weighted_persons/once": () =>
			"Each person's rows were weighted to count as one, so all counts refer to persons and not to rows. A person with rows in several subgroups contributes to each subgroup in proportion to their rows in it.",
		"study.disclosive/few_scored": ({ smallestCell }) =>
			`Fewer than ${smallestCell} records or persons have both a prediction and an outcome. Widen the cohort, or check that the model's columns have values.`,
		"study.disclosive/rare_outcome": ({ column, smallestCell }) =>
			`An outcome in "${column}" occurs in fewer than ${smallestCell} records or persons. Widen the cohort.`,
		"study.small_groups/joined": ({ column, smallestCell }) =>
			`Some subgroups of "${column}" are combined, because a level or the missing values have fewer than ${smallestCell} records, persons or cases of an outcome.`,
		"study.small_groups/none": ({ column, smallestCell }) =>
			`The subgroups of "${column}" are withheld, because any split would leave a subgroup with fewer than ${smallestCell} records, persons or cases of an outcome.`,
	},
);
