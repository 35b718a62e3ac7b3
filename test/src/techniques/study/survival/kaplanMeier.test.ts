import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { kaplanMeierKind } from "#src/techniques/study/kaplanMeier/kind.ts";
import type { KaplanMeierSpec } from "#src/techniques/study/survival/survivalKeys.ts";
import { finestStep, timeGridOf } from "#src/techniques/study/survival/timeGrid.ts";
import { runExact, splitStudy } from "../harness.ts";
import { category, gbsg2, numeric, references, rotterdam, sequence } from "./tables.ts";

type Study = ReturnType<typeof splitStudy>;

function curves({ setting, tables }: Study, keys: Partial<KaplanMeierSpec> = {}, sums: string[] = []) {
	const spec = kaplanMeierKind.keys.parse({
		kind: "kaplan_meier",
		time: "t",
		event: "e",
		revealTimes: true,
		...keys,
	});
	return runExact(kaplanMeierKind.exact(spec, setting), tables, { onSum: (name) => sums.push(name) });
}

function small(
	times: number[],
	events = times.map(() => 1),
	groups = times.map(() => "a"),
	persons?: number[],
) {
	const columns = [numeric("t", 100, times), numeric("e", 1, events), category("g", ["a", "b", "c"], groups)];
	return splitStudy(columns, persons === undefined ? {} : { persons });
}

const codes = ({ warnings }: { warnings: readonly { code: string }[] }) => warnings.map(({ code }) => code);
const oneTo = (last: number) => sequence(last, (row) => row + 1);

describe("Kaplan-Meier curves with revealTimes", () => {
	test.each([
		["gbsg2", gbsg2, { time: "time", event: "cens", by: "horTh" }],
		["months", rotterdam, { time: "months", event: "death", by: "size" }],
		["horizon", rotterdam, { time: "dtime", event: "death", by: "size", horizon: 3000 }],
	] as const)("agree with R's survfit and survdiff: %s", (name, study, keys) => {
		const [result, reference] = [
			curves(study(), { ...keys, intervalScale: "log-log" }),
			references.curves[name]!,
		];
		const points = result.curves.flatMap((curve) => curve.points);
		expect(points).toHaveLength(reference.points![0]!);
		for (const [at, index] of reference.kept!.entries()) {
			const point = points[index]!;
			expect([point.time, point.atRisk]).toEqual([reference.time![at], reference.atRisk![at]]);
			// R gives no interval before the first event.
			for (const key of point.estimate === 1 ? [] : (["estimate", "lower", "upper"] as const))
				expect(point[key] ?? -1).toBeCloseTo(reference[key]![at] ?? -1, 9);
		}
		const medians = result.curves.flatMap(({ median }) => [median.estimate, median.lower, median.upper]);
		expect(medians).toEqual(reference.medians);
		expect(result.logRank!.statistic).toBeCloseTo(reference.logRank![0]!, 8);
		expect(result.logRank!.degreesOfFreedom).toEqual([result.curves.length - 1]);
		expect(result.warnings).toEqual([]);
	});

	test("start with events at time 0, reach their median at exactly one half, and have no interval at 0", () => {
		const [curve] = curves(small(sequence(12, (row) => row / 10))).curves;
		expect(curve!.points[0]).toMatchObject({ time: 0, atRisk: 12, events: 1 });
		expect(curve!.median.estimate).toBe(0.5);
		expect(curve!.points.at(-1)).toMatchObject({ time: 1.1, estimate: 0, lower: null, upper: null });
	});

	test("round times up, count an event at the horizon, and censor later ones there", () => {
		const result = curves(small(oneTo(12)), { step: 4, horizon: 10 });
		expect(result.curves[0]!.points.map(({ time, events, censored }) => [time, events, censored])).toEqual([
			[4, 4, 0],
			[8, 4, 0],
			[10, 2, 2],
		]);
		expect(result.warnings).toEqual([
			{
				code: "study.rounded_times",
				facts: { records: 7, step: 4 },
				message: expect.stringContaining(" 7 "),
			},
		]);
	});

	test("drop incomplete rows, and warn about late times", () => {
		const result = curves(small([...oneTo(10), Number.NaN, 5, 101], [...Array(11).fill(1), Number.NaN, 1]));
		expect(result).toMatchObject({ records: 11, dropped: 2 });
		expect(result.warnings.map(({ message }) => message)).toEqual([
			expect.stringContaining('"t" is above its upper bound in 1 record'),
		]);
	});

	test("leave out of the log-rank test a group that no event meets, and the test itself without events", () => {
		const groups = oneTo(30).map((time) => (time <= 10 ? "a" : time % 2 ? "b" : "c"));
		const late = oneTo(30).map((time) => Number(time > 10));
		expect(curves(small(oneTo(30), late, groups), { by: "g" }).logRank!.degreesOfFreedom).toEqual([1]);
		expect(curves(small(oneTo(30), Array(30).fill(0), groups), { by: "g" }).logRank).toBeUndefined();
	});
});

