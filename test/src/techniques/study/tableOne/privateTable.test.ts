import { describe, expect, it } from "vitest";
import { descriptiveCoverage } from "#bench/studies/descriptiveCoverage.ts";
import { normalQuantile } from "#src/statistics/normal.ts";
import type { LevelSummary, NumberSummary, TableOneRow } from "#src/techniques/study/contract/answer.ts";
import { tableOneKind } from "#src/techniques/study/tableOne/kind.ts";
import { wideBounds } from "#src/techniques/study/tableOne/wideBounds.ts";
import { type FilledColumn, runPrivate, splitStudy } from "../harness.ts";
import { expectSensible, withCheckedBounds } from "../noisedBounds.ts";
import { numeric, sequence } from "../survival/tables.ts";

const ROWS = 2000;
const scores = sequence(ROWS, (row) => normalQuantile((((row * 761) % ROWS) + 0.5) / ROWS));
const arm: FilledColumn = { name: "arm", kind: "yes-no", values: sequence(ROWS, (row) => row % 2) };

function run(columns: FilledColumn[], { epsilon = 2, seed = 1, rowsPerPerson = 0, by = arm } = {}) {
	const persons = rowsPerPerson > 0 ? { persons: sequence(by.values.length, (row) => row >> 2) } : {};
	const { setting, tables } = splitStudy([by, ...columns], persons);
	const spec = { kind: "table_one" as const, by: by.name, columns: columns.map(({ name }) => name) };
	const bounds = rowsPerPerson > 0 ? { rowsPerPerson, sitesPerPerson: 1 } : undefined;
	const table = runPrivate(withCheckedBounds(tableOneKind.private!(spec, setting, bounds)), tables, {
		epsilon,
		seed,
	});
	expectSensible(table);
	return table;
}

function overall<Summary = NumberSummary>(row: TableOneRow | undefined): Summary {
	return (row as { overall: unknown }).overall as Summary;
}

