import { describe, expect, it } from "vitest";
import { kaplanMeierKind } from "#src/techniques/study/kaplanMeier/kind.ts";
import { runExact, runPrivate, splitStudy } from "../harness.ts";
import { expectSensible, withCheckedBounds } from "../noisedBounds.ts";
import { numeric, rotterdam, sequence } from "../survival/tables.ts";

const keys = { kind: "kaplan_meier", time: "dtime", event: "death" } as const;

function run(
	{ setting, tables }: ReturnType<typeof splitStudy>,
	more: { by?: string; step?: number; horizon?: number },
	{ epsilon = 2, seed = 1, rowsPerPerson = 0 } = {},
) {
	const bounds = rowsPerPerson > 0 ? { rowsPerPerson, sitesPerPerson: 1 } : undefined;
	const analysis = withCheckedBounds(kaplanMeierKind.private!({ ...keys, ...more }, setting, bounds));
	const result = runPrivate(analysis, tables, { epsilon, seed });
	expectSensible(result);
	for (const { points } of result.curves)
		for (const key of ["estimate", "lower", "upper", "atRisk"] as const) {
			const values = points.map((point) => point[key]!);
			expect(values).toEqual(values.toSorted((a, b) => b - a));
		}
	return result;
}

/** A hazard of 0.1 and censoring at the rate 0.2, on an even lattice. Each unit has `copies` equal rows. */
function exponential(units: number, upper: number, copies = 1) {
	const quantile = (row: number, turn: number) =>
		-Math.log(((Math.floor(row / copies) + 0.5) * turn) % 1 || 1);
	const deaths = sequence(units * copies, (row) => 10 * quantile(row, 1 / units));
	const times = deaths.map((death, row) => Math.min(death, 5 * quantile(row, 0.6180339887)));
	const columns = [
		numeric("dtime", upper, times),
		numeric(
			"death",
			1,
			times.map((time, row) => Number(time === deaths[row])),
		),
	];
	return splitStudy(columns, copies > 1 ? { persons: times.map((_, row) => Math.floor(row / copies)) } : {});
}

describe("private Kaplan-Meier", () => {
	it("stays near the exact curves and test on the Rotterdam table", () => {
		const study = rotterdam();
		const exact = runExact(
			kaplanMeierKind.exact({ ...keys, by: "size", revealTimes: true }, study.setting),
			study.tables,
		);
		const noisy = run(study, { by: "size" }, { epsilon: 8 });
		for (const [g, { points }] of noisy.curves.entries()) {
			const early = points.filter(({ time }) => time > 0 && time <= 3000);
			expect(early.length).toBeGreaterThan(5);
			for (const { time, estimate } of early)
				expect(
					Math.abs(estimate! - (exact.curves[g]!.points.findLast((one) => one.time <= time)?.estimate ?? 1)),
				).toBeLessThan(0.04);
		}
		expect(noisy.curves[1]!.median.estimate! / exact.curves[1]!.median.estimate!).toBeCloseTo(1, 1);
		expect(noisy.logRank).toMatchObject({ degreesOfFreedom: [2], pValue: expect.closeTo(0, 10) });
	});

	it("is not biased by censoring within a coarse interval", () => {
		// Rounding censored times up would give 0.61 at time 6.
		const [curve] = run(exponential(6000, 100), { step: 3, horizon: 9 }, { epsilon: 8 }).curves;
		expect(curve!.points.map(({ time }) => time)).toEqual([0, 3, 6, 9]);
		expect(Math.abs(curve!.points[2]!.estimate! - Math.exp(-0.6))).toBeLessThan(0.015);
		expect(Math.abs(curve!.median.estimate! - 10 * Math.LN2)).toBeLessThan(0.35);
	});

	it.each([30, 300, 30_000])("chooses a grid that resolves the follow-up within bounds of %i", (upper) => {
		const { step, curves } = run(exponential(2000, upper), {});
		expect(step).toBeLessThanOrEqual(1);
		expect(curves[0]!.points.at(-1)!.time).toBeGreaterThan(7);
	});

	it("widens its bands when a person's rows are copies", () => {
		const widthOf = (copies: number) => {
			const options = { epsilon: 8, rowsPerPerson: copies > 1 ? copies : 0 };
			const { lower, upper } = run(exponential(1500, 100, copies), { step: 2, horizon: 6 }, options)
				.curves[0]!.points[2]!;
			return upper! - lower!;
		};
		expect(widthOf(3) / widthOf(1)).toBeCloseTo(1, 0.7);
	});

	it.each([0, 20])("gives no curve for %i records", (units) => {
		const result = run(exponential(units, 100), {}, { epsilon: 0.5 });
		expect(result.curves).toMatchObject([{ points: [], median: { estimate: null } }]);
		expect(result.warnings.map(({ code }) => code)).toContain("study.small_groups");
	});

	it("refuses more than 200 intervals, and foresees a study that is too small", () => {
		const { setting } = exponential(0, 1000);
		const plan = (horizon: number) =>
			kaplanMeierKind.private!({ ...keys, step: 1, horizon }, setting, undefined);
		expect(plan(200).shares).toEqual([1]);
		expect(() => plan(201)).toThrow(/more than 200 intervals/);
		expect(kaplanMeierKind.foresee!(keys, setting, { mu: 0.2, units: 2000 })).toEqual([]);
		expect(kaplanMeierKind.foresee!(keys, setting, { mu: 0.2, units: 60 })).toMatchObject([
			{ code: "study.too_noisy" },
		]);
	});
});
