/** The thresholds and the calibration that trainings and evaluation jobs derive from the tallies that they release. */

import { expect, it } from "vitest";
import { createDraws, drawRows, NOISED_POPULATIONS } from "#bench/metrics/noisedPopulations.ts";
import { createJudge, findBias, findCoverage, sampleRows } from "#bench/metrics/noisedTrials.ts";
import { Z_95 } from "#src/learning/measures/shares.ts";

import { Tally } from "#src/learning/measures/tally.ts";
import type { ScoredRows } from "#src/learning/performance/localRows.ts";
import { measureScoreBins } from "#src/learning/performance/noised/releasedTallies.ts";
import type { Performance } from "#src/learning/performance/report.ts";
import { type HeldOutMetrics, heldOutMetrics } from "#src/techniques/training/evaluation/heldOutMetrics.ts";
import { shown } from "#test/src/techniques/training/evaluation/simulatedEvaluation.ts";
import { measure } from "../measure.ts";

const OVERFITTED = NOISED_POPULATIONS[1]!;
const draws = createDraws(3);
const population = drawRows(OVERFITTED, 40_000, draws);

function toPredictions({ predictions, outcomes }: ScoredRows) {
	return {
		classes: 2,
		outputs: predictions[0]!,
		labels: outcomes,
	};
}

/** Returns a training's calibration and thresholds, with the standard errors that their intervals imply. */
function toPerformance({ thresholds, ...metrics }: HeldOutMetrics): Performance {
	const measures = {
		calibrationIntercept: {
			value: metrics.calibrationIntercept,
			interval: metrics.calibrationInterceptInterval,
		},
		calibrationSlope: { value: metrics.calibrationSlope, interval: metrics.calibrationSlopeInterval },
	};
	return JSON.parse(JSON.stringify({ measures, thresholds, decisionCurve: thresholds }), (key, field) => {
		if (field.interval !== undefined)
			return { ...field, standardError: (field.interval[1] - field.interval[0]) / (2 * Z_95) };
		return key in measures ? undefined : field;
	});
}

it("covers the population's calibration and thresholds from a private training's tally", () => {
	const judge = createJudge(population, OVERFITTED.question);
	const judged = Array.from({ length: 30 }, () => {
		const metrics = shown(toPredictions(sampleRows(population, 2000, draws)));
		return judge(toPerformance(metrics));
	}).flat();

	for (const name of [
		"calibrationIntercept",
		"calibrationSlope",
		"sensitivity",
		"positivePredictiveValue",
		"netBenefit",
	]) {
		const own = judged.filter(({ figure }) => figure === name);
		expect(own.length, name).toBeGreaterThanOrEqual(28);
		expect(findCoverage(own), name).toBeGreaterThan(0.85);
		expect(Math.abs(findBias(own)), name).toBeLessThan(0.5);
	}
});

it("allows for many records with one score next to a threshold", () => {
	const clustered = NOISED_POPULATIONS.find(({ name }) => name === "five distinct risks")!;
	const rows = drawRows(clustered, 20_000, draws);
	const found = toPerformance(shown(toPredictions(rows)));
	const judged = createJudge(rows, clustered.question)(found);
	expect(judged.filter(({ figure }) => figure === "specificity").length).toBeGreaterThan(3);
	expect(findCoverage(judged)).toBe(1);
});

it("never lets the sensitivity rise with the threshold", () => {
	const withCounts = (counts: number[]) => ({ counts, noiseVariance: 9 });
	const { thresholds } = measureScoreBins([withCounts([20, -8, 100, 288]), withCounts([900, 500, 300, 100])]);
	expect(thresholds.map(({ sensitivity }) => sensitivity!.value)).toEqual(
		[0.96, 0.96, 0.72].map((value) => expect.closeTo(value, 9)),
	);
});

it("gives a private training thresholds, but none without noise", () => {
	const predictions = toPredictions(sampleRows(population, 2000, draws));
	const metrics = shown(predictions);
	expect(heldOutMetrics.parse(metrics)).toEqual(metrics);
	expect(metrics.thresholds?.length).toBeGreaterThan(0);

	const { auc, thresholds, calibrationSlope } = shown(predictions, { multiplier: 0 });
	expect([auc !== undefined, thresholds, calibrationSlope]).toEqual([true, undefined, undefined]);
});

it("finds an evaluation job's thresholds at the edges of its bins", () => {
	const tally = new Tally({
		classes: 2,
		bounds: [0, 1],
		scoreBins: 16,
		groups: 0,
		sites: 0,
		hasReference: false,
	});
	tally.add({ predictions: toPredictions(population) });
	const [slight, heavy] = [1e-6, 400].map((variance) => measureScoreBins(tally.histograms(variance)[0]!));
	const thresholds = slight!.thresholds.map(({ threshold }) => threshold);
	expect(thresholds.slice(0, 3)).toEqual([0.010987, 0.075859, 0.182426]);

	const exact = measure(population, { task: "classification", thresholds });
	for (const [i, { sensitivity, positivePredictiveValue }] of slight!.thresholds.entries()) {
		const known = exact.thresholds![i]!;
		expect(sensitivity!.value).toBeCloseTo(known.sensitivity!.value, 3);
		expect(positivePredictiveValue!.interval[0]).toBeCloseTo(known.positivePredictiveValue!.interval[0], 3);
		expect(heavy!.thresholds[i]!.sensitivity!.standardError).toBeGreaterThan(sensitivity!.standardError);
	}
});
