/** The keys of the analysis `aft`. */
import { z } from "zod";
import { analysisName } from "../contract/kind.ts";
import { formulaKey, glmKeys, referenceKey } from "../regression/keys.ts";
import { coxKeys } from "../survival/survivalKeys.ts";

const distributionKey = z.enum(["weibull", "exponential", "lognormal", "loglogistic"]);
export type Distribution = z.infer<typeof distributionKey>;

export const aftKeys = z.strictObject({
	kind: z
		.literal("aft")
		.describe("An accelerated failure time model, which is a parametric survival regression."),
	name: analysisName.optional(),
	formula: formulaKey.describe(
		"The model in R's notation, such as `Surv(months, died) ~ age + arm`. The times are positive and right-censored. The terms may include `site()`, `ns()` and `cluster()`, but no offset, strata or random effects.",
	),
	distribution: distributionKey
		.describe("The distribution of the survival time. The default is `weibull`.")
		.optional(),
	horizon: coxKeys.shape.horizon,
	weights: glmKeys.shape.weights,
	errors: glmKeys.shape.errors,
	reference: referenceKey.optional(),
});
export type AftSpec = z.infer<typeof aftKeys>;
