/** The section and the methods sentence of an accelerated failure time model. */
import { capitalized } from "#src/jobs/results/presentation.ts";
import { exp } from "#src/statistics/elementary.ts";
import { sliceFit } from "../categorical/result.ts";
import type { Estimate } from "../contract/estimates.ts";
import type { KindPresentation } from "../contract/presentation.ts";
import { levelClause } from "../presentation/context.ts";
import { describeMeasures, fitSection, fitText, horizonText } from "../presentation/fitSection.ts";
import { estimateText, testText } from "../presentation/numbers.ts";
import { sortSiteCoefficients } from "../presentation/siteOrder.ts";
import type { AftFit } from "./aft.ts";
import type { AftSpec, Distribution } from "./keys.ts";

const NAMES: Readonly<Record<Distribution, string>> = {
	weibull: "Weibull",
	exponential: "exponential",
	lognormal: "log-normal",
	loglogistic: "log-logistic",
};

const CONVERSIONS: Readonly<Record<Distribution, string>> = {
	weibull: " The hazard ratio is exp(−coefficient / scale), and the Weibull shape is 1 / scale.",
	exponential: " The hazard ratio is the reciprocal of the time ratio.",
	lognormal: "",
	loglogistic: " The odds ratio of surviving beyond any given time is exp(coefficient / scale).",
};

export const aftPresentation: KindPresentation<AftSpec, AftFit> = {
	title: (fit) => capitalized(`${fit ? `${NAMES[fit.distribution]} ` : ""}accelerated failure time model`),
	plainName: () => "survival regression",
	section(fit, context) {
		const scale = estimateScale(fit);
		return fitSection(withoutScale(fit), context, {
			outcomeClause: levelClause(fit.eventLevel),
			measures: [
				...(scale ? [`The scale is ${estimateText(scale, true)}.`] : []),
				...describeMeasures([
					["AIC", fit.aic, 1],
					["log likelihood", fit.logLikelihood, 1],
				]),
				...(fit.tests ?? []).map((test) => `${capitalized(test.name)} test: ${testText(test)}.`),
			],
			notes: [`A time ratio above 1 means a longer time to the event.${CONVERSIONS[fit.distribution]}`],
		});
	},
	method: (fit, context) =>
		`fitted the ${NAMES[fit.distribution]} accelerated failure time model ${fit.formula} by maximum likelihood${horizonText(context)}${fitText(fit, context)}`,
	statesEvents: true,
	sortSites: sortSiteCoefficients,
};

/** Returns the fit with only the coefficients of its linear predictor, as the tables and figures of regressions take it. */
export function withoutScale(fit: AftFit): AftFit {
	return sliceFit(fit, 0, fit.predictor!.columns.length);
}

/** Returns the scale with its interval, unless it is fixed. */
export function estimateScale({ coefficients, predictor, scale }: AftFit): Estimate | undefined {
	const logScale = coefficients[predictor!.columns.length];
	if (logScale === undefined) return undefined;
	const convert = (bound: number | null) => (bound === null ? null : exp(bound));
	return { estimate: scale, lower: convert(logScale.lower), upper: convert(logScale.upper) };
}
