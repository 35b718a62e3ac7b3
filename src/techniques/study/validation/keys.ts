/** The keys of the analysis `validation`. */
import { z } from "zod";
import { analysisName } from "../contract/kind.ts";
import { basicFamilyKey, glmKeys } from "../regression/keys.ts";

const { formula, offset, ridge, reference } = glmKeys.shape;

export const validationKeys = z.strictObject({
	kind: z
		.literal("validation")
		.describe(
			"A prediction model's discrimination and calibration, on its own records and leaving out one site at a time. It reveals each site's totals.",
		),
	name: analysisName.optional(),
	formula: formula.describe("The model in R's notation. A `Surv(time, event)` outcome means a Cox model."),
	family: basicFamilyKey.describe("`binomial` or `gaussian`, with the default of `glm`."),
	offset,
	ridge,
	reference,
	horizon: z
		.number()
		.positive()
		.describe(
			"For a Cox model, which needs it: the time by which the risk is predicted. Records that last longer are censored there.",
		)
		.optional(),
	crossValidation: z
		.boolean()
		.describe(
			"Whether to leave out one site at a time. The default is true. Without it, the disclosure guards on the terms apply to all sites together, so smaller sites take part.",
		)
		.optional(),
});
export type ValidationSpec = z.infer<typeof validationKeys>;
