/** A GLM in which each cluster has an intercept: a random one, or except for persons a fixed one. */

import { AlthingError } from "../../../../crypto/error.ts";
import { log, log1p } from "../../../statistics/elementary.ts";
import { multiplyVector, sandwich } from "../../../statistics/matrices.ts";
import type { ExactAnalysis, ExactSum, RowWeights, Steps } from "../contract/analysis.ts";
import type { GlmFit } from "../contract/answer.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { adviseRefusal, createFinding, createRefusal } from "../findings/shared.ts";
import { isRefusal } from "../findings/table.ts";
import { findColumn } from "../formula/columns.ts";
import type { Design, DesignOptions } from "../formula/types.ts";
import { describeMeans } from "../regression/columnMeans.ts";
import { countDispersionSums, findResiduals, measureDispersion } from "../regression/dispersion.ts";
import { glmDesign, withFamily } from "../regression/glm.ts";
import {
	fitLength,
	fitModel,
	guardGlm,
	MAX_FIT_SUMS,
	profileLikelihood,
	uncentering,
} from "../regression/glmFit.ts";
import { type GlmModel, lossSize, solve } from "../regression/glmModel.ts";
import type { GlmSpec, StatedGlm } from "../regression/keys.ts";
import { clusterGuardSums } from "../regression/localGuards.ts";
import { preciseSum } from "../regression/preciseSum.ts";
import { waldTable } from "../regression/wald.ts";
import { countRandomClusters, countStrata, randomWarnings, strataWarnings } from "./clusterGuards.ts";
import { type Cluster, type ClusterTerm, groupingName, sharedFormula } from "./clusterTerm.ts";
import { findConditionalResiduals } from "./conditionalResiduals.ts";
import { fitCounts } from "./countIntercepts.ts";
import { MAX_SEARCH_SUMS } from "./deviationSearch.ts";
import { fitLinear, linearLength } from "./linearIntercepts.ts";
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
	return {
		maxSums:
			MAX_FIT_SUMS +
			MAX_SEARCH_SUMS +
			2 +
			clusterGuardSums(design) +
			countDispersionSums(spec.family, design, setting),
		// A precise sum may take two words for each value.
		maxLength: Math.max(fitLength(design) + 2 * (terms + 3), isLinear ? 2 * linearLength(terms) : 0),
		*steps(weights) {
			const fit = term.isRandom
				? yield* fitRandom(spec, design, term.cluster, setting)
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
		return `A model with random intercepts or ${strata} cannot impute. Remove \`impute\`, or use site() as a term.`;
	if (cluster === "site" && design.usesSite)
		return "The formula adjusts for organizations twice. Keep one of site(), strata(site()) and (1 | site).";
	if (!isRandom && design.usesSite) return `${strata} adjusts for organizations too. Remove site().`;
	if (!isRandom && !design.hasIntercept)
		return `${strata} takes the place of the intercept. Remove the 0 or -1 from the formula.`;
	if (!isRandom) return design.terms.length > 1 ? undefined : `${strata} has no coefficient. Add a term.`;

	const instead =
		cluster !== "person" ? `write ${strata}` : "remove the term: errors are clustered by person";
	if (design.errorClusters !== undefined)
		return "Random intercepts have model errors only. Keep either them or cluster().";
	if (spec.errors === "robust")
		return `Random intercepts have model errors only. Remove \`errors\`, or ${instead}.`;
	if (spec.ridge) return `Random intercepts do not take a penalty. Remove \`ridge\`, or ${instead}.`;
	if (spec.weights !== undefined && findColumn(setting, spec.weights) === undefined)
		return `Random intercepts do not take propensity weights. Remove \`weights\`, or ${instead}.`;
	return undefined;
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

function* fitRandom(
	spec: GlmSpec,
	design: Design,
	cluster: Cluster,
	setting: StudySetting,
): Steps<ExactSum, Fitted> {
	const model = yield* guardGlm({ ...spec, errors: "model" }, design, setting);
	const { data, family } = model;
	const clusters = yield* countRandomClusters(model, cluster);
	const pooled = yield* solve(model);
	if (!family && Math.abs(pooled.logLikelihood) < 1e-20 * lossSize(model))
		throw createRefusal("study.outcome/random_perfect_fit");

	const isRestricted = !family && spec.reml !== false;
	const fit = family
		? yield* fitCounts({ model, cluster, clusters }, pooled)
		: yield* fitLinear({ model, pooled, cluster, clusters, isRestricted });
	// A linear fit has measured its likelihood with weights of mean 1.
	const constant = (yield* sumConstant(model)) - (family ? 0 : (data.records * log(model.weightUnit)) / 2);

	const pooledDeviance = 2 * model.weightUnit * Math.abs(pooled.logLikelihood);
	const pearson = yield* measureDispersion(
		model,
		findConditionalResiduals(model, fit, cluster, pooledDeviance),
	);

	const toOwnScale = uncentering(model);
	const estimates = multiplyVector(toOwnScale, fit.beta);
	estimates[0]! += model.shift;
	const terms = data.design.terms.map(({ name }) => name);
	const { standardDeviation, residualVariance } = fit;
	const between = standardDeviation * standardDeviation;
	const within = residualVariance ?? latentVariance(model);
	const logLikelihood = fit.logLikelihood + constant;
	const randomIntercepts = {
		cluster,
		...(design.grouping !== undefined && { column: design.grouping }),
		clusters,
		method: isRestricted ? "reml" : "ml",
		standardDeviation,
		intraclassCorrelation: between / (between + within),
	} as const;
	return {
		formula: design.formula,
		records: data.records,
		dropped: data.dropped,
		...(setting.hasPersons && { persons: data.units }),
		...waldTable(terms, estimates, sandwich(toOwnScale, fit.covariance), { hasRatio: !!family }),
		errors: "model",
		...(family?.ratio && { ratio: family.ratio }),
		references: data.design.references,
		...describeMeans(data),
		warnings: [...data.warnings, ...randomWarnings(randomIntercepts, data)],
		randomIntercepts,
		dispersion: residualVariance ?? 1,
		...pearson,
		logLikelihood,
		aic: 2 * (terms.length + (family ? 1 : 2) - logLikelihood),
	};
}

/** The variance within clusters, on the scale of the linear predictor (Nakagawa, Johnson and Schielzeth, 2017). */
function latentVariance({ family, data }: GlmModel): number {
	return family?.ratio === "odds" ? (Math.PI * Math.PI) / 3 : log1p(1 / data.response.mean);
}

/** Returns the part of the log likelihood that no parameter changes. */
function* sumConstant({ data, family }: GlmModel): Steps<ExactSum, number> {
	const isZero = !data.design.weights && (!family || family.ratio === "odds");
	if (isZero) return 0;

	const local = (table: StudyTable) => {
		const { rows, y, weight } = data.frameOf(table);
		let sum = 0;
		for (let row = 0; row < rows; row++)
			sum += family ? family.saturated(y[row]!, weight[row]!) : log(weight[row]!) / 2;
		return Float64Array.of(sum);
	};
	const span = 32 * data.records * (family && family.ratio !== "odds" ? data.weight.mean : 1);
	return (yield* preciseSum({ name: "constant", length: 1, span, local }, data.organizations)).total[0]!;
}
