import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { evaluationView } from "#node/models/evaluationView.ts";
import type { Participation } from "#src/jobs/participation.ts";
import type { Evaluation } from "#src/learning/trainer.ts";
import { Noise } from "#src/privacy/kernel/noise.ts";
import { finalContribution } from "#src/techniques/training/evaluation/finalContribution.ts";
import {
	finalMetrics,
	planFinalEvaluation,
	testRecordRoom,
} from "#src/techniques/training/evaluation/finalEvaluation.ts";
import { LOSS_BOUND, metricsOf, type RoundMetrics } from "#src/techniques/training/evaluation/metrics.ts";
import { informative, metricsText, modelCaveat } from "#src/techniques/training/evaluation/metricText.ts";
import { seededWordsForTests } from "#test/src/privacy/seededWordsForTests.ts";

const THREE = { participants: 3, corruption: 0, minimumSurvivors: 3 };
const SHARED = { mechanism: "distributed_gaussian", epsilon: 2, unit: "record" };
const NONE = { mechanism: "none" } as const;

function held(examples: number, accuracy: number, loss = 0.6): Evaluation {
	return { examples, correct: examples * accuracy, lossSum: examples * loss };
}

/** Evaluates again and again, with fresh seeded noise. */
function evaluator(
	privacy: typeof SHARED | typeof NONE,
	who: Participation,
	multiplier: number,
	records?: number,
) {
	const plan = planFinalEvaluation(privacy, who, multiplier, records);
	const words = seededWordsForTests(1);
	return (sites: readonly Evaluation[], largestError?: number): RoundMetrics => {
		const sum = sites
			.map((site) => finalContribution(privacy, plan, site, new Noise(words)))
			.reduce((left, right) => left.map((value, i) => value + right[i]!));
		return finalMetrics(plan, { sum, survivors: sites.length }, largestError);
	};
}

describe("the 95 % interval", () => {
	const RUNS = 1500;
	const SEVEN = { participants: 7, corruption: 2, minimumSurvivors: 5 };
	it.each([
		["three organizations", SHARED, THREE, [50, 50, 60]],
		["one organization", SHARED, { participants: 1, corruption: 0, minimumSurvivors: 1 }, [160]],
		["more survivors than the noise was sized for", SHARED, SEVEN, new Array(7).fill(40)],
		["dropouts", SHARED, SEVEN, new Array(5).fill(40)],
		["each organization's own noise", { ...SHARED, mechanism: "site_gaussian" }, THREE, [20, 40, 200]],
	])(
		"covers the true accuracy in 93 to 97 of 100 evaluations with %s",
		{ tags: "slow" },
		(_, privacy, who, sizes) => {
			const evaluate = evaluator(privacy, who, 2.5);
			const sites = sizes.map((examples) => held(examples, 0.8));
			const covered = Array.from({ length: RUNS }, () => evaluate(sites)).filter(
				({ accuracyLow, accuracyHigh }) => accuracyLow! <= 0.8 && 0.8 <= accuracyHigh!,
			);
			expect(Math.abs(covered.length / RUNS - 0.95)).toBeLessThanOrEqual(0.02);
		},
	);

	it("covers a regression's error and its loss", () => {
		const evaluate = evaluator(SHARED, THREE, 2.5);
		const all = Array.from({ length: RUNS }, () => evaluate(new Array(3).fill(held(200, 0.85)), 200));
		const share = (holds: (one: RoundMetrics) => boolean) => all.filter(holds).length / RUNS;
		expect(share(({ errorLow, errorHigh }) => errorLow! <= 30 && 30 <= errorHigh!)).toBeCloseTo(0.95, 1.5);
		expect(share(({ lossLow, lossHigh }) => lossLow! <= 0.6 && 0.6 <= lossHigh!)).toBeCloseTo(0.95, 1.5);
	});

	it("keeps a width where noise takes the score beyond the count, and shows no loss of 0", () => {
		const metrics = metricsOf({ loss: -3, score: 230, count: 200, noiseVariance: 25 }, undefined);
		expect(metrics).toMatchObject({ accuracy: 1, accuracyLow: expect.closeTo(0.933, 3), accuracyHigh: 1 });
		expect(metrics).toMatchObject({ loss: expect.closeTo(0.196, 3), lossTooNoisy: 1 });
		expect(metricsText(evaluationView(metrics))).toMatch(/^accuracy/);
	});

	it("is marked and not shown from where it could be 50 points wide, but programs still get its metric", () => {
		const edge = 4 * 1.959964 * Math.SQRT2 * 10;
		const at = (count: number) => metricsOf({ loss: 9, score: count, count, noiseVariance: 100 }, undefined);
		expect(at(edge + 0.01).tooNoisy).toBeUndefined();
		expect(at(edge - 0.01)).toMatchObject({ accuracy: 1, loss: expect.any(Number), tooNoisy: 1 });
		expect(at(5)).toMatchObject({ accuracyLow: 0, accuracyHigh: 1, tooNoisy: 1 });
		expect(informative(evaluationView(at(edge - 0.01)))).toEqual({ tooNoisy: true, lossTooNoisy: true });
		for (const count of [0, -5]) expect(at(count)).toEqual({ tooNoisy: 1 });
	});
});

