/** The first and the last steps of every model with random effects. */
import { log } from "#src/statistics/elementary.ts";
import { multiplyVector, sandwich } from "#src/statistics/matrices.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { Fit, GlmFit } from "../contract/answer.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { createRefusal } from "../findings/shared.ts";
import { findColumn } from "../formula/columns.ts";
import type { Design } from "../formula/types.ts";
import { listMeansAndTotals } from "../regression/columnMeans.ts";
import { uncentering } from "../regression/glmFit.ts";
import { type GlmModel, lossSize, solve } from "../regression/glmModel.ts";
import type { GlmSpec } from "../regression/keys.ts";
import type { Solution } from "../regression/newton.ts";
import { preciseSum } from "../regression/preciseSum.ts";
import { waldTable } from "../regression/wald.ts";
import type { RandomFit } from "./deviationSearch.ts";

/**
 * Returns why the keys or `cluster()` rule out random effects, if they do.
 * @param instead what else to do than to remove the key
 */
export function findRandomConflict(
	spec: GlmSpec,
	design: Design,
	setting: StudySetting,
	instead: string,
): string | undefined {
	if (design.errorClusters !== undefined)
		return "A model with random effects has model-based standard errors only. Remove either the random terms or cluster().";
	if (spec.errors === "robust")
		return `A model with random effects has model-based standard errors only. Remove \`errors\`, or ${instead}.`;
	if (spec.ridge)
		return `Random effects cannot be combined with a ridge penalty. Remove \`ridge\`, or ${instead}.`;
	if (spec.weights !== undefined && findColumn(setting, spec.weights) === undefined)
		return `Random effects cannot be combined with propensity weights. Remove \`weights\`, or ${instead}.`;
	return undefined;
}

/**
 * Fits the model without random effects.
 * @throws AlthingError `study.outcome`, and as `newton`
 */
export function* solvePooled(model: GlmModel): Steps<ExactSum, Solution> {
	const pooled = yield* solve(model);
	if (!model.family && Math.abs(pooled.logLikelihood) < 1e-20 * lossSize(model))
		throw createRefusal("study.outcome/random_perfect_fit");
	return pooled;
}

export function describeRandomFit(
	model: GlmModel,
	fit: Pick<RandomFit, "beta" | "covariance">,
	setting: StudySetting,
): Omit<Fit, "warnings"> {
	const { data, family } = model;
	const toOwnScale = uncentering(model);
	const estimates = multiplyVector(toOwnScale, fit.beta);
	estimates[0]! += model.shift;
	const terms = data.design.terms.map(({ name }) => name);
	return {
		formula: data.design.formula,
		records: data.records,
		dropped: data.dropped,
		...(setting.hasPersons && { persons: data.units }),
		...waldTable(terms, estimates, sandwich(toOwnScale, fit.covariance), { hasRatio: !!family }),
		errors: "model",
		...(family?.ratio && { ratio: family.ratio }),
		references: data.design.references,
		...listMeansAndTotals(data),
	};
}

/** @param variances the number of the random effects' variances and covariances */
export function* sumLikelihood(
	model: GlmModel,
	fit: Pick<RandomFit, "logLikelihood">,
	variances: number,
): Steps<ExactSum, Pick<GlmFit, "logLikelihood" | "aic">> {
	const { data, family } = model;
	// A linear fit has measured its likelihood with weights of mean 1.
	const constant = (yield* sumConstant(model)) - (family ? 0 : (data.records * log(model.weightUnit)) / 2);
	const logLikelihood = fit.logLikelihood + constant;
	const parameters = data.design.terms.length + variances + (family ? 0 : 1);
	return { logLikelihood, aic: 2 * (parameters - logLikelihood) };
}

/** Returns the part of the log likelihood that no parameter changes. */
export function* sumConstant({ data, family }: GlmModel): Steps<ExactSum, number> {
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
