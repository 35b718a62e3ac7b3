/** Rules based on nearest-neighbor distances: Krum, multi-Krum (Blanchard et al. 2017), Bulyan (El Mhamdi et al. 2018). */

import { ascending } from "#crypto/aggregation/orderStatistics.ts";
import { requireBreakdown } from "./breakdown.ts";
import { meanAroundMedian } from "./coordinates.ts";
import { type PairMatrix, squaredDistances, submatrix } from "./gram.ts";
import { mean, requireVectors, type Vectors } from "./vectors.ts";

/** Returns each vector's sum of squared distances to its n - f - 2 nearest neighbors. */
function krumScores({ size, values }: PairMatrix, attackers: number): Float64Array {
	const nearest = Math.max(1, size - attackers - 2);
	const scores = new Float64Array(size);
	for (let i = 0; i < size; i++) {
		const others = new Float64Array(size - 1);
		for (let j = 0, k = 0; j < size; j++) if (j !== i) others[k++] = values[i * size + j]!;
		others.sort();
		for (let k = 0; k < nearest && k < others.length; k++) scores[i]! += others[k]!;
	}
	return scores;
}

/**
 * Returns the sorted indices of the `count` vectors with the lowest scores. A count of 1 gives Krum, and n -
 * f gives multi-Krum.
 * @param distances the squared pairwise distances
 * @throws AlthingError `robustness.too_many_attackers`
 */
export function selectByKrum(distances: PairMatrix, attackers: number, count: number): number[] {
	requireBreakdown("krum", distances.size, attackers);
	return ascending(krumScores(distances, attackers))
		.slice(0, count)
		.sort((a, b) => a - b);
}

/**
 * Bulyan selects n - 2 f vectors by applying Krum repeatedly to the remaining ones. For each coordinate, it
 * then averages the n - 4 f values nearest to their median.
 * @throws AlthingError `robustness.too_many_attackers`, `robustness.bad_vectors`
 */
export function bulyan(
	vectors: Vectors,
	attackers: number,
): { readonly aggregate: Float64Array; readonly selected: readonly number[] } {
	requireVectors(vectors);
	requireBreakdown("bulyan", vectors.length, attackers);
	const distances = squaredDistances(vectors);
	const count = vectors.length - 2 * attackers;
	const left = [...vectors.keys()];
	const selected: number[] = [];
	while (selected.length < count) {
		const best = ascending(krumScores(submatrix(distances, left), attackers))[0]!;
		selected.push(...left.splice(best, 1));
	}
	selected.sort((a, b) => a - b);
	const chosen = selected.map((index) => vectors[index]!);
	return { aggregate: meanAroundMedian(chosen, count - 2 * attackers), selected };
}

/** Returns the mean of the selected vectors. A `count` of 1 gives Krum, and n - f gives multi-Krum. */
export function krum(
	vectors: Vectors,
	attackers: number,
	count: number,
): { readonly aggregate: Float64Array; readonly selected: readonly number[] } {
	requireVectors(vectors);
	const selected = selectByKrum(squaredDistances(vectors), attackers, count);
	return { aggregate: mean(vectors, selected), selected };
}
