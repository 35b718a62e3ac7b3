/** How often the 95% intervals contain the value of a large population. */
import { expect, it } from "vitest";
import type { Question } from "#src/learning/performance/localPlan.ts";
import { type ScoredRows, weighUnitsEqually } from "#src/learning/performance/localRows.ts";
import type { Estimate, Performance } from "#src/learning/performance/report.ts";
import { createDraws } from "../survival/cohorts.ts";
import { measure } from "./measure.ts";

const [TRIALS, ROWS, POPULATION] = [300, 400, 120_000];
const { uniform, normal } = createDraws(5);
const toProbability = (logit: number) => 1 / (1 + Math.exp(-logit));
const drawScores = (rows: number) => Float64Array.from({ length: rows }, normal);

function drawBinary(rows: number): ScoredRows {
	const scores = drawScores(rows);
	return {
		predictions: [scores.map((score) => toProbability(1.3 * score - 1.2))],
		outcomes: scores.map((score) => Number(uniform() < toProbability(score - 1))),
	};
}

/** A person's four rows have nearly the same score and outcome. */
function drawPersons(rows: number): ScoredRows {
	const [levels, lucks] = [drawScores(rows / 4), Float64Array.from({ length: rows / 4 }, uniform)];
	const units = Float64Array.from({ length: rows }, (_, row) => row >> 2);
	const scores = units.map((person) => levels[person]! + 0.3 * normal());
	return {
		predictions: [scores.map(toProbability)],
		outcomes: scores.map((score, row) => Number(lucks[row >> 2]! < toProbability(score))),
		units,
		weights: weighUnitsEqually(units),
	};
}

function drawNumbers(rows: number): ScoredRows {
	const scores = drawScores(rows);
	return {
		predictions: [scores],
		outcomes: scores.map((score) => 0.9 * score + Math.exp(0.3 * score) * normal()),
	};
}

function drawSurvival(rows: number): ScoredRows {
	const scores = drawScores(rows);
	const failures = scores.map((score) => (-2 * Math.log(1 - uniform())) / Math.exp(score));
	const times = failures.map((failure) => Math.min(failure, 3 * uniform()));
	return {
		predictions: [scores.map((score) => -Math.expm1(-0.4 * Math.exp(0.8 * score)))],
		outcomes: times.map((time, row) => Number(time === failures[row])),
		times,
		scores,
	};
}

function listEstimates({ measures, thresholds, decisionCurve, horizons }: Performance) {
	const { threshold: _, ...proportions } = thresholds?.[0] ?? {};
	const all = {
		...measures,
		...horizons?.[0]?.measures,
		...proportions,
		netBenefit: decisionCurve?.[29]?.netBenefit,
	};
	return new Map(Object.entries(all).filter(([, one]) => one !== undefined) as [string, Estimate][]);
}

it.each<[string, (rows: number) => ScoredRows, Question]>([
	["a classifier", drawBinary, { task: "classification", thresholds: [0.3] }],
	["persons with several rows", drawPersons, { task: "classification", thresholds: [0.5] }],
	["a regression", drawNumbers, { task: "regression" }],
	["a survival model", drawSurvival, { task: "survival", horizons: [1] }],
])("covers the truth for %s", { tags: "slow" }, (_, draw, question) => {
	const truth = listEstimates(measure(draw(POPULATION), question));
	const trials = Array.from({ length: TRIALS }, () => listEstimates(measure(draw(ROWS), question)));
	expect(truth.size).toBeGreaterThanOrEqual(7);
	for (const [name, { value }] of truth) {
		const intervals = trials.map((one) => one.get(name)!.interval);
		const coverage = intervals.filter(([low, high]) => low <= value && value <= high).length / TRIALS;
		expect.soft(coverage, name).toBeGreaterThan(0.9);
		expect.soft(coverage, name).toBeLessThan(0.995);
	}
});

it("covers the squared error of a skewed outcome", { tags: "slow" }, () => {
	// The outcome is log-normal, like a length of stay, and the prediction is its mean.
	const draw = (rows: number): ScoredRows => {
		const scores = drawScores(rows);
		return {
			predictions: [scores.map((score) => Math.exp(0.5 * score + 0.245))],
			outcomes: scores.map((score) => Math.exp(0.5 * score + 0.7 * normal())),
		};
	};
	const squaredError = Math.exp(0.99) * Math.expm1(0.49);
	const truths = {
		rootMeanSquaredError: Math.sqrt(squaredError),
		r2: 1 - squaredError / (Math.exp(0.74) * Math.expm1(0.74)),
	};
	const trials = Array.from({ length: TRIALS }, () => measure(draw(ROWS), { task: "regression" }).measures);
	for (const [name, truth] of Object.entries(truths)) {
		const intervals = trials.map((measures) => measures[name as keyof typeof truths]!.interval);
		const covering = intervals.filter(([low, high]) => low <= truth && truth <= high);
		expect(covering.length / TRIALS, name).toBeGreaterThan(0.88);
	}
});
