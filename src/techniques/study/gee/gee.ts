/** A `glm` with the key `correlation`: what it can be combined with, its guards, and its result. */

import { multiply, multiplyVector } from "#src/statistics/matrices.ts";
import { refuseJob } from "../contract/addedKeys.ts";
import type { ExactAnalysis, ExactSum, Steps } from "../contract/analysis.ts";
import type { GlmFit } from "../contract/answer.ts";
import { pastGuards } from "../contract/composition.ts";
import type { StudySetting } from "../contract/table.ts";
import { createFinding } from "../findings/shared.ts";
import { isRefusal } from "../findings/table.ts";
import { SITE } from "../formula/columns.ts";
import { parseFormula } from "../formula/parse.ts";
import type { Design } from "../formula/types.ts";
import { countRandomClusters } from "../mixed/clusterGuards.ts";
import { type Cluster, hasClusterTerm } from "../mixed/clusterTerm.ts";
import { listMeansAndTotals } from "../regression/columnMeans.ts";
import { hasScale } from "../regression/dispersedFamilies.ts";
import { PRECISION } from "../regression/fitEnding.ts";
import { glmDesign, withFamily } from "../regression/glm.ts";
import { fitLength, guardGlm, MAX_FIT_SUMS, uncentering } from "../regression/glmFit.ts";
import { solve } from "../regression/glmModel.ts";
import type { GlmSpec, StatedGlm } from "../regression/keys.ts";
import { clusterGuardSums } from "../regression/localGuards.ts";
import { waldTable } from "../regression/wald.ts";
import { countGeeWords, type GeeProblem, MAX_GEE_SUMS, solveEquations, sumCovariance } from "./equations.ts";
import { geeFindings } from "./findings.ts";

const CONFLICTING_KEYS = ["weights", "ridge", "impute", "link", "clusterEffects", "integration"];

/** @throws AlthingError `job.invalid` */
export function exactGee(stated: StatedGlm, setting: StudySetting): ExactAnalysis<GlmFit> {
	checkKeys(stated);
	const spec = withFamily(stated, setting);
	const { errorClusters, response } = glmDesign(spec, setting);
	if (response.hasTrials)
		throw refuseJob("`correlation` cannot be combined with cbind(). Remove `correlation`.");
	const cluster = findCluster(errorClusters, setting);
	const design = glmDesign({ ...spec, grouping: errorClusters }, setting);
	return {
		maxSums: MAX_FIT_SUMS + clusterGuardSums(design) + 1 + MAX_GEE_SUMS,
		maxLength: Math.max(fitLength(design), countGeeWords(design.terms.length)),
		*steps() {
			const problem = { model: yield* guardGlm(spec, design, setting), cluster };
			yield* guardClusters(problem);
			return yield* pastGuards(fitGuarded(problem, spec, setting));
		},
	};
}

function checkKeys(spec: StatedGlm): void {
	const key = spec.reml === undefined ? CONFLICTING_KEYS.find((one) => Reflect.get(spec, one)) : "reml";
	if (key !== undefined)
		throw refuseJob(`\`correlation\` cannot be combined with \`${key}\`. Remove one of the two.`);
	if (spec.errors === "model")
		throw refuseJob(
			"`correlation` implies robust standard errors. Remove either `correlation` or `errors: model`.",
		);
	if (hasScale(spec.family))
		throw refuseJob(
			"`correlation` applies only to the gaussian, binomial and poisson families. Choose one of them. The robust standard errors already allow for overdispersion.",
		);
	if (hasClusterTerm(parseFormula(spec.formula).predictors))
		throw refuseJob(
			"`correlation` cannot be combined with random effects or strata(). Remove the term, and name any column of clusters with cluster().",
		);
}

function findCluster(column: Design["errorClusters"], { hasPersons }: StudySetting): Cluster {
	if (column !== undefined) return column === SITE ? "site" : "column";
	if (hasPersons) return "person";
	throw refuseJob(
		"`correlation` needs clusters. Add a term such as cluster(hospital) to the formula. For repeated records, set the schema's key `person`, and do not use `onePerPerson`.",
	);
}

/** The sums weight each cluster's totals by its size, as those of random intercepts do, so they have the same guards. */
function* guardClusters({ model, cluster }: GeeProblem): Steps<ExactSum, void> {
	try {
		yield* countRandomClusters(model, cluster);
	} catch (error) {
		if (isRefusal(error, "study.too_few_records")) throw geeFindings.refuse("study.too_few_records/gee");
		if (!isRefusal(error, "study.disclosive")) throw error;
		const { smallestCell } = model.data;
		throw geeFindings.refuse("study.disclosive/gee", { isByPerson: cluster === "person", smallestCell });
	}
}

function* fitGuarded(problem: GeeProblem, spec: GlmSpec, setting: StudySetting): Steps<ExactSum, GlmFit> {
	const { model } = problem;
	const { data, family } = model;
	const { design, errorClusters } = data;
	const solution = yield* solveEquations(problem, yield* solve(model));

	const toOwnScale = uncentering(model);
	const estimates = multiplyVector(toOwnScale, solution.beta);
	estimates[0]! += model.shift;
	const { covariance, error } = yield* sumCovariance(problem, solution, multiply(toOwnScale, solution.basis));

	const terms = design.terms.map(({ name }) => name);
	return {
		kind: "glm",
		family: spec.family,
		...(design.response.levels && { eventLevel: design.response.levels[1] }),
		formula: design.formula,
		records: data.records,
		dropped: data.dropped,
		...(setting.hasPersons && { persons: data.units }),
		...waldTable(terms, estimates, covariance, { hasRatio: !!family?.ratio }),
		errors: "clustered",
		...(errorClusters && { errorClusters }),
		...(family?.ratio && { ratio: family.ratio }),
		workingCorrelation: {
			structure: "exchangeable",
			estimate: solution.correlation,
			scale: solution.scale * model.weightUnit,
		},
		references: design.references,
		...listMeansAndTotals(data),
		warnings: [...data.warnings, ...(error > PRECISION ? [createFinding("study.imprecise")] : [])],
	};
}
