/**
 * Arithmetic on the vectors of several participants. Every sum runs in index order and every operation is
 * exactly rounded, so nodes with the same vectors get bit-identical results.
 */
import { AlthingError } from "#crypto/error.ts";
import { allFinite } from "#src/learning/finite.ts";
import { addScaled } from "#src/statistics/matrices.ts";
import { sumOfSquares } from "#src/statistics/sumOf.ts";

/** One vector of equal length for each participant, in an order that all nodes share. */
export type Vectors = readonly Float64Array[];

/**
 * @returns the common length
 * @throws AlthingError `robustness.bad_vectors` for an empty list, unequal lengths or non-finite values
 */
export function requireVectors(vectors: Vectors): number {
	const length = vectors[0]?.length;
	if (length === undefined) throw new AlthingError("robustness.bad_vectors", "There are no vectors.");
	for (const [index, vector] of vectors.entries()) {
		if (vector.length !== length || !allFinite(vector)) {
			throw new AlthingError(
				"robustness.bad_vectors",
				`Vector ${index} must have ${length} finite values, like the first.`,
				{ index, length },
			);
		}
	}
	return length;
}

export function norm(vector: Float64Array): number {
	return Math.sqrt(sumOfSquares(vector));
}

export function squaredDistance(one: Float64Array, other: Float64Array): number {
	let sum = 0;
	for (let i = 0; i < one.length; i++) {
		const difference = one[i]! - other[i]!;
		sum += difference * difference;
	}
	return sum;
}

/** Mean of the vectors, or of those at `indices`. */
export function mean(vectors: Vectors, indices: readonly number[] = [...vectors.keys()]): Float64Array {
	const sum = new Float64Array(vectors[0]!.length);
	for (const index of indices) addScaled(sum, vectors[index]!, 1);
	for (let i = 0; i < sum.length; i++) sum[i]! /= indices.length;
	return sum;
}
