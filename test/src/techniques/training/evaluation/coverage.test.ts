/** A small seeded version of `npm run bench -- metrics`. A tree model's training is seeded too, so every run is the same. */
import { expect, it } from "vitest";
import { drawRecords, drawSample, POPULATIONS } from "#bench/metrics/populations.ts";
import { findCoverage, MIN_COVERAGE, summarize, summarizeBy } from "#bench/metrics/summary.ts";
import { PARTICIPANTS, trainModel } from "#bench/metrics/trainedModels.ts";
import { type Outcome, runTrials } from "#bench/metrics/trials.ts";
import { evaluationView } from "#node/models/evaluationView.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { unitOf } from "#src/learning/formats/describedRecords.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { intervalNote, verdictsOn } from "#src/techniques/training/evaluation/qualityText.ts";

const OPTIONS = { runs: 20, populationRows: 20_000, seed: 1 };
/** Among 40 intervals that cover 95 %, more misses than this occur once in a thousand times. */
const MAX_MISSES = 7;

it.each(POPULATIONS)("covers the truth for the population $name", async (population) => {
	const rows = population.hasPersons ? 5000 : 2000;
	const outcomes: Outcome[] = [];
	// Without noise, nothing is capped, and no interval can allow for outliers that a test set lacks.
	for (const epsilon of population.name === "outliers" ? [2] : [0, 2])
		outcomes.push(...(await runTrials({ population, kind: "explainable_boosting", rows, epsilon }, OPTIONS)));

	const all = summarize(outcomes);
	expect(all.intervals).toBeGreaterThan(0.3 * all.runs);
	expect(findCoverage(all)).toBeGreaterThanOrEqual(MIN_COVERAGE);
	const metrics = summarizeBy(outcomes, ({ report, metric }) => ({ report, metric }));
	expect(metrics.filter(({ misses }) => misses > MAX_MISSES)).toEqual([]);
});

it("fails an additive model that would predict zero for rare costs, and trains one for costs that are often zero", async () => {
	const train = (name: string) => {
		const population = POPULATIONS.find((one) => one.name === name)!;
		return runTrials({ population, kind: "additive", rows: 2500, epsilon: 2 }, { ...OPTIONS, runs: 1 });
	};
	expect(await train("rare costs")).toEqual([]);
	expect(await train("zero-inflated")).not.toEqual([]);
});

it.each(["linear", "boosted_trees"] as const)(
	"counts rows for a %s model that was fitted to rows",
	async (kind) => {
		const population = POPULATIONS.find(({ name }) => name === "clustered number")!;
		const { schema, ...records } = drawRecords(population, 1500, seededRandomForTests(1));
		const { dataset } = drawSample({ schema, ...records }, 1000, seededRandomForTests(2));
		const sites = new Array(PARTICIPANTS).fill({ train: dataset, heldOut: dataset });
		const model = await trainModel({ kind, schema, epsilon: 0, sites, words: (words) => words.fill(0) });
		const metrics = evaluationView(await model.evaluate("full", new Array(PARTICIPANTS).fill(dataset)));
		await model.dispose();

		const { factor, offset } = unitOf(schema)!;
		expect(metrics.testRecords).toBe(PARTICIPANTS * dataset.rows);
		expect(metrics.meanLabel).toBeCloseTo((factor * sumOf([...dataset.labels])) / dataset.rows + offset, 3);
		expect(Object.keys(metrics).filter((name) => name.endsWith("Interval"))).toEqual([]);
		expect(intervalNote(metrics, { hasNoise: false })).toMatch(/^Every row counts equally.*model evaluate/);
		expect(verdictsOn(metrics, schema.label, false)).toEqual([]);
	},
);
