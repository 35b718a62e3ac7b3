/** Numbers one organization's clusters, and adds up values by cluster. Neither leaves the organization. */
import { MAX_CLUSTERS } from "#src/data/features/clusterColumns.ts";
import { addOuterProduct, packedLength } from "#src/statistics/matrices.ts";
import { addToSet, type Scans, sumOverBlocks } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Pool } from "./valueGuards.ts";

/** The field of a design, and of its frames, that has the clusters. */
export type ClusterRole = "grouping" | "errorClusters";

/** Each cluster's index, by its code. */
export type ClusterIndex = ReadonlyMap<number, number>;

/** Finds the clusters that have a complete row. Past {@link MAX_CLUSTERS}, it finds one more, which the guards refuse. */
export function* indexClusters({ frameOf }: Pool, role: ClusterRole): Scans<ClusterIndex> {
	const { sets } = yield {
		lasting: role,
		sets: [MAX_CLUSTERS + 1],
		add: (block, tally) => addToSet(tally, 0, Float64Array.from(new Set(frameOf(block)[role]))),
	};
	return new Map(Array.from(sets[0]!, (code, index) => [code, index]));
}

/**
 * Returns `width` sums for each cluster.
 * @param add adds a block's rows, each to the sums of its code
 */
export function* sumByCluster(
	index: ClusterIndex,
	width: number,
	add: (block: StudyTable, sumsOf: (code: number) => Float64Array) => void,
): Scans<Float64Array[]> {
	const split = (all: Float64Array) =>
		Array.from(index.values(), (at) => all.subarray(at * width, (at + 1) * width));
	const totals = yield* sumOverBlocks(index.size * width, (block) => {
		const all = new Float64Array(index.size * width);
		const parts = split(all);
		add(block, (code) => parts[index.get(code)!]!);
		return all;
	});
	return split(totals);
}

/** Returns the packed sum of the outer products of scores, each of `width` values, times G / (G − 1) for G clusters. */
export function sumSquares(scores: readonly Float64Array[], width: number, clusters: number): Float64Array {
	const products = new Float64Array(packedLength(width));
	for (const score of scores) addOuterProduct(products, score, 1);
	return products.map((sum) => (sum * clusters) / (clusters - 1));
}
