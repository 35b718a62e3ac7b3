/** The refusals and warnings of both forms. */
import { z } from "zod";
import { MEASURE_LABELS } from "../../../jobs/results/performance/shown.ts";
import { MEASURES } from "../../../learning/performance/report.ts";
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
			`The records with both a prediction and an outcome are too few to be told from the noise. Check that the model's columns have values. ${MORE}`,
		"study.too_noisy/measures": ({ measures, time }) =>
			`The noise leaves these figures undetermined${time === undefined ? "" : ` at time ${time}`}, so they are not shown: ${measures.map((name) => MEASURE_LABELS[name]).join(", ")}. ${MORE}`,
		"study.too_noisy/horizon": ({ time }) =>
			`There are no figures at time ${time}, because the records that were followed for that long are too few for the noise. Choose an earlier horizon or a larger epsilon.`,
		"study.too_noisy/subgroups": ({ column, levels }) =>
			`These subgroups of "${column}" are too small for the noise, and are not shown: ${levels.join(", ")}.`,
		"study.weighted_persons/once": () =>
			"The rows were weighted and not counted, so every count is of persons. A person with rows in several subgroups counts in each by the share of their rows.",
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
