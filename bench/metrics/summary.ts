/** Summarizes how often figures were shown, and how often their intervals held the truth. */
import { median } from "../bench.ts";
import type { Outcome } from "./trials.ts";

/** Each 95 % interval must hold the truth in at least this share of the runs that show it. */
export const MIN_COVERAGE = 0.9;

export interface Summary {
	readonly runs: number;
	/** The runs that showed the figure. */
	readonly shown: number;
	/** The runs that showed it with an interval, and those in which the interval missed. */
	readonly intervals: number;
	readonly misses: number;
	/** The mean width of the intervals, in the metric's unit. */
	readonly width: number;
	/** The median of the absolute error divided by the truth. */
	readonly relativeError: number;
}

export function summarize(outcomes: readonly Outcome[]): Summary {
	const shown = outcomes.flatMap(({ truth, figure }) => (figure ? [{ truth, ...figure }] : []));
	const bounded = shown.flatMap(({ truth, interval }) => (interval ? [{ truth, interval }] : []));
	// A truth of 0 or 1 is a sum of weights, and so has rounding errors.
	const slack = 1e-9;
	return {
		runs: outcomes.length,
		shown: shown.length,
		intervals: bounded.length,
		misses: bounded.filter(({ truth, interval: [low, high] }) => truth < low - slack || truth > high + slack)
			.length,
		width: bounded.reduce((sum, { interval: [low, high] }) => sum + high - low, 0) / bounded.length,
		relativeError: median(shown.map(({ truth, value }) => Math.abs((value - truth) / truth))),
	};
}

export function findCoverage({ intervals, misses }: Summary): number {
	return 1 - misses / intervals;
}

/** Groups the outcomes by some fields, and returns each group's fields and summary. */
export function summarizeBy<Fields extends object>(
	outcomes: readonly Outcome[],
	describe: (outcome: Outcome) => Fields,
): (Fields & Summary)[] {
	const groups = Map.groupBy(outcomes, (outcome) => JSON.stringify(describe(outcome)));
	return [...groups.values()].map((group) => ({ ...describe(group[0]!), ...summarize(group) }));
}

/** The fields that identify one metric of one report, on one population of one size, with or without noise. */
export function describeCell({ report, metric, setting: { population, rows, epsilon } }: Outcome) {
	return { report, metric, population: population.name, rows, epsilon };
}
