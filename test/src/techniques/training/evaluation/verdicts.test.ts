import { expect, it } from "vitest";
import { measure } from "../../../../../src/learning/measures/measures.ts";
import { percentText, scoreText } from "../../../../../src/techniques/training/evaluation/metricText.ts";
import {
	intervalNote,
	qualityRows,
	verdictsOn,
} from "../../../../../src/techniques/training/evaluation/qualityText.ts";
import { drawn, mean, normal, random, shown, sigmoid } from "./simulatedEvaluation.ts";

type Shown = ReturnType<typeof shown>;
const shareOf = (runs: number, holds: () => boolean) =>
	mean(Array.from({ length: runs }, () => Number(holds())));
const says = (metrics: Shown, pattern: RegExp) => verdictsOn(metrics).some((text) => pattern.test(text));

it("does not call a regression useless that predicts rare large labels", () => {
	const draw = (): [number, number] => {
		const signal = random() < 0.005 ? 100 * (1 + random()) : 0.2 * normal();
		return [signal, signal + 2 * normal()];
	};
	expect(measure(drawn(0, 50_000, draw)).r2).toBeGreaterThan(0.95);
	expect(shareOf(30, () => says(shown(drawn(0, 3000, draw), { width: 2048 }), /no better/))).toBe(0);
});

it("mostly warns of a regression whose rare wild predictions make it worse than the mean", () => {
	const draw = (): [number, number] => {
		const signal = normal();
		return [random() < 0.01 ? signal + 15 : signal, signal + 0.5 * normal()];
	};
	expect(measure(drawn(0, 50_000, draw)).r2).toBeLessThan(-0.8);
	const isPassed = () => verdictsOn(shown(drawn(0, 1000, draw), { width: 2048 })).length === 0;
	expect(shareOf(100, isPassed)).toBeLessThan(0.35);
});

it("keeps R² narrow for a label without a tail", () => {
	const draw = (): [number, number] => {
		const signal = normal();
		return [signal, signal + 0.7 * normal()];
	};
	const isNarrow = () => (shown(drawn(0, 1000, draw), { width: 12 }).r2Interval?.[0] ?? 0) > 0.5;
	expect(shareOf(60, isNarrow)).toBeGreaterThan(0.85);
});

it("says beside a regression's figures that noise can hide extremes, unless there is none", () => {
	const useless = drawn(0, 20_000, () => [0, normal()]);
	const [noisy, exact] = [shown(useless, { width: 16 }), shown(useless, { width: 16, multiplier: 0 })];
	const measures = (metrics: Shown) => qualityRows(metrics).map((row) => row.measure);
	expect(measures(noisy)).toEqual(["R², without rare extremes", "mean error, without rare extremes"]);
	expect(scoreText(noisy)).toMatch(/without rare extremes$/);
	expect(verdictsOn({ ...noisy, r2: 0, r2Interval: [-0.01, 0.01] })[0]).toMatch(/^On ordinary records/);
	expect(measures(exact)).toEqual(["R²", "mean error"]);
	expect(verdictsOn(exact)[0]).toMatch(/no better than predicting the mean/);
});

it.each([
	[10, 300],
	[21, 500],
	[50, 1000],
])("warns of a constant model of %d classes on %d test records", { tags: "slow" }, (classes, rows) => {
	const shares = Array.from({ length: classes }, (_, k) => (k === 0 ? 0.8 : 0.2 / (classes - 1)));
	const label = { kind: "class", classes: shares.map(String) };
	const draw = (): [number[], number] => [
		shares,
		random() < 0.8 ? 0 : 1 + Math.floor(random() * (classes - 1)),
	];
	const runs = Array.from({ length: 12 }, () => shown(drawn(classes, rows, draw)));
	for (const metrics of runs) expect(verdictsOn(metrics, label)[0]).toMatch(/no better|cannot tell/);
	expect(Math.abs(mean(runs.map(({ majorityAccuracy }) => majorityAccuracy!)) - 0.8)).toBeLessThan(0.03);
});

it.each([0, 2.2])(
	"measures a calibrated model of a very rare class, at noise multiplier %d",
	(multiplier) => {
		const predictions = drawn(2, 300_000, () => {
			const risk = sigmoid(-10 + 1.5 * normal());
			return [risk, Number(random() < risk)];
		});
		const metrics = shown(predictions, { multiplier });
		expect.soft(metrics.meanPredictedInterval![0]).toBeLessThan(1.05 * mean(predictions.outputs));
		expect.soft(verdictsOn(metrics)).toEqual([]);
	},
);

it("covers the mean risk of a model with a small group at high risk", () => {
	const draw = (): [number, number] => {
		const risk = sigmoid(random() < 0.01 ? 2 + normal() : -5 + 0.5 * normal());
		return [risk, Number(random() < risk)];
	};
	const truth = mean(drawn(2, 200_000, draw).outputs);
	const covers = () => {
		const [low, high] = shown(drawn(2, 2000, draw)).meanPredictedInterval!;
		return low <= truth && truth <= high;
	};
	expect(shareOf(100, covers)).toBeGreaterThan(0.85);
});

it("warns of a model whose interval ends below a useful lead", () => {
	expect(verdictsOn({ testRecords: 1e5, auc: 0.506, aucInterval: [0.502, 0.51] })[0]).toMatch(
		/barely better than chance/,
	);
	expect(verdictsOn({ testRecords: 1e5, meanError: 1, r2: 0.002, r2Interval: [0.001, 0.003] })[0]).toMatch(
		/barely better/,
	);
	expect(verdictsOn({ testRecords: 1e5, auc: 0.59, aucInterval: [0.58, 0.6] })).toEqual([]);
});

it("caps the log loss of a certain mistake, and says so", () => {
	const metrics = shown(drawn(2, 20_000, () => [0, Number(random() < 0.5)]));
	expect(metrics.evaluationLoss).toBeCloseTo(8 * metrics.observedRate!, 1);
	expect(intervalNote(metrics, { hasNoise: true })).toContain("at most 8 to the log loss");
});

it("does not round a rare share to nothing", () => {
	expect([0, 0.00014, 0.057, 0.99986, 1].map((share) => percentText(share))).toEqual([
		"0.0 %",
		"0.014 %",
		"5.7 %",
		"99.986 %",
		"100.0 %",
	]);
});
