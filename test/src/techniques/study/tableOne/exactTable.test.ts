import { readFileSync } from "node:fs";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { LevelSummary, NumberSummary, TableOneRow } from "#src/techniques/study/contract/answer.ts";
import { tableOneKind } from "#src/techniques/study/tableOne/kind.ts";
import { sampleSize } from "#test/sampleSize.ts";
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";
import { type FilledColumn, runExact, type Split, splitStudy } from "../harness.ts";
import { numeric, rotterdam, sequence } from "../survival/tables.ts";

const references: Record<string, number[]> = JSON.parse(
	readFileSync(new URL("../../../../vectors/study/tableOne.json", import.meta.url), "utf8"),
);

function run({ setting, tables }: ReturnType<typeof splitStudy>, columns: string[], by?: string) {
	const sums: string[] = [];
	const analysis = tableOneKind.exact({ kind: "table_one", columns, by }, setting);
	return { ...runExact(analysis, tables, { onSum: (name) => sums.push(name) }), sums };
}

/** Summarizes `x`, by `arm` if there is one. */
function tableOf(x: FilledColumn, arm?: number[], split?: Split) {
	const study = splitStudy(arm ? [x, yesNo("arm", arm)] : [x], split);
	return run(study, ["x"], arm && "arm");
}

function yesNo(name: string, values: ArrayLike<number>): FilledColumn {
	return { name, kind: "yes-no", values };
}

/** In the order of tableOne.R. */
function numbersOf(row: TableOneRow): number[] {
	if (row.kind === "withheld") return [];
	const own = (one: NumberSummary | LevelSummary) =>
		"levels" in one
			? one.levels.map(({ count }) => count!)
			: [one.mean!, one.standardDeviation!, one.lowerQuartile!, one.median!, one.upperQuartile!];
	const test = row.test ? [row.test.statistic, ...row.test.degreesOfFreedom, row.test.pValue] : [];
	const difference = row.standardizedDifference === undefined ? [] : [row.standardizedDifference];
	return [...[row.overall, ...row.groups].flatMap(own), ...difference, ...test];
}

function pooled(values: readonly number[]): number[] {
	const [sorted, n] = [values.toSorted((a, b) => a - b), values.length];
	const mean = sorted[0]! + values.reduce((sum, value) => sum + (value - sorted[0]!), 0) / n;
	const quartiles = [0.25, 0.5, 0.75].map((share) => {
		const at = (n - 1) * share;
		return sorted[Math.floor(at)]! + (at % 1) * (sorted[Math.ceil(at)]! - sorted[Math.floor(at)]!);
	});
	return [
		mean,
		Math.sqrt(values.reduce((sum, value) => sum + (value - mean) ** 2, 0) / (n - 1)),
		...quartiles,
	];
}

