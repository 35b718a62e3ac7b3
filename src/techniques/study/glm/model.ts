/** A generalized linear model as a model that predicts. */
import type { GlmFit } from "../contract/answer.ts";
import type { KindModel } from "../contract/model.ts";
import type { StatedGlm } from "../regression/keys.ts";

const LINKS = {
	gaussian: "identity",
	binomial: "logit",
	poisson: "log",
	quasibinomial: "logit",
	quasipoisson: "log",
	negative_binomial: "log",
	gamma: "inverse",
} as const;

export const glmAsModel: KindModel<StatedGlm, GlmFit> = {
	findObstacle({ siteStrata, clusterStrata }) {
		if (siteStrata !== undefined)
			return "With strata(site()), each organization's intercept stays at that organization, so the fitted model has no intercept for making predictions. Fit the model with site() or (1 | site()) in place of that term, or without it.";
		if (clusterStrata === undefined) return undefined;
		const { column } = clusterStrata;
		return `With strata(${column}), each cluster's intercept stays at its organization, so the fitted model has no intercept for making predictions. Fit the model with (1 | ${column}) in place of that term, or without it.`;
	},
	describe: (fit) => ({
		outcome: { link: fit.link ?? LINKS[fit.family] },
		notes: describeClusters(fit),
	}),
};

function describeClusters({ randomIntercepts, varianceComponents, family }: GlmFit): string[] {
	if (varianceComponents !== undefined)
		return ["Predictions are for a new cluster whose random effects are 0, as with re.form = NA in lme4."];
	if (randomIntercepts === undefined) return [];
	return [
		"Predictions are for a new cluster whose random intercept is 0, as with re.form = NA in lme4. No cluster's own intercept is used.",
		...(family === "gaussian"
			? []
			: [
					"The link is not linear, so this is the prediction for the median cluster, and not the mean over clusters.",
				]),
	];
}
