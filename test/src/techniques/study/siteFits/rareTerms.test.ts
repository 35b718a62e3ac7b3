import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import type { MetaAnalysis, Validation } from "#src/techniques/study/contract/answer.ts";
import { publish, type Row } from "../presentation/publishing.ts";

/** Three hospitals of 120. The last has this many women, and the others 60 each. */
function hospitals(women: number): Row[] {
	return Array.from({ length: 360 }, (_, row) => {
		const [site, age, noise] = [Math.floor(row / 120), 30 + ((row * 17) % 53), (row * row * 31) % 97];
		const isWoman = row % 120 < (site === 2 ? women : 60);
		const [sex, dose] = isWoman ? ["woman", 5] : ["man", 2];
		return {
			site,
			age,
			sex,
			dose,
			arm: row % 2,
			died: Number(noise < age),
			time: 1 + ((row * 29) % 89),
			cost: noise + 500 * dose,
		};
	});
}

describe("a meta-analysis", () => {
	const run = (formula: string, women = 9, keys = {}, options = {}) =>
		publish<MetaAnalysis>(hospitals(women), { kind: "meta_analysis", formula, ...keys }, options);
	const termsAtLast = ({ pooled }: MetaAnalysis) =>
		pooled.flatMap(({ term, sites }) => (sites.length === 3 ? term : []));

	it.each([
		["died ~ arm + age + sex", 10, undefined, ["(Intercept)", "arm", "age", "sexwoman"]],
		["died ~ arm + age + sex", 9, ["sex"], ["arm", "age"]],
		["died ~ arm + age + sex", 0, ["sex"], ["arm", "age"]],
		["died ~ arm * sex + age", 9, ["sex", "arm:sex"], ["age"]],
		["died ~ factor(arm) * sex + age", 18, ["factor(arm):sex"], ["age"]],
		["died ~ dose + ns(age, 2)", 9, ["dose"], ["ns(age, 2)1", "ns(age, 2)2"]],
		["died ~ dose + age", 0, ["dose"], ["age"]],
		["Surv(time, died) ~ dose + age", 0, ["dose"], ["age"]],
	])("of %s with %i women omits %j", (formula, women, omitted, estimated) => {
		for (const blockUnits of [undefined, 50]) {
			const { result } = run(formula, women, {}, { blockUnits });
			expect(termsAtLast(result)).toEqual(estimated);
			expect(result.sites[2]).toEqual(
				expect.objectContaining({ records: 120, ...(omitted && { notAdjustedFor: omitted }) }),
			);
		}
	});

	it("reveals the same whether the site has one woman or nine", () => {
		const [one, nine] = [1, 9].map((women) =>
			run("died ~ arm + sex", women, { reference: { sex: "woman" } }),
		);
		expect(termsAtLast(one!.result)).toEqual(["arm"]);
		expect(one!.totals).toEqual(nine!.totals);
	});

	it("pools the site's smaller model, and the other sites alone", () => {
		const { sites, fullyAdjusted } = run("died ~ arm + sex").result.pooled[1]!;
		// Without an intercept, the site is excluded instead.
		const others = run("died ~ 0 + sex + arm").result.pooled.at(-1)!;
		expect(sites[2]!.estimate).toBe(run("died ~ arm").result.pooled[1]!.sites[2]!.estimate);
		expect(fullyAdjusted!.random.upper).toBeCloseTo(others.random.upper!, 6);
	});

	it("marks the site in tables, plots and tidy rows", () => {
		const { text, figures, csv } = run("died ~ arm + sex");
		expect(text).toMatch(/arm: yes ‡ \| 3.*\narm: yes, fully adjusted \| 2/);
		expect(text).toContain("‡ site-2 is not adjusted for sex.");
		expect(figures()).toMatch(/site-2 ‡.*Random, without ‡/s);
		expect(csv).toMatch(/coefficient,arm,,site-2,.*Not adjusted for sex/);
		expect(csv).toMatch(/oddsRatio,arm,,random,.*not adjusted for sex/);
	});

	it.each(["died ~ arm + beds", "Surv(time, died) ~ arm + beds"])(
		"of %s names an analysis that keeps a term which describes the sites",
		(formula) => {
			const rows = hospitals(60).map((row) => ({ ...row, beds: 100 * Number(row.site) }));
			const { warnings } = publish(rows, { kind: "meta_analysis", formula }).result;
			const { text } = publish(rows, parse(/\{[^{]*$/.exec(warnings.at(-1)!.message!)![0]));
			expect(text).toContain("\nbeds |");
		},
	);

	it.each(["died ~ sex", "Surv(time, died) ~ arm + sex"])(
		"of %s names an analysis that keeps all sites",
		(formula) => {
			const { warnings } = run(formula, 9, { where: ["age > 31"], reference: { sex: "woman" } }).result;
			const { result } = publish(hospitals(9), parse(/\{.*/.exec(warnings.at(-1)!.message!)![0]));
			expect(result).toMatchObject({
				records: hospitals(9).filter(({ age }) => Number(age) > 31).length,
				references: [{ level: "woman" }],
			});
		},
	);
});

describe("a site that cannot join a validation's fits", () => {
	const run = (formula: string, keys = {}, rows = hospitals(6), options = {}) =>
		publish<Validation>(rows, { kind: "validation", formula, ...keys }, options);

	it.each([undefined, 50])("tests the others' model, in blocks of %s", (blockUnits) => {
		const { result, text } = run("died ~ age + sex", {}, undefined, { blockUnits });
		const [, perYear, forWomen] = result.fit.coefficients.map(({ estimate }) => estimate!);
		const [controls, cases] = [0, 1].map((outcome) =>
			hospitals(6)
				.filter(({ site, died }) => site === 2 && died === outcome)
				.map(({ age, sex }) => perYear! * Number(age) + (sex === "woman" ? forWomen! : 0)),
		);
		const wins = cases!.flatMap((one) => controls!.map((other) => (1 + Math.sign(one - other)) / 2));

		expect(result.sites[2]!.performance!.auc!.estimate).toBe(
			Number((wins.reduce((a, b) => a + b) / wins.length).toFixed(2)),
		);
		expect(result.crossValidated!.records).toBe(240);
		expect(text).toMatch(/crossValidation: false.*site-2 \(external\) \| 120/s);
	});

	it("does not give away a few other excluded records", () => {
		const [one, nine, ten] = [1, 9, 10].map((count) => {
			const others = hospitals(6)
				.slice(0, count)
				.map((row) => ({ ...row, site: 3 }));
			const { text, csv } = run("died ~ age + sex", {}, [...hospitals(6), ...others]);
			return `${text}\n${csv}`;
		});
		expect(one).toBe(nine);
		expect(one).toMatch(/more than 120 records left out.*>360.*excluded sites \| >120/s);
		expect(ten).toContain("and 130 records left out");
	});

	it("tests a Cox model, and joins the fit without cross-validation", () => {
		const formula = "Surv(time, died) ~ age + sex";
		expect(run(formula, { horizon: 50 }).result.sites[2]!.performance).toHaveProperty("concordance");
		expect(run(formula, { horizon: 50, crossValidation: false }).result.records).toBe(360);
	});

	it.each([
		["one of few predictions is rare", "died ~ arm + sex", hospitals(6)],
		["a few records dominate the predictions", "cost ~ age + sex", hospitals(6)],
		["its outcome has a rare value", "dose ~ age", hospitals(6)],
		[
			"the model lacks its level",
			"died ~ age + sex",
			hospitals(6).with(359, { ...hospitals(6)[359], sex: "diverse" }),
		],
	])("reveals no measure if %s", (_, formula, rows) => {
		expect(run(formula, {}, rows).result.sites[2]).toEqual({
			site: "site-2",
			excluded: expect.objectContaining({
				code: "study.disclosive",
				reason: expect.stringContaining("cannot serve as an external test set"),
			}),
		});
	});
});
