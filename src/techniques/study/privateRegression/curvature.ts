/** What a noisy information matrix says about the true one, and the covariance that follows. It takes no sum. */
import { type Eigen, mapEigenvalues, symmetricEigen } from "#src/statistics/eigen.ts";
import { dot, multiply, packedLength, sandwich, sizeOf, transpose } from "#src/statistics/matrices.ts";
import type { NoisyMatrix, Scatter } from "./stage.ts";

export interface Curvature extends Eigen {
	/** The standard deviation of the noise in one eigenvalue. */
	readonly noise: number;
	/** The largest eigenvalue that the noise alone would have. */
	readonly blur: number;
}

/** @param penalty the ridge's matrix, in the same coordinates */
export function curvatureOf({ matrix, noise }: NoisyMatrix, penalty: Float64Array): Curvature {
	const { values, vectors } = symmetricEigen(matrix.map((entry, at) => entry + penalty[at]!));
	// Noise pushes eigenvalues apart. This takes back the second-order term of their perturbation.
	const push = (value: number) =>
		values.reduce((sum, other) => sum + (value - other) / ((value - other) ** 2 + 2 * noise ** 2), 0);
	return {
		values: values.map((value) => value - noise ** 2 * push(value)),
		vectors,
		noise,
		blur: noise * Math.sqrt(2 * values.length),
	};
}

/** Returns an eigenvalue that is unlikely to be below the true one, so that Newton's steps do not overshoot. */
export function damped({ blur }: Curvature, value: number): number {
	return Math.max(value + blur / 2, blur);
}

/** Returns the inverse of the information, in which no direction counts as much weaker than the noise. */
export function inverseOf(curvature: Curvature): Float64Array {
	return mapEigenvalues(curvature, (value) => 1 / Math.max(value, curvature.blur / 2));
}

/** Returns the basis in which the damped information is a multiple of the identity, with the same trace. */
export function whitened(basis: Float64Array, curvature: Curvature): Float64Array {
	const mean = curvature.values.reduce((sum, value) => sum + damped(curvature, value), 0) / sizeOf(basis);
	return multiply(
		mapEigenvalues(curvature, (value) => Math.sqrt(mean / damped(curvature, value))),
		basis,
	);
}

/**
 * Estimates the covariance of the total score. The model's variance is scaled to the trace of the units' scatter, which
 * is noisier, and moved toward that scatter as far as their difference exceeds the noise (James-Stein shrinkage).
 */
export function scoreCovariance(
	variance: NoisyMatrix,
	scatter: Scatter,
	hasUnitDispersion: boolean,
): Float64Array {
	const modeled = symmetricEigen(variance.matrix);
	const positive = (value: number) => Math.max(value, variance.noise);
	const trace = modeled.values.reduce((sum, value) => sum + positive(value), 0);
	const excess = scatter.trace - trace;
	// A trace below the model's is kept only as far as it exceeds the noise. Overdispersion is always kept.
	const kept = hasUnitDispersion && excess < 0 ? trustIn(excess ** 2, scatter.noise ** 2) : 1;
	// Without a known dispersion, the trace's own noise widens the intervals, as Student's t would.
	const scaled = hasUnitDispersion
		? Math.max(trace + kept * excess, Math.min(trace, scatter.noise))
		: Math.sqrt(Math.max(scatter.trace, 0) ** 2 + 3 * scatter.noise ** 2);
	const ratio = scaled / trace;
	const guess = mapEigenvalues(modeled, (value) => ratio * positive(value));
	const difference = scatter.matrix.map((entry, at) => entry - guess[at]!);
	const entries = packedLength(modeled.values.length);
	const byChance = (entries + 2 * Math.sqrt(2 * entries)) * scatter.noise ** 2;
	const trust = trustIn(dot(difference, difference), byChance);
	const blend = guess.map((entry, at) => entry + trust * difference[at]!);
	return mapEigenvalues(symmetricEigen(blend), (value) => Math.max(value, 0));
}

/** Returns the part of a measured difference to keep, given its square and the square that noise explains. */
function trustIn(square: number, byChance: number): number {
	return Math.max(0, 1 - byChance / square);
}

export interface Uncertainty {
	/** On the columns' own scale. */
	readonly covariance: Float64Array;
	/** For each coefficient, the information in the directions that it depends on, as a multiple of the blur. */
	readonly support: Float64Array;
	/** About the root mean square of the standard error of a row's linear predictor. */
	readonly predictorError: number;
}

/**
 * Returns the sandwich covariance of the coefficients.
 * @param scores the covariance of the total score without noise
 * @param scoreNoise the standard deviation of the noise in each coordinate of the mean score
 */
export function uncertaintyOf(
	basis: Float64Array,
	curvature: Curvature,
	scores: Float64Array,
	scoreNoise: number,
): Uncertainty {
	const size = sizeOf(basis);
	const axes = transpose(basis);
	const inverse = inverseOf(curvature);
	const influence = multiply(axes, inverse);
	const meat = scores.map((entry, at) => (at % (size + 1) === 0 ? entry + scoreNoise ** 2 : entry));
	const rowOf = (matrix: Float64Array, row: number) => matrix.subarray(row * size, (row + 1) * size);
	const support = Float64Array.from({ length: size }, (_, row) => {
		const own = rowOf(influence, row);
		return dot(own, rowOf(axes, row)) / dot(own, own) / curvature.blur;
	});
	const trace = curvature.values.reduce((sum, value) => sum + Math.max(value, 0), 0);
	return {
		covariance: sandwich(influence, meat),
		support,
		predictorError: Math.sqrt(dot(inverse, meat) / trace),
	};
}
