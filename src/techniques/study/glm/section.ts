/** The section and the methods sentence of a generalized linear model. */

import { capitalized } from "#src/jobs/results/presentation.ts";
import type { CategoricalFit } from "../categorical/result.ts";
import type { GlmFit } from "../contract/answer.ts";
import type { KindPresentation, SmallCells } from "../contract/presentation.ts";
import { levelClause } from "../presentation/context.ts";
import { describeDispersion, diagnoseDispersion } from "../presentation/dispersionText.ts";
import { describeMeasures, fitSection, fitText } from "../presentation/fitSection.ts";
import { decimalsOf, upTo } from "../presentation/numbers.ts";
import { sortSiteCoefficients } from "../presentation/siteOrder.ts";
import type { StatedGlm } from "../regression/keys.ts";
import { clusterMethod, clusterNotes, clusterTables } from "./clusterSection.ts";
import { describeComponentMethod, listComponentNotes, listComponentTables } from "./componentSection.ts";

const REGRESSIONS = {
	gaussian: "linear",
	binomial: "logistic",
	poisson: "Poisson",
	quasibinomial: "quasi-binomial",
	quasipoisson: "quasi-Poisson",
	negative_binomial: "negative binomial",
	gamma: "Gamma",
};

const INVERSE_LINK =
	"The linear predictor is 1 / mean, so a positive coefficient lowers the mean. For ratios of means, set `link: log`.";

export const glmPresentation: KindPresentation<StatedGlm, GlmFit> = {
	title: formatTitle,
	plainName: ({ family }) => (family === undefined ? "regression" : `${REGRESSIONS[family]} regression`),
	section: (fit, context) =>
		fitSection(fit, context, {
			outcomeClause: levelClause(fit.eventLevel),
			tables: [...clusterTables(fit), ...listComponentTables(fit, context)],
			measures: [...describeFit(fit), ...describeTheta(fit), ...describeDispersion(fit, context)],
			notes: [
				...(fit.link === "inverse" ? [INVERSE_LINK] : []),
				...clusterNotes(fit),
				...listComponentNotes(fit),
			],
		}),
	method(fit, context) {
		const how = context.isPrivate ? " by noisy Newton steps that bound each record's influence" : "";
		return `fitted the ${REGRESSIONS[fit.family]} regression ${fit.formula}${describeLink(fit)}${how}${clusterMethod(fit)}${describeComponentMethod(fit, context)}${fitText(fit, context)}`;
	},
	diagnose: diagnoseDispersion,
	sortSites: sortSiteCoefficients,
};

/** A linear model's sum of squares, beside its residual variance, would restate its size. */
export const glmCells: SmallCells<GlmFit> = {
	listCounts: () => ({ groups: [], events: [] }),
	hideFields: ({ family }, { size }) => (size && family === "gaussian" ? { deviance: undefined } : {}),
};

function formatTitle(fit: GlmFit | undefined): string {
	if (fit === undefined) return "Regression";
	if (fit.varianceComponents) return "Linear mixed model";
	return `${capitalized(REGRESSIONS[fit.family])} regression${describeLink(fit)}${fit.randomIntercepts ? " with random intercepts" : ""}`;
}

function describeLink({ link }: GlmFit): string {
	return link === undefined ? "" : ` with the ${link} link`;
}

function describeTheta({ theta, errors }: GlmFit): string[] {
	if (!theta?.estimate) return [];
	const decimals = decimalsOf(theta.estimate, 3);
	const error = `${errors === "model" ? "" : "model-based "}SE ${upTo(theta.standardError, decimals)}`;
	return [
		`The estimated dispersion parameter theta is ${upTo(theta.estimate, decimals)} (${error}). A count with mean μ has variance μ + μ²/theta, so a smaller theta means more overdispersion.`,
	];
}

export function describeFit(fit: GlmFit | CategoricalFit): string[] {
	return describeMeasures([
		["deviance", fit.deviance, 1],
		["null deviance", fit.nullDeviance, 1],
		["residual variance", "family" in fit && fit.family === "gaussian" ? fit.dispersion : undefined, 1],
		["AIC", fit.aic, 1],
		["log likelihood", fit.logLikelihood, 1],
	]);
}
