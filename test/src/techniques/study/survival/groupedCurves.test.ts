import { describe, expect, test } from "vitest";
import type { KaplanMeier } from "#src/techniques/study/contract/answer.ts";
import { atRiskTexts, timeTables } from "#src/techniques/study/kaplanMeier/section.ts";
import type { Context } from "#src/techniques/study/presentation/context.ts";
import { searchIntervals } from "#src/techniques/study/survival/timeIntervals.ts";
import { sampleSize } from "#test/sampleSize.ts";
import { splitStudy } from "../harness.ts";
import {
	exponential,
	INCIDENCE,
	measureDistance,
	runCurves,
	SCENARIOS,
	type Study,
	simulate,
} from "./simulatedCurves.ts";
import { gbsg2, numeric, rotterdam, sequence } from "./tables.ts";

const TIMES = [90, 365, 730, 1825];
const VARIANTS = [{}, { times: TIMES }, { weights: "w" }, { strata: "s" }, INCIDENCE];
const isSmall = (count: number) => count > 0 && count < 10;

function tabulate(times: number[], events: number[], persons?: number[]): Study {
	const columns = [numeric("t", 4000, times), numeric("e", 1, events)];
	return splitStudy(columns, persons ? { persons } : {});
}

function listSums(study: Study, keys: object): number[][] {
	const sums: number[][] = [];
	runCurves(study, keys, { onSum: (_, totals) => sums.push([...totals]) });
	return sums;
}

