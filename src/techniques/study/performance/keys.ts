/** The keys of the analysis `model_performance`. */
import { z } from "zod";
import { analysisName } from "../contract/kind.ts";
import { sourceKeys } from "./sources/source.ts";

const MAX_THRESHOLDS = 50;

export const performanceKeys = z.strictObject({
	kind: z
		.literal("model_performance")
		.describe("The discrimination, calibration and error of an existing model or score. Nothing is fitted."),
	name: analysisName.optional(),
	...sourceKeys,
	thresholds: z
		.array(z.number())
		.min(1)
		.max(MAX_THRESHOLDS)
		.optional()
		.describe(
			"For a classifier, the decision thresholds at or above which a prediction counts as positive. By default, they are round values within the range of the predictions.",
		),
	by: z
		.string()
		.min(1)
		.max(256)
		.optional()
		.describe("A grouping column. Performance is also reported separately for each level."),
	weightedBy: z
		.enum(["persons", "rows"])
		.optional()
		.describe(
			"If the schema names a person: whether each person counts once, which is the default, or every row counts equally. `rows` needs an exact study.",
		),
	revealTimes: z
		.boolean()
		.optional()
		.describe(
			"For a survival model, uses bins of time that may hold a single record, which is more accurate with few records. A person at each organization must approve it. Only in an exact study.",
		),
	sites: z
		.boolean()
		.optional()
		.describe(
			"Whether each organization also reveals its own discrimination and calibration, by name. The default is false.",
		),
});

export type PerformanceSpec = z.infer<typeof performanceKeys>;
