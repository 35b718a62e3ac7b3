import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { distance, measure } from "#src/analysis/measures.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import type { Predictions } from "#src/learning/measures/predictions.ts";
import { overSeeds, student95 } from "#src/learning/measures/seeds.ts";
import { type Estimated, estimated, gap } from "#src/learning/measures/shares.ts";
import { Tally } from "#src/learning/measures/tally.ts";
import type { Measures } from "#src/learning/measures/testMetrics.ts";
import { type TestMetrics, testMetricsOf } from "#src/learning/measures/testMetrics.ts";
import { normalQuantile } from "#src/statistics/normal.ts";

const reference: {
	cases: (Predictions & { measures: Record<keyof Measures, number> })[];
	wilson: [yes: number, records: number, low: number, high: number][];
	student: [freedom: number, quantile: number][];
} = JSON.parse(readFileSync("test/vectors/scikit-learn-measures/measures.json", "utf8"));

const counts = (yes: number, no: number, noiseVariance = 0) => ({ yes, no, between: 0, noiseVariance });
const near = (value: number) => expect.closeTo(value, 9);

function tallyFor(classes: number, groups: number, scoreBins: number): Tally {
	const bounds = [0, classes === 0 ? 100 : 1] as const;
	return new Tally({ classes, bounds, scoreBins, groups, sites: 0, hasReference: groups > 0 });
}

describe("exact measures", () => {
	it.each(reference.cases)("are scikit-learn's with $classes classes, also from a tally", (predictions) => {
		const tally = tallyFor(predictions.classes, 0, 2048);
		tally.add({ predictions });
		const tallied = testMetricsOf(tally, 0, { groups: [], sites: [] }).measures;
		for (const [name, value] of Object.entries(predictions.measures)) {
			expect(measure(predictions)).toMatchObject({ [name]: near(value) });
			expect(tallied).toMatchObject({ [name]: { value: near(value) } });
		}
	});

	it("have SciPy's intervals", () => {
		for (const [yes, records, ...ends] of reference.wilson)
			expect(estimated(counts(yes, records - yes))?.interval).toEqual(ends.map(near));
		for (const [freedom, quantile] of reference.student) expect(student95(freedom)).toBeCloseTo(quantile, 7);
		expect(overSeeds([1, 3]).interval).toEqual([near(2 - student95(1)), near(2 + student95(1))]);
		expect(overSeeds([1]).interval).toBeUndefined();
	});

	it("tell groups and models apart", () => {
		const predictions = { classes: 2, labels: [1, 1, 0, 0, 1, 0], outputs: [0.9, 0.2, 0.1, 0.1, 0.8, 0.7] };
		const other = { ...predictions, outputs: [0.9, 0.8, 0.1, 0.1, 0.8, 0.7] };
		expect(distance(predictions, other)).toEqual({
			outputDistance: near(0.1),
			disagreement: 1 / 6,
			accuracyLost: 1 / 6,
			aucLost: near(1 / 9),
			logLossAdded: near(Math.log(4) / 6),
		});
		const tally = tallyFor(2, 3, 16);
		tally.add({ predictions, reference: other, groups: [0, 0, 0, 0, 1, 1] });
		expect(testMetricsOf(tally, 0, { groups: ["a", "b", "empty"], sites: [] })).toMatchObject({
			distance: { outputDistance: { value: near(0.1) }, accuracyLost: { value: near(1 / 6) } },
			groups: {
				each: [{ records: 4 }, { records: 2 }, { records: 0, measures: { accuracy: undefined } }],
				gaps: {
					accuracy: { value: 0.25 },
					positiveRate: { value: 0.75 },
					truePositiveRate: { value: 0.5 },
					falsePositiveRate: { value: 1 },
				},
			},
		});
	});

	it("leave out what is not defined, and refuse what does not fit", () => {
		expect(measure({ classes: 2, labels: [0, 0], outputs: [0.1, 0.2] })).toMatchObject({
			accuracy: 1,
			auc: undefined,
			f1: undefined,
		});
		expect(() => measure({ classes: 2, labels: [], outputs: [] })).toThrow("there are none");
		expect(() => measure({ classes: 3, labels: [0], outputs: [1] })).toThrow("needs 3 outputs");
		expect(() => measure({ classes: 2, labels: [2], outputs: [1] })).toThrow("not one of the 2 classes");
		expect(() => overSeeds([1, Number.NaN])).toThrow("finite");
	});
});

describe("intervals", () => {
	const random = seededRandomForTests(5);
	const names = { groups: ["a", "b", "c"], sites: [] };

	/** Of a model that is worse in each further group. */
	function drawn(classes: number, rows: number, noise: number): Record<string, Estimated | undefined> {
		const groups = Array.from({ length: rows }, () => Math.floor(3 * random()));
		const labels = groups.map(() => Math.floor(random() ** 1.5 * (classes || 100)));
		const model = (skill: number): Predictions => {
			const outputs = labels.flatMap((label, row) => {
				const spread = (4 + groups[row]!) / skill;
				if (classes === 0) return label + 12 * spread * (random() - 0.5);
				const odds = [0, 1, 2]
					.slice(0, classes)
					.map((one) => Math.exp(2 * Number(one === label) + spread * random()));
				const total = odds.reduce((sum, one) => sum + one);
				return odds.slice(classes === 2 ? 1 : 0).map((one) => one / total);
			});
			return { classes, labels, outputs };
		};
		const predictions = model(1);
		const tally = tallyFor(classes, 3, 16);
		tally.add({ predictions, reference: model(2), groups });
		if (noise > 0) tally.sums.set(tally.sums.map((sum) => sum + noise * normalQuantile(random())));
		const figures: TestMetrics = testMetricsOf(tally, noise ** 2, names);
		const gaps = Object.entries(figures.groups!.gaps).map(([name, one]) => [`gap in ${name}`, one]);
		return {
			...figures.measures,
			...figures.distance,
			...Object.fromEntries(gaps),
		};
	}

	it.each([0, 2, 3])(
		"hold the population's figures with %i classes, exact and under noise",
		{ tags: "slow" },
		(classes) => {
			const population = Object.entries(drawn(classes, 40_000, 0)).filter(([, one]) => one !== undefined);
			expect(population.length).toBeGreaterThan(4);
			for (const noise of [0, 5]) {
				const samples = Array.from({ length: 200 }, () => drawn(classes, 500, noise));
				for (const [name, truth] of population) {
					const intervals = samples.map((sample) => sample[name]!.interval);
					const held = intervals.filter(([low, high]) => low <= truth!.value && truth!.value <= high);
					expect(held.length, `${name}, noise ${noise}`).toBeGreaterThanOrEqual(178);
					// Not by being wide beyond use.
					const width = overSeeds(intervals.map(([low, high]) => high - low)).mean;
					const scatter = overSeeds(samples.map((sample) => sample[name]!.value)).standardDeviation;
					expect(width / scatter, `${name}, noise ${noise}`).toBeLessThan(12);
				}
			}
		},
	);

	it("show a gap only where chance and noise do not explain it", () => {
		expect(gap([counts(90, 10), counts(85, 15), counts(82, 18)])?.interval[0]).toBe(0);
		expect(gap([counts(900, 100), counts(820, 180)])?.interval[0]).toBeGreaterThan(0.04);
		expect(gap([counts(900, 100, 2500), counts(820, 180, 2500)])?.interval[0]).toBe(0);
		expect(gap([counts(900, 100, 100), counts(20, -3, 100)])).toBeUndefined();
	});
});
