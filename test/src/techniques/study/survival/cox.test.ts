import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { RowWeights } from "#src/techniques/study/contract/analysis.ts";
import type { CoxFit } from "#src/techniques/study/contract/answer.ts";
import { coxKind } from "#src/techniques/study/cox/kind.ts";
import { concordantPairs } from "#src/techniques/study/survival/concordance.ts";
import { coxDesignOf } from "#src/techniques/study/survival/coxModel.ts";
import { predictorsOf } from "#src/techniques/study/survival/partialLikelihood.ts";
import { ownRiskSets } from "#src/techniques/study/survival/riskSets.ts";
import { MAX_STREAMED_CELL_VALUES } from "#src/techniques/study/survival/streamedBaseline.ts";
import type { CoxSpec } from "#src/techniques/study/survival/survivalKeys.ts";
import { runExact, splitStudy } from "../harness.ts";
import {
	gbsg2,
	largeRotterdam,
	numeric,
	organizationOf,
	ROTTERDAM_ROWS,
	references,
	rotterdam,
	rotterdamValues,
	sequence,
} from "./tables.ts";

type Study = ReturnType<typeof splitStudy>;
type Keys = Omit<CoxSpec, "kind">;

function cox(
	{ setting, tables }: Study,
	keys: Keys,
	options: { weights?: RowWeights; sums?: string[]; blockUnits?: number } = {},
) {
	const analysis = coxKind.exact(coxKind.keys.parse({ kind: "cox", ...keys }), setting);
	return runExact(analysis, tables, { ...options, onSum: (name) => options.sums?.push(name) });
}

function expectAsInR(result: CoxFit, name: string, isStreamed = false): void {
	const { estimates, errors, logLikelihoods, wald, concordance } = references.cox[name]!;
	expect(result.coefficients).toHaveLength(estimates!.length);
	for (const [j, { estimate, standardError }] of result.coefficients.entries()) {
		expect(Math.abs(estimate! - estimates![j]!) / errors![j]!).toBeLessThan(1e-6);
		expect(standardError! / errors![j]!).toBeCloseTo(1, 6);
	}
	expect(result.logLikelihood).toBeCloseTo(logLikelihoods![1]!, 3);
	if (isStreamed) expect(result).not.toHaveProperty("concordance");
	else if (result.method === "stratified") expect(result.concordance).toBeCloseTo(concordance![0]!, 8);
	const ratio = 2 * (logLikelihoods![1]! - logLikelihoods![0]!);
	for (const { name, statistic } of result.tests!.filter(({ name }) => name !== "score"))
		expect(statistic / (name === "Wald" ? wald![0]! : ratio)).toBeCloseTo(1, 5);
}

const table = rotterdam();
const { age, death, dtime, nodes, pgr } = rotterdamValues;
const withColumn = (name: string, upper: number, of: (row: number) => number, lower = 0) =>
	rotterdam({ more: [numeric(name, upper, sequence(ROTTERDAM_ROWS, of), lower)] });
const tied = "Surv(years, death) ~ age + size + nodes";
const weighted = "Surv(years, death) ~ age + size";
const plain = "Surv(dtime, death) ~ age + size + nodes * hormon + pgr";
const common = { baseline: "common", step: 1000, horizon: 3000 } as const;

