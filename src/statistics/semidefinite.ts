/**
 * Minimizes a quadratic function of positive semidefinite matrices by the barrier method (Boyd and Vandenberghe, "Convex
 * Optimization", section 11.6). As in matrices.ts, every node gets the same bits.
 */
import {
	cholesky,
	dot,
	identity,
	invertPositiveDefinite,
	multiply,
	multiplyVector,
	packedLength,
	packUpper,
	sandwich,
	sizeOf,
	transpose,
	unpackUpper,
} from "./matrices.ts";

/** The function gᵀz + zᵀHz / 2 of z = x - center, where x lists the packed upper triangles of the matrices. */
export interface Quadratic {
	readonly center: Float64Array;
	readonly gradient: Float64Array;
	readonly hessian: Float64Array;
}

/** Each matrix is held as a factor F of F Fᵀ, so that it stays positive definite however small an eigenvalue gets. */
export type Factors = readonly Float64Array[];

const WEIGHT_REDUCTION = 20;
const MAX_NEWTON_STEPS = 60;
const MAX_BARRIER_MULTIPLE = 4096;

/**
 * Follows the minima of the function plus a weight times minus the log determinants, as the weight falls. An eigenvalue
 * whose best value is 0 ends at about the last weight divided by the function's slope.
 * @returns the last local minimum. If the function is not convex, the path may end early, and `isComplete` is false.
 */
export function followCentralPath(
	quadratic: Quadratic,
	start: Factors,
	[firstWeight, lastWeight]: readonly [number, number],
): { readonly factors: Factors; readonly isComplete: boolean } {
	let factors = start;
	for (let weight = firstWeight; ; weight = Math.max(lastWeight, weight / WEIGHT_REDUCTION)) {
		const isLast = !(weight > lastWeight);
		for (let steps = 0; ; steps++) {
			const next = steps < MAX_NEWTON_STEPS ? takeNewtonStep(quadratic, factors, weight) : undefined;
			if (next === undefined) return { factors, isComplete: false };
			factors = next.factors;
			if (next.isConvex && next.length < (isLast ? 1e-4 : 0.25)) break;
		}
		if (isLast) return { factors, isComplete: true };
	}
}

export function expandFactors(factors: Factors): Float64Array[] {
	return factors.map((factor) => multiply(factor, transpose(factor)));
}

export function packMatrices(matrices: readonly Float64Array[]): Float64Array {
	return Float64Array.from(matrices.flatMap((matrix) => [...packUpper(matrix)]));
}

/** Moves each matrix to F (I + Δ) Fᵀ. In Δ, the barrier's derivatives are the same at every point. */
function takeNewtonStep({ center, gradient, hessian }: Quadratic, factors: Factors, weight: number) {
	const count = center.length;
	const shift = packMatrices(expandFactors(factors)).map((entry, k) => entry - center[k]!);
	const slopes = multiplyVector(hessian, shift).map((entry, k) => entry + gradient[k]!);
	const jacobian = findJacobian(factors, count);
	const isDiagonal = packMatrices(factors.map((factor) => identity(sizeOf(factor))));

	const inverted = invertCurvature(
		sandwich(jacobian, hessian),
		isDiagonal.map((flag) => weight * (2 - flag)),
	);
	if (inverted === undefined) return undefined;
	const { inverse, isConvex } = inverted;
	const descent = multiplyVector(jacobian, slopes).map((slope, k) => weight * isDiagonal[k]! - slope);
	const step = multiplyVector(inverse, descent);
	const length = Math.sqrt(
		dot(
			step,
			step.map((entry, k) => entry * (2 - isDiagonal[k]!)),
		),
	);

	// This damping keeps the matrices positive definite, and lowers the sum because the barrier is self-concordant.
	let end = 0;
	const moved: Float64Array[] = [];
	for (const factor of factors) {
		const start = end;
		end += packedLength(sizeOf(factor));
		const change = step.slice(start, end).map((entry, k) => isDiagonal[start + k]! + entry / (1 + length));
		const lower = cholesky(unpackUpper(change));
		if (lower === undefined) return undefined;
		moved.push(multiply(factor, lower));
	}
	return { factors: moved, length, isConvex };
}

/** Where the sum is not convex, a multiple of the barrier's curvature still gives a step that descends. */
function invertCurvature(own: Float64Array, barrier: Float64Array) {
	for (let multiple = 1; multiple <= MAX_BARRIER_MULTIPLE; multiple *= 4) {
		const curvature = own.slice();
		for (const [k, entry] of barrier.entries()) curvature[k * barrier.length + k]! += multiple * entry;
		const inverse = invertPositiveDefinite(curvature);
		if (inverse !== undefined) return { inverse, isConvex: multiple === 1 };
	}
	return undefined;
}

/** Row k holds the derivatives of x in entry k of the packed Δ. */
function findJacobian(factors: Factors, count: number): Float64Array {
	const jacobian = new Float64Array(count * count);
	let start = 0;
	for (const factor of factors) {
		const entries = packedLength(sizeOf(factor));
		for (let k = 0; k < entries; k++) {
			const unit = unpackUpper(new Float64Array(entries).fill(1, k, k + 1));
			jacobian.set(packUpper(sandwich(factor, unit)), (start + k) * count + start);
		}
		start += entries;
	}
	return jacobian;
}
