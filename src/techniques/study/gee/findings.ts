/** The refusals of generalized estimating equations. */
import { z } from "zod";
import { defineFindings } from "../findings/table.ts";

const REMEDY = "Remove `correlation`. The standard errors are then still clustered.";

export const geeFindings = defineFindings(
	{
		"study.disclosive/gee": { isByPerson: z.boolean(), smallestCell: z.number() },
		"study.too_few_records/gee": {},
		"study.not_converged/gee": {},
		"study.not_converged/gee_correlation": {},
	},
	{
		"study.disclosive/gee": ({ isByPerson, smallestCell }) =>
			isByPerson
				? `Fewer than ${smallestCell} persons have several complete records, so the sums of a working correlation would reveal them. ${REMEDY}`
				: `The sums of a working correlation can reveal a cluster's own totals. They are refused because there are fewer than ${smallestCell} complete records or persons in an organization, in one of only a few clusters, or in all small clusters together. ${REMEDY}`,
		"study.too_few_records/gee": () =>
			`Too few records share a cluster to estimate their correlation. ${REMEDY}`,
		"study.not_converged/gee": () => `The estimating equations did not converge. ${REMEDY}`,
		"study.not_converged/gee_correlation": () =>
			`The estimated working correlation is not valid. Either it is close to 1 or above, or it is too negative for the largest cluster, or the terms fit the outcome perfectly. ${REMEDY}`,
	},
);
