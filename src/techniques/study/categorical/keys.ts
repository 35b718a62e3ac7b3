/** The keys that the models of an outcome with three or more levels share. */
import { z } from "zod";
import { analysisName } from "../contract/kind.ts";
import { formulaKey, glmKeys, referenceKey } from "../regression/keys.ts";

export const categoricalKeys = z.strictObject({
	name: analysisName.optional(),
	formula: formulaKey.describe(
		"The model in R's notation, such as `grade ~ age + sex * stage`. The outcome has three or more levels. The terms may include `site()`, `ns()` and `cluster()`, but no offset, strata or random effects.",
	),
	weights: glmKeys.shape.weights,
	errors: glmKeys.shape.errors,
	reference: referenceKey.optional(),
});
export type CategoricalKeys = z.infer<typeof categoricalKeys>;
