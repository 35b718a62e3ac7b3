/** How a generalized linear model is standardized. */
import { refuseJob } from "../contract/addedKeys.ts";
import type { GlmFit } from "../contract/answer.ts";
import { sharedPart } from "../mixed/clusteredGlm.ts";
import { glmDesign } from "../regression/glm.ts";
import type { StatedGlm } from "../regression/keys.ts";
import { averageGlm, type Link } from "../risks/glmAverages.ts";
import type { Averaging } from "../risks/withStandardization.ts";
import { glmAsModel } from "./model.ts";

export const glmAveraging: Averaging<StatedGlm, GlmFit> = {
	buildDesign(spec, setting) {
		if (spec.family === "gamma" && spec.link !== "log")
			throw refuseJob(
				"`standardize` cannot be combined with the inverse link, under which a scenario can have negative means. Set `link: log`.",
			);
		if (sharedPart(spec).formula === spec.formula) return glmDesign(spec, setting);
		throw refuseJob(
			"`standardize` cannot be combined with random effects or strata(). Adjust for organizations with the term site(), or for clusters with cluster().",
		);
	},
	measure: () => ({ times: 1, further: 0 }),
	variesSlopes: ({ family }, hasChangedTerms) =>
		family === "binomial" || family === "quasibinomial" || (family !== "gaussian" && hasChangedTerms),
	average: (fit, result, spec, setting) =>
		averageGlm(fit, result, glmAsModel.describe(result, spec, setting).outcome.link as Link),
	reveals: () => [],
};
