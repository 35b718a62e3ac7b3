/** The pooled figures against other libraries (test/vectors/performance) and against the figures of one file. */
import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import type { Question } from "#src/learning/performance/localPlan.ts";
import type { GuardedPerformance } from "#src/learning/performance/pooled/result.ts";
import type { GroupedRows } from "#src/learning/performance/pooled/sums.ts";
import { type CountedPerformance, MEASURES, type Measures } from "#src/learning/performance/report.ts";
import { measure } from "../measure.ts";
import {
	BINARY,
	drawBinary,
	drawClasses,
	drawRegression,
	drawSurvival,
	drawUniforms,
	filterRows,
	groupIntoPersons,
	pool,
} from "./pooling.ts";

const REFERENCE = JSON.parse(
	readFileSync(new URL("../../../../vectors/performance/reference.json", import.meta.url), "utf8"),
);
const CLASSIFIER: Question = { task: "classification", thresholds: [] };
const SURVIVAL = { task: "survival", horizons: [2, 5], revealTimes: true } as const;
const REGRESSION = { task: "regression" } as const;

/** Ten values, as the points of a clinical score have. */
const toPoints = (x: number) => Math.max(0, Math.min(9, Math.round(4 + 2 * x)));
const toSteps = (x: number) => (toPoints(x) - 4) / 2;

/** Only ranks depend on the bins of predictions. @param otherwise the tolerance of the other measures */
function expectClose(found: Measures, expected: Measures, ranks: number, otherwise: number): void {
	for (const name of MEASURES) {
		const [own, other] = [found[name], expected[name]];
		if (name === "accuracy" && own === undefined) continue;
		expect(own === undefined, name).toBe(other === undefined);
		if (own === undefined || other === undefined) continue;
		const tolerance = name === "auc" || name === "concordance" ? ranks : otherwise;
		expect(Math.abs(own.value - other.value), name).toBeLessThan(tolerance);
		expect(Math.abs(own.standardError / other.standardError - 1), name).toBeLessThan(0.05);
	}
}

/** Compares in units of the standard errors, whatever the unit of the label is. */
function expectSameInErrors(found: Measures, expected: Measures, digits: number): void {
	for (const [name, own] of Object.entries(expected)) {
		const estimate = found[name as keyof Measures]!;
		expect((estimate.value - own!.value) / own!.standardError, name).toBeCloseTo(0, digits);
		expect(estimate.standardError / own!.standardError, name).toBeCloseTo(1, digits);
	}
}

function expectSameReport(found: GuardedPerformance, expected: CountedPerformance, ranks = 0.002): void {
	const otherwise = expected.horizons ? 0.01 : 1e-4;
	expect(found).toMatchObject({ records: expected.records, units: expected.units });
	expectClose(found.measures, expected.measures, ranks, otherwise);
	for (const field of ["classes", "horizons"] as const) {
		expect(found[field]?.map(({ events }) => events)).toEqual(expected[field]?.map(({ events }) => events));
		for (const [at, one] of found[field]?.entries() ?? [])
			expectClose(one.measures, expected[field]![at]!.measures, ranks, otherwise);
	}
}

describe("on the 240 rows of the test vectors", () => {
	type Lists = { predictions: number[][]; outcomes: number[]; times?: number[]; scores?: number[] };
	const toRows = ({ predictions, outcomes, times, scores }: Lists): GroupedRows => ({
		predictions: predictions.map((one) => Float64Array.from(one)),
		outcomes: Float64Array.from(outcomes),
		times: times && Float64Array.from(times),
		scores: scores && Float64Array.from(scores),
	});

	it.each([
		["binary", BINARY],
		["classes", { ...BINARY, outputs: 3 }],
		["regression", REGRESSION],
	] as const)("the measures of %s agree with other libraries", (name, question) => {
		const { measures } = pool(toRows(REFERENCE[name]), question);
		const expected = Object.entries<{ value: number }>(REFERENCE[name].expected.measures);
		expect(expected.length).toBeGreaterThan(2);
		for (const [key, { value }] of expected)
			expect(measures[key as keyof Measures]?.value, key).toBeCloseTo(value, key === "auc" ? 2 : 5);
	});

	it("the concordance agrees with lifelines", () => {
		const { measures } = pool(toRows(REFERENCE.survival), {
			task: "survival",
			horizons: REFERENCE.horizons,
			revealTimes: true,
		});
		expect(measures.concordance!.value).toBeCloseTo(REFERENCE.survival.concordance, 2);
	});
});

