/**
 * Private partition selection by Gaussian thresholding: the Gaussian sparse histogram mechanism of Wilkins, Kifer,
 * Zhang and Karrer, "Exact Privacy Analysis of the Gaussian Sparse Histogram Mechanism" (2022), with discrete noise.
 *
 * A record counts in at most one cell. Cells of a public domain are all released with noise. Any other key gets noise
 * if at least `minimumCount` records have it, and is released if its noisy count reaches the threshold.
 *
 * Privacy. If a record leaves the set of keys that get noise unchanged, this is the Gaussian mechanism at L2
 * sensitivity 1, post-processed. Otherwise it takes one key from `minimumCount` - 1 to `minimumCount`. That key is
 * released with probability at most delta, and the output has the same law on both datasets when it is not. So the
 * mechanism is charged as a Gaussian, and delta is added directly (joint convexity of the hockey-stick divergence).
 */
import { normalQuantileOfLogTail } from "../../statistics/normal.ts";
import { sampleExactGaussian } from "../samplers/exactGaussian.ts";
import { RandomWords } from "../samplers/randomWords.ts";
import { runMechanism } from "./recording.ts";

export interface SparseHistogram {
	/** Counts of the cells of a public domain. */
	readonly cells: readonly number[];
	/** Counts of keys that come from the records. */
	readonly keys: ReadonlyMap<string, number>;
}

export interface Selection {
	/** Parameter of the discrete Gaussian noise on each count. */
	readonly sigma: number;
	/** Keys with fewer records are never released; an integer >= 1. */
	readonly minimumCount: number;
	/** An upper bound on the probability that a key with `minimumCount` records is released, in (0, 1/2). */
	readonly delta: number;
}

/**
 * Returns the minimum noisy count of a released key. Discrete Gaussian noise reaches m no more often than
 * continuous noise reaches m - 1 (Canonne, Kamath, Steinke 2020, Proposition 25).
 */
export function selectionThreshold({ sigma, minimumCount, delta }: Selection): number {
	// The quantile is accurate to 1e-9.
	return minimumCount + 1 + Math.ceil(sigma * (normalQuantileOfLogTail(Math.log(delta)) + 1e-6));
}

/**
 * Releases a histogram. Charge the budget before calling this.
 * @returns noisy counts of all public cells, and of the selected keys sorted by code unit
 */
export function selectPartitions(
	histogram: SparseHistogram,
	selection: Selection,
	words: RandomWords = new RandomWords(),
): SparseHistogram {
	const { sigma, minimumCount } = selection;
	const candidates = [...histogram.keys]
		.filter(([, count]) => count >= minimumCount)
		.sort(([a], [b]) => (a < b ? -1 : 1));
	return runMechanism(
		{ name: "schema", sensitivity: 1, norm: "l2", parameter: sigma },
		() => [...histogram.cells, ...inBuckets(candidates, minimumCount)],
		() => {
			const threshold = selectionThreshold(selection);
			const noisy = (count: number): number => count + sampleExactGaussian(sigma, words);
			const keys = candidates.map(([key, count]) => [key, noisy(count)] as const);
			return {
				cells: histogram.cells.map(noisy),
				keys: new Map(keys.filter(([, count]) => count >= threshold)),
			};
		},
	);
}

const BUCKETS = 1024;

/** For the replay audit, hashes the candidates' counts above the minimum into a vector of fixed length. */
function inBuckets(candidates: readonly (readonly [string, number])[], minimumCount: number): number[] {
	const buckets = new Array<number>(BUCKETS).fill(0);
	for (const [key, count] of candidates) {
		const bucket = [...key].reduce((hash, letter) => (31 * hash + letter.codePointAt(0)!) % BUCKETS, 0);
		buckets[bucket]! += count - minimumCount + 1;
	}
	return buckets;
}
