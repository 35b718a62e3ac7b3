/** Table 1's rank tests and Fisher's test, against R (test/vectors/study/ranks.R), and what their sums reveal. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { disclosureOf } from "#src/catalog/techniques.ts";
import { chiSquaredTail } from "#src/statistics/distributions.ts";
import { computeFisherTest } from "#src/statistics/fisher.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { TableOne, TableTest } from "#src/techniques/study/contract/answer.ts";
import { findIntervals } from "#src/techniques/study/tableOne/exact/rankBins.ts";
import { tableOneKind } from "#src/techniques/study/tableOne/kind.ts";
import { layoutOf } from "#src/techniques/study/tableOne/layout.ts";
import { sampleSize } from "#test/sampleSize.ts";
import { type ExactRun, runExact, type Split, splitStudy } from "../harness.ts";
import { vector } from "../pooledTable.ts";
import { publish, type Row } from "../presentation/publishing.ts";
import { jobOf, schemaOf, TABLES } from "../trial/trying.ts";

const { ranks, fisher } = JSON.parse(String(vector("ranks.json")));
const rotterdam = TABLES.rotterdam as Record<string, number[]>;
const capped = rotterdam.nodes!.map((nodes) => Math.min(nodes, 15));
const COLUMNS: Record<string, number[]> = {
	...rotterdam,
	capped,
	thirds: capped.map((nodes) => nodes / 3),
	logged: capped.map((nodes) => Math.log(nodes + 2)),
	ratio: rotterdam.dtime!.map((days, row) => days / rotterdam.age![row]!),
	size: TABLES.rotterdam!.size!.map((size) => ["<=20", "20-50", ">50"].indexOf(size as string)),
};
/** Each of their values is shared by ten records or more. */
const TIED = ["capped", "thirds", "logged", "grade"];

const SKEWED = { kind: "table_one" as const, by: "g", columns: ["x"], skewed: ["x"] };
const FISHER = { kind: "table_one", by: "g", columns: ["x"], fisher: ["x"] };
const range = (length: number) => Array.from({ length }, (_, at) => at);

function split(x: readonly number[], g: readonly number[], options?: Split) {
	const columns = [
		{ name: "x", kind: "number", bounds: [-1e4, 1e4], values: x },
		{ name: "g", kind: "category", levels: ["a", "b", "c"], values: g },
	] as const;
	return splitStudy(columns, { ...options });
}

function rankTest(x: readonly number[], g: readonly number[], options?: Split, run?: ExactRun) {
	const { setting, tables } = split(x, g, options);
	return findTest(runExact(tableOneKind.exact(SKEWED, setting), tables, run));
}

function findTest({ rows: [row] }: TableOne): TableTest | undefined {
	return row!.kind === "withheld" ? undefined : row!.test;
}

/** Ranks the pooled values directly. */
function pooledPValue(x: readonly number[], g: readonly number[]): number {
	const centered = x.map((value) => sumOf(x.map((other) => Math.sign(value - other))) / 2);
	const groups = [...Map.groupBy(centered, (_, row) => g[row]).values()];
	const correction = groups.length === 2 ? 0.5 : 0;
	const between = groups.map((own) => Math.max(0, Math.abs(sumOf(own)) - correction) ** 2 / own.length);
	const variance = sumOf(centered.map((rank) => rank * rank)) / (x.length - 1);
	return chiSquaredTail(sumOf(between) / variance, groups.length - 1);
}

/** @param counts by group and level. A level of null is missing. */
function rowsOf(
	counts: readonly (readonly number[])[],
	levels: readonly (string | null)[] = [..."pqrstuvw"],
): Row[] {
	return counts.flatMap((own, group) =>
		own.flatMap((count, level) => range(count).map(() => ({ g: `g${group}`, x: levels[level]! }))),
	);
}