describe("the vector", () => {
	it("is moved by one record by no more than the sensitivity", async () => {
		const plan = planFinalEvaluation(NONE, THREE, 0);
		const unit = fc.oneof(fc.constantFrom(0, 1), fc.double({ min: 0, max: 1, noNaN: true }));
		await fc.assert(
			fc.property(fc.nat(1e6), unit, unit, unit, unit, (examples, accuracy, meanLoss, score, loss) => {
				const before = held(examples, accuracy, LOSS_BOUND * meanLoss);
				const after = {
					examples: examples + 1,
					correct: before.correct + score,
					lossSum: before.lossSum + LOSS_BOUND * loss,
				};
				const [a, b] = [before, after].map((one) => finalContribution(NONE, plan, one, new Noise()));
				const moved = Array.from(a!, (value, i) => (b![i]! - value) | 0);
				expect(Math.hypot(...moved)).toBeLessThanOrEqual(plan.sensitivity);
			}),
			{ seed: 1, numRuns: 500 },
		);
	});

	it("weighs every record alike, also where the sums wrap around the ring", () => {
		const sites = [held(30_000_000, 0.9), held(10_000_000, 0.5), held(0, 0)];
		expect(evaluator(NONE, THREE, 0)(sites)).toEqual({ accuracy: 0.8, loss: expect.closeTo(0.6, 6) });
		expect(evaluator(SHARED, THREE, 50)(sites).accuracy).toBeCloseTo(0.8, 4);
	});

	it.each([undefined, 355_117_738, 11_363_767_637, 90_910_141_098])(
		"is right when every participant fills its room (testRecordsPerSite %s)",
		(records) => {
			for (const [privacy, multiplier] of [
				[NONE, 0],
				[SHARED, 50],
			] as const) {
				const room = testRecordRoom(privacy, THREE, records);
				expect(room).toBeGreaterThanOrEqual(records ?? 532e6 / 3);
				const evaluate = evaluator(privacy, THREE, multiplier, records);
				const at = (examples: number) => evaluate(new Array(3).fill(held(examples, 0.999, LOSS_BOUND)));
				expect(at(room)).toMatchObject({
					accuracy: expect.closeTo(0.999, 5),
					loss: expect.closeTo(LOSS_BOUND, 4),
				});
				expect(at(1.01 * room).accuracy).toBeUndefined();
			}
		},
	);

	it("cannot be planned for more records than its coarsest grid holds", () => {
		const who = { ...THREE, participants: 64 };
		expect(planFinalEvaluation(NONE, who, 0, 8_522_825_728).scale).toBe(1);
		expect(() => planFinalEvaluation(NONE, who, 0, 8_522_825_729)).toThrow(
			/Lower training.testRecordsPerSite/,
		);
	});

	it("weighs every organization alike where those are protected", () => {
		const evaluate = evaluator({ ...SHARED, unit: "client" }, THREE, 0.01);
		expect(evaluate([held(9000, 0.9), held(10, 0.6), held(10, 0.6)]).accuracy).toBeCloseTo(0.7, 1);
	});

	it("gives no metrics without held-out records", () => {
		expect(evaluator(NONE, THREE, 0)([held(0, 0)])).toEqual({});
	});
});

it("prints no more digits than an interval supports, and says what an older model's metric is", () => {
	expect(metricsText({ accuracy: 0.77123, accuracyInterval: [0.7012, 0.8391] })).toBe(
		"accuracy 77 % (70 to 84 %)",
	);
	expect(metricsText({ meanError: 0.004, meanErrorInterval: [0, 0.31] })).toBe("off by 0.004 (0.00 to 0.31)");
	expect(metricsText({ tooNoisy: true })).toBe("metrics too noisy to show");
	const model = { round: 20, epsilon: 2, accuracy: 0.579 };
	expect(modelCaveat({ ...model, evaluatedRounds: 19 })).toBe(
		"of the model after round 19, noisy, interval unknown",
	);
	expect(modelCaveat({ ...model, evaluatedRounds: 20, accuracyInterval: [0.5, 0.6] })).toBeUndefined();
});

it("has intervals that contain the metrics of ten billion test records", () => {
	const plan = planFinalEvaluation(SHARED, { ...THREE, participants: 1, minimumSurvivors: 1 }, 3, "maximum");
	const vector = finalContribution(SHARED, plan, held(1e10, 0.8), new Noise(seededWordsForTests(1)));
	const metrics = finalMetrics(plan, { sum: vector, survivors: 1 }, undefined);
	expect(metrics.accuracyLow).toBeLessThan(0.8);
	expect(metrics.accuracyHigh).toBeGreaterThan(0.8);
	expect(metrics.accuracyHigh! - metrics.accuracyLow!).toBeLessThan(1e-5);
});