describe("curves of grouped times", () => {
	test.each(VARIANTS)("have no step of a few events or censorings: %j", (keys) => {
		for (const scenario of [SCENARIOS["staggered entry"], SCENARIOS["rare events"]])
			for (const { points } of runCurves(simulate(scenario, 300, 1), keys).curves) {
				const left = points.slice(1).map(({ atRisk }, at) => points[at]!.atRisk! - atRisk!);
				const counts = points.flatMap(({ events, censored, atRisk }) => [events!, censored!, atRisk!]);
				expect(points.length).toBeGreaterThan(2);
				expect([...counts, ...left].filter(isSmall)).toEqual([]);
			}
	});

	test("give the other nodes no count of a few records on a single day", () => {
		const times = sequence(30, (row) => (row === 0 ? 7 : 8));
		const { tables } = tabulate(times, Array(30).fill(1));
		const cell = Float64Array.from(times);
		const rows = {
			series: cell.map(() => 0),
			cell,
			weight: cell,
			unitStarts: Uint32Array.from([...times.keys(), 30]),
		};
		const search = searchIntervals(1, () => rows, {
			lastCell: 60,
			chosen: [6, 7, 8],
			smallestCell: 10,
			maxIntervals: 200,
		});
		let step = search.next();
		while (!step.done) step = search.next(step.value.local(tables[0]!) as Float64Array);
		expect(step.value.searched[0]!.length).toBeGreaterThan(1);
		expect(step.value.searched[0]!.filter(({ from, to, rows }) => to - from === 1 && isSmall(rows))).toEqual(
			[],
		);
	});

	test("give a median that many records share an interval that includes it", () => {
		const study = tabulate(
			sequence(3000, (row) => 365 * (1 + (row % 5))),
			Array(3000).fill(1),
		);
		const { lower, upper } = (runCurves(study, { by: undefined }) as unknown as KaplanMeier).curves[0]!
			.median;
		expect([lower! <= 1095, upper! >= 1095, upper! - lower! < 100]).toEqual([true, true, true]);
	});

	test.each([0, 2])("claim no certain survival after %i events", (events) => {
		const study = tabulate(
			sequence(100, (row) => 30 * row + 10),
			sequence(100, (row) => Number(row < events || row > 50)),
		);
		const [early] = runCurves(study, { by: undefined, times: [365] }).curves[0]!.atTimes!;
		expect(early).toMatchObject({ estimate: 1, lower: null, upper: null });
	});

	test("give equal estimates equal intervals, which would otherwise count the events between them", () => {
		const times = sequence(50, (at) => 25 * (at + 1));
		const [curve] = runCurves(simulate(SCENARIOS["rare events"], 500, 1), { times }).curves;
		const intervals = new Set(
			curve!.points.map(({ estimate, lower, upper }) => String([estimate, lower, upper])),
		);
		expect(intervals.size).toBe(new Set(curve!.points.map(({ estimate }) => estimate)).size);
		expect(curve!.points.length).toBeGreaterThan(5 * intervals.size);
	});

	test.each([36, 100])(
		"of %i records have whole percentages, and intervals that allow for the rounding",
		(size) => {
			const study = simulate(SCENARIOS["one end of follow-up"], size, 1, 3);
			const keys = { times: [200, 400, 600] };
			const [grouped, single] = [runCurves(study, keys), runCurves(study, { ...keys, revealTimes: true })];
			const [own, exact] = [grouped, single].map(({ curves }) => curves.flatMap(({ atTimes }) => atTimes!));
			const shown = [...own!.keys()].filter((at) => own![at]!.lower !== null);
			expect(shown.length).toBeGreaterThan(2);
			for (const at of shown) {
				expect(own![at]!.lower).toBeLessThanOrEqual(exact![at]!.lower!);
				expect(own![at]!.upper).toBeGreaterThanOrEqual(exact![at]!.upper!);
			}

			const context = { setting: study.setting, labels: new Map() } as unknown as Context;
			const { rows } = timeTables(grouped.result as KaplanMeier, context).estimates("", 1);
			expect(rows.join()).toMatch(/\d \(\d+ to \d+\)/);
			expect(rows.join()).not.toContain(".");
		},
	);

	test.each([{}, { strata: "s" }, { weights: "w" }])(
		"keep the test's power with yearly visits: %j",
		(keys) => {
			const yearly = {
				event: (uniform: number) => exponential(700, uniform),
				censoring: () => 1825,
				unit: 365,
			};
			const study = simulate(yearly, 500, 1, 1.8);
			const [grouped, single] = [false, true].map(
				(revealTimes) => runCurves(study, { ...keys, revealTimes }).test!.statistic,
			);
			expect(Math.abs(grouped! / single! - 1)).toBeLessThan(0.03);
		},
	);

	test("count persons, and not their rows", () => {
		const times = sequence(400, (row) => 10 * row + 5);
		const study = tabulate(
			times,
			Array(400).fill(1),
			sequence(400, (row) => Math.floor(row / 5)),
		);
		const steps = runCurves(study, { by: undefined }).curves[0]!.points.filter(({ events }) => events! > 0);
		expect(Math.min(...steps.map(({ events }) => events!))).toBeGreaterThanOrEqual(46);
	});

	test("send no sum that depends on a record's day, even beside a time that many share", () => {
		const withLoneTime = (time: number) =>
			tabulate(
				[time, ...Array(300).fill(365), ...sequence(200, (row) => row + 1)],
				[1, ...Array(300).fill(0), ...Array(200).fill(1)],
			);
		expect(listSums(withLoneTime(364), { by: undefined })).toEqual(
			listSums(withLoneTime(362), { by: undefined }),
		);
	});

	test("do not cut between two chosen times that are a day apart", () => {
		const withLoneTime = (time: number) =>
			tabulate([time, ...sequence(500, (row) => 7 * row + 3)], Array(501).fill(1));
		const keys = { by: undefined, times: [1000, 1001] };
		expect(
			new Set([999, 1000, 1001, 1002].map((time) => String(listSums(withLoneTime(time), keys)))).size,
		).toBe(2);
	});

	test("round an estimate that would count a few events, and give those no test or restricted mean", () => {
		const events = sequence(1000, (row) => Number(row === 100));
		const columns = [
			numeric(
				"t",
				4000,
				sequence(1000, (row) => 3 * row + 1),
			),
			numeric("e", 1, events),
			numeric(
				"g",
				1,
				sequence(1000, (row) => row % 2),
			),
		];
		const { result, curves, test } = runCurves(splitStudy(columns), { times: [1000], restrictedMean: 1000 });
		const { riskContrasts, restrictedMeans } = result as KaplanMeier;
		expect(curves.flatMap(({ points }) => points.filter(({ estimate }) => estimate !== 1))).toEqual([]);
		expect([test, riskContrasts![0]!.estimate]).toEqual([undefined, 0]);
		expect(restrictedMeans!.estimates.map(({ estimate }) => estimate)).toEqual([null, 1000]);
		expect(result.warnings).toMatchObject([
			{ code: "study.short_follow_up", facts: { variant: "grouped_mean" } },
		]);
	});

	test("do not make a difference between risks significant by rounding them", () => {
		// Of 170 records each, 4 and 9 have an early event, and their risks are rounded to 0.02 and 0.06.
		const isEarly = (row: number) => row < 8 || (row < 18 && row % 2 === 1);
		const times = sequence(340, (row) => (row < 40 ? 50 : 1000 + row));
		const events = sequence(340, (row) => Number(isEarly(row)));
		const groups = sequence(340, (row) => row % 2);
		const study = splitStudy([numeric("t", 4000, times), numeric("e", 1, events), numeric("g", 1, groups)]);
		const [difference] = (runCurves(study, { times: [200] }).result as KaplanMeier).riskContrasts!;
		expect(difference!.estimate).toBeCloseTo(0.04, 9);
		// The nearest risks that round to these are 0.03 and 0.05.
		expect(difference!.lower).toBeCloseTo(0.02 - 1.96 * Math.sqrt((0.03 * 0.97 + 0.05 * 0.95) / 170), 2);
		expect(difference!.pValue).toBeGreaterThan(0.05);
	});

	test.each([100, 1000])("compare the risks of %i records no more boldly than single times do", (size) => {
		const pairs = [1, 2, 3, 4, 5, 6].flatMap((seed) => {
			const study = simulate(SCENARIOS["staggered entry"], size, seed, 1.3);
			const [grouped, single] = [false, true].map(
				(revealTimes) =>
					(runCurves(study, { times: TIMES, revealTimes }).result as KaplanMeier).riskContrasts!,
			);
			return grouped!.flatMap((own, at) => (own.pValue === null ? [] : { own, exact: single![at]! }));
		});
		expect(pairs.length).toBeGreaterThan(20);
		for (const { own, exact } of pairs) {
			expect.soft(own.lower).toBeLessThanOrEqual(exact.lower!);
			expect.soft(own.upper).toBeGreaterThanOrEqual(exact.upper!);
			expect.soft(own.pValue).toBeGreaterThanOrEqual(exact.pValue!);
		}
	});

	test("show no number at risk from the start of a long interval", () => {
		const study = tabulate(
			sequence(300, (row) => 10 * row + 5),
			Array(300).fill(0),
		);
		const { result, curves } = runCurves(study, { by: undefined, times: [500] });
		const texts = atRiskTexts(result as KaplanMeier, curves[0]!, [0, 500, 2500], {
			setting: study.setting,
		} as Context);
		expect(texts).toEqual(["300", "250", "–"]);
	});

	test("do not depend on how the records are streamed", () => {
		const study = simulate(SCENARIOS["staggered entry"], 200, 1);
		const [whole, streamed] = [runCurves(study), runCurves(study, {}, { blockUnits: 70 })];
		expect(streamed.curves).toEqual(whole.curves);
		expect(streamed.test!.statistic).toBeCloseTo(whole.test!.statistic, 8);
	});
});

