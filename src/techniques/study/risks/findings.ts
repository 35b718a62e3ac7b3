/** The warnings of `standardize`. With these, the analysis still has its fit. */
import { z } from "zod";
import { defineFindings } from "../findings/table.ts";

export const standardizationFindings = defineFindings(
	{
		"study.not_standardized/concentrated": { scenario: z.string(), smallestCell: z.number() },
		"study.no_standardized_intervals": {},
		"study.approximate_intervals": { percent: z.number() },
		"study.not_standardized/no_prediction": { scenario: z.string() },
		"study.not_standardized/no_estimates": {},
		"study.not_standardized/no_baseline": { times: z.array(z.number()) },
		"study.extrapolated_risks": { time: z.number(), percent: z.number() },
	},
	{
		"study.not_standardized/concentrated": ({ scenario, smallestCell }) =>
			`There are no standardized estimates. In the scenario ${scenario}, fewer than ${smallestCell} records or persons would dominate the confidence interval, so it could reveal their values. Choose less extreme values.`,
		"study.no_standardized_intervals": () =>
			"The standardized estimates have no intervals, because computing intervals for all of these scenarios and times could reveal the values of a record or person with an unusual prediction. Use fewer scenarios or times, or take the logarithm of a skewed term.",
		"study.approximate_intervals": ({ percent }) =>
			`The standard errors of the standardized estimates are approximate, and may be off by up to about ${percent}%. Computing them exactly could reveal the values of a record or person with an unusual prediction. The estimates themselves are exact. For exact intervals, use fewer scenarios or times.`,
		"study.not_standardized/no_prediction": ({ scenario }) =>
			`There are no standardized estimates, because the fit cannot predict in the scenario ${scenario}. Use a level that some records have, or a less extreme number for which every term is defined.`,
		"study.not_standardized/no_estimates": () =>
			"There are no standardized estimates, because a coefficient or its standard error could not be estimated. Simplify the model.",
		"study.not_standardized/no_baseline": ({ times }) =>
			`There are no standardized risks at ${times.join(", ")}, because a stratum has no estimate of the baseline hazard at that time. Choose earlier \`times\`, or use fewer strata.`,
		"study.extrapolated_risks": ({ time, percent }) =>
			`Up to ${percent}% of the records are in an organization or stratum whose follow-up ends before ${time}. As in R, their last estimated risk is carried forward, so the standardized risks from that time on are too low. Choose earlier \`times\`, or set \`baseline: common\`.`,
	},
);
