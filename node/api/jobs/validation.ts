/** The validation of a model on all rows of a file or a dataset. */
import { z } from "zod";
import { statedFormatsSchema } from "../../../src/data/features/columnFormat.ts";
import { expressionKey, horizonsKey } from "../../../src/data/features/derivationKeys.ts";
import { MEASURES } from "../../../src/learning/performance/report.ts";
import { groupsSchema } from "../../../src/techniques/evaluation/groups.ts";
import { columnName } from "../../../src/techniques/queries/spec.ts";
import { count, jsonObject } from "../common.ts";
import { analysisChoice } from "./models.ts";

const MAX_THRESHOLDS = 32;

export const validationRequest = z.strictObject({
	job: z.string().min(4).max(128),
	path: z
		.string()
		.max(4096)
		.startsWith("/", "must be an absolute path")
		.optional()
		.describe("A file or folder with the model's columns and its label. Only an admin may name one"),
	dataset: z
		.string()
		.max(64)
		.optional()
		.describe(
			"In place of `path`, a registered dataset, of which all records are used. Default: the model's",
		),
	by: z
		.union([columnName, groupsSchema])
		.optional()
		.describe("The subgroups: a column, or a column with categories or bin edges. The model need not use it"),
	where: expressionKey.optional().describe("An SQL condition that narrows the model's cohort"),
	horizons: horizonsKey
		.optional()
		.describe("For a survival model: the ascending times at which it is measured"),
	thresholds: z
		.array(z.number().gt(0).lt(1))
		.min(1)
		.max(MAX_THRESHOLDS)
		.optional()
		.describe("For a classifier: the probabilities of the table of thresholds"),
	analysis: analysisChoice,
	personal: z.boolean().optional().describe("Use this organization's personalized model"),
	mapping: jsonObject
		.optional()
		.describe("As for `data.add`. Default: that of the model's dataset. An empty one means none"),
	sheet: z.string().min(1).max(256).optional(),
	...statedFormatsSchema.shape,
});

const estimate = z.object({
	value: z.number(),
	interval: z.array(z.number()).length(2).describe("The 95% confidence interval"),
	standardError: z.number(),
});

type Measure = (typeof MEASURES)[number];
const measures = z
	.object(Object.fromEntries(MEASURES.map((name) => [name, estimate])) as Record<Measure, typeof estimate>)
	.partial()
	.describe("A measure that the rows do not determine is absent");

const calibration = z
	.array(z.object({ records: z.number(), predicted: z.number(), observed: estimate.optional() }))
	.describe("The mean prediction and outcome in up to ten groups of predictions");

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
	records: count.describe("The rows that were evaluated"),
	persons: count.optional().describe("Present if the rows name their person"),
	events: count.optional().describe("The rows of the positive class, or those with an event"),
	measures,
	calibration: calibration.optional(),
	thresholds: thresholds.optional(),
	decisionCurve: z
		.array(z.object({ threshold: z.number(), netBenefit: estimate, treatAll: z.number() }))
		.optional(),
	classes: z
		.array(z.object({ name: z.string(), events: count, measures, calibration, thresholds }))
		.optional()
		.describe("With more than two classes, each against the others"),
	horizons: z
		.array(z.object({ time: z.number(), events: count, eventFree: count, measures, calibration }))
		.optional(),
});

export const validation = z.object({
	model: z.string(),
	task: z.enum(["classification", "regression", "survival"]),
	positiveClass: z.string().optional().describe("With two classes, the one whose probability is measured"),
	rows: count.describe("All rows of the file or dataset"),
	excluded: z
		.object({ outsideCohort: count, notSelected: count, noPrediction: count, noLabel: count })
		.describe("The rows that were not evaluated, each under the first reason that applies"),
	...performance.shape,
	groups: z.array(z.object({ name: z.string(), ...performance.shape })).optional(),
	ungrouped: count.optional().describe("The evaluated rows that are in no subgroup"),
	overlapsTraining: z
		.boolean()
		.optional()
		.describe("Whether rows or persons were found in this node's training data. Absent if it cannot tell"),
	warnings: z.array(z.object({ code: z.string(), message: z.string() })),
	notes: z.array(z.string()),
});

export type ValidationRequest = z.infer<typeof validationRequest>;
export type Validation = z.infer<typeof validation>;
