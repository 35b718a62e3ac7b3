/** What a node reports of capped sums, and what the intervals of a basic final evaluation cover. */
import { beforeEach, describe, expect, it } from "vitest";
import { evaluationView } from "#node/models/evaluationView.ts";
import {
	addSamplingError,
	planFinalEvaluation,
} from "#src/techniques/training/evaluation/finalEvaluation.ts";
import { metricsOf } from "#src/techniques/training/evaluation/metrics.ts";
import {
	basicIntervalNote,
	listMetricCaveats,
	metricsText,
} from "#src/techniques/training/evaluation/metricText.ts";
import type { ScoreKind } from "#src/techniques/training/evaluation/scoreKind.ts";
import { uncappedMetrics } from "#src/techniques/training/evaluation/uncappedEvaluation.ts";
import { type ReportingJob, selectReportable } from "#src/techniques/training/release/reportableMetrics.ts";
import { normal, random, reseed } from "./simulatedEvaluation.ts";

const RANGE = 200;
const REGRESSION = {
	model: { kind: "trainer" },
	data: {
		description: {
			label: { kind: "number", column: "y", bounds: [50, 250] },
			features: { heldBy: "trainer" },
		},
	},
	training: { metrics: { mae: [0, 10] } },
} as unknown as ReportingJob;

/** Returns the view of 1,000 records' mean capped loss and score. */
function report(loss: number, score: number, noiseVariance: number, kind?: ScoreKind) {
	const metrics = metricsOf({ loss: 125 * loss, score: 1000 * score, count: 1000, noiseVariance }, RANGE);
	return evaluationView(selectReportable(REGRESSION, { ...metrics }, kind));
}

describe("capped sums", () => {
	it("give neither a loss at the cap nor an unmeasured error without noise", () => {
		const view = report(8, 0, 0);
		expect(view).toEqual({ lossCap: 8, lossAtCap: true });
		expect(metricsText(view)).toBe("loss at its cap");
		expect(listMetricCaveats([view], false)).toEqual([expect.stringMatching(/^Warning.*early stop/)]);
		expect(report(0, 0, 0)).toEqual({ lossCap: 8, notMeasured: ["loss"] });
		expect(report(3.99, 0.75, 0)).toEqual({
			lossCap: 8,
			evaluationLoss: expect.closeTo(3.99),
			meanError: 50,
		});
		expect(report(4, 0.5, 0)).toEqual({ lossCap: 8, lossAtCap: true });
	});

	it("give no named metric whose exact mean lies on a bound", () => {
		expect(evaluationView(selectReportable(REGRESSION, { "own:mae": 10 }))).toEqual({ notMeasured: ["mae"] });
		expect(selectReportable(REGRESSION, { "own:mae": 9 })).toEqual({ "own:mae": 9 });
	});

	it("say with noise that the loss is at its cap", () => {
		const view = report(7, 0.01, 100, "none");
		expect(metricsText(view)).toMatch(/^loss 7\.00 \(.*\), capped$/);
		expect(listMetricCaveats([view], true)).toEqual([expect.stringMatching(/^Warning.*Scale the labels/)]);
		expect(report(1, 0.9, 100, "graded").lossAtCap).toBeUndefined();
	});

	it.each([
		["none", 0.3, 1e5, false],
		["hits", 0.9, 100, false],
		["graded", 0.01, 100, true],
		[undefined, 0.03, 100, false],
		[undefined, 0.1, 100, true],
	] as const)(
		"give an error from the kind %s, the score %d and the variance %d: %s",
		(kind, score, variance, isShown) => {
			expect(report(1, score, variance, kind).meanError !== undefined).toBe(isShown);
		},
	);
});

describe("the intervals of a final evaluation", () => {
	beforeEach(reseed);
	const RUNS = 300;
	const add = (values: number[]) => values.reduce((sum, value) => sum + value, 0);
	const countCovered = (truth: number, estimate: () => readonly (number | undefined)[]) =>
		Array.from({ length: RUNS }, estimate).filter(([low, high]) => low! <= truth && truth <= high!).length;

	it.each([
		["squared errors", () => normal() ** 2, 1],
		["log-normal losses", () => Math.exp(normal()), Math.exp(0.5)],
		["losses that are mostly zero", () => (random() < 0.1 ? -100 * Math.log(1 - random()) : 0), 10],
	])("cover the mean of %s without noise", (_, draw, truth) => {
		const covered = countCovered(truth, () => {
			const values = Array.from({ length: 100 }, draw);
			const loss = { count: 100, sum: add(values), squares: add(values.map((value) => value * value)) };
			const { lossLow, lossHigh } = uncappedMetrics({ loss, score: loss, named: [] }, [], undefined, true);
			return [lossLow, lossHigh];
		});
		expect(covered / RUNS).toBeGreaterThan(0.9);
	});

	it.each([0, 2, 10])("cover the accuracy with noise of %d records", (deviation) => {
		const covered = countCovered(0.8, () => {
			const right = Array.from({ length: 200 }, random).filter((value) => value < 0.8).length;
			const [score, rest] = [right + deviation * normal(), 200 - right + deviation * normal()];
			const sums = {
				loss: 10,
				score,
				count: score + rest,
				noiseVariance: deviation ** 2,
				isCountDerived: true,
			};
			const { accuracyLow, accuracyHigh } = metricsOf({ ...sums, recordUnit: 1 }, undefined);
			return [accuracyLow, accuracyHigh];
		});
		expect(covered / RUNS).toBeGreaterThan(0.92);
		expect(covered / RUNS).toBeLessThan(0.99);
	});

	it("cover only the noise in an earlier job, for organizations and for a person's rows, and say so", () => {
		const privacy = { mechanism: "distributed_gaussian", epsilon: 2, unit: "record" };
		const plan = planFinalEvaluation(privacy, { participants: 3, corruption: 0, minimumSurvivors: 3 }, 2);
		const covers = (keys: object) => {
			const job = { privacy, model: { kind: "mlp" }, data: { description: {} }, ...keys };
			return addSamplingError(job as never, plan).coversSampling === true;
		};
		const exactPersons = {
			privacy: { mechanism: "none" },
			data: { description: { person: { column: "id" } } },
		};
		expect([{}, { ...exactPersons, model: { kind: "trainer" } }].map(covers)).toEqual([true, true]);
		const uncovered = [{ privacy: { ...privacy, unit: "client" } }, exactPersons];
		expect(uncovered.map(covers)).toEqual([false, false]);
		expect(basicIntervalNote({ accuracyInterval: [0, 1] }, true)).toContain("not included");
		expect(basicIntervalNote({ accuracyInterval: [0, 1], coversSampling: true }, true)).toContain(
			"noise and the sampling",
		);
	});
});
