import { expect, it } from "vitest";
import { addWide, fromWide } from "#crypto/masking/wideRing.ts";
import { evaluationView } from "#node/models/evaluationView.ts";
import { Noise } from "#src/privacy/kernel/noise.ts";
import { finalContribution } from "#src/techniques/training/evaluation/finalContribution.ts";
import {
	type FinalEvaluationPlan,
	finalMetrics,
	type NamedEvaluation,
	planFinalEvaluation,
} from "#src/techniques/training/evaluation/finalEvaluation.ts";
import { LOSS_BOUND } from "#src/techniques/training/evaluation/metrics.ts";
import { metricsText } from "#src/techniques/training/evaluation/metricText.ts";
import { checkJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { AttachedTrainer } from "#src/techniques/training/local/attachedTrainer.ts";
import { LocalTrainer } from "#src/techniques/training/local/contribution.ts";
import { totalCharges } from "#src/techniques/training/plan/charges.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { initialState } from "#src/techniques/training/release/globalState.ts";
import { training } from "#src/techniques/training/technique.ts";
import { seededWordsForTests } from "#test/src/privacy/seededWordsForTests.ts";
import { digitsJob, digitsSites, WHO } from "../federation.ts";
import { numbered, questioning, withTrainer } from "../local/digitsProcess.ts";

const THREE = { participants: 3, corruption: 0, minimumSurvivors: 3 };
const SHARED = { mechanism: "distributed_gaussian", epsilon: 2, unit: "record" };
const NAMED = [
	{ name: "brier", low: 0, high: 1 },
	{ name: "days", low: -10, high: 30 },
];
const SITE = { examples: 100, correct: 80, lossSum: 50, namedSums: [20, 90] };

function released(plan: FinalEvaluationPlan, words = seededWordsForTests(1)) {
	const [sum, ...others] = [0, 1, 2].map(() => finalContribution(SHARED, plan, SITE, new Noise(words)));
	for (const vector of others) addWide(sum!, vector);
	return evaluationView(finalMetrics(plan, { sum: sum!, survivors: 3 }, undefined));
}

function jobWith(metrics: object | undefined, more: object = {}) {
	const job = withTrainer(digitsJob({ training: { finalEvaluationShare: 0.8 } }));
	return checkJobSpec({ ...job, training: { ...job.training, metrics }, ...more }) as typeof job;
}

it("reports exact means without noise", () => {
	const shown = released(planFinalEvaluation({ mechanism: "none" }, THREE, 0, 0, undefined, NAMED));
	expect(metricsText(shown)).toBe("loss 0.5  accuracy 80.0 %  brier 0.2  days 26");
});

it("covers the true means in about 95 of 100 evaluations", () => {
	const plan = planFinalEvaluation(SHARED, THREE, 3, 0, undefined, NAMED);
	const words = seededWordsForTests(2);
	const runs = Array.from({ length: 1000 }, () => released(plan, words).namedMetrics!);
	for (const [i, truth] of [0.2, 26].entries()) {
		const covered = runs.filter((run) => run[i]!.interval![0] <= truth && truth <= run[i]!.interval![1]);
		expect(Math.abs(covered.length - 950)).toBeLessThan(25);
	}
});

it("states the sensitivity of a record at every bound", () => {
	const named = Array.from({ length: 16 }, (_, i) => ({ name: `m${i}`, low: 0, high: 1 }));
	const plan = planFinalEvaluation(SHARED, THREE, 3, 0, undefined, named);
	const vectorOf = (site: NamedEvaluation) =>
		fromWide(finalContribution(SHARED, { ...plan, sigmaLocal: 0 }, site, new Noise()));
	const extreme = { examples: 1, correct: 1, lossSum: LOSS_BOUND, namedSums: named.map((_, i) => i % 2) };
	const distance = Math.hypot(...vectorOf(extreme));
	expect(distance).toBeLessThan(plan.sensitivity);
	expect(distance).toBeGreaterThan(0.99 * plan.sensitivity);
	expect(plan.sigmaLocal * Math.sqrt(3)).toBeGreaterThanOrEqual(3 * distance);
});

it("adds noise for the metrics, keeps the cost, and names them", () => {
	const [without, job] = [jobWith(undefined), jobWith({ days: [-10, 30] })];
	const [before, after] = [planTraining(without, WHO), planTraining(job, WHO)];
	expect(after.final!.sigmaLocal / before.final!.sigmaLocal).toBeCloseTo(Math.sqrt(2.25 / 2), 2);
	expect(totalCharges(job, after)).toEqual(totalCharges(without, before));
	expect(JSON.stringify(training.disclosure(job))).toContain("own metrics days (-10 to 30)");
});

it("asks a trainer only for the final model's metrics, and refuses a sum past the bounds", async () => {
	const spec = jobWith({ days: [-10, 30] });
	const plan = planTraining(spec, WHO);
	const data = numbered(digitsSites(5)[0]!);
	const trainer = new AttachedTrainer(spec, plan, data.train);
	const site = new LocalTrainer({ spec, plan, data, trainer, ownLoop: trainer });
	const state = initialState(spec, plan, "job", new Uint8Array(32), new Float32Array(plan.parameterCount));
	const evaluate = (round: number, sum: number) => {
		trainer.begin(
			questioning(async () => ({ facts: { lossSum: 0, correct: 0, "sum:days": sum }, arrays: {} })),
		);
		return site.evaluate(round, state);
	};

	const { rows } = data.heldOut;
	expect(await evaluate(0, rows)).not.toHaveProperty("namedSums");
	expect(await evaluate(spec.training.rounds, rows)).toMatchObject({ namedSums: [rows] });
	await expect(evaluate(spec.training.rounds, rows + 1)).rejects.toMatchObject({ code: "trainer.no_answer" });
});

it("refuses metrics that it cannot sum", () => {
	const many = (count: number) =>
		Object.fromEntries(Array.from({ length: count }, (_, i) => [`m${i}`, [0, 1]]));
	expect(() => jobWith({ ...many(15), ["m".repeat(27)]: [0, 1] })).not.toThrow();
	for (const metrics of [many(17), { ["m".repeat(28)]: [0, 1] }, { flat: [1, 1] }])
		expect(() => jobWith(metrics)).toThrow("training.metrics");
	expect(() => jobWith(many(1), { model: { kind: "softmax_regression" } })).toThrow(
		"needs model.kind trainer",
	);
});
