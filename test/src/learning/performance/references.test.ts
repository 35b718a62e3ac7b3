/** The performance of a model against other libraries (test/vectors/performance) and against its definitions. */
import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { encodeSurvival } from "#src/data/survivalLabel.ts";
import { measurePerformance } from "#src/learning/performance/index.ts";
import { planFromRows } from "#src/learning/performance/localPlan.ts";
import {
	runOnRows,
	type ScoredRows,
	selectRows,
	weighUnitsEqually,
} from "#src/learning/performance/localRows.ts";
import type { Statistic } from "#src/learning/performance/passes.ts";
import { countConcordance, createDraws } from "../survival/cohorts.ts";
import { measure } from "./measure.ts";

const REFERENCE = JSON.parse(
	readFileSync(new URL("../../../vectors/performance/reference.json", import.meta.url), "utf8"),
);
const CLASSIFIER = { task: "classification", thresholds: REFERENCE.thresholds } as const;
const SURVIVAL = { task: "survival", horizons: REFERENCE.horizons } as const;

type Lists = { predictions: number[][]; outcomes: number[] } & Partial<
	Record<"times" | "scores" | "entries", number[]>
>;

function toRows({ predictions, outcomes, times, scores, entries }: Lists): ScoredRows {
	return {
		predictions: predictions.map((one) => Float64Array.from(one)),
		outcomes: Float64Array.from(outcomes),
		times: times && Float64Array.from(times),
		scores: scores && Float64Array.from(scores),
		entries: entries && Float64Array.from(entries),
	};
}

/** Replaces each number by a matcher of its first seven decimals. */
function approximate<Value>(value: Value): Value {
	if (typeof value === "number") return expect.closeTo(value, 7);
	if (Array.isArray(value)) return value.map(approximate) as Value;
	if (typeof value !== "object" || value === null) return value;
	return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, approximate(one)])) as Value;
}

const listIndices = (count: number, find = (i: number) => i) =>
	Uint32Array.from({ length: count }, (_, i) => find(i));

describe("agrees with other libraries", () => {
	it("for two classes", () => {
		const { expected, decisions, inClustersOfThree } = REFERENCE.binary;
		const rows = toRows(REFERENCE.binary);
		const found = measure(rows, CLASSIFIER);
		expect(found).toMatchObject(approximate(expected));
		expect(found.decisionCurve).toHaveLength(99);
		const chosen = found.decisionCurve!.filter(({ threshold }) => CLASSIFIER.thresholds.includes(threshold));
		expect(chosen).toMatchObject(approximate(decisions));

		const units = rows.outcomes.map((_, row) => Math.floor(row / 3));
		expect(measure({ ...rows, units }, CLASSIFIER).measures).toMatchObject(approximate(inClustersOfThree));
	});

	it("for three classes", () => {
		expect(measure(toRows(REFERENCE.classes), CLASSIFIER)).toMatchObject(
			approximate(REFERENCE.classes.expected),
		);
	});

	it("for a regression, also far from zero", () => {
		const rows = toRows(REFERENCE.regression);
		const expected = approximate(REFERENCE.regression.expected);
		expect(measure(rows, { task: "regression" })).toMatchObject(expected);
		const shift = (values: Float64Array) => values.map((value) => value + 1e8);
		const shifted = { predictions: rows.predictions.map(shift), outcomes: shift(rows.outcomes) };
		expect(measure(shifted, { task: "regression" })).toMatchObject(expected);
	});

	it("for a survival model", () => {
		const { measures, horizons } = measure(toRows(REFERENCE.survival), SURVIVAL);
		expect(measures.concordance!.value).toBeCloseTo(REFERENCE.survival.concordance, 9);
		const found = horizons!.map((one) => ({ ...one, topGroup: one.calibration.at(-1)!.observed }));
		expect(found).toMatchObject(approximate(REFERENCE.survival.horizons));
	});
});

describe.each([
	["binary", CLASSIFIER],
	["classes", CLASSIFIER],
	["regression", { task: "regression" }],
	["survival", SURVIVAL],
] as const)("with %s outcomes", (name, question) => {
	const rows = toRows(REFERENCE[name]);
	const { length } = rows.outcomes;

	it("gives the same report from the sums of three parts", () => {
		const parts = [0, 1, 2].map((part) =>
			selectRows(
				rows,
				listIndices(length / 3, (i) => 3 * i + part),
			),
		);
		const statistic = measurePerformance(planFromRows(rows, question));
		let step = statistic.next();
		while (!step.done) {
			const pass = step.value;
			const sumOnce = function* (): Statistic<Float64Array> {
				return yield pass;
			};
			const sums = parts.map((part) => runOnRows(part, sumOnce()));
			step = statistic.next(sums.reduce((total, own) => total.map((sum, i) => sum + own[i]!)));
		}
		expect(step.value).toMatchObject(approximate(measure(rows, question)));
	});

	it("learns nothing from a copy of each person's row", () => {
		const units = Float64Array.from(listIndices(2 * length, (i) => i >> 1));
		const doubled = {
			...selectRows(rows, Uint32Array.from(units)),
			units,
			weights: weighUnitsEqually(units),
		};
		const [once, twice] = [measure(rows, question), measure(doubled, question)];
		expect([twice.records, twice.units]).toEqual([2 * length, length]);
		expect(twice.measures).toMatchObject(approximate(once.measures));
		expect(twice.horizons?.[0]?.measures ?? {}).toMatchObject(
			approximate(once.horizons?.[0]?.measures ?? {}),
		);
	});

	it.each([0, 1, 2])("reports only finite numbers for %d rows", (count) => {
		const found = measure(selectRows(rows, listIndices(count)), question);
		expect(found.records).toBe(count);
		expect(JSON.stringify(found)).not.toContain("null");
	});
});