describe("a rank test", { tags: ["slow"] }, () => {
	it.each(ranks as { column: string; by: string; rows: number; statistic: number; pValue: number }[])(
		"equals R's, or bounds it: $column by $by, $rows rows",
		({ column, by, rows, statistic, pValue }) => {
			const step = Math.floor(capped.length / rows);
			const select = (name: string) => range(rows).map((row) => COLUMNS[name]![(row + 1) * step - 1]!);
			const test = rankTest(select(column), select(by), { siteOf: (row) => Math.min(2, row % 7) })!;
			expect(test.name).toBe(by === "size" ? "Kruskal-Wallis test" : "Wilcoxon rank-sum test");
			if (TIED.includes(column)) {
				expect(test).not.toHaveProperty("pValueBounds");
				expect(test.statistic / statistic).toBeCloseTo(1, 11);
				expect(test.pValue / pValue).toBeCloseTo(1, 9);
				return;
			}
			expect(test.pValueBounds![0]).toBeLessThanOrEqual(pValue);
			expect(test.pValueBounds![1]).toBeGreaterThanOrEqual(pValue);
			expect(test.likelyPValues![0]).toBeLessThanOrEqual(pValue);
			expect(test.likelyPValues![1]).toBeGreaterThanOrEqual(pValue);
			expect(Math.abs(Math.log(test.pValue / pValue))).toBeLessThan(0.15 * (1 - Math.log(pValue)));
		},
	);

	it("bounds the test of the values, even if the groups are ordered within each bin", async () => {
		const value = fc.oneof(
			fc.integer({ min: -3, max: 6 }),
			fc.integer({ min: 0, max: 9999 }).map((one) => one / 7),
		);
		const sample = fc.array(value, { minLength: 60, maxLength: 200, size: "max" });
		const property = fc.property(
			sample,
			fc.integer({ min: 2, max: 3 }),
			fc.integer({ min: 1, max: 7 }),
			(values, groups, run) => {
				const x = values.toSorted((a, b) => a - b);
				const g = x.map((_, row) => Math.floor(row / run) % groups);
				const { pValue, pValueBounds: [lower, upper] = [pValue * (1 - 1e-9), pValue * (1 + 1e-9)] } =
					rankTest(x, g)!;
				expect(pooledPValue(x, g)).toBeGreaterThanOrEqual(lower);
				expect(pooledPValue(x, g)).toBeLessThanOrEqual(upper);
			},
		);
		await fc.assert(property, { seed: 1, numRuns: sampleSize(40, 10) });
	});

	it.each([2, 3])("has a likely range that holds the test of the values, with %i groups", async (groups) => {
		const x = range(200).map((row) => 1.03 ** row);
		const labels = fc.array(fc.noBias(fc.nat(groups - 1)), { minLength: 200, maxLength: 200 });
		const misses = (await fc.sample(labels, { seed: 1, numRuns: 60 })).filter((g) => {
			const { likelyPValues: [lower, upper] = [0, 0], pValueBounds: bounds } = rankTest(x, g)!;
			expect(upper - lower).toBeLessThan(0.6 * (bounds![1] - bounds![0]));
			return pooledPValue(x, g) < lower || pooledPValue(x, g) > upper;
		});
		expect(misses.length).toBeLessThanOrEqual(2);
	});

	it("is the same for streamed records, and with a person for each record", () => {
		const [x, g] = [COLUMNS.er!.slice(0, 400), range(400).map((row) => row % 2)];
		expect(rankTest(x, g, { persons: range(400) }, { blockUnits: 37 })).toEqual(rankTest(x, g));
	});
});

describe("the sums of a rank test", () => {
	const BULK = range(60).map((row) => (row * 37) % 100);
	const alternate = (x: readonly number[]) => x.map((_, row) => row % 2);

	function search(x: readonly number[], options?: Split) {
		const { setting, tables } = split(x, alternate(x), options);
		const columns = [{ name: "x", moments: { count: x.length, mean: 50, variance: 900 } }];
		const steps = () => findIntervals(layoutOf(SKEWED, setting), columns);
		const totals: number[] = [];
		const onSum = (_: string, total: Float64Array) => totals.push(...total);
		return { intervals: runExact({ maxSums: 30, maxLength: 900, steps }, tables, { onSum })[0]!, totals };
	}

	it("do not depend on where a rare value lies", () => {
		expect(search([...BULK, 150.5]).totals).toEqual(search([...BULK, 9000]).totals);
	});

	it("divide an interval from twice the smallest cell, in persons", () => {
		const cluster = (count: number) => range(count).map((row) => 40.25 + (row % 10));
		expect(search(cluster(19)).intervals).toMatchObject([{ low: 40, high: 50, state: "closed" }]);
		expect(search(cluster(20)).intervals).toMatchObject([{ high: 45 }, { high: 50 }]);
		expect(search(cluster(38), { persons: range(38).map((row) => row >> 1) }).intervals).toHaveLength(1);
	});

	it("give a value a rank of its own from the smallest cell", () => {
		const withTwos = (count: number) => [
			...range(60).map((row) => Number(row < 25)),
			...range(count).map(() => 2),
		];
		expect(rankTest(withTwos(10), alternate(withTwos(10)))).not.toHaveProperty("pValueBounds");

		// Nine records share the rank of the next value, so the sum cannot tell which groups they are in.
		const [x, g] = [withTwos(9), alternate(withTwos(9))];
		const swapped = x.with(0, 2).with(61, 1);
		expect(rankTest(swapped, g)).toEqual(rankTest(x, g));
		expect(rankTest(x, g)).toHaveProperty("pValueBounds");
	});

	it("are not taken if a group is hidden", () => {
		const sums: string[] = [];
		const x = BULK.map((value, row) => (row % 2 === 1 && row > 10 ? Number.NaN : value));
		expect(rankTest(x, alternate(x), {}, { onSum: (name) => sums.push(name) })).toBeUndefined();
		expect(sums.join()).not.toMatch(/rank|more/);
	});

	it("are in the disclosure statement", () => {
		const job = jobOf(schemaOf({ x: BULK, g: alternate(BULK) }), { analyses: [SKEWED] });
		expect(JSON.stringify(disclosureOf(job))).toMatch(/fine histogram.*may then hold a single record/);
	});
});

