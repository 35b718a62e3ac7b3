/** The validation of a model on all rows of a file or a dataset. */
import { z } from "zod";
import { statedFormatsSchema } from "#src/data/features/columnFormat.ts";
import { expressionKey, horizonsKey } from "#src/data/features/derivationKeys.ts";
import { groupsSchema } from "#src/techniques/evaluation/groups.ts";
import { columnName } from "#src/techniques/queries/spec.ts";
import { absolutePath, acceptChoice, count, jsonObject } from "../common.ts";
import { analysisChoice } from "./models.ts";
import { OWN_MODEL } from "./ownModel.ts";
import { comparison, performanceReport } from "./performance.ts";

const MAX_THRESHOLDS = 32;

export const validationRequest = z.strictObject({
	job: z.string().min(4).max(128),
	path: absolutePath
		.optional()
		.describe(
			"A file or folder with the model's columns and its label. Only an admin may use this parameter",
		),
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
		.describe("For a classifier, the probability thresholds at which to report metrics"),
	weights: z
		.enum(["persons", "rows"])
		.optional()
		.describe(
			"If the schema names a person: whether each person counts once, or every row counts equally. The default is `rows` for a model that was fitted without noise, and otherwise `persons`. Metrics with noise need `persons`. The intervals are clustered by person either way",
		),
	against: z
		.string()
		.min(OWN_MODEL.length)
		.max(128)
		.optional()
		.describe("A job whose model is compared on the same rows"),
	againstColumn: z
		.string()
		.min(1)
		.max(1024)
		.optional()
		.describe("A column with the scores of another model, which is compared on the same rows"),
	analysis: analysisChoice,
	personal: z.boolean().optional().describe("Use this organization's personalized model"),
	mapping: jsonObject
		.optional()
		.describe("As for `data.add`. Default: that of the model's dataset. An empty one means none"),
	sheet: z.string().min(1).max(256).optional(),
	...statedFormatsSchema.shape,
	accept: acceptChoice,
});

export const validation = z.object({
	model: z.string(),
	...performanceReport.shape,
	rows: count.describe("The total number of rows in the file or dataset"),
	excluded: z
		.object({
			outsideCohort: count,
			notSelected: count,
			noPrediction: count,
			noLabel: count,
			noComparison: count
				.optional()
				.describe("In a comparison, the rows that only the other model cannot score"),
		})
		.describe(
			"The number of rows that were not evaluated, by reason. Each row counts under the first reason that applies",
		),
	comparison: comparison
		.optional()
		.describe("The comparison with another model. Present with `against` or `againstColumn`"),
	overlapsTraining: z
		.boolean()
		.optional()
		.describe("Whether rows or persons were found in this node's training data. Absent if it cannot tell"),
	warnings: z.array(z.object({ code: z.string(), message: z.string() })),
	notes: z.array(z.string()),
});

export type ValidationRequest = z.infer<typeof validationRequest>;
export type Validation = z.infer<typeof validation>;