describe("from 500 records a group, the curves are within 0.01 of those of the single times", () => {
	test.each(Object.entries(SCENARIOS))("with %s", (_, scenario) => {
		const times = "bound" in scenario ? [7, 30] : TIMES;
		for (const [seed, keys] of [{}, { times }, { times, weights: "w" }, { times, ...INCIDENCE }].entries())
			expect(measureDistance(simulate(scenario, 500, seed + 1), keys)).toBeLessThan(0.01);
	});

	test.each([
		[365, 3000, { times: [365, 730, 1095, 1825] }],
		[180, 1000, {}],
	])("with many losses at the first of the visits every %i days", (unit, mean, keys) => {
		const visits = {
			event: (u: number) => exponential(mean, u),
			censoring: (u: number) => 10 * unit * u,
			unit,
		};
		for (const seed of [1, 2, 3, 4, 5, 6])
			expect(measureDistance(simulate(visits, 500, seed), keys)).toBeLessThan(0.01);
	});

	test.each([{}, { times: [7, 14, 21, 28] }])(
		"with few events before all are censored at day 28: %j",
		(keys) => {
			const trial = { event: (u: number) => exponential(200, u), censoring: () => 28, bound: 365 };
			for (const seed of [1, 2, 3, 4, 5, 6])
				expect(measureDistance(simulate(trial, 500, seed), keys)).toBeLessThan(0.01);
		},
	);

	test.each([
		["gbsg2", gbsg2, { time: "time", event: "cens", by: undefined, times: [365, 1825] }],
		["rotterdam", rotterdam, { time: "dtime", event: "death", by: "meno", times: [365, 1825, 3650] }],
	])("on %s, and so are the medians and restricted means", (_, load, stated) => {
		const [study, keys] = [load(), { ...stated, restrictedMean: 1825 }];
		const [grouped, single] = [false, true].map(
			(revealTimes) => runCurves(study, { ...keys, revealTimes }).result as KaplanMeier,
		);
		const list = ({ curves, restrictedMeans }: KaplanMeier) => [
			...curves.flatMap(({ median }) => [median, { estimate: median.lower }]),
			...restrictedMeans!.estimates,
		];
		expect(measureDistance(study, keys)).toBeLessThan(0.01);
		expect(
			grouped!.curves.flatMap(({ atTimes }) => atTimes!.filter(({ estimate }) => estimate === null)),
		).toEqual([]);
		for (const [at, { estimate }] of list(grouped!).entries())
			expect(Math.abs(estimate! / list(single!)[at]!.estimate! - 1)).toBeLessThan(0.03);
	});
});

test.each([
	["the log-rank test", {}, 1],
	["the log-rank test", {}, 1.8],
	["the stratified test", { strata: "s" }, 1],
	["the weighted test", { weights: "w" }, 1],
	["Gray's test", INCIDENCE, 1],
])(
	"%s of grouped times (%j) follows that of single times under unequal censoring, at the hazard ratio %d",
	{ tags: ["slow"] },
	(_, keys, hazardRatio) => {
		const runs = sampleSize(40, 10);
		let [squares, shift] = [0, 0];
		for (let seed = 1; seed <= runs; seed++) {
			const study = simulate(SCENARIOS["unequal censoring"], 100, seed, hazardRatio);
			const [grouped, single] = [false, true].map(
				(revealTimes) => runCurves(study, { ...keys, step: 20, revealTimes }).test!,
			);
			const difference = Math.sqrt(grouped!.statistic) - Math.sqrt(single!.statistic);
			[squares, shift] = [squares + difference ** 2 / runs, shift + difference / runs];
		}
		// These are in standard errors. A shift of 0.1 would move a size of 5% to 6.3%.
		expect(Math.sqrt(squares)).toBeLessThan(0.2);
		expect(Math.abs(shift)).toBeLessThan(0.1);
	},
);
