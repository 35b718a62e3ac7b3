/**
 * Chooses the next covariance matrices from one evaluation, without a further sum. The step minimizes a quadratic model
 * over the positive semidefinite matrices, so it can land on a variance of 0 or a correlation of 1, and leave them again.
 */
import { mapEigenvalues, symmetricEigen } from "#src/statistics/eigen.ts";
import { cholesky, dot, identity, multiplyVector, sandwich } from "#src/statistics/matrices.ts";
import {
	expandFactors,
	type Factors,
	followCentralPath,
	packMatrices,
	type Quadratic,
} from "#src/statistics/semidefinite.ts";
import type { Evaluation } from "./componentLikelihood.ts";

/** One step lowers the residual variance to this share at the least. */
const MIN_SCALE = 0.01;
/** A smaller variance counts as 0. The unit is the variance of one cluster's own estimate. */
const NEGLIGIBLE_VARIANCE = 1e-7;
/** The observed information is used within this many standard errors of the maximum. */
const NEWTON_RANGE = 3;
/** With few clusters, a standard error is large, so the variances must also change by less than this share. */
const NEWTON_CHANGE = 0.4;
/** A parameter must keep this share of its information once the others are estimated. */
const MIN_INFORMATION = 1e-9;

export interface Step {
	/** For each block, in the evaluation's coordinates. */
	readonly covariances: readonly Float64Array[];
	/** The change of the packed covariances. */
	readonly change: Float64Array;
	/** In standard errors. */
	readonly length: number;
	/** Whether it used the observed information. The error after such a step is about its length squared. */
	readonly isNewton: boolean;
	/** Whether some combination of the effects has no variance. */
	readonly isSingular: boolean;
}

/** Whether the design tells all variances and covariances apart. That does not depend on their values. */
export function isIdentified({ expected, sizes }: Evaluation): boolean {
	const count = sizes.length;
	const lower = cholesky(expected);
	return (
		lower !== undefined &&
		sizes.every((size, k) => lower[k * (count + 1)]! > Math.sqrt(MIN_INFORMATION * size))
	);
}

export function listCovariances({ coordinates }: Evaluation): Float64Array[] {
	return coordinates.map(({ variances }) =>
		identity(variances.length).map((entry, at) => entry * variances[at % variances.length]!),
	);
}

/**
 * Fisher scoring finds the maximum of a balanced design in one step from anywhere. Newton's method takes over near the
 * maximum, unless its model has no minimum nearby.
 */
export function chooseStep(here: Evaluation): Step {
	const { expected, observed, gradient, shares, sizes, coordinates } = here;
	const size = Math.max(1, ...sizes);
	// The last weight is about the error in the deviance. A smaller one would be lost in rounding.
	const [nearWeight, lastWeight] = [Math.max(0.01, 1e-11 * size), Math.max(1e-10, 1e-13 * size)];
	const start = [identity(1), ...coordinates.map(({ variances }) => identity(variances.length))];

	const scoring = buildQuadratic(here, expected);
	const near = followCentralPath(scoring, start, [
		size + Math.sqrt(dot(gradient, gradient)),
		nearWeight,
	]).factors;
	const fisher = readStep(here, followCentralPath(scoring, near, [nearWeight, lastWeight]).factors);
	const isFar =
		fisher.length > NEWTON_RANGE || fisher.change.some((entry) => Math.abs(entry) > NEWTON_CHANGE);
	if (isFar) return { ...fisher, isNewton: false };

	// Dividing by the new residual variance bends the path of the ratios, which adds to the curvature.
	const count = shares.length;
	const curvature = observed.map((entry, at) => {
		const [k, l] = [Math.floor(at / count), at % count];
		return entry + gradient[k]! * shares[l]! + shares[k]! * gradient[l]!;
	});
	const path = followCentralPath(buildQuadratic(here, curvature), near, [nearWeight, lastWeight]);
	const newton = path.isComplete ? readStep(here, path.factors) : undefined;
	if (newton !== undefined && newton.length < NEWTON_RANGE) return { ...newton, isNewton: true };
	return { ...fisher, isNewton: false };
}

/**
 * The records' covariance is linear in the residual variance s and in the effects' covariances Φ, so the model is
 * quadratic in those. Both are relative to the present residual variance, and the first matrix is s - MIN_SCALE.
 * @param curvature in the ratios Φ / s, after profiling
 */
function buildQuadratic(here: Evaluation, curvature: Float64Array): Quadratic {
	const { gradient, shares, degrees } = here;
	const ratios = packMatrices(listCovariances(here));
	const count = ratios.length;
	// Row by row, how s and each entry of Φ change Φ - s × ratios, and the mean log variance.
	const toRatios = Float64Array.of(...ratios.map((ratio) => -ratio), ...identity(count));
	const toScale = Float64Array.of(1 - dot(shares, ratios), ...shares);
	return {
		center: Float64Array.of(1 - MIN_SCALE, ...ratios),
		gradient: multiplyVector(toRatios, gradient),
		hessian: sandwich(toRatios, curvature).map(
			(entry, at) => entry + degrees * toScale[Math.floor(at / (count + 1))]! * toScale[at % (count + 1)]!,
		),
	};
}

function readStep(here: Evaluation, factors: Factors): Omit<Step, "isNewton"> {
	const [excess, ...matrices] = expandFactors(factors);
	const scale = MIN_SCALE + excess![0]!;
	const eigens = matrices.map((matrix) => symmetricEigen(matrix.map((entry) => entry / scale)));
	const covariances = eigens.map((eigen) =>
		mapEigenvalues(eigen, (value) => (value < NEGLIGIBLE_VARIANCE ? 0 : value)),
	);

	const before = packMatrices(listCovariances(here));
	const change = packMatrices(covariances).map((entry, k) => entry - before[k]!);
	return {
		covariances,
		change,
		length: Math.sqrt(dot(change, multiplyVector(here.expected, change)) / 2),
		isSingular: eigens.some(({ values }) => values.at(-1)! < NEGLIGIBLE_VARIANCE),
	};
}
