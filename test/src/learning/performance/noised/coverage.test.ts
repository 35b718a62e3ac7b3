/** A quick version of the benchmark `noised-validation`, and the bound on a row's vector. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { createDraws, drawRows, NOISED_POPULATIONS } from "#bench/metrics/noisedPopulations.ts";
import { createJudge, findCoverage, sampleRows, validateWithNoise } from "#bench/metrics/noisedTrials.ts";
import { runOnRows } from "#src/learning/performance/localRows.ts";
import { measureWithNoise, planNoisedSums } from "#src/learning/performance/noised/index.ts";
import { sumRows } from "#src/learning/performance/passes.ts";
import { measure } from "../measure.ts";

const pick = (...names: string[]) =>
	names.map((name) => NOISED_POPULATIONS.find((one) => one.name === name)!);
const EACH_TASK = pick("10% events, overfitted", "points", "three classes", "normal errors", "50% censored");

it.each(pick("10% events, overfitted", "normal errors", "outliers", "85% censored"))(
	"covers the truth where the noise exceeds the sampling error: $name",
	(described) => {
		const draws = createDraws(1);
		const population = drawRows(described, 20_000, draws);
		const judge = createJudge(population, described.question);
		const judged = Array.from({ length: 30 }, () =>
			judge(validateWithNoise(sampleRows(population, 1500, draws), described.question, 0.3, draws)),
		).flat();
		expect(judged.length).toBeGreaterThan(described.question.task === "regression" ? 120 : 150);
		expect(findCoverage(judged)).toBeGreaterThan(0.9);
		// The intervals are not simply too wide.
		const errors = judged.map(({ value, truth, standardError }) => Math.abs(value - truth) / standardError);
		expect(errors.filter((error) => error > 0.67).length / errors.length).toBeGreaterThan(0.3);
	},
);

it("gives no calibration slope that noise among the risks of 0 has decided", () => {
	const [described] = pick("1% events, too high");
	const draws = createDraws(5);
	const exact = drawRows(described!, 8000, draws);
	const rows = { ...exact, predictions: [exact.predictions[0]!.map((risk) => Math.round(100 * risk) / 100)] };
	// No case has the risk 0, so the slope is near 1.
	const outcomes = rows.outcomes.map((_, row) => Number(draws.uniform() < 2 * rows.predictions[0]![row]!));
	const slopes = Array.from({ length: 20 }, () =>
		validateWithNoise({ ...rows, outcomes }, described!.question, 0.25, draws),
	).flatMap((found) => found!.measures.calibrationSlope ?? []);
	expect(slopes.filter(({ interval: [, high] }) => high < 0.5)).toEqual([]);
});

it.each(EACH_TASK)("agrees with the exact figures if the noise is slight: $name", (described) => {
	const draws = createDraws(2);
	const rows = drawRows(described, 4000, draws);
	const found = validateWithNoise(rows, described.question, 20, draws)!;
	const judged = createJudge(rows, described.question)(found);
	expect(Math.abs(found.records - 4000)).toBeLessThan(10);
	expect(judged.length).toBeGreaterThanOrEqual(described.question.task === "regression" ? 5 : 7);
	for (const { figure, value, truth, standardError } of judged)
		expect(Math.abs(value - truth), figure).toBeLessThan(0.7 * standardError);
});

it.each(pick("10% events, overfitted", "skewed errors", "50% censored"))(
	"has calibration curves that follow the rows: $name",
	(described) => {
		const draws = createDraws(3);
		const rows = drawRows(described, 6000, draws);
		const { question } = described;
		const exact = measure(
			rows,
			question.task === "classification" ? { ...question, thresholds: [] } : question,
		);
		const found = validateWithNoise(rows, question, 20, draws)!;
		const curve = (found.horizons?.[1] ?? found).calibration!;
		const { meanPredicted, meanObserved } = (exact.horizons?.[1] ?? exact).measures;
		const average = (read: (point: (typeof curve)[number]) => number) =>
			curve.reduce((sum, point) => sum + (point.records * read(point)) / 6000, 0);
		expect(curve.length).toBe(10);
		expect(average(({ predicted }) => predicted) / meanPredicted!.value).toBeCloseTo(1, 1);
		expect(average(({ observed }) => observed!.value) / meanObserved!.value).toBeCloseTo(1, 1);
	},
);

it.each(EACH_TASK)("bounds the vector of any row, and survives false totals: $name", async (described) => {
	const { question } = described;
	const draws = createDraws(4);
	const rows = drawRows(described, 1000, draws);
	const isShare = question.task === "survival" || (question.task === "classification" && !question.ranksOnly);
	const number = fc.oneof(
		fc.double({ noNaN: true, noDefaultInfinity: true }),
		fc.double({ min: -5, max: 200, noNaN: true }),
	);
	const anyRow = fc.record({
		predictions: fc.float64Array({
			minLength: 3,
			maxLength: 3,
			noNaN: true,
			min: isShare ? 0 : -300,
			max: isShare ? 1 : 300,
		}),
		outcome: question.task === "regression" ? number : fc.nat(1),
		time: number,
		score: number,
	});

	for (const falsehood of [0, 30, 1e6]) {
		const statistic = measureWithNoise(question);
		let step = statistic.next();
		while (!step.done) {
			const { length, add } = step.value;
			expect(length).toBeLessThanOrEqual(planNoisedSums(question).maxLength);
			for (const row of await fc.sample(anyRow, { numRuns: 40, seed: 1 })) {
				const vector = new Float64Array(length);
				add(vector, 0, { ...row, entry: -Infinity, weight: 1, endsUnit: true }, 1);
				expect(Math.hypot(...vector)).toBeLessThan(1 + 1e-9);
			}
			const totals = runOnRows(
				rows,
				sumRows(length, (sums, row) => add(sums, 0, row, 1)),
			);
			step = statistic.next({ totals: totals.map((total) => total + falsehood * draws.normal()), noise: 1 });
		}
		expect(JSON.stringify(step.value ?? {})).not.toContain("null");
	}
});
