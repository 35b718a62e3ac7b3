/** The means and variances of a Table 1's groups. */
import type { ExactSum, Steps } from "../../contract/analysis.ts";
import { momentsOf, type Sample } from "../../regression/moments.ts";

/** Three sums resolve a standard deviation of 1e-15 of the bounds' width. A smaller one counts as 0. */
export const MAX_MOMENT_SUMS = 3;

export interface Moments {
	readonly count: number;
	readonly mean: number;
	/** With the divisor count − 1. It is 0 if the sums cannot distinguish it from 0. */
	readonly variance: number;
}

/** @param samples each with at least two values */
export function* sampleMoments(samples: readonly Sample[], participants: number): Steps<ExactSum, Moments[]> {
	const moments = yield* momentsOf(samples, participants, MAX_MOMENT_SUMS);
	return moments.map(({ mean, spread }, index) => {
		const { count } = samples[index]!;
		return { count, mean, variance: (spread ** 2 * count) / (count - 1) };
	});
}

/** Returns the moments of several groups together. */
export function pooledMoments(groups: readonly Moments[]): Moments {
	const count = groups.reduce((sum, group) => sum + group.count, 0);
	const origin = groups[0]!.mean;
	const mean = origin + groups.reduce((sum, group) => sum + group.count * (group.mean - origin), 0) / count;
	const squares = groups.reduce(
		(sum, group) => sum + (group.count - 1) * group.variance + group.count * (group.mean - mean) ** 2,
		0,
	);
	return { count, mean, variance: squares / (count - 1) };
}
