/** Isotonic regression by pooling adjacent violators (Ayer et al. 1955). */

/**
 * Returns the ascending sequence that is closest to `values` in weighted least squares.
 * @param weights positive, and equal by default
 */
export function isotonic(values: readonly number[], weights?: readonly number[]): number[] {
	const pools: { mean: number; weight: number; length: number }[] = [];
	for (const [index, mean] of values.entries()) {
		const pool = { mean, weight: weights?.[index] ?? 1, length: 1 };
		while (pools.length > 0 && pools.at(-1)!.mean > pool.mean) {
			const last = pools.pop()!;
			pool.weight += last.weight;
			pool.mean += ((last.mean - pool.mean) * last.weight) / pool.weight;
			pool.length += last.length;
		}
		pools.push(pool);
	}
	return pools.flatMap(({ mean, length }) => new Array<number>(length).fill(mean));
}
