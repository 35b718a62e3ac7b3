/** The answer of an exact Cox model, from its totals. */

import { log } from "#src/statistics/elementary.ts";
import { dot, identity, invertPositiveDefinite, multiplyVector, sandwich } from "#src/statistics/matrices.ts";
import type { CoxFit, HypothesisTest } from "../contract/answer.ts";
import { TEST_NAMES } from "../contract/testNames.ts";
import { createFinding } from "../findings/shared.ts";
import { listMeansAndTotals } from "../regression/columnMeans.ts";
import { nameErrors } from "../regression/fitEnding.ts";
import type { Guarded } from "../regression/guards.ts";
import type { Solution } from "../regression/newton.ts";
import { listTermMeans } from "../regression/termTotals.ts";
import { waldTable } from "../regression/wald.ts";
import { contrastTest } from "../terms/jointTests.ts";
import type { Baselines } from "./baselines.ts";
import type { CoxModel } from "./coxModel.ts";
import { chiSquaredTest } from "./curves.ts";
import { describePeriods } from "./splitFollowUp.ts";

/** The totals of the last sum. Like the solution, they are for weights that are scaled to a mean of 1. */
export interface CoxSummary {
	readonly nullLogLikelihood: number;
	readonly eventWeight: number;
	readonly concordance: number | undefined;
	/** Present for robust errors: the sum of the squared score residuals, in the solution's basis. */
	readonly scatter: Float64Array | undefined;
}

interface Fitted {
	readonly model: CoxModel;
	readonly pool: Guarded;
	readonly events: number;
	readonly solution: Solution;
	readonly summary: CoxSummary;
	/** Whether the weights, if any, can count identical records. */
	readonly hasCaseWeights: boolean;
	readonly baselines: Baselines;
}

export function coxResult(fitted: Fitted): CoxFit {
	const { model, pool, solution, summary } = fitted;
	const { design, records, units, errorClusters } = pool;
	const { intervals, warnings } = fitted.baselines;
	const { hasPersons } = model.setting;
	const { scatter, concordance } = summary;
	const scale = pool.weight.mean;
	const terms = design.terms.map(({ name }) => name);
	const covariance = sandwich(solution.basis, scatter ?? identity(terms.length).map((one) => one / scale));
	const isIndependent = fitted.hasCaseWeights && units === records;
	const clustered = errorClusters && { errorClusters, degreesOfFreedom: errorClusters.clusters - 1 };
	const table = {
		...waldTable(terms, solution.beta, covariance, { hasRatio: true, ...clustered }),
		...clustered,
	};
	const tests = clustered
		? [contrastTest(table, [...terms.keys()], identity(terms.length)) ?? []].flat()
		: testsOf(fitted, covariance, isIndependent || scatter === undefined);
	return {
		kind: "cox",
		method: model.common ? "common_baseline" : "stratified",
		...(intervals && { intervals }),
		formula: design.formula,
		records,
		dropped: pool.dropped,
		...(hasPersons ? { persons: units } : {}),
		events: fitted.events,
		eventLevel: design.response.levels![1],
		...table,
		errors: nameErrors(pool, scatter !== undefined),
		ratio: "hazard",
		references: design.references,
		// The means of a split frame are over periods, and not over records.
		...(!model.split && listMeansAndTotals(pool)),
		termMeans: listTermMeans(pool),
		...(model.competing && { competing: model.competing.levels }),
		...(model.split && describePeriods(design, model.split, table, !model.spec.ridge)),
		logLikelihood: scale * (solution.logLikelihood - summary.eventWeight * log(scale)),
		...(concordance === undefined ? {} : { concordance }),
		// A penalty changes the distribution of both statistics.
		tests: model.spec.ridge ? [] : tests,
		warnings: [
			...pool.warnings,
			...warnings,
			...(isIndependent || scatter ? [] : [createFinding("study.model_errors/cox")]),
		],
	};
}

/** Tests that all coefficients are 0. The likelihood ratio and score tests hold only for independent records. */
function testsOf(
	{ solution, summary, pool }: Fitted,
	covariance: Float64Array,
	hasRatio: boolean,
): HypothesisTest[] {
	const { beta, logLikelihood } = solution;
	const ratio = Math.max(0, 2 * pool.weight.mean * (logLikelihood - summary.nullLogLikelihood));
	const precision = invertPositiveDefinite(covariance);
	return [
		...(hasRatio ? [chiSquaredTest(TEST_NAMES.likelihoodRatio, ratio, beta.length)] : []),
		...(precision
			? [chiSquaredTest(TEST_NAMES.wald, dot(beta, multiplyVector(precision, beta)), beta.length)]
			: []),
		...(hasRatio
			? [chiSquaredTest(TEST_NAMES.score, pool.weight.mean * solution.startScore!, beta.length)]
			: []),
	];
}
