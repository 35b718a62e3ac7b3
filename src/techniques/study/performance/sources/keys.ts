/** The keys that say where an analysis gets its predictions. With none of them, it uses the study's `predictions`. */
import { z } from "zod";
import { horizonsKey } from "#src/data/features/derivationKeys.ts";
import { referenceKey } from "../../regression/keys.ts";

const MAX_TERMS = 256;
const MAX_HORIZONS = 32;
const text = z.string().min(1).max(256);

export const coefficientsKey = z
	.strictObject({
		family: z.enum(["linear", "logistic", "cox"]).describe("The kind of regression."),
		formula: z
			.string()
			.min(1)
			.max(4096)
			.describe("As in a `glm` or `cox` analysis, such as `died ~ age + sex + log(creatinine)`."),
		reference: referenceKey
			.optional()
			.describe("The reference level of a factor, by column. The default is the schema's first level."),
		intercept: z
			.number()
			.optional()
			.describe("The model's intercept. It is required, except in a Cox model or with `- 1` in the formula."),
		terms: z
			.record(text, z.number())
			.refine((terms) => Object.keys(terms).length <= MAX_TERMS, `must have at most ${MAX_TERMS} entries`)
			.describe(
				"One coefficient for each term, by the name that R prints, such as `sexmale`. These are log odds ratios or log hazard ratios, and not the ratios.",
			),
		baselineSurvival: z
			.record(text, z.number().gt(0).lt(1))
			.refine(
				(byTime) => Object.keys(byTime).length <= MAX_HORIZONS,
				`must have at most ${MAX_HORIZONS} entries`,
			)
			.optional()
			.describe(
				"For a Cox model, maps each time to the survival probability of a record whose linear predictor equals `center`, such as `{365: 0.96}`. Without it, only the concordance is measured.",
			),
		center: z
			.number()
			.optional()
			.describe(
				"The value of the linear predictor that `baselineSurvival` refers to, and required with that key. Depending on the publication, it is 0 or the mean in the model's development data.",
			),
	})
	.describe("A published regression model to evaluate, given by its formula and coefficients.");

export const scoreTypeKey = z
	.enum(["probability", "points", "number"])
	.describe(
		"The type of `score`: the probability of the outcome (or of the event by the horizon), a points score that increases with risk, or the predicted value of a numeric outcome. By default, it is inferred from the outcome and the column's bounds.",
	);

export const sourceKeys = {
	score: text.optional().describe("A numeric column with existing predictions. It needs `outcome`."),
	outcome: text
		.optional()
		.describe(
			"What `score` predicts, written like the left side of a formula: `died` or `Surv(days, died)`.",
		),
	scoreType: scoreTypeKey.optional(),
	coefficients: coefficientsKey.optional(),
	horizons: horizonsKey
		.optional()
		.describe(
			"The prediction horizons: either the single time that the risks in `score` refer to, or a subset of the times in `coefficients.baselineSurvival`.",
		),
};

export type SourceSpec = z.infer<z.ZodObject<typeof sourceKeys>>;
export type Coefficients = z.infer<typeof coefficientsKey>;
