/** A GLM in which each cluster has an intercept: a random one, or except for persons a fixed one. */

import { AlthingError } from "#crypto/error.ts";
import { log } from "#src/statistics/elementary.ts";
import { packedLength } from "#src/statistics/matrices.ts";
import type { ExactAnalysis, ExactSum, RowWeights, Steps } from "../contract/analysis.ts";
import type { GlmFit } from "../contract/answer.ts";
import type { StudySetting } from "../contract/table.ts";
import { adviseRefusal, createFinding } from "../findings/shared.ts";
import { isRefusal } from "../findings/table.ts";
import type { Design, DesignOptions } from "../formula/types.ts";
import { countDispersionSums, findResiduals, measureDispersion } from "../regression/dispersion.ts";
import { glmDesign, withFamily } from "../regression/glm.ts";
import { fitLength, fitModel, guardGlm, MAX_FIT_SUMS, profileLikelihood } from "../regression/glmFit.ts";
import type { GlmSpec, StatedGlm } from "../regression/keys.ts";
import { clusterGuardSums } from "../regression/localGuards.ts";
import { countEffectWords, MAX_EFFECT_SUMS } from "./clusterEffects.ts";
import { countStrata, strataWarnings } from "./clusterGuards.ts";
import { type ClusterTerm, groupingName, sharedFormula } from "./clusterTerm.ts";
import { MAX_SEARCH_SUMS } from "./deviationSearch.ts";
import { findRandomConflict, sumConstant } from "./randomFit.ts";
import { fitRandomIntercepts } from "./randomIntercepts.ts";
import { readLevels } from "./randomTerms.ts";
import { stratifiedModel } from "./siteStrata.ts";

/** Returns the keys of the same model without its cluster term. */
export function sharedPart(spec: StatedGlm): StatedGlm & Pick<DesignOptions, "grouping"> {
	return { ...spec, formula: sharedFormula(spec.formula), grouping: groupingName(spec.formula) };
}

/** @throws AlthingError `job.invalid` */
export function clusteredGlm(
	stated: StatedGlm,
	term: ClusterTerm,
	setting: StudySetting,
): ExactAnalysis<GlmFit> {
	const spec = withFamily(sharedPart(stated), setting);
	const design = glmDesign(spec, setting);
	const problem = contradictionOf(spec, term, design, setting);
	if (problem !== undefined) throw new AlthingError("job.invalid", problem);

	const event = design.response.levels && { eventLevel: design.response.levels[1] };
	const isLinear = term.isRandom && spec.family === "gaussian";
	const terms = design.terms.length;
	const grouping = term.isRandom ? readLevels(stated.formula, setting)[0]!.grouping : undefined;
	const effectWords = grouping ? countEffectWords([grouping], 1, spec, setting) : 0;
	return {
		maxSums:
			MAX_FIT_SUMS +
			MAX_SEARCH_SUMS +
			2 +
			clusterGuardSums(design) +
			(effectWords > 0 ? MAX_EFFECT_SUMS : 0) +
			countDispersionSums(spec.family, design),
		// A linear model sums several matrices of the products of its terms and residuals.
		maxLength: Math.max(
			fitLength(design) + 2 * (terms + 3),
			isLinear ? 6 * (1 + packedLength(terms + 1)) : 0,
			effectWords,
		),
		*steps(weights) {
			const fit = grouping
				? yield* fitRandomIntercepts(spec, design, grouping, setting)
				: yield* fitStrata(spec, design, setting, weights);
			return { kind: "glm", family: spec.family, ...event, ...fit, formula: stated.formula };
		},
	};
}

function contradictionOf(
	spec: GlmSpec,
	{ cluster, column, isRandom }: ClusterTerm,
	design: Design,
	setting: StudySetting,
) {
	const strata = `strata(${column ?? "site()"})`;
	if ("impute" in spec && spec.impute)
		return `A model with random intercepts or ${strata} does not support imputation. Remove \`impute\`, or use site() as a term.`;
	if (cluster === "site" && design.usesSite)
		return "The formula adjusts for organizations twice. Keep one of site(), strata(site()) and (1 | site).";
	if (!isRandom && design.usesSite) return `${strata} already adjusts for organizations. Remove site().`;
	if (!isRandom && !design.hasIntercept)
		return `${strata} replaces the intercept. Remove the 0 or -1 from the formula.`;
	if (!isRandom)
		return design.terms.length > 1
			? undefined
			: `The model has no coefficient to estimate, because ${strata} does not produce coefficients. Add a term.`;

	const instead =
		cluster !== "person" ? `write ${strata}` : "remove the term: errors are clustered by person";
	return findRandomConflict(spec, design, setting, instead);
}

type Fitted = Omit<GlmFit, "kind" | "family">;

function* fitStrata(
	spec: GlmSpec,
	design: Design,
	setting: StudySetting,
	weights?: RowWeights,
): Steps<ExactSum, Fitted> {
	const pooled = yield* guardGlm({ ...spec, hasStrata: true }, design, setting, weights);
	const { family, weightUnit, data } = pooled;
	const clusters = yield* countStrata(pooled);
	const column = design.grouping;
	const fitted = yield* withinStrata(
		fitModel(stratifiedModel(pooled, clusters), spec, setting, weights),
		column,
	);
	const { fit, solution, dispersion, hasLikelihood, scaleParameters } = fitted;

	const deviance = 2 * weightUnit * Math.abs(solution.logLikelihood);
	const measured = {
		...fit,
		warnings: [...fit.warnings, ...strataWarnings(pooled, clusters)],
		...(column === undefined ? { siteStrata: clusters } : { clusterStrata: { column, clusters } }),
		dispersion,
		...(yield* measureDispersion(fitted.model, findResiduals(fitted))),
		deviance,
	};
	if (!hasLikelihood || weights !== undefined || spec.ridge) return measured;

	const variable = family
		? profileLikelihood(data, family, deviance)
		: (-data.records * (log((2 * Math.PI * deviance) / data.records) + 1)) / 2;
	const logLikelihood = variable + (yield* sumConstant(fitted.model));
	const parameters = fit.coefficients.length + clusters + scaleParameters;
	return { ...measured, logLikelihood, aic: 2 * (parameters - logLikelihood) };
}

function* withinStrata<Result>(
	steps: Steps<ExactSum, Result>,
	column: string | undefined,
): Steps<ExactSum, Result> {
	try {
		return yield* steps;
	} catch (error) {
		if (!isRefusal(error, "study.collinear")) throw error;
		throw adviseRefusal(error, [createFinding("study.advice/within_strata", { column })]);
	}
}
