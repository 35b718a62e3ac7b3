import { expect, it } from "vitest";
import { evaluationView } from "#node/models/evaluationView.ts";
import { measure } from "#src/analysis/measures.ts";
import { trainTrees } from "#src/analysis/simulation/trees.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed, techniqueOf } from "#src/catalog/techniques.ts";
import type { Specification } from "#src/jobs/specification.ts";
import { qualityRows, verdictsOn } from "#src/techniques/training/evaluation/qualityText.ts";
import { Smoother, smoothed } from "#src/techniques/training/evaluation/smoothing.ts";
import { predict } from "#src/techniques/trees/model/treeModel.ts";
import { dealt } from "#testnet/simulate/generatedTables.ts";
import { PRIVATE, tablesOfEachTask, treeJob, WHO } from "../../trees/training/treeJobs.ts";

const jobOf = (training: object = {}, privacy: object = PRIVATE) =>
	checkAnyJob({
		name: "job",
		technique: "federated_learning",
		data: { set: "digits-8x8" },
		model: { kind: "softmax_regression" },
		training: { rounds: 3, algorithm: "fedavg", ...training },
		privacy: { ...privacy, mechanism: "site_gaussian", samplingRate: 0.1 },
	});
const isFull = (job: Specification) => "training" in job && "finalMetrics" in Object(job.training);

it("gives a new job full metrics, unless it declines", () => {
	expect(isFull(asProposed(jobOf()))).toBe(true);
	expect(isFull(jobOf())).toBe(false);
	expect(isFull(asProposed(jobOf({ finalMetrics: "basic" })))).toBe(false);
});

it("refuses full metrics for a job that protects organizations", () => {
	const job = (training: object) => ({ ...jobOf(training), privacy: { ...PRIVATE, unit: "client" } });
	expect(isFull(asProposed(checkAnyJob(job({}))))).toBe(false);
	expect(() => asProposed(checkAnyJob(job({ finalMetrics: "full" })))).toThrow(/cannot be full/);
});

it("names the tally in the disclosure statement", () => {
	const stated = (job: Specification) =>
		JSON.stringify(techniqueOf(job).disclosure(resolveSpecification(job)));
	expect(stated(asProposed(jobOf()))).toContain("histograms of the predicted probabilities");
	expect(stated(asProposed(jobOf()))).toContain("confidence among right and among wrong predictions");
	expect(stated(jobOf())).not.toContain("histograms");
});

it.each(Object.entries(tablesOfEachTask(3000)))(
	"measures the released trees of three sites: %s",
	(task, table) => {
		const { sites, pooled } = dealt(table, 3);
		const training = { rounds: 8, finalEvaluationShare: 1, finalMetrics: "full" };
		const spec = treeJob(table.description, { kind: "boosted_trees" }, { training });
		const { model, metrics } = trainTrees(spec, sites, WHO, new Uint8Array(32));
		const { features, labels, rows } = pooled.heldOut;
		const classes = task === "regression" ? 0 : task === "binary" ? 2 : 3;
		const exact = measure({ classes, labels, outputs: predict(model, Float64Array.from(features)) });
		const shown = evaluationView(metrics);
		expect(shown.testRecords).toBe(rows);
		if (classes === 0) {
			expect(shown.r2).toBeCloseTo(exact.r2!, 4);
			expect(shown.meanLabel).toBeCloseTo(labels.reduce((sum, label) => sum + label) / rows, 2);
		} else {
			expect(shown.accuracy).toBe(exact.accuracy);
			// The scores of eight rounds lie within a few knots, which blurs their order.
			expect(Math.abs(shown.auc! - exact.auc!)).toBeLessThan(0.015);
		}
	},
);

const RARE = {
	testRecords: 1600,
	accuracy: 0.95,
	accuracyInterval: [0.93, 0.97],
	majorityAccuracy: 0.95,
	auc: 0.78,
	aucInterval: [0.66, 0.9],
	meanPredicted: 0.05,
	meanPredictedInterval: [0.045, 0.055],
	observedRate: 0.057,
	observedRateInterval: [0.04, 0.07],
} as const;

it("judges a classifier by its AUC, and not by its accuracy", () => {
	expect(verdictsOn(RARE)).toEqual([]);
	const useless = { ...RARE, auc: 0.51, aucInterval: [0.47, 0.55] as [number, number] };
	expect(verdictsOn(useless, undefined, true)[0]).toContain("epsilon");
	expect(verdictsOn(useless, undefined, false)[0]).toMatch(/or tighter bounds may help\.$/);
	expect(verdictsOn({ ...RARE, auc: 0.51, aucInterval: [0.47, 0.55] })[0]).toMatch(
		/^The model is no better than chance: AUC 0.51/,
	);
	expect(verdictsOn({ ...RARE, auc: 0.65, aucInterval: [0.45, 0.85] })[0]).toMatch(
		/^The test results do not show whether/,
	);
	expect(verdictsOn({ ...RARE, auc: undefined, aucInterval: undefined })[0]).toMatch(/^The AUC is unknown/);
});

it("judges a regression by its R²", () => {
	const verdict = (low: number, high: number) =>
		verdictsOn({ testRecords: 900, meanError: 3, r2: (low + high) / 2, r2Interval: [low, high] })[0];
	expect(verdict(0.01, 0.2)).toBeUndefined();
	expect(verdict(-0.1, 0.02)).toMatch(/no better than predicting the mean label/);
});

it("warns of a mean risk that is far from the true rate", () => {
	const low = { ...RARE, meanPredicted: 0.01, meanPredictedInterval: [0.009, 0.011] } as const;
	expect(verdictsOn(low, { kind: "class", classes: ["no", "yes"] })).toEqual([
		expect.stringContaining(
			'too low: the mean predicted risk of "yes" is 1.0 %, but the observed rate is 5.7 %',
		),
	]);
	expect(verdictsOn({ ...RARE, meanPredicted: 0.054, observedRateInterval: [0.056, 0.058] })).toEqual([]);
});

it("shows and judges nothing that is mostly noise", () => {
	expect([qualityRows({ ...RARE, tooNoisy: true }), verdictsOn({ ...RARE, tooNoisy: true })]).toEqual([
		[],
		[],
	]);
});

it("smooths rounds that are mostly noise, and leaves precise ones alone", () => {
	const point = (accuracy: number, reach: number) => ({
		accuracy,
		accuracyInterval: [accuracy - reach, Math.min(1, accuracy + reach)] as const,
	});
	const noisy = [0.68, 1, 0.84, 0.8].map((accuracy) => point(accuracy, 0.2));
	expect(smoothed(noisy)).toMatchObject([
		{ tooNoisy: true },
		{ tooNoisy: true },
		{
			accuracy: expect.closeTo(0.84),
			accuracyInterval: [expect.closeTo(0.725), expect.closeTo(0.955)],
			smoothedPoints: 3,
		},
		{ accuracy: expect.closeTo(0.88), smoothedPoints: 3 },
	]);
	const smoother = new Smoother();
	expect(noisy.map((round) => smoother.next(round))).toEqual(smoothed(noisy));
	const precise = [point(0.6, 0.1), { accuracy: 0.9 }, {}];
	expect(smoothed(precise)).toEqual(precise);
});
