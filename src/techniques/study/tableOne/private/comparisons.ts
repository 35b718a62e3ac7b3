/** Compares independent groups, with the sampling variance and the noise of each. */
import { dot, invertPositiveDefinite, multiplyVector } from "#src/statistics/matrices.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { HypothesisTest } from "../../contract/answer.ts";
import { TEST_NAMES } from "../../contract/testNames.ts";
import { chiSquaredTest } from "../../survival/curves.ts";
import { differenceOfMeans, differenceOfProportions } from "../differences.ts";
import { type NoisyMoments, type NoisyShares, proportionsOf, varianceOfMean } from "./summaries.ts";

/** Noise inflates an absolute difference. Beyond this, it alone would suggest an imbalance by the usual threshold. */
const MAX_DIFFERENCE_NOISE = 0.1;

export interface Comparison {
	readonly standardizedDifference: number | undefined;
	readonly test: HypothesisTest | undefined;
}

/** Tests whether independent normal vectors have the same mean. With one coordinate, the statistic is Cochran's Q. */
function homogeneity(vectors: Float64Array[], covariances: Float64Array[]): HypothesisTest | undefined {
	const size = vectors[0]!.length;
	const weights = covariances.map((covariance) => invertPositiveDefinite(covariance));
	if (size === 0 || !weights.every((weight) => weight !== undefined)) return undefined;
	const added = (parts: Float64Array[]) => parts[0]!.map((_, at) => sumOf(parts.map((part) => part[at]!)));
	const inverse = invertPositiveDefinite(added(weights));
	if (inverse === undefined) return undefined;
	const common = multiplyVector(
		inverse,
		added(vectors.map((vector, g) => multiplyVector(weights[g]!, vector))),
	);
	const residuals = vectors.map((vector) => vector.map((value, at) => value - common[at]!));
	const statistic = sumOf(
		residuals.map((residual, g) => dot(residual, multiplyVector(weights[g]!, residual))),
	);
	return chiSquaredTest(TEST_NAMES.noisyWald, statistic, size * (vectors.length - 1));
}

export function compareMeans(groups: readonly NoisyMoments[]): Comparison {
	const isClear = groups.every(
		(one) => one.isVarianceClear && 2 * one.noiseVariance < MAX_DIFFERENCE_NOISE ** 2 * one.variance,
	);
	return {
		standardizedDifference: isClear ? differenceOfMeans(groups) : undefined,
		test: homogeneity(
			groups.map(({ mean }) => Float64Array.of(mean)),
			groups.map((group) => Float64Array.of(varianceOfMean(group, 1))),
		),
	};
}

export function compareShares(groups: readonly NoisyShares[]): Comparison {
	const total = sumOf(groups.map(({ count }) => count));
	const pooled = proportionsOf(
		groups[0]!.shares.map(
			(_, level) => sumOf(groups.map(({ count, shares }) => count * shares[level]!)) / total,
		),
	);
	const size = pooled.length - 1;
	const covarianceOf = ({ count, noiseVariance }: NoisyShares) =>
		Float64Array.from({ length: size * size }, (_, at) => {
			const [i, j] = [Math.floor(at / size), at % size];
			const [p, q, same] = [pooled[i]!, pooled[j]!, Number(i === j)];
			return (same * p - p * q) / count + noiseVariance * (same - p - q + pooled.length * p * q);
		});
	const isClear = groups.every(({ noiseVariance }) => {
		const byLevel = pooled.map(
			(p) => (1 - 2 * p + pooled.length * p * p) / Math.max(p, Math.sqrt(noiseVariance)),
		);
		return 2 * noiseVariance * sumOf(byLevel) < MAX_DIFFERENCE_NOISE ** 2;
	});
	return {
		standardizedDifference: isClear
			? differenceOfProportions(groups.map(({ shares }) => proportionsOf(shares)))
			: undefined,
		test: homogeneity(
			groups.map(({ shares }) => Float64Array.from(shares.slice(0, size))),
			groups.map(covarianceOf),
		),
	};
}
