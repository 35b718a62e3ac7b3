/** The keys of the analysis `meta_analysis`. */
import { z } from "zod";
import { analysisName } from "../contract/kind.ts";
import { basicFamilyKey, glmKeys } from "../regression/keys.ts";
import { coxKeys } from "../survival/survivalKeys.ts";

const { formula, weights, offset, errors, reference } = glmKeys.shape;

export const metaAnalysisKeys = z.strictObject({
	kind: z
		.literal("meta_analysis")
		.describe(
			"Fits the model separately at each site, and pools the estimates by fixed-effect and random-effects meta-analysis. It reveals each site's estimates.",
		),
	name: analysisName.optional(),
	formula: formula.describe("The model in R's notation. A `Surv(time, event)` outcome means a Cox model."),
	family: basicFamilyKey,
	weights,
	offset,
	errors: errors.describe(
		"Each site's standard errors, as in `glm`. The default is `robust` with propensity weights, for a weighted Cox model, and at a site where a person has several records. Otherwise it is `model`.",
	),
	reference,
	horizon: coxKeys.shape.horizon,
	knappHartung: z
		.boolean()
		.describe(
			"Uses Knapp and Hartung's standard errors and Student's t for the random-effects intervals, which improves their coverage with few sites. The default is false.",
		)
		.optional(),
});
export type MetaAnalysisSpec = z.infer<typeof metaAnalysisKeys>;
