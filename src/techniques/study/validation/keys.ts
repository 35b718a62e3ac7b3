/** The keys of the analysis `validation`. */
import { z } from "zod";
import { analysisName } from "../contract/kind.ts";
import { basicFamilyKey, glmKeys } from "../regression/keys.ts";

const { formula, offset, ridge, reference } = glmKeys.shape;

export const validationKeys = z.strictObject({
	kind: z
		.literal("validation")
		.describe(
			"Fits a prediction model and measures its discrimination and calibration, both on the training records and by leave-one-site-out cross-validation. It reveals each site's totals.",
		),
	name: analysisName.optional(),
	formula: formula.describe("The model in R's notation. A `Surv(time, event)` outcome means a Cox model."),
	family: basicFamilyKey.describe("The outcome's distribution. The default is the same as for `glm`.").meta({
		// `exactValidation` refuses this value with its own error.
		refusedValues: ["poisson"],
	}),
	offset,
	ridge,
	reference,
	horizon: z
		.number()
		.positive()
		.describe(
			"The time horizon of the predicted risk, which a Cox model requires. Longer follow-up is censored at this time.",
		)
		.optional(),
	crossValidation: z
		.boolean()
		.describe(
			"Whether to run leave-one-site-out cross-validation. The default is true. With false, the minimum counts for the model's terms apply to the pooled records instead of to each site, so smaller sites can take part.",
		)
		.optional(),
});
export type ValidationSpec = z.infer<typeof validationKeys>;
