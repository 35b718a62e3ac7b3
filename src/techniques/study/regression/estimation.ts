/** A GLM's estimates with the parameter of its variance, if the family has one. */
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { Pearson, Theta } from "../contract/answer.ts";
import { createRefusal } from "../findings/shared.ts";
import { sumSquaredResiduals } from "./dispersion.ts";
import { evaluateModel, type GlmModel, solve } from "./glmModel.ts";
import type { Solution } from "./newton.ts";
import { preciseSum } from "./preciseSum.ts";
import { fitTheta } from "./theta.ts";

export interface Estimation {
	/** With the estimated theta, if it has one. */
	readonly model: GlmModel;
	/** The same with the expected information, from which R's `glm` and `sandwich` compute their standard errors. */
	readonly expected: GlmModel;
	/** Its basis whitens the expected information. */
	readonly solution: Solution;
	readonly theta?: Theta;
}

/** @throws AlthingError `study.disclosive`, and as `newton` */
export function* estimateModel(start: GlmModel): Steps<ExactSum, Estimation> {
	refuseFewDegrees(start);
	const first = yield* solve(start);
	const fit =
		start.family?.scale === "theta" ? yield* fitTheta(start, first) : { model: start, solution: first };

	const { model, solution } = fit;
	const loss = model.family?.expectedLoss;
	if (loss === undefined) return { ...fit, expected: model };

	const expected = { ...model, loss };
	const size = 1 + Math.abs(solution.logLikelihood);
	const { basis, logLikelihood } = yield* evaluateModel(expected, solution, size, "expected information");
	return { ...fit, expected, solution: { ...solution, basis, logLikelihood } };
}

/** With so few residual degrees of freedom, the sums that measure the variance would describe a few records. */
function refuseFewDegrees({ family, data, centers, strata }: GlmModel): void {
	const { records, smallestCell } = data;
	if (family?.scale === undefined || records - centers.length - (strata?.count ?? 0) >= smallestCell) return;
	throw createRefusal("study.disclosive/few_degrees", { smallestCell });
}

/** Returns Pearson's estimate of the dispersion. Its statistic is 0 if rounding hides the residuals. */
export function* estimateDispersion(
	{ expected: model, solution }: Estimation,
	degreesOfFreedom: number,
): Steps<ExactSum, Pearson> {
	const span = 64 * model.weightUnit * (2 * Math.abs(solution.logLikelihood) + 1e-6 * model.data.records);
	// Unlike the check for overdispersion, this limits no square, because the standard errors follow from the sum.
	const values = sumSquaredResiduals(model, solution.beta, ({ residual, variance }, weightUnit) =>
		residual === 0 ? 0 : (weightUnit * residual * residual) / variance,
	);
	const sum = { name: "dispersion", length: 1, span, ...values };
	const { total, rounding } = yield* preciseSum(sum, model.data.organizations);

	const statistic = total[0]! > 4 * rounding * span ? total[0]! : 0;
	return { statistic, degreesOfFreedom, dispersion: statistic / degreesOfFreedom, standardError: null };
}