describe("private Table 1", () => {
	it("finds the data within bounds 1,000 times too wide, and a difference between groups", () => {
		const x = numeric(
			"x",
			70_000,
			scores.map((z, row) => 130 + 15 * z + 6 * (row % 2)),
			-20_000,
		);
		const table = run([x]);
		const { mean, standardDeviation, lowerQuartile, median, upperQuartile, meanInterval } = overall(
			table.rows[0],
		);
		const truth = [133, 15.3, 122.7, 133, 143.3];
		for (const [at, value] of [mean, standardDeviation, lowerQuartile, median, upperQuartile].entries())
			expect(Math.abs(value! - truth[at]!)).toBeLessThan(1.5);
		expect(meanInterval![1] - meanInterval![0]).toBeLessThan(3);
		expect(table.rows[0]).toMatchObject({ test: { pValue: expect.closeTo(0, 3) } });
		expect(table.warnings.map(({ code }) => code)).toContain("study.narrowed_bounds");
	});

	it("says when wide bounds let the noise dominate a mean, and only then", () => {
		const ages = sequence(ROWS, (row) => 18 + ((row * 761) % 45));
		const warningsOf = (least: number, largest: number, epsilon: number) => {
			const columns = [numeric("age", largest, ages, least)];
			return wideBounds(run(columns, { epsilon }), splitStudy(columns, {}).setting, 1);
		};
		expect(warningsOf(0, 256, 2)[0]?.message).toContain('expression: "age", bounds: [MIN, MAX]');
		expect(warningsOf(18, 65, 0.5)).toEqual([]);
		expect(warningsOf(0, 256, 40)).toEqual([]);
		expect(warningsOf(0, 25_600, 2)).toEqual([]);
	});

	it("does not mistake a column that is nearly always zero for a constant", () => {
		const { meanInterval } = overall(
			run([
				numeric(
					"x",
					100,
					scores.map((z) => (z > 2.3 ? 80 : 0)),
				),
			]).rows[0],
		);
		expect(meanInterval![0]).toBeLessThan(0.84);
		expect(meanInterval![1]).toBeGreaterThan(0.84);
	});

	it("keeps bounds that are not very loose, so that hidden outliers count", () => {
		const table = run(
			[
				numeric(
					"x",
					90,
					scores.map((z, row) => (row < 20 ? 90 : 20 + 2 * z)),
				),
			],
			{ epsilon: 0.7 },
		);
		const [lower, upper] = overall(table.rows[0]).meanInterval!;
		expect(Math.abs((lower + upper) / 2 - 20.7)).toBeLessThan((upper - lower) / 2);
		expect(table.warnings.map(({ code }) => code)).not.toContain("study.narrowed_bounds");
	});

	it("shows levels that add up, and missing values that stand out", () => {
		const values = scores.map((z) => (z > 1 ? Number.NaN : Number(z > 0)));
		const table = run([{ name: "x", kind: "category", levels: ["a", "b", "unused"], values }]);
		const { count, missing, levels } = overall<LevelSummary>(table.rows[0]);
		expect(levels.reduce((sum, level) => sum + level.count!, 0)).toBe(count);
		expect(count! + missing!).toBe(table.records);
		expect(Math.abs(missing! - 317)).toBeLessThan(25);
		expect(levels[0]!.proportion).toBeCloseTo(1000 / 1683, 1);
	});

	it.each([0, 30])("gives no estimate from %i records", (rows) => {
		const by = { ...arm, values: sequence(rows, (row) => row % 2) };
		for (let seed = 0; seed < 5; seed++) {
			const table = run([numeric("x", 9, scores), { ...by, name: "y" }], { epsilon: 0.5, seed, by });
			expect(overall(table.rows[0])).toMatchObject({ mean: null, standardDeviation: null, median: null });
			expect(overall<LevelSummary>(table.rows[1]).levels[0]!.proportion).toBeNull();
			expect(table.rows.some((row) => "test" in row || "standardizedDifference" in row)).toBe(false);
		}
	});

	it("weights a person's rows, widens intervals for their dependence, and omits tests", () => {
		const copies = sequence(ROWS, (row) => scores[row & ~3]!);
		const table = run([numeric("x", 5, copies, -5), { ...arm, name: "y" }], { epsilon: 8, rowsPerPerson: 2 });
		expect(Math.abs(table.records - 1000)).toBeLessThan(30);
		const [lower, upper] = overall(table.rows[0]).meanInterval!;
		// Independent rows of this weight would give 0.12.
		expect(upper - lower).toBeGreaterThan(0.16);
		expect(table.rows[0]).not.toHaveProperty("test");
		expect(table.warnings.map(({ code }) => code)).toEqual(
			expect.arrayContaining(["study.no_tests", "study.weighted_persons"]),
		);
	});

	it("foresees a table that the noise would dominate", () => {
		const { setting } = splitStudy([arm, numeric("x", 9, scores)]);
		const foresee = (units: number) =>
			tableOneKind.foresee!({ kind: "table_one", by: "arm", columns: ["x"] }, setting, { mu: 0.2, units });
		expect(foresee(2000)).toEqual([]);
		expect(foresee(100)).toMatchObject([{ code: "study.too_noisy" }]);
	});

	it("covers the population's values, as do Kaplan-Meier's bands, with a quarter of the budget", {
		tags: "slow",
	}, () => {
		const rows = descriptiveCoverage({ units: 2000, epsilon: 2, budgetShare: 0.25, trials: 40 });
		for (const { quantity, given, coverage } of rows) {
			expect(given, quantity).toBeGreaterThan(0.7);
			expect(coverage, quantity).toBeGreaterThan(0.84);
		}
		const average = rows.reduce((sum, { coverage }) => sum + coverage, 0) / rows.length;
		expect(Math.abs(average - 0.95)).toBeLessThan(0.03);
	});
});
