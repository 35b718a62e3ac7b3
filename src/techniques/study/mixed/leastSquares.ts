/**
 * Generalized least squares, by the upper triangular basis that whitens A: the cross-products of the centered terms and
 * of the residuals of the fit without random effects.
 */
import { multiply, transpose } from "#src/statistics/matrices.ts";
import type { GlmModel } from "../regression/glmModel.ts";
import type { Solution } from "../regression/newton.ts";

/** Returns the basis that whitens A if all random effects have the variance 0. */
export function findFirstBasis({ beta, basis, logLikelihood }: Solution): Float64Array {
	const size = beta.length;
	const larger = new Float64Array((size + 1) * (size + 1));
	for (let i = 0; i < size; i++) larger.set(basis.subarray(i * size, (i + 1) * size), i * (size + 1));
	return larger.fill(1 / Math.sqrt(2 * Math.abs(logLikelihood)), -1);
}

/**
 * The basis's last column is (-coefficients, 1) over the root of the residual sum of squares.
 * @returns the residual `variance` at the mean weight, and the `residualVariance` at the weight 1
 */
export function readEstimates(
	{ model, pooled }: { readonly model: GlmModel; readonly pooled: Solution },
	basis: Float64Array,
	degrees: number,
) {
	const terms = pooled.beta.length;
	const corner = basis.at(-1)!;
	const variance = 1 / (corner * corner * degrees);
	const root = pooled.basis.map((_, at) => basis[at + Math.floor(at / terms)]!);
	return {
		beta: pooled.beta.map((value, j) => value - basis[j * (terms + 1) + terms]! / corner),
		covariance: multiply(root, transpose(root)).map((entry) => entry * variance),
		variance,
		residualVariance: variance * model.weightUnit,
	};
}
