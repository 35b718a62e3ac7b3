/** The text that the sections of all models of an outcome with several levels share. */
import type { Context } from "../contract/presentation.ts";
import { levelLabel } from "../presentation/context.ts";
import { describeMeasures } from "../presentation/fitSection.ts";
import type { CategoricalFit } from "./result.ts";

export function labelLevels({ outcome, levels }: CategoricalFit, context: Context): string[] {
	return levels.map((level) => levelLabel(outcome, level, context));
}

export function describeFit(fit: CategoricalFit): string[] {
	return describeMeasures([
		["deviance", fit.deviance, 1],
		["null deviance", fit.nullDeviance, 1],
		["AIC", fit.aic, 1],
		["log likelihood", fit.logLikelihood, 1],
	]);
}