describe("exact Table 1", () => {
	const meno = yesNo("meno", []);
	const study = rotterdam();
	const columns = study.setting.columns.map((column) => (column.name === "meno" ? meno : column));
	const clinical = { ...study, setting: { ...study.setting, columns } };

	it.each([
		["hormon", ["Welch's t-test", "chi-squared test with continuity correction"]],
		["size", ["one-way ANOVA", "chi-squared test without continuity correction"]],
	])("agrees with R on the Rotterdam table by %s", (by, names) => {
		const table = run(
			clinical,
			["age", "nodes", "pgr", "months", "meno", ...(by === "size" ? [] : ["size"])],
			by,
		);
		for (const row of table.rows) {
			const [actual, expected] = [numbersOf(row), references[`${row.column} by ${by}`]!];
			expect(actual).toHaveLength(expected.length);
			for (const [at, value] of expected.entries()) {
				// A p-value far in the tail magnifies the statistic's error.
				const tolerance = at === expected.length - 1 ? 1e-4 : 2e-7;
				expect(Math.abs(actual[at]! - value), `${row.column} ${at}`).toBeLessThanOrEqual(
					tolerance * Math.abs(value),
				);
			}
			if (row.kind === "number") expect(actual.slice(2, 5)).toEqual(expected.slice(2, 5));
		}
		expect([table.rows[0], table.rows[4]]).toMatchObject(names.map((name) => ({ test: { name } })));
		expect(table.sums.length).toBeLessThanOrEqual(10);
	});

	it("keeps 1e-5 standard errors for any shape, with bounds up to a million times too wide", async () => {
		const shapes: ((u: number) => number)[] = [
			(u) => u,
			(u) => 1 / (1.001 - u) ** 2,
			(u) => Math.floor(5 * u) / 3,
			(u) => Math.max(0, u - 0.6),
			(u) => Math.fround(Math.round(40 * u) / 10),
			(u) => 1e6 - u,
		];
		const cases = fc.tuple(
			fc.constantFrom(...shapes),
			fc.integer({ min: 100, max: 400 }),
			fc.constantFrom(1e-6, 1, -37, 1e9),
			fc.constantFrom(1, 1e3, 1e6),
			fc.integer({ min: 2, max: 20 }),
			fc.nat(),
		);
		await fc.assert(
			fc.property(cases, ([shape, rows, scale, slack, sites, seed]) => {
				const random = seededRandomForTests(seed);
				const values = sequence(rows, () => scale * shape(random()));
				const [low, high] = [Math.min(...values), Math.max(...values)];
				const x = numeric("x", high + slack * (high - low), values, low - (slack - 1) * (high - low) * 0.3);
				const arm = sequence(rows, (row) => Number(row < 10 + (seed % 40)));
				const table = tableOf(x, arm, { sites });
				fc.pre(table.rows[0]!.kind !== "withheld" && !table.rows[0]!.hasHidden);
				const sets = [values, ...[0, 1].map((own) => values.filter((_, row) => arm[row] === own))];
				for (const [s, set] of sets.entries()) {
					const expected = pooled(set);
					const tolerance = (1e-5 * expected[1]!) / Math.sqrt(2 * set.length) + 1e-12 * Math.abs(high);
					for (const [at, value] of expected.entries())
						expect(Math.abs(numbersOf(table.rows[0]!)[5 * s + at]! - value)).toBeLessThanOrEqual(tolerance);
				}
			}),
			{ seed: 1, numRuns: sampleSize(60) },
		);
	});

	it("gives a constant column its value, and no test", () => {
		const table = tableOf(
			numeric(
				"x",
				1000,
				sequence(40, () => 36.6),
			),
			sequence(40, (row) => row % 2),
		);
		expect(numbersOf(table.rows[0]!)).toEqual([
			...sequence(3, () => 0).flatMap(() => [36.6, 0, 36.6, 36.6, 36.6]),
			0,
		]);
	});

	it("opens the same counts wherever the extremes lie, given the same moments", () => {
		const opened = (extremes: number[]) => {
			const { setting, tables } = splitStudy([
				numeric("x", 1e3, [...extremes, ...sequence(200, (row) => row / 10)], -1e3),
			]);
			const totals: number[] = [];
			const onSum = (name: string, own: Float64Array) => name.startsWith("moments") || totals.push(...own);
			runExact(tableOneKind.exact({ kind: "table_one", columns: ["x"] }, setting), tables, { onSum });
			return totals;
		};
		// 1, 5, 6 and 2, 3, 7 have the same sum and the same sum of squares.
		expect(opened([-11, -15, -16, 31, 35, 36])).toEqual(opened([-12, -13, -17, 32, 33, 37]));
	});

	it("drops rows without a group, and counts missing values unless they are few", () => {
		const arm = sequence(45, (row) => (row < 5 ? Number.NaN : row % 2));
		const table = tableOf(
			numeric(
				"x",
				50,
				sequence(45, (row) => (row % 2 === 1 || row === 6 ? Number.NaN : row)),
			),
			arm,
		);
		expect(table).toMatchObject({ records: 40, dropped: 5, groups: [{ records: 20 }, { records: 20 }] });
		expect(table.rows[0]).toMatchObject({
			overall: { count: null, missing: null, median: 26 },
			groups: [
				{ count: null, missing: null, median: 26 },
				{ count: 0, missing: 20, mean: null, median: null },
			],
		});
		expect(table.rows[0]).not.toHaveProperty("test");
	});

	it("refuses a group of 9, and accepts one of 10", () => {
		const withGroupOf = (size: number) =>
			tableOf(
				numeric(
					"x",
					50,
					sequence(40, (row) => row),
				),
				sequence(40, (row) => Number(row < size)),
			);
		expect(() => withGroupOf(9)).toThrow(/groups of "arm" have 1 to 9 records or persons: yes\./);
		expect(withGroupOf(10).groups[1]).toEqual({ group: "yes", records: 10 });
		expect(() => tableOf(numeric("x", 50, []))).toThrow(/fewer than 10/);
	});

	it.each<[string, (isRare: boolean, row: number) => number, boolean]>([
		["a rare level", (isRare) => Number(isRare), true],
		["few values", (isRare, row) => (isRare || row % 2 === 0 ? row : Number.NaN), false],
		["a rare one of two values", (isRare) => (isRare ? 7.5 : 3), false],
	])("hides the cells of a column with %s in a group", (_, valueFor, isCategory) => {
		const withRare = (count: number) => {
			const values = sequence(80, (row) => valueFor(row % 2 === 0 ? row < 40 : row < 2 * count, row));
			return tableOf(
				isCategory ? yesNo("x", values) : numeric("x", 1e4, values),
				sequence(80, (row) => row % 2),
			);
		};
		const isHidden = (count: number) => {
			const [row] = withRare(count).rows;
			return row!.kind === "withheld" || row!.hasHidden === true;
		};
		expect([9, 10].map(isHidden)).toEqual([true, false]);
	});

	it("guards by persons, and warns that their rows count as independent", () => {
		const persons = sequence(60, (row) => row >> 1);
		const withRows = (count: number) =>
			tableOf(
				yesNo(
					"x",
					sequence(60, (row) => Number(row < count)),
				),
				undefined,
				{ persons },
			);
		expect(withRows(18).rows[0]!.kind).toBe("withheld");
		expect(withRows(20)).toMatchObject({
			records: 60,
			persons: 30,
			warnings: [{ code: "study.repeated_persons" }],
		});
	});

	it("warns of small expected counts and of clamped values", () => {
		const rare = sequence(200, (row) => Number(row < 10));
		const table = tableOf(yesNo("x", rare), rare);
		expect(table.warnings).toMatchObject([{ code: "study.small_expected_counts" }]);
		expect(table.rows[0]).not.toHaveProperty("standardizedDifference");
		expect(
			tableOf(
				numeric(
					"x",
					30,
					sequence(40, (row) => row),
				),
			).warnings,
		).toMatchObject([{ code: "study.outside_bounds" }]);
	});

	it("refuses an unknown or repeated column before any sum", () => {
		expect(() => run(study, ["agee"])).toThrow(/Did you mean "age"/);
		expect(() => run(study, ["age", "size"], "size")).toThrow(/names "size" twice/);
	});
});
