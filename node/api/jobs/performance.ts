/** A model's measured performance, alone and beside that of another model. */
import { z } from "zod";
import { VERDICTS } from "#src/learning/measures/comparison.ts";
import { COMPARED_MEASURES, MEASURES } from "#src/learning/performance/report.ts";
import { count } from "../common.ts";

const estimate = z.object({
	value: z.number(),
	interval: z.array(z.number()).length(2).describe("The 95% confidence interval"),
	standardError: z.number(),
});

type Measure = (typeof MEASURES)[number];
const measures = z
	.object(Object.fromEntries(MEASURES.map((name) => [name, estimate])) as Record<Measure, typeof estimate>)
	.partial()
	.describe("The performance metrics. A metric is absent if it cannot be computed from these rows");

const calibration = z
	.array(z.object({ records: z.number(), predicted: z.number(), observed: estimate.optional() }))
	.describe(
		"The mean prediction and outcome in up to ten groups of predictions. Here, `records` is the sum of the rows' weights",
	);

const thresholds = z.array(
	z.object({
		threshold: z.number(),
		positiveRate: estimate.optional(),
		sensitivity: estimate.optional(),
		specificity: estimate.optional(),
		positivePredictiveValue: estimate.optional(),
		negativePredictiveValue: estimate.optional(),
	}),
);

const performance = z.object({
	records: count.describe("The number of rows that were evaluated"),
	persons: count.optional().describe("The number of persons, if the data has a person column"),
	events: count.optional().describe("The number of rows in the positive class, or with an event"),
	measures,
	calibration: calibration.optional(),
	thresholds: thresholds.optional(),
	decisionCurve: z
		.array(z.object({ threshold: z.number(), netBenefit: estimate, treatAll: z.number() }))
		.optional(),
	classes: z
		.array(z.object({ name: z.string(), events: count, measures, calibration, thresholds }))
		.optional()
		.describe("With more than two classes, the one-vs-rest metrics of each class"),
	horizons: z
		.array(z.object({ time: z.number(), events: count, eventFree: count, measures, calibration }))
		.optional(),
});

const sideBySide = z.object({
	model: z.number(),
	other: z.number(),
	gain: estimate
		.optional()
		.describe("The paired difference; positive if the model is better. Absent if there are too few records"),
});

const comparedMeasures = z
	.object(
		Object.fromEntries(COMPARED_MEASURES.map((name) => [name, sideBySide])) as Record<
			(typeof COMPARED_MEASURES)[number],
			typeof sideBySide
		>,
	)
	.partial();

const pairedPerformance = z.object({
	measures: comparedMeasures,
	horizons: z.array(z.object({ time: z.number(), measures: comparedMeasures })).optional(),
});

export const comparison = z.object({
	against: z.enum(["own", "column", "model"]),
	name: z.string().optional().describe("The other model's ID, or the name of the column"),
	learner: z
		.enum(["constant", "ridge regression", "boosted trees"])
		.optional()
		.describe("The kind of model that the node fitted locally for `against: own`"),
	trainingRows: z
		.int()
		.optional()
		.describe("The number of rows that the local comparison model was fitted to"),
	records: z.int().describe("The records, or persons, that both models were scored on"),
	...pairedPerformance.shape,
	decisionCurve: z
		.array(z.object({ threshold: z.number(), model: z.number(), other: z.number(), treatAll: z.number() }))
		.optional()
		.describe("The net benefit of both models, if both predict the probability of one of two classes"),
	other: performance.describe(
		"The other model's metrics on these records. For scores that only rank records, only the AUC or concordance is reported",
	),
	verdict: z
		.enum(VERDICTS)
		.describe(
			"The outcome of the comparison, based on the confidence interval of the difference in AUC, R² or concordance",
		),
	summary: z.string().describe("The verdict in one sentence"),
	notes: z.array(z.string()),
});

/** The performance overall and in subgroups. */
export const performanceReport = z.object({
	task: z.enum(["classification", "regression", "survival"]),
	positiveClass: z.string().optional().describe("With two classes, the one whose probability is measured"),
	weights: z
		.enum(["persons", "rows"])
		.optional()
		.describe(
			"If the data has a person column, whether each person counts once, or every row counts equally",
		),
	...performance.shape,
	groups: z
		.array(z.object({ name: z.string(), ...performance.shape, comparison: pairedPerformance.optional() }))
		.optional(),
	ungrouped: count.optional().describe("The number of evaluated rows that are in no subgroup"),
});

export type PerformanceReport = z.infer<typeof performanceReport>;
export type Comparison = z.infer<typeof comparison>;