it("leaves out what perfect or constant predictions do not determine", () => {
	const outcomes = [0, 0, 0, 0, 0, 1, 1, 1, 1, 1];
	const perfect = measure(toRows({ predictions: [outcomes], outcomes }), CLASSIFIER).measures;
	expect(perfect.auc).toMatchObject({ value: 1, interval: [expect.closeTo(0.566, 3), 1] });
	expect(perfect.calibrationSlope).toBeUndefined();

	const constant = toRows({ predictions: [outcomes.map(() => 0.1)], outcomes });
	const { auc, calibrationIntercept, calibrationSlope } = measure(constant, CLASSIFIER).measures;
	expect([auc!.value, calibrationIntercept!.value]).toEqual(approximate([0.5, Math.log(9)]));
	expect(calibrationSlope).toBeUndefined();
	expect(measure(constant, { task: "regression" }).measures.calibrationSlope).toBeUndefined();
});

it("counts a row that is censored at the horizon as event-free, and measures nothing beyond the follow-up", () => {
	const risks = [0.9, 0.5, 0.4, 0.6, 0.1];
	const rows = toRows({
		predictions: [risks, risks],
		outcomes: [1, 0, 1, 0, 0],
		times: [1, 1, 365, 365, 365],
		scores: risks,
	});
	const [year, later] = measure(rows, { task: "survival", horizons: [365, 366] }).horizons!;
	// The three rows that reach the horizon stand for four, and the first event for itself.
	expect(year).toMatchObject({ events: 2, eventFree: 2 });
	expect(year!.measures.meanObserved!.value).toBeCloseTo(1 - (4 / 5) * (2 / 3), 12);
	expect(year!.measures.auc!.value).toBeCloseTo((1 + (4 / 3) * 0.5) / (1 + 4 / 3), 12);
	expect(later).toMatchObject({ eventFree: 0, measures: {}, calibration: [] });
});

it("gives the same concordance if follow-up is split into intervals", () => {
	const whole = toRows({ ...REFERENCE.survival, predictions: [] });
	const units = Float64Array.from(listIndices(2 * whole.outcomes.length, (i) => i >> 1));
	const halves = selectRows(whole, Uint32Array.from(units));
	const split = {
		...halves,
		units,
		outcomes: halves.outcomes.map((outcome, row) => outcome * (row % 2)),
		times: halves.times!.map((time, row) => (row % 2 === 0 ? time / 2 : time)),
		entries: halves.times!.map((time, row) => (row % 2 === 0 ? 0 : time / 2)),
	};
	const question = { task: "survival", horizons: [] } as const;
	expect(measure(split, question).measures).toMatchObject(approximate(measure(whole, question).measures));
});

describe("with more distinct values than bins", { tags: "slow" }, () => {
	const { uniform, normal } = createDraws(2);

	it("the AUC is within 1e-5 of the rank sum's", () => {
		const probabilities = Float64Array.from({ length: 100_000 }, () => uniform() ** 8).sort();
		const outcomes = probabilities.map((probability) => Number(uniform() < probability));
		let [controls, pairs] = [0, 0];
		for (const outcome of outcomes) {
			pairs += outcome * controls;
			controls += 1 - outcome;
		}
		const { auc } = measure({ predictions: [probabilities], outcomes }, CLASSIFIER).measures;
		expect(Math.abs(auc!.value - pairs / controls / (outcomes.length - controls))).toBeLessThan(1e-5);
	});

	it("the concordance is within 1e-4 of the count of all pairs", () => {
		const scores = Float64Array.from({ length: 8000 }, normal);
		const times = scores.map((score) => -Math.log(1 - uniform()) / Math.exp(score));
		const outcomes = scores.map(() => 1);
		const found = measure({ predictions: [], outcomes, times, scores }, { task: "survival", horizons: [] });
		const exact = countConcordance(
			scores,
			times.map((time) => encodeSurvival(time, true, Infinity)),
		);
		expect(Math.abs(found.measures.concordance!.value - exact)).toBeLessThan(1e-4);
	});
});