describe("equals the report of one file", () => {
	it.each([
		["two classes", drawBinary(1000, 1)],
		["a 1% outcome", drawBinary(3000, 2, -5.2)],
		["ten distinct predictions", drawBinary(1000, 3, -1, toSteps)],
		["predictions near 0 and 1", drawBinary(1000, 4, 0, (x) => 4 * x)],
		["persons with three rows", groupIntoPersons(drawBinary(3000, 5), 3)],
	])("for %s, with its thresholds and decision curve", (_, rows) => {
		const found = pool(rows, BINARY);
		const thresholds = found.thresholds!.map(({ threshold }) => threshold);
		const expected = measure(rows, { task: "classification", thresholds });
		expectSameReport(found, expected);

		const round = (value: unknown) =>
			JSON.parse(JSON.stringify(value), (_, one) => (typeof one === "number" ? expect.closeTo(one, 6) : one));
		expect(thresholds.length).toBeGreaterThan(1);
		expect(found.thresholds).toEqual(round(expected.thresholds));
		expect(expected.decisionCurve).toEqual(expect.arrayContaining(round(found.decisionCurve)));
	});

	it("in its default thresholds and ten calibration groups, if no cell is small", () => {
		const rows = drawBinary(20_000, 1, 0, (x) => 0.6 * x);
		const { thresholds, calibration, withheld } = pool(rows, BINARY);
		expect(thresholds!.map(({ threshold }) => threshold)).toEqual(
			[0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8, 0.9].slice(0, thresholds!.length),
		);
		expect(withheld?.calibrationGroups).toBeUndefined();
		const expected = measure(rows, CLASSIFIER).calibration!;
		for (const [at, { predicted, observed }] of calibration!.entries()) {
			expect(predicted).toBeCloseTo(expected[at]!.predicted, 2);
			expect(Math.abs(observed!.value - expected[at]!.observed!.value)).toBeLessThan(0.01);
		}
	});

	it("in the slope of a few nearly separated rows, and in its absence", () => {
		const slopes = Array.from({ length: 12 }, (_, seed) => {
			const rows = drawBinary(60, seed, 0, (x) => 10 * x);
			const [found, expected] = [pool(rows, BINARY), measure(rows, CLASSIFIER)].map(
				({ measures }) => measures.calibrationSlope?.value,
			);
			expect(found, `seed ${seed}`).toEqual(expected && expect.closeTo(expected, 3));
			return found;
		});
		expect(new Set(slopes.map((slope) => typeof slope)).size).toBe(2);

		const { outcomes } = drawBinary(100, 1);
		expect(
			pool({ predictions: [outcomes.map(() => 0.3)], outcomes }, BINARY).measures.calibrationSlope,
		).toBeUndefined();
	});

	it("in a high AUC and in the concordance of 100 rows, whose bins are wide", () => {
		for (let seed = 1; seed <= 5; seed++) {
			const [ranked, followed] = [
				drawBinary(100, seed, 0, (x) => 6 * x),
				drawSurvival(100, seed, { horizons: [] }),
			];
			expect(pool(ranked, BINARY).measures.auc!.value).toBeCloseTo(
				measure(ranked, CLASSIFIER).measures.auc!.value,
				2,
			);
			const question = { task: "survival", horizons: [], revealTimes: true } as const;
			const [found, expected] = [pool(followed, question), measure(followed, question)].map(
				({ measures }) => measures.concordance!.value,
			);
			expect(Math.abs(found! - expected!)).toBeLessThan(0.01);
		}
	});

	it.each([undefined, 0.25, 1])(
		"in the mean concordance of 100 rows with grouped times, at the step %s",
		(step) => {
			const question = { task: "survival", horizons: [] } as const;
			let bias = 0;
			for (let seed = 1; seed <= 20; seed++) {
				const rows = drawSurvival(100, seed, { horizons: [], ...(step && { step }) });
				const [found, expected] = [pool(rows, question), measure(rows, question)];
				bias += (found.measures.concordance!.value - expected.measures.concordance!.value) / 20;
			}
			expect(Math.abs(bias)).toBeLessThan(0.015);
		},
	);

	it("for three classes", () => {
		const rows = drawClasses(1000, 1);
		expectSameReport(pool(rows, { ...BINARY, outputs: 3 }), measure(rows, CLASSIFIER));
	});

	it("for points, which get no calibration", () => {
		const { predictions, outcomes } = drawBinary(3000, 1, -1, toSteps);
		const distinct = [...new Set(predictions[0])].sort((one, other) => one - other);
		const points = predictions[0]!.map((value) => distinct.indexOf(value));
		const found = pool(
			{ predictions: [points], outcomes },
			{ ...BINARY, ranksOnly: true, thresholds: [3, 5.5] },
		);
		const expected = measure(
			{ predictions, outcomes },
			{ task: "classification", thresholds: [distinct[3]!, distinct[6]!] },
		);

		expect(Object.keys(found.measures)).toEqual(["auc", "meanObserved"]);
		expect(found.measures.auc!.value).toBeCloseTo(expected.measures.auc!.value, 9);
		expect(found).not.toHaveProperty("calibration");
		expect(found.thresholds!.map(({ threshold, sensitivity }) => [threshold, sensitivity!.value])).toEqual(
			[3, 5.5].map((threshold, at) => [threshold, expected.thresholds![at]!.sensitivity!.value]),
		);
		const usual = pool({ predictions: [points], outcomes }, { ...BINARY, ranksOnly: true });
		const asked = [
			...usual.thresholds!.map(({ threshold }) => threshold),
			...(usual.withheld?.thresholds ?? []),
		];
		expect(asked.sort()).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9]);
	});

	it.each([
		[0, 1],
		[0, 1e-12],
		[1e12, 1e8],
		[-37, 0.001],
	])("for a regression around %d in steps of %d", (shift, unit) => {
		const rows = drawRegression(600, 1, shift, unit);
		const [found, expected] = [pool(rows, REGRESSION), measure(rows, REGRESSION)];
		expectSameInErrors(found.measures, expected.measures, 5);
		expect(found.calibration).toHaveLength(10);
	});

	it("for a regression with one label that is a code for a missing value", () => {
		const rows = drawRegression(600, 1);
		rows.outcomes[0] = 999_999;
		const [found, expected] = [pool(rows, REGRESSION), measure(rows, REGRESSION)];
		expectSameInErrors(found.measures, expected.measures, 3);
		for (const { observed } of found.calibration!) expect(observed!.standardError).toBeGreaterThan(0.05);
	});

	it.each([
		["distinct times", drawSurvival(1000, 1, SURVIVAL)],
		["months and points", drawSurvival(1000, 2, { ...SURVIVAL, step: 1 / 12, shape: toSteps })],
		["no censoring", drawSurvival(1000, 3, { ...SURVIVAL, followUp: 1e9, shape: (x) => 1.5 * x })],
		["persons with two rows", groupIntoPersons(drawSurvival(2000, 4, SURVIVAL), 2)],
	])("for survival with %s", (_, rows) => {
		expectSameReport(pool(rows, SURVIVAL), measure(rows, SURVIVAL));
	});

	it.each([
		["distinct times", drawSurvival(1000, 1, SURVIVAL)],
		["months and points", drawSurvival(1000, 2, { ...SURVIVAL, step: 1 / 12, shape: toSteps })],
		["no censoring", drawSurvival(1000, 3, { ...SURVIVAL, followUp: 1e9, shape: (x) => 1.5 * x })],
	])("for survival with %s, nearly, if the times are grouped", (_, rows) => {
		const [found, expected] = [pool(rows, { ...SURVIVAL, revealTimes: false }), measure(rows, SURVIVAL)].map(
			({ measures, horizons }) => [
				measures.concordance!,
				...horizons!.flatMap((one) => [one.measures.meanObserved!, one.measures.brier!]),
			],
		);
		for (const [at, { value }] of found!.entries()) expect(value).toBeCloseTo(expected![at]!.value, 2);
	});

	it("for grouped times, whatever a record's time is within its interval", () => {
		const rows = drawSurvival(500, 1, SURVIVAL);
		const [one, other] = [3.301, 3.309].map((time) =>
			pool(
				{ ...rows, times: rows.times!.with(0, time).with(1, 3.305), outcomes: rows.outcomes.with(0, 1) },
				{ ...SURVIVAL, revealTimes: false },
			),
		);
		expect(one).toEqual(other);
	});

	it("for the concordance with delayed entry", () => {
		const question = { task: "survival", horizons: [], revealTimes: true } as const;
		const cohort = drawSurvival(1000, 1, question);
		const rows = {
			...cohort,
			entries: drawUniforms(1000, 9).map((share, row) => share * cohort.times![row]!),
		};
		expectSameReport(pool(rows, question), measure(rows, question));
	});

	it.each([
		["two classes", drawBinary(3000, 1), BINARY, CLASSIFIER],
		["three classes", drawClasses(3000, 1), { ...BINARY, outputs: 3 }, CLASSIFIER],
		["a regression", drawRegression(3000, 1), REGRESSION, REGRESSION],
		["survival", drawSurvival(3000, 1, SURVIVAL), SURVIVAL, SURVIVAL],
	] as const)("for the subgroups of %s", (_, all, question, local) => {
		const rows = { ...all, groups: Int32Array.from(all.outcomes, (_, row) => [0, 1, 0, 1, -1][row % 5]!) };
		const { groups, ungrouped } = pool(rows, question, 2);
		expect([groups!.map(({ members }) => members), ungrouped]).toEqual([[[0], [1]], 600]);
		for (const [at, group] of groups!.entries())
			expectSameReport(
				group,
				measure(
					filterRows(rows, (row) => rows.groups[row] === at),
					local,
				),
			);
	});
});
