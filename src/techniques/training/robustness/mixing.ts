/** Preprocessing that makes honest updates more alike on non-IID data, before a robust rule is applied. */

import { ascending } from "#crypto/aggregation/orderStatistics.ts";
import { AlthingError } from "#crypto/error.ts";
import { publicPermutation } from "#crypto/masking/publicPermutation.ts";
import { requireBreakdown } from "./breakdown.ts";
import { squaredDistances } from "./gram.ts";
import { mean, requireVectors, type Vectors } from "./vectors.ts";

/**
 * Replaces each vector by the mean of its n - f nearest neighbors, including itself (Allouah et al. 2023,
 * NNM).
 * @throws AlthingError `robustness.too_many_attackers`, `robustness.bad_vectors`
 */
export function mixNearestNeighbours(vectors: Vectors, attackers: number): Float64Array[] {
	requireVectors(vectors);
	requireBreakdown("nearest_neighbours", vectors.length, attackers);
	const { size, values } = squaredDistances(vectors);
	return vectors.map((_, i) => {
		const nearest = ascending(values.subarray(i * size, (i + 1) * size)).slice(0, size - attackers);
		return mean(
			vectors,
			nearest.sort((a, b) => a - b),
		);
	});
}

/**
 * Averages the vectors in ceil(n / bucketSize) random buckets (Karimireddy, He, Jaggi 2022). This lowers the
 * variance, and f attackers corrupt at most f buckets.
 * @param seed 32 bytes that no participant could choose when the vectors were made
 * @returns the buckets' means, and each bucket's members as sorted indices
 * @throws AlthingError `robustness.bad_argument`, `robustness.bad_vectors`
 */
export function mixBuckets(
	vectors: Vectors,
	bucketSize: number,
	seed: Uint8Array,
): { readonly means: Float64Array[]; readonly buckets: readonly (readonly number[])[] } {
	requireVectors(vectors);
	if (!Number.isSafeInteger(bucketSize) || bucketSize < 1) {
		throw new AlthingError(
			"robustness.bad_argument",
			`A bucket must have at least 1 vector, not ${bucketSize}.`,
		);
	}
	const order = publicPermutation(vectors.length, seed);
	const buckets: number[][] = [];
	for (let start = 0; start < order.length; start += bucketSize)
		buckets.push(order.slice(start, start + bucketSize).sort((a, b) => a - b));
	return { means: buckets.map((members) => mean(vectors, members)), buckets };
}
