/** Summarizes the runs of `npm run bench -- mnist`. */
import type { Cell } from "../bench.ts";
import type { Outcome } from "./mnistOpacus.ts";

/** Returns a system's row. Runs with the same index share their initial parameters, so the gap is paired. */
export function summarized(runs: readonly Outcome[], opacus: readonly Outcome[]): Record<string, Cell> {
	const percents = runs.map(({ accuracy }) => 100 * accuracy);
	const gaps = percents.map((percent, i) => percent - 100 * opacus[i]!.accuracy);
	const gap = mean(gaps);
	return {
		"noise multiplier": runs[0]!.noiseMultiplier,
		"mean %": mean(percents),
		"points from Opacus": gap,
		"standard error": Math.sqrt(mean(gaps.map((value) => (value - gap) ** 2)) / (gaps.length - 1)),
		"% by seed": percents.map((value) => value.toFixed(2)).join(" "),
	};
}

function mean(values: readonly number[]): number {
	return values.reduce((sum, value) => sum + value) / values.length;
}