describe("a skewed row", () => {
	const rows = range(80).map((row) => ({ g: row % 2, x: 1.1 ** (row + 11 * (row % 2)) }));

	it("shows no mean, and marks and bounds an approximate test", () => {
		const { text, csv } = publish(rows, SKEWED);
		expect(text).not.toContain("Mean (SD)");
		expect(text).toMatch(
			/‡\nMedian \[IQR\].*In the worst case, that p-value is.*Wilcoxon rank-sum test \(x\)/s,
		);
		expect(text).toContain("either side of 0.05");
		expect(text).toMatch(/\| 0\.0[0-4]\d to 0\.\d+‡/);
		expect(csv).toMatch(/pValueBounds.*likelyPValues/s);
	});

	it("prints one p-value if the likely ones have the same digits", () => {
		const apart = rows.map(({ g, x }) => ({ g, x: x * 100 ** g }));
		expect(publish(apart, SKEWED).text).toContain("| <0.001‡");
	});

	it("rounds the test if a few values are missing", () => {
		const test = findTest(publish<TableOne>([...rows, { g: 0, x: null }], SKEWED).result)!;
		expect([test.statistic, test.pValue].map((value) => Number(value.toPrecision(2)))).toEqual([
			test.statistic,
			test.pValue,
		]);
		expect(test.pValueBounds).toEqual(findTest(publish<TableOne>(rows, SKEWED).result)!.pValueBounds);
	});

	it("says why it has no test if almost all values are equal", () => {
		const { text } = publish(
			rows.map(({ g }, row) => ({ g, x: row < 8 ? row + 2 : 0 })),
			SKEWED,
		);
		expect(text).toContain("has no rank test");
	});

	it.each([
		[{ ...SKEWED, skewed: ["y"] }, /not under `columns`/],
		[{ ...SKEWED, by: undefined, columns: ["g"], skewed: ["g"] }, /no median/],
		[FISHER, /needs a column with levels/],
		[{ ...FISHER, by: undefined }, /Set `by`/],
	])("is refused with keys that do not fit (%#)", (spec, message) => {
		expect(() => publish(rows, JSON.parse(JSON.stringify(spec)))).toThrow(message);
	});

	it("has no private form", () => {
		const study = { analyses: [SKEWED], privacy: { mechanism: "distributed_gaussian", epsilon: 1 } };
		expect(() => jobOf(schemaOf({ x: [2, 3], g: [0, 1] }), study)).toThrow(/no differentially private form/);
	});
});

describe("Fisher's test", { tags: ["slow"] }, () => {
	it.each(fisher as { counts: number[][]; pValue: number }[])(
		"equals R's for $counts",
		({ counts, pValue }) => {
			expect(computeFisherTest(counts)!.pValue / pValue).toBeCloseTo(1, 7);
		},
	);

	it("stops at its limit", () => {
		// The first column can be filled in five ways.
		expect(computeFisherTest(fisher[0].counts, 5)!.probability).toBeCloseTo(16 / 70, 12);
		expect(computeFisherTest(fisher[0].counts, 4)).toBeUndefined();
		expect(computeFisherTest(range(2).map(() => [1e5, 1e5]))).toBeUndefined();
	});

	it("is in the row, which may have an empty cell", () => {
		const { result, text } = publish<TableOne>(rowsOf(fisher[1].counts), FISHER);
		expect(findTest(result)!.pValue / fisher[1].pValue).toBeCloseTo(1, 9);
		expect(text).toContain("Fisher's exact test (x)");
		expect(result.warnings).toEqual([]);
	});

	it("is left out of a row with a hidden cell", () => {
		const { result, text } = publish<TableOne>(
			rowsOf([
				[9, 30],
				[25, 14],
			]),
			FISHER,
		);
		expect(findTest(result)).toBeUndefined();
		expect(text).not.toContain("Fisher");
	});

	it("is of the printed counts, however many of them are missing values", () => {
		const [one, five] = [1, 5].map((missing) =>
			publish<TableOne>(
				rowsOf(
					[
						[20 - missing, 30, missing],
						[25, 14],
					],
					["p", "q", null],
				),
				FISHER,
			),
		);
		expect(findTest(one!.result)!.pValue).toBe(
			computeFisherTest([
				[20, 30],
				[25, 14],
			])!.pValue,
		);
		expect(one!.result.rows).toEqual(five!.result.rows);
		expect(one!.text).toMatch(/†\n.*Fisher's exact test/s);
	});

	it("gives way to the chi-squared test beyond its limit, with a warning", () => {
		const { result } = publish<TableOne>(rowsOf(range(4).map((group) => [30, 40, 50 + group, 60])), FISHER);
		expect(findTest(result)!.name).toContain("chi-squared");
		expect(result.warnings).toMatchObject([{ code: "study.fisher_too_large" }]);
	});
});
