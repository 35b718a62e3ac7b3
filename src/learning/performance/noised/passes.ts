/**
 * How a statistic is computed from noised sums. It is a generator that yields a {@link NoisedPass} and receives the noisy
 * totals. A pass is a function of earlier totals and public values alone.
 */

import { sumOf } from "#src/statistics/sumOf.ts";
import type { Row } from "../passes.ts";
import { layOutPasses, type Results } from "../sideBySide.ts";

export interface NoisedPass {
	readonly length: number;
	/**
	 * Adds a row's vector, times `weight`, to `vector` from index `start` on. The row's vector has an L2 norm of at most 1,
	 * and depends on no other row. The row's own `weight` and `endsUnit` are not read.
	 */
	add(vector: Float64Array, start: number, row: Row, weight: number): void;
}

export interface NoisyTotals {
	readonly totals: Float64Array;
	/** The standard deviation of each total's noise, which is independent. */
	readonly noise: number;
}

export type NoisedStatistic<Result> = Generator<NoisedPass, Result, NoisyTotals>;

/** Takes one pass, and returns its totals. */
export function* sumWithNoise(length: number, add: NoisedPass["add"]): NoisedStatistic<NoisyTotals> {
	return yield { length, add };
}

/** Counts the rows in each of `cells` cells. A row whose cell is not one of them is not counted. */
export function countWithNoise(cells: number, findCell: (row: Row) => number): NoisedStatistic<NoisyTotals> {
	return sumWithNoise(cells, (vector, start, row, weight) => {
		const cell = findCell(row);
		if (cell >= 0 && cell < cells) vector[start + cell]! += weight;
	});
}

/**
 * Computes statistics side by side. Each vector is multiplied by the root of its share, so a row's norm stays at most 1.
 * @param shares their relative shares of the budget, which are equal by default. One that has ended leaves its share to the others.
 */
export function* shareBudget<const All extends readonly NoisedStatistic<unknown>[]>(
	statistics: All,
	shares: readonly number[] = statistics.map(() => 1),
): NoisedStatistic<Results<All>> {
	const steps = statistics.map((statistic) => statistic.next());
	for (;;) {
		const allShares = sumOf(steps.map((step, index) => (step.done ? 0 : shares[index]!)));
		const { parts, length } = layOutPasses(steps);
		if (parts.length === 0) return steps.map(({ value }) => value) as Results<All>;

		const factors = shares.map((share) => Math.sqrt(share / allShares));
		const { totals, noise } = yield* sumWithNoise(length, (vector, start, row, weight) => {
			for (const part of parts) part.pass.add(vector, start + part.start, row, weight * factors[part.index]!);
		});
		for (const { index, start, end } of parts)
			steps[index] = statistics[index]!.next({
				totals: totals.slice(start, end).map((total) => total / factors[index]!),
				noise: noise / factors[index]!,
			});
	}
}

/**
 * Computes one statistic for each of several disjoint groups of rows. They do not divide the budget, because a row adds to
 * one of them only.
 * @param findGroup returns the index of the row's statistic, or -1 for none
 */
export function* splitRows<Result>(
	statistics: readonly NoisedStatistic<Result>[],
	findGroup: (row: Row) => number,
): NoisedStatistic<Result[]> {
	const steps = statistics.map((statistic) => statistic.next());
	for (;;) {
		const { parts, length } = layOutPasses(steps);
		if (parts.length === 0) return steps.map(({ value }) => value as Result);

		const byGroup = new Map(parts.map((part) => [part.index, part]));
		const { totals, noise } = yield* sumWithNoise(length, (vector, start, row, weight) => {
			const part = byGroup.get(findGroup(row));
			part?.pass.add(vector, start + part.start, row, weight);
		});
		for (const { index, start, end } of parts)
			steps[index] = statistics[index]!.next({ totals: totals.slice(start, end), noise });
	}
}
