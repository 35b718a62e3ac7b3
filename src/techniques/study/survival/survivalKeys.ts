/** The keys of the analyses `kaplan_meier` and `cox`. */
import { z } from "zod";
import { analysisName } from "../contract/kind.ts";
import { referenceKey, ridgeKey } from "../regression/keys.ts";

const MAX_TIMES = 50;

const column = z.string().min(1).max(256);
const duration = z.number().positive();
const horizon = duration
	.optional()
	.describe(
		"The end of follow-up, in the unit of the time column. Longer follow-up is censored at this time.",
	);
const MAX_RISK_TIMES = 10;
const MAX_STRATIFYING = 4;
const MAX_SPLITS = 5;
const MAX_LISTED = 40;

function listTimes(limit: number) {
	return z
		.array(duration)
		.min(1)
		.max(limit)
		.refine((times) => times.every((time, at) => time > (times[at - 1] ?? 0)), "must be in ascending order")
		.optional();
}

export const kaplanMeierKeys = z
	.strictObject({
		kind: z.literal("kaplan_meier").describe("Kaplan-Meier curves, with the log-rank test between groups."),
		name: analysisName.optional(),
		time: column.describe("The numeric column with the time to the event or to censoring."),
		event: column.describe("The binary column that indicates whether the event occurred."),
		by: column.optional().describe("The grouping column. A separate curve is estimated for each level."),
		strata: z
			.union([column, z.array(column).min(1).max(MAX_STRATIFYING)])
			.optional()
			.describe(
				"Stratifies the log-rank test by these columns, or by `site()`, as `strata()` does in R's `survdiff`. The curves remain those of `by`. Only in an exact study.",
			),
		intervalScale: z
			.enum(["log-log", "log"])
			.optional()
			.describe(
				"The scale on which the curves' intervals are computed. The default is `log`, as in R's `survfit`. SAS and Stata use `log-log`. Only in an exact study.",
			),
		step: duration
			.optional()
			.describe(
				"Times are rounded up to multiples of this value. In an exact study, the default is the smallest power of ten that gives at most 25,000 intervals within the time's bounds, or fewer with more than four groups. A differentially private study has at most 200 intervals, and by default chooses the step from noised follow-up times.",
			),
		revealTimes: z
			.boolean()
			.optional()
			.describe(
				"Reveals every record's time, status and group, so that the curves equal R's. A person at each organization must approve it. By default, times are grouped into intervals of at least `smallestCell` records. Only in an exact study.",
			),
		horizon,
		times: listTimes(MAX_TIMES).describe(
			"The times at which to report each curve with its interval, such as `[365, 1825]`.",
		),
		restrictedMean: duration
			.optional()
			.describe(
				"Reports each group's restricted mean survival time up to this time, and its difference from and ratio to that of the first group. Only in an exact study.",
			),
		weights: column
			.optional()
			.describe(
				"A column of weights, or the name of an earlier `propensity` analysis. The variances are then robust. Only in an exact study.",
			),
	})
	.describe("Survival curves with pointwise 95% bands, numbers at risk and medians.");

export type KaplanMeierSpec = z.infer<typeof kaplanMeierKeys>;

export type CurveKeys = Omit<KaplanMeierSpec, "kind" | "restrictedMean">;

export const cumulativeIncidenceKeys = kaplanMeierKeys
	.omit({ restrictedMean: true, strata: true })
	.extend({
		kind: z
			.literal("cumulative_incidence")
			.describe("Cumulative incidence under competing risks, with Gray's test between groups."),
		event: column.describe("The event type column, with one level for censoring and up to five causes."),
		censored: z
			.union([column, z.number()])
			.optional()
			.describe(
				"The level of `event` that means no event. The default is the one named `0`, `no`, `none`, `alive`, `censor` or `censored`.",
			),
		step: duration
			.optional()
			.describe(
				"Times are rounded up to multiples of this value. The default is as for `kaplan_meier`, and coarser with many groups and causes.",
			),
	})
	.describe("Aalen-Johansen estimates of each cause's probability by each time, with pointwise 95% bands.");

export type CumulativeIncidenceSpec = z.infer<typeof cumulativeIncidenceKeys>;

export const coxKeys = z
	.strictObject({
		kind: z.literal("cox").describe("Cox's proportional hazards model."),
		name: analysisName.optional(),
		formula: z
			.string()
			.min(1)
			.max(4096)
			.describe(
				"The model as in R, such as `Surv(months, died) ~ arm + age + strata(stage)`. `Surv(start, stop, event)` allows delayed entry and time-varying covariates.",
			),
		weights: column
			.optional()
			.describe("A column of case weights, or the name of an earlier `propensity` analysis."),
		errors: z
			.enum(["model", "robust"])
			.optional()
			.describe(
				"The kind of standard errors. As in R, the default is `robust` if a weight is not an integer, and otherwise `model`. If a person has several records, the default is `robust`, clustered by person.",
			),
		ridge: ridgeKey.optional(),
		reference: referenceKey.optional(),
		baseline: z
			.enum(["per_site", "common"])
			.optional()
			.describe(
				"With `per_site`, the default, each organization has its own baseline hazard. `common` fits one for all, so that the model can compare organizations. It is approximate, and reveals more.",
			),
		step: duration
			.optional()
			.describe(
				"With `baseline: common`, rounds times up to multiples of this value, instead of choosing the intervals from the events. Each interval must have 0 or at least 10 events, and 0 or at least 10 censored records.",
			),
		revealTimes: z
			.boolean()
			.optional()
			.describe(
				"With `baseline: common` or `proportionalHazardsTest: km`, reveals every event time and the number at risk at that time. The result is then usually closer to that of the pooled records. A person at each organization must approve it. Only in an exact study.",
			),
		ties: z
			.enum(["efron", "breslow"])
			.optional()
			.describe(
				"The method for tied events. The default is `efron`, as in R. `breslow` is the default of SAS and Stata. Only in an exact study.",
			),
		horizon,
		times: listTimes(MAX_RISK_TIMES).describe(
			"The times at which `standardize` reports risks, and at which R and Python predict survival with intervals. Only in an exact study.",
		),
		competing: z
			.array(z.union([column, z.number()]))
			.min(1)
			.max(MAX_LISTED)
			.optional()
			.describe(
				'Fits a Fine-Gray model. List the values of the event column or expression that are competing events, such as `[transplant]` for `Surv(days, status == "dead")`. Only in an exact study.',
			),
		splitAt: listTimes(MAX_SPLITS).describe(
			"Splits the follow-up at these times, and estimates hazard ratios for each period, as with R's `survSplit`. Only in an exact study.",
		),
		splitTerms: z
			.array(column)
			.min(1)
			.max(MAX_LISTED)
			.optional()
			.describe("The terms of the formula whose hazard ratios change at `splitAt`. By default, all do."),
		proportionalHazardsTest: z
			.literal([true, false, "identity", "log", "km"], {
				error: "must be true, false, identity, log or km",
			})
			.optional()
			.describe(
				"Tests for each term, and for all together, whether the hazard ratio changes with time, as R's `cox.zph` does. The value selects the time transform: `identity` (or `true`) for time itself, and `log` for its logarithm. `km` is R's default, and is approximate without `revealTimes`.",
			),
	})
	.describe("Hazard ratios from Cox's model.");

export type CoxSpec = z.infer<typeof coxKeys>;
