/** A small seeded version of `npm run bench -- metrics`. A tree model's training is seeded too, so every run is the same. */
import { expect, it } from "vitest";
import { POPULATIONS } from "#bench/metrics/populations.ts";
import { findCoverage, MIN_COVERAGE, summarize, summarizeBy } from "#bench/metrics/summary.ts";
import { type Outcome, runTrials } from "#bench/metrics/trials.ts";

const OPTIONS = { runs: 20, populationRows: 20_000, seed: 1 };
/** Among 40 intervals that cover 95 %, more misses than this occur once in a thousand times. */
const MAX_MISSES = 7;

it.each(POPULATIONS)("covers the truth for the population $name", async (population) => {
	const rows = population.hasPersons ? 5000 : 2000;
	const outcomes: Outcome[] = [];
	for (const epsilon of [0, 2])
		outcomes.push(...(await runTrials({ population, kind: "explainable_boosting", rows, epsilon }, OPTIONS)));

	const all = summarize(outcomes);
	expect(all.intervals).toBeGreaterThan(0.5 * all.runs);
	expect(findCoverage(all)).toBeGreaterThanOrEqual(MIN_COVERAGE);
	const metrics = summarizeBy(outcomes, ({ report, metric }) => ({ report, metric }));
	expect(metrics.filter(({ misses }) => misses > MAX_MISSES)).toEqual([]);
});

it("counts persons in a network's evaluation without noise", async () => {
	const population = POPULATIONS.find(({ name }) => name === "clustered outcome")!;
	const outcomes = await runTrials(
		{ population, kind: "linear", rows: 1000, epsilon: 0 },
		{ ...OPTIONS, runs: 40 },
	);
	const final = summarize(outcomes.filter(({ report }) => report === "final evaluation"));
	expect(findCoverage(final)).toBeGreaterThan(0.95);
});
