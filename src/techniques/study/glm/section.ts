/** The section and the methods sentence of a generalized linear model. */

import { capitalized } from "../../../jobs/results/presentation.ts";
import type { GlmFit } from "../contract/answer.ts";
import type { KindPresentation, SmallCells } from "../contract/presentation.ts";
import { levelClause } from "../presentation/context.ts";
import {
	describeDispersion,
	diagnoseDispersion,
	hideDispersionFields,
} from "../presentation/dispersionText.ts";
import { describeMeasures, fitSection, fitText } from "../presentation/fitSection.ts";
import { sortSiteCoefficients } from "../presentation/siteOrder.ts";
import type { StatedGlm } from "../regression/keys.ts";
import { clusterMethod, clusterNotes, clusterTables } from "./clusterSection.ts";

const REGRESSIONS = { gaussian: "linear", binomial: "logistic", poisson: "Poisson" };

export const glmPresentation: KindPresentation<StatedGlm, GlmFit> = {
	title: formatTitle,
	plainName: ({ family }) => (family === undefined ? "regression" : `${REGRESSIONS[family]} regression`),
	section: (fit, context) =>
		fitSection(fit, context, {
			outcomeClause: levelClause(fit.eventLevel),
			tables: clusterTables(fit),
			measures: [...describeFit(fit), ...describeDispersion(fit, context)],
			notes: clusterNotes(fit),
		}),
	method(fit, context) {
		const how = context.isPrivate ? " by noisy Newton steps that bound each record's influence" : "";
		return `fitted the ${REGRESSIONS[fit.family]} regression ${fit.formula}${how}${clusterMethod(fit)}${fitText(fit, context)}`;
	},
	diagnose: diagnoseDispersion,
	sortSites: sortSiteCoefficients,
};

/** A linear model's sums of squares, beside its residual variance, would restate its size. */
export const glmCells: SmallCells<GlmFit> = {
	listCounts: () => ({ groups: [], events: [] }),
	hideFields: (fit, context) => ({
		...(context.size && fit.family === "gaussian" && { deviance: null, nullDeviance: null }),
		...hideDispersionFields(fit, context),
	}),
	hideSize(fit) {
		const { deviance: _, nullDeviance: __, ...rest } = fit;
		return fit.family === "gaussian" ? rest : fit;
	},
};

function formatTitle(fit: GlmFit | undefined): string {
	if (fit === undefined) return "Regression";
	return `${capitalized(REGRESSIONS[fit.family])} regression${fit.randomIntercepts ? " with random intercepts" : ""}`;
}

function describeFit(fit: GlmFit): string[] {
	return describeMeasures([
		["deviance", fit.deviance, 1],
		["null deviance", fit.nullDeviance, 1],
		["residual variance", fit.family === "gaussian" ? fit.dispersion : undefined, 1],
		["AIC", fit.aic, 1],
		["log likelihood", fit.logLikelihood, 1],
	]);
}