describe("a Cox model agrees with R's coxph", () => {
	test("on GBSG2", () => {
		const formula = "Surv(time, cens) ~ horTh + age + tsize + tgrade + pnodes + progrec";
		const result = cox(gbsg2(), { formula });
		expectAsInR(result, "gbsg2");
		expect(result).toMatchObject({ records: 686, events: 299, errors: "model", warnings: [] });
		expect(result.tests!.map(({ name }) => name)).toEqual(["likelihood ratio", "Wald", "score"]);
		expect(result.coefficients[0]!.term).toBe("horThyes");
		expect(result.coefficients[0]!.ratio!.estimate).toBeCloseTo(
			Math.exp(references.cox.gbsg2!.estimates![0]!),
			6,
		);
	});

	test.each<[string, Keys]>([
		["plain", { formula: plain }],
		["ties", { formula: tied }],
		["robust", { formula: tied, errors: "robust" }],
		["copies", { formula: weighted, weights: "copies" }],
		["shares", { formula: weighted, weights: "share" }],
		["strata", { formula: "Surv(dtime, death) ~ age + chemo + offset(shift) + strata(size)" }],
		["stamp", { formula: "Surv(dtime, death) ~ stamp + pgr" }],
		["horizon", { formula: "Surv(dtime, death) ~ age + nodes", horizon: 3000 }],
		["ridge", { formula: "Surv(dtime, death) ~ age + nodes + chemo", ridge: 50 }],
		["common", { formula: "Surv(dtime, death) ~ age + size + nodes + pgr", ...common }],
	])("with an empty organization and one without events: %s", (name, keys) => {
		expectAsInR(cox(table, keys), name);
	});

	test("with a common baseline, weights, an offset and strata", () => {
		const formula = "Surv(dtime, death) ~ age + nodes + offset(shift) + strata(meno)";
		const result = cox(table, { formula, weights: "share", ...common, step: 1500 });
		expectAsInR(result, "commonWeighted");
		expect(result.warnings.map(({ code }) => code)).toEqual(["study.rounded_times"]);
		expect(result).not.toHaveProperty("concordance");
	});

	test("with errors clustered by person, unless model errors are asked for", () => {
		const persons = rotterdam({ hasPersons: true });
		const result = cox(persons, { formula: tied });
		expectAsInR(result, "clustered");
		expect([result.errors, result.tests!.map(({ name }) => name)]).toEqual(["clustered", ["Wald"]]);
		const naive = cox(persons, { formula: tied, errors: "model" });
		expectAsInR(naive, "ties");
		expect(naive.warnings.map(({ code }) => code)).toEqual(["study.model_errors"]);
	});

	test("with inverse-probability weights of any scale", () => {
		const weighing = (scale: number) => ({
			weights: ((own) => own.values("share").map((w) => w * scale)) as RowWeights,
		});
		const keys = { formula: weighted, weights: "treated" };
		const result = cox(table, keys, weighing(1));
		expectAsInR(result, "shares");
		for (const [j, scaled] of cox(table, keys, weighing(1e-4)).coefficients.entries())
			expect(scaled.statistic).toBeCloseTo(result.coefficients[j]!.statistic!, 5);
	});

	test("with loose bounds", () => {
		const more = [numeric("age", 1e9, age, -1e9), numeric("pgr", 1e12, pgr), numeric("dtime", 1e15, dtime)];
		expectAsInR(cox(rotterdam({ more }), { formula: plain }), "plain");
	});

	test("on 100,000 rows, with more than 2^31 pairs", { tags: ["slow"] }, () => {
		expectAsInR(cox(largeRotterdam(), { formula: "Surv(dtime, death) ~ age + nodes" }), "large");
	});
});

describe("a Cox model of streamed records", { tags: "slow" }, () => {
	const streamed = { blockUnits: 400 };

	test.each<[string, Keys]>([
		["shares", { formula: weighted, weights: "share" }],
		["strata", { formula: "Surv(dtime, death) ~ age + chemo + offset(shift) + strata(size)" }],
		["clustered", { formula: tied }],
		[
			"commonWeighted",
			{
				formula: "Surv(dtime, death) ~ age + nodes + offset(shift) + strata(meno)",
				weights: "share",
				...common,
				step: 1500,
			},
		],
	])("agrees with R's coxph: %s", (name, keys) => {
		expectAsInR(cox(rotterdam({ hasPersons: name === "clustered" }), keys, streamed), name, true);
	});

	test("takes risks beyond the range of a double, and refuses a term that is constant at each site", () => {
		const study = withColumn("x", 1e4, (row) => 1000.1 * organizationOf(row));
		const fit = cox(study, { formula: `${tied} + offset(x)` }, streamed);
		expectAsInR(fit, "ties", true);
		// No pooled baseline hazard fits such risks.
		expect(fit).not.toHaveProperty("baselineHazard");
		expect(() => cox(study, { formula: `${tied} + x` }, streamed)).toThrow(/"x" is constant/);
	});

	test("has a limit on distinct event times", () => {
		const levels = sequence(40, (level) => level).map(String);
		const limit = Math.floor(MAX_STREAMED_CELL_VALUES / (levels.length * 3));
		const fitOf = (rows: number) => {
			const columns = [
				numeric(
					"t",
					1e4,
					sequence(rows, (row) => row + 1),
				),
				numeric(
					"e",
					1,
					sequence(rows, () => 1),
				),
				numeric(
					"x",
					9,
					sequence(rows, (row) => (row * row) % 7),
				),
				{ name: "s", kind: "category", levels, values: sequence(rows, (row) => row % 40) } as const,
			];
			return cox(splitStudy(columns, { sites: 1 }), { formula: "Surv(t, e) ~ x + strata(s)" }, streamed);
		};
		expect(fitOf(limit).events).toBe(limit);
		expect(() => fitOf(limit + 1)).toThrow(expect.objectContaining({ code: "study.overflow" }));
	});
});

