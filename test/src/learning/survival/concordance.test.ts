/** The concordance from a test set's rows, and from its sums with and without noise. */
import { beforeEach, describe, expect, it } from "vitest";
import { encodeSurvival } from "#src/data/survivalLabel.ts";
import type { Estimated } from "#src/learning/measures/shares.ts";
import { Z_95 } from "#src/learning/measures/shares.ts";
import {
	buildSurvivalGrid,
	type SurvivalGrid,
	SurvivalTally,
	type TallySize,
} from "#src/learning/survival/survivalTally.ts";
import { estimateSurvivalQuality } from "#src/learning/survival/tallyQuality.ts";
import { mapTotals } from "#src/privacy/kernel/encodeCells.ts";
import { countConcordance, createDraws, type Design, drawLabel, estimateKaplanMeier } from "./cohorts.ts";
import { measureConcordances } from "./measureBlocks.ts";

describe("from rows", () => {
	// 60 rows with tied times and tied scores.
	const rows = Array.from({ length: 60 }, (_, i) => i);
	const outputs = rows.map((i) => (i * 7) % 11);
	const labels = rows.map((i) => encodeSurvival(12 - outputs[i]! + ((i * 5) % 13), i % 3 !== 0, 100));

	it("agrees with R's survival::concordance, but for one added event", () => {
		const { value, interval } = measureConcordances([{ outputs, labels }], []).measures.concordance!;
		expect(value).toBeCloseTo(0.705574912892, 9);
		expect(((interval[1] - value) / Z_95) ** 2).toBeCloseTo(0.001819080057 + 1 / (4 * 40 ** 2), 9);
	});

	it("counts a person once", () => {
		const twice = (values: number[]) => values.flatMap((value) => [value, value]);
		const personStarts = Uint32Array.from([...rows, 60], (person) => 2 * person);
		const repeated = measureConcordances(
			[{ outputs: twice(outputs), labels: twice(labels), personStarts }],
			[],
		);
		expect(repeated).toEqual(measureConcordances([{ outputs, labels }], []));
	});

	it("compares groups, and leaves out one without events", () => {
		const groups = Int32Array.from(rows, (i) => (i % 6 === 0 ? 2 : i % 2));
		const { each, gaps } = measureConcordances([{ outputs, labels, groups }], ["a", "b", "c"]).groups!;
		const odd = (values: number[]) => values.filter((_, i) => i % 2 === 1);
		expect(each.map(({ records }) => records)).toEqual([20, 30, 10]);
		expect(each[1]!.measures.concordance!.value).toBeCloseTo(countConcordance(odd(outputs), odd(labels)), 12);
		expect(each[2]!.measures.concordance).toBeUndefined();
		expect(gaps.concordance).toBeDefined();
	});
});

/** Each with the bins that a private job of 5,000 records would choose. */
const DESIGNS: [string, Design, Pick<SurvivalGrid, "timeBins" | "scoreBins">][] = [
	["a third have the event", { hazard: 0.5, censoring: 2 }, { timeBins: 4, scoreBins: 8 }],
	["the event is rare", { hazard: 0.05, censoring: 4 }, { timeBins: 2, scoreBins: 6 }],
	["nearly all have the event", { hazard: 8, censoring: 1e9 }, { timeBins: 8, scoreBins: 8 }],
	["times are tied", { hazard: 2, censoring: 1, steps: 28 }, { timeBins: 8, scoreBins: 8 }],
];

describe.each(DESIGNS)("from sums, where %s", (_, design, bins) => {
	let { uniform, normal } = createDraws(1);
	// The tests run in different shards, so none may depend on the draws of another.
	beforeEach(() => {
		({ uniform, normal } = createDraws(1));
	});
	const draw = (rows: number) => {
		const outputs = Array.from({ length: rows }, normal);
		return { classes: 0, outputs, labels: outputs.map((score) => drawLabel(score, design, uniform)) };
	};
	function setUp(populationRows = 20_000) {
		const population = draw(populationRows);
		const events = population.labels.filter((label) => label > 0).sort((a, b) => a - b);
		const times = [
			...new Set(
				Array.from({ length: 16 }, (_, i) => events[Math.ceil(((i + 1) * events.length) / 16) - 1]!),
			),
		];
		const end = design.steps ?? 1;
		const baseline = { times, cumulative: times.map((time) => (design.hazard * time) / end) };
		const exact = buildSurvivalGrid({ time: "time", event: "event", baseline, horizons: [end / 2] });
		const centre = 0.6 * (1 - events.length / population.labels.length);
		return {
			population,
			grids: { exact, noised: { ...exact, ...bins, centre, spread: 1.5 } },
			concordance: measureConcordances([population], []).measures.concordance!.value,
			risk: estimateKaplanMeier(population.labels, end / 2),
		};
	}
	function measure(size: TallySize, grid: SurvivalGrid, predictions: ReturnType<typeof draw>, sigma = 0) {
		const tally = new SurvivalTally(size);
		tally.add({ predictions, grid });
		const weighted = mapTotals({ layout: tally.layout(), totals: tally.sums });
		if (sigma > 0) tally.sums.set(weighted.map((sum) => sum + sigma * normal()));
		return estimateSurvivalQuality(tally, grid, sigma * sigma);
	}

	it("the bins hardly bias the figures", () => {
		const { population, grids, concordance, risk } = setUp();
		const exact = measure("exact", grids.exact, population);
		expect(Math.abs(exact.concordance!.value - concordance)).toBeLessThan(0.001);
		expect(Math.abs(exact.observedRisk!.value - risk)).toBeLessThan(0.002);
		expect(Math.abs(exact.predictedRisk!.value - risk)).toBeLessThan(0.015);
		expect(exact.records).toBeCloseTo(20_000, 6);
		expect(
			Math.abs(measure("noised", grids.noised, population).concordance!.value - concordance),
		).toBeLessThan(0.003);
	});

	it.each([
		["exact", 0],
		["noised", 3.5],
	] as const)("the %s intervals cover the truth", { tags: "slow" }, (size, sigma) => {
		// The truth is itself estimated, and its error would lower the coverage.
		const { grids, concordance, risk } = setUp(100_000);
		const trials = Array.from({ length: 200 }, () => measure(size, grids[size], draw(1000), sigma));
		const countCovered = (estimates: (Estimated | undefined)[], truth: number) =>
			estimates.filter((one) => one && one.interval[0] <= truth && truth <= one.interval[1]).length;
		expect(
			countCovered(
				trials.map((one) => one.concordance),
				concordance,
			),
		).toBeGreaterThanOrEqual(180);
		expect(
			countCovered(
				trials.map((one) => one.observedRisk),
				risk,
			),
		).toBeGreaterThanOrEqual(180);
	});
});
