/** Paginates the audit entries that a check cites, given as ascending inclusive ranges. */
type Ranges = readonly (readonly [number, number])[];

export function citedCount(ranges: Ranges): number {
	return ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0);
}

/**
 * Returns up to `count` indices, newest first, after skipping the `skipped` newest. The cost does not depend
 * on the ranges' lengths.
 */
export function citedIndices(ranges: Ranges, skipped: number, count: number): number[] {
	const indices: number[] = [];
	let toSkip = skipped;
	for (const [first, last] of ranges.toReversed()) {
		for (let index = last - toSkip; index >= first && indices.length < count; index--) indices.push(index);
		toSkip = Math.max(0, toSkip - (last - first + 1));
	}
	return indices;
}