describe("a Cox model is refused", () => {
	const formula = "Surv(dtime, death) ~ age + x";

	test("with a term that is constant within every organization", () => {
		const study = withColumn("x", 1, (row) => 0.1 + organizationOf(row) / 7);
		expect(() => cox(study, { formula })).toThrow(/"x" is constant .* within each organization/);
		expect(cox(study, { formula, ...common }).coefficients).toHaveLength(2);
	});

	test("with collinear terms", () => {
		const study = withColumn("x", 999, (row) => 0.3 * age[row]! + nodes[row]! + organizationOf(row));
		expect(() => cox(study, { formula: `${formula} + pgr + nodes` })).toThrow(
			/"age", "x", "nodes" are collinear/,
		);
	});

	test.each([{}, common])("if a level has no events, unless it has a ridge: %o", (keys) => {
		const study = withColumn("x", 1, (row) => Number(death[row] === 0 && row % 20 === 0));
		expect(() => cox(study, { formula, ...keys })).toThrow(/no finite estimate for "x"/);
		expect(cox(study, { formula, ...keys, ridge: 1 }).coefficients[1]!.estimate).toBeLessThan(-1);
	});

	const trial = (events: number, persons?: number[]) =>
		splitStudy(
			[
				numeric(
					"t",
					100,
					sequence(60, (row) => row + 1),
				),
				numeric(
					"e",
					1,
					sequence(60, (row) => Number(row < events)),
				),
				numeric(
					"x",
					9,
					sequence(60, (row) => (row * row) % 7),
				),
			],
			persons ? { persons } : {},
		);
	const small = "Surv(t, e) ~ x";

	test("if a term orders the events perfectly", () => {
		expect(() => cox(trial(30), { formula: "Surv(t, e) ~ t" })).toThrow(/no finite estimate for "t"/);
	});

	test("with 9 events, or with the events of 9 persons, before any derivative is added", () => {
		expect(cox(trial(10), { formula: small }).events).toBe(10);
		const sums: string[] = [];
		const persons = sequence(60, (row) => Math.max(row, 1));
		for (const [study, horizon] of [
			[trial(9), 99],
			[trial(20), 9],
			[trial(10, persons), 99],
		] as const)
			expect(() => cox(study, { formula: small, horizon }, { sums })).toThrow(
				/Fewer than 10 .* have an event/,
			);
		expect(sums.filter((name) => name.includes("likelihood"))).toEqual([]);
	});

	test("if a cell of a common baseline has 9 records or persons, before any risk is added", () => {
		const keys = { formula: small, baseline: "common", step: 10 } as const;
		expect(cox(trial(20), keys).method).toBe("common_baseline");
		const sums: string[] = [];
		expect(() => cox(trial(19), keys, { sums })).toThrow(
			/events of the interval that ends at 20 .* Remove `step`/,
		);
		const persons = sequence(60, (row) => Math.min(row, 58));
		expect(() => cox(trial(20, persons), keys, { sums })).toThrow(
			/censorings of the interval that ends at 60/,
		);
		expect(sums).not.toContain("risk sets");
	});

	test.each<[Partial<Keys>, RegExp]>([
		[{ formula: "Surv(1 / dtime, death) ~ age", baseline: "common" }, /finite upper bound/],
		[{ step: 10 }, /only to `baseline: common`/],
		[{ baseline: "common", step: 4 }, /more than 1999 intervals/],
		[{ formula: "Surv(dtime, death) ~ strata(size)" }, /term/],
		[{ formula: "Surv(dtime, death) ~ age + site()" }, /site\(\)/],
		[{ formula: "Surv(dtime, death) ~ age + strata(site())", ...common }, /site\(\)/],
	])("before approval: %o", (keys, message) => {
		expect(() => coxKind.exact({ kind: "cox", formula: plain, ...keys }, table.setting)).toThrow(message);
	});
});

test("the concordance counts the same pairs as a comparison of all of them", async () => {
	const digit = (max: number) => fc.integer({ min: 0, max });
	const record = fc.record({
		t: digit(4),
		e: digit(1),
		x: digit(3),
		s: digit(1),
		w: fc.integer({ min: 1, max: 3 }),
	});
	const property = fc.property(fc.array(record, { maxLength: 25 }), (rows) => {
		const columns = (["t", "e", "x", "s", "w"] as const).map((name) =>
			numeric(
				name,
				name === "e" ? 1 : 4,
				rows.map((row) => row[name]),
			),
		);
		const { setting, tables } = splitStudy(columns, { sites: 1 });
		const design = coxDesignOf({ kind: "cox", formula: "Surv(t, e) ~ x + strata(s)", weights: "w" }, setting);
		const sets = ownRiskSets(design.frame(tables[0]!), 1);
		let [concordant, comparable] = [0, 0];
		for (const a of rows.filter(({ e }) => e === 1))
			for (const b of rows.filter(({ s, t, e }) => s === a.s && (t > a.t || (t === a.t && e === 0)))) {
				concordant += (a.w * b.w * (1 + Math.sign(a.x - b.x))) / 2;
				comparable += a.w * b.w;
			}
		expect(concordantPairs(sets, predictorsOf(sets, Float64Array.of(1)))).toEqual([concordant, comparable]);
	});
	await fc.assert(property, { seed: 1 });
});
