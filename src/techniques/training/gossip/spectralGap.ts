/** The spectral gap of a mixing matrix, which determines how fast gossip converges. */
import { norm } from "../robustness/vectors.ts";

/** One row of a symmetric, doubly stochastic matrix, without its diagonal. */
export type MixingRow = readonly { readonly other: number; readonly weight: number }[];

const ITERATIONS = 400;

/**
 * Estimates the second largest eigenvalue by magnitude of a symmetric, doubly stochastic matrix, by power
 * iteration orthogonal to the constant vector. The estimate is a lower bound, within 1% if the next
 * eigenvalue is close. It uses only + - x / and square roots in a fixed order, so every node gets the same
 * bits.
 * @param rows the diagonal is implied, because each row sums to 1
 */
export function secondEigenvalue(rows: readonly MixingRow[]): number {
	const n = rows.length;
	const diagonal = rows.map((row) => row.reduce((rest, { weight }) => rest - weight, 1));
	// Any starting vector that is not an eigenvector works. The golden ratio spreads its entries evenly.
	let vector = Float64Array.from({ length: n }, (_, index) => (0.6180339887498949 * (index + 1)) % 1);
	let eigenvalue = 0;
	if (!normalize(vector)) return 0;
	for (let iteration = 0; iteration < ITERATIONS; iteration++) {
		const next = new Float64Array(n);
		for (let one = 0; one < n; one++) {
			let sum = diagonal[one]! * vector[one]!;
			for (const { other, weight } of rows[one]!) sum += weight * vector[other]!;
			next[one] = sum;
		}
		eigenvalue = norm(next);
		vector = next;
		if (!normalize(vector)) return 0;
	}
	return Math.min(1, eigenvalue);
}

/** Centers the vector and scales it to length 1. Returns false if it is numerically zero. */
function normalize(vector: Float64Array): boolean {
	let mean = 0;
	for (const value of vector) mean += value;
	mean /= vector.length;
	for (let i = 0; i < vector.length; i++) vector[i]! -= mean;
	const length = norm(vector);
	if (length < 1e-12) return false;
	for (let i = 0; i < vector.length; i++) vector[i]! /= length;
	return true;
}