describe("the guard on group sizes", () => {
	const withSecond = (size: number, persons?: number[]) => {
		const groups = oneTo(10 + size).map((row) => (row <= 10 ? "a" : "b"));
		return small(oneTo(10 + size), undefined, groups, persons);
	};

	test("passes groups of 0 and 10, and refuses one of 9 before any time is added", () => {
		expect(curves(withSecond(10), { by: "g" }).curves.map(({ group }) => group)).toEqual(["a", "b"]);
		const sums: string[] = [];
		expect(() => curves(withSecond(9), { by: "g" }, sums)).toThrow(/fewer than 10 records.*: b\./);
		expect(sums).toEqual(["group sizes"]);
		expect(() => curves(small([]))).toThrow(/The cohort has fewer than 10/);
	});

	test("counts persons, and warns if they have several rows", () => {
		const persons = (last: number) => oneTo(22).map((row) => Math.min(row, last));
		expect(() => curves(withSecond(12, persons(19)), { by: "g" })).toThrow(/fewer than 10 persons/);
		const result = curves(withSecond(12, persons(20)), { by: "g" });
		expect([result.persons, codes(result)]).toEqual([20, ["study.repeated_persons"]]);
	});
});

describe("the time grid", () => {
	test("holds every multiple of its step in that multiple's cell, also after storage as float32", async () => {
		const property = fc.property(
			fc.constantFrom(1, 10, 100, 1000),
			fc.integer({ min: -50, max: 25_000 }),
			(per, k) => {
				const grid = timeGridOf([-50 / per, 25_000 / per], { step: 1 / per }, 30_000);
				for (const time of [k / per, Math.fround(k / per)])
					expect([grid.timeOf(grid.cellOf(time)), grid.isRounded(time)]).toEqual([k / per, false]);
				expect([grid.cellOf((k - 0.9) / per), grid.isRounded((k - 0.9) / per)]).toEqual([k + 50, true]);
			},
		);
		await fc.assert(property, { seed: 1 });
	});

	test("is by default the finest power of ten within the limit", () => {
		expect([250, 251, 25_000, 25_001].map((upper) => finestStep([0, upper], undefined, 25_000))).toEqual([
			0.01, 0.1, 1, 10,
		]);
		expect(finestStep([0, 1e9], 3650, 25_000)).toBe(1);
	});

	test("refuses too many intervals and unfit columns before approval", () => {
		const { setting } = small([]);
		const plan = (keys: object) => () =>
			kaplanMeierKind.exact({ kind: "kaplan_meier", time: "t", event: "e", ...keys }, setting);
		expect(plan({ step: 100 / 120_000 })).not.toThrow();
		expect(plan({ step: 100 / 120_001 })).toThrow(/larger step/);
		expect(plan({ step: 1e-320 })).toThrow(/larger step/);
		expect(plan({ time: "g" })).toThrow(/must be a numeric column/);
		expect(plan({ event: "g" })).toThrow(/must have two values/);
		expect(() => timeGridOf([5, 9], { step: 1, horizon: 4 }, 100)).toThrow(/below the time's lower bound/);
	});
});
