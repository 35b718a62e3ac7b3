/** Two models on the same rows, against pROC, survival and base R. */
import { expect, it } from "vitest";
import { compareRows } from "#src/learning/performance/localMeasures.ts";
import type { ComparedMeasures } from "#src/learning/performance/report.ts";
import vectors from "#test/vectors/paired-intervals/r.json" with { type: "json" };

type Expected = Record<string, { model: number; other: number; standardError: number; interval?: number[] }>;

const toArray = (values: number[]) => Float64Array.from(values);
const near = (value: number) => expect.closeTo(value, 9);

function expectMeasures(found: ComparedMeasures, expected: Expected): void {
	expect(Object.keys(found)).toEqual(Object.keys(expected));
	for (const [name, { model, other, standardError, interval }] of Object.entries(expected)) {
		const isLoss = !["auc", "r2", "concordance"].includes(name);
		expect(found[name as keyof ComparedMeasures], name).toMatchObject({
			model: near(model),
			other: near(other),
			gain: {
				value: near(isLoss ? other - model : model - other),
				standardError: near(standardError),
				...(interval && { interval: interval.map(near) }),
			},
		});
	}
}

it.each(["classification", "regression"] as const)("compares two models for %s", (task) => {
	const { outcomes, outputs, expected } = vectors[task];
	const [own, other] = outputs.map((values) => [toArray(values)]);
	const rows = { predictions: own!, outcomes: toArray(outcomes) };
	const question = task === "regression" ? { task } : { task, thresholds: [] };
	expectMeasures(compareRows(rows, { predictions: other! }, question).measures, expected);
});

it("compares two survival models, and one that only ranks by its concordance alone", () => {
	const { outcomes, times, horizon, scores, outputs, expected, atHorizon } = vectors.survival;
	const [own, other] = [0, 1].map((i) => ({
		predictions: [toArray(outputs[i]!)],
		scores: toArray(scores[i]!),
	}));
	const rows = { ...own!, outcomes: toArray(outcomes), times: toArray(times) };
	const question = { task: "survival", horizons: [horizon] } as const;

	const { measures, horizons } = compareRows(rows, other!, question);
	expectMeasures(measures, expected);
	expectMeasures(horizons![0]!.measures, atHorizon);
	expect(compareRows(rows, { ...other!, predictions: [] }, question)).toEqual({ measures, horizons: [] });
});
