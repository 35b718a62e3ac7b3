/** The keys of the `glm` and `propensity` analyses. */
import { z } from "zod";
import type { BasicFamily } from "../contract/answer.ts";
import { analysisName } from "../contract/kind.ts";

const text = z.string().min(1).max(4000);

export const formulaKey = text;

export const referenceKey = z
	.record(z.string().max(200), z.union([z.string().max(200), z.number(), z.boolean()]))
	.describe("The reference level of a factor, by column. The default is the first level that has records.");

const weightsKey = text.describe(
	"A column of prior weights, or the name of an earlier `propensity` analysis. Records with the weight 0 are dropped.",
);

const errorsKey = z
	.enum(["model", "robust"])
	.describe(
		"The standard errors: from the `model`, or `robust` (HC0), which are clustered by person if the schema names one. They have no small-sample factor, as with `use_correction=False` in statsmodels or `cadjust = FALSE` in R. The default is `robust` if a person has several records or there are propensity weights, and otherwise `model`.",
	);

export const ridgeKey = z
	.number()
	.min(0)
	.max(1e12)
	.describe(
		"Subtracts `ridge` / 2 × the sum of the squared standardized coefficients from the log likelihood, or for `gaussian` from minus half the residual sum of squares. A standardized coefficient is multiplied by its column's standard deviation. The intercept is not penalized.",
	);

/** The families of every kind that fits a GLM. */
export const basicFamilyKey = z
	.enum(["gaussian", "binomial", "poisson"])
	.describe(
		"The outcome's distribution. `gaussian` uses the identity link, `binomial` the logit link, and `poisson` the log link. The default is `binomial` for an outcome with two values or a column with the bounds 0 and 1, and otherwise `gaussian`.",
	)
	.optional();

export const glmKeys = z.strictObject({
	kind: z.literal("glm").describe("A generalized linear model."),
	name: analysisName.optional(),
	family: z
		.enum(["gaussian", "binomial", "poisson", "quasibinomial", "quasipoisson", "negative_binomial", "gamma"])
		.describe(
			"The outcome's distribution. `gaussian` has the identity link, the binomial families use the logit link, and the count families use the log link. The last four values estimate a dispersion or theta, and need an exact study. The default is `binomial` for an outcome with two values or a column with the bounds 0 and 1, and otherwise `gaussian`.",
		)
		.optional(),
	link: z
		.enum(["inverse", "log"])
		.describe(
			"The link of the `gamma` family. The default is `inverse`, as in R. With `log`, the effects are ratios of means.",
		)
		.optional(),
	formula: text.describe(
		"The model in R's notation, such as `died ~ age + sex * stage`. Add `strata(site())` to adjust for organizations, or `(1 | site)` or `(1 | person)` for random intercepts. A linear model also takes random slopes and two nested levels, as in `(age | person)` or `(1 | site/person)`. A column that the schema lists under `clusters` can be used as in `(1 | hospital)`, `strata(hospital)` and `cluster(hospital)`.",
	),
	correlation: z
		.literal("exchangeable")
		.describe(
			"Fits the model by generalized estimating equations, with this working correlation among the records of a person, or of a group in `cluster()`. The errors are clustered, without a small-sample factor. It needs an exact study, and the `gaussian`, `binomial` or `poisson` family.",
		)
		.optional(),
	reml: z
		.boolean()
		.describe(
			"Whether a linear model with random effects is fitted by restricted maximum likelihood, which is the default. Set it to false to compare the likelihoods of models with different terms.",
		)
		.optional(),
	integration: z
		.enum(["quadrature", "laplace"])
		.describe(
			"How a logistic or Poisson model integrates over its random intercepts. The default, `quadrature`, uses as many points as an accurate result needs. `laplace` is the one-point approximation that R's `glmer` uses by default.",
		)
		.optional(),
	clusterEffects: z
		.boolean()
		.describe(
			"Whether to report each cluster's predicted random effect, by name. This applies to organizations, and to cluster columns that the schema also lists as categorical. The default is false.",
		)
		.optional(),
	weights: weightsKey.optional(),
	offset: text
		.describe("A column or an expression, such as `log(years)`, that is added to the linear predictor.")
		.optional(),
	errors: errorsKey.optional(),
	ridge: ridgeKey.optional(),
	reference: referenceKey.optional(),
});
export type StatedGlm = z.infer<typeof glmKeys>;
export type GlmSpec = StatedGlm & { family: NonNullable<StatedGlm["family"]> };
export type BasicGlmSpec = GlmSpec & { family: BasicFamily };

export const propensityKeys = z.strictObject({
	kind: z
		.literal("propensity")
		.describe("Inverse-probability weights from a logistic model of the treatment."),
	name: analysisName.describe(
		"The name that later analyses give in `weights` to use these propensity weights.",
	),
	formula: text.describe(
		"The treatment and its confounders in R's notation, such as `treated ~ age + stage`.",
	),
	estimand: z
		.enum(["ate", "att", "overlap"])
		.describe(
			"The population that the weights represent: all records (`ate`, the default), the treated (`att`), or those that could have had either treatment (`overlap`).",
		)
		.optional(),
	stabilized: z
		.boolean()
		.describe(
			"Stabilizes the weights by multiplying each by the proportion of records in its treatment group. The default is false.",
		)
		.optional(),
	reference: referenceKey.optional(),
});
export type PropensitySpec = z.infer<typeof propensityKeys>;
