/**
 * Laplace's approximation to a cluster's likelihood, which is the default of lme4's `glmer`. With the intercept σu at its
 * mode, the log likelihood is that of the rows − u² / 2 − log(D) / 2, where D = 1 + σ²W and W sums the rows' variances.
 * The derivatives are exact for that function: they allow for the movement of the mode.
 */
import { log } from "#src/statistics/elementary.ts";
import { addOuterProduct, packedLength } from "#src/statistics/matrices.ts";
import type { GlmModel } from "../regression/glmModel.ts";
import { whiten } from "../regression/newton.ts";
import { contributionOf, modeFrom, type Passes, type Rows, sumsAt } from "./clusters.ts";

/** The last step toward the mode, on the scale of the linear predictor. Its square is about the remaining error. */
const MODE_TOLERANCE = 1e-6;

/** A point of the search, with the coordinates in which the derivatives are taken. */
export interface Coordinates {
	/** Shape [terms, terms]: the basis of the coefficients. */
	readonly basis: Float64Array;
	readonly deviation: number;
	/** The unit of the deviation. */
	readonly scale: number;
}

/** One cluster's terms of the likelihood. The parameters are the coefficients and then the deviation. */
export interface ClusterTerms {
	readonly logLikelihood: number;
	/** The sum of the rows' variances at the mode. */
	readonly variance: number;
	readonly score: Float64Array;
	/** A packed upper triangle. */
	readonly information: Float64Array;
}

/** Returns undefined for a cluster without rows. The model must be logistic or Poisson. */
export function* approximateCluster(model: GlmModel, point: Coordinates): Passes<ClusterTerms | undefined> {
	const { basis, deviation, scale } = point;
	const ratio = deviation * deviation;
	const { intercept } = yield* modeFrom(model, yield* sumsAt(model, 0), 1 / ratio, () => MODE_TOLERANCE);
	const mode = yield* sumsAt(model, intercept);
	if (mode.variance === 0) return undefined;

	const terms = model.centers.length;
	const size = terms + 1;
	const shrinkage = 1 / (1 + ratio * mode.variance);
	const u = intercept / deviation;
	const residual = u / deviation;
	const means = mode.terms.map((sum, j) => model.centers[j]! + ratio * shrinkage * sum);
	const lever = 2 * u * shrinkage * scale;
	const sums = yield sumRows(model, { basis, means, lever, intercept });
	const { loss, skew, score, varianceSlope, byVariance, bySkew, byKurtosis } = splitSums(sums, size);

	// The derivatives of the deviation, of minus the rows' summed residuals, and of D.
	const alongDeviation = new Float64Array(size).fill(scale, terms);
	const residualFall = new Float64Array(size);
	whiten(
		mode.terms.map((sum) => shrinkage * sum),
		basis,
		residualFall,
	);
	residualFall[terms] = mode.variance * lever;
	const slope = varianceSlope.map(
		(one, j) => ratio * one + 2 * deviation * mode.variance * alongDeviation[j]!,
	);

	for (let j = 0; j < terms; j++) score[j]! += intercept * residualFall[j]!;
	score[terms] = residual * u * scale;
	for (let j = 0; j < size; j++) score[j]! -= (shrinkage * slope[j]!) / 2;

	// The factor of the mode's second derivatives in those of log(D) / 2.
	const bend = (ratio * skew * shrinkage * shrinkage) / 2;
	const information = byVariance.map(
		(one, at) => one + ratio * ((shrinkage * byKurtosis[at]!) / 2 - bend * bySkew[at]!),
	);
	addOuterProduct(information, residualFall, ratio);
	addOuterProduct(information, slope, -(shrinkage * shrinkage) / 2);
	addOuterProduct(information, alongDeviation, shrinkage * mode.variance + residual * (2 * bend - residual));
	const cross = varianceSlope.map((one, j) => deviation * (shrinkage * one - 2 * bend * residualFall[j]!));
	cross[terms]! *= 2;
	addLastColumn(information, cross, size, scale);

	const logLikelihood = -loss - (u * u) / 2 + log(shrinkage) / 2;
	return { logLikelihood, variance: mode.variance, score, information };
}

/** The skew and the kurtosis of a row are the first and second derivatives of its variance in its linear predictor. */
function splitSums(sums: Float64Array, size: number) {
	const takeMatrix = (index: number) => {
		const start = 2 + 2 * size + index * packedLength(size);
		return sums.subarray(start, start + packedLength(size));
	};
	return {
		loss: sums[0]!,
		skew: sums[1]!,
		score: sums.subarray(2, 2 + size),
		varianceSlope: sums.subarray(2 + size, 2 + 2 * size),
		byVariance: takeMatrix(0),
		bySkew: takeMatrix(1),
		byKurtosis: takeMatrix(2),
	};
}

interface Mode {
	readonly basis: Float64Array;
	/** Are subtracted from the terms, because the mode offsets that part of a change in the coefficients. */
	readonly means: Float64Array;
	/** The derivative of the mode in the deviation. */
	readonly lever: number;
	readonly intercept: number;
}

/** Returns the pass that adds the sums of {@link splitSums}, over the derivatives z of the rows' linear predictors. */
function sumRows(model: GlmModel, { basis, means, lever, intercept }: Mode) {
	const terms = means.length;
	const size = terms + 1;
	const isLogistic = model.family!.ratio === "odds";
	const [centered, z] = [new Float64Array(terms), new Float64Array(size)];
	const add = (rows: Rows, sums: Float64Array) => {
		const { score, varianceSlope, byVariance, bySkew, byKurtosis } = splitSums(sums, size);
		for (let row = rows.start; row < rows.end; row++) {
			const { loss, residual, variance } = contributionOf(model, rows, row, intercept);
			const weight = rows.frame.weight[row]! / model.weightUnit;
			if (weight === 0) continue;
			const mean = rows.frame.y[row]! - residual / weight;
			const skew = isLogistic ? variance * (1 - 2 * mean) : variance;
			const kurtosis = isLogistic ? variance * (1 - 6 * mean * (1 - mean)) : variance;

			for (let j = 0; j < terms; j++) centered[j] = rows.frame.x[row * terms + j]! - means[j]!;
			whiten(centered, basis, z);
			z[terms] = lever;
			sums[0]! += loss;
			sums[1]! += skew;
			for (let j = 0; j < size; j++) {
				score[j]! += residual * z[j]!;
				varianceSlope[j]! += skew * z[j]!;
			}
			addOuterProduct(byVariance, z, variance);
			addOuterProduct(bySkew, z, skew);
			addOuterProduct(byKurtosis, z, kurtosis);
		}
	};
	return { length: 2 + 2 * size + 3 * packedLength(size), add };
}

/** Adds weight × column to the last column of a packed upper triangle. */
export function addLastColumn(
	packed: Float64Array,
	column: Float64Array,
	size: number,
	weight: number,
): void {
	for (let i = 0, at = size - 1; i < size; at += size - ++i) packed[at]! += weight * column[i]!;
}
