/** Unlisted values form the level "other". The reference is the same study with a schema that lists them. */
import { describe, expect, it } from "vitest";
import type { AnalysisResult, Fit } from "#src/techniques/study/contract/answer.ts";
import type { StudyRefusal } from "#src/techniques/study/findings/table.ts";
import { KINDS } from "#src/techniques/study/job/kinds.ts";
import { presentStudy } from "#src/techniques/study/results/presentStudy.ts";
import { type ExactRun, runExact, runPrivate, splitStudy } from "../harness.ts";
import { fitAll, PICKED, predictBoth, ROWS } from "../models/rotterdam.ts";
import { refusalOf } from "../regression/fitting.ts";
import { category, numeric, sequence } from "../survival/tables.ts";

const random = (row: number, salt: number) => Math.abs(1e4 * Math.sin(row * 12.9898 + salt * 78.233)) % 1;
const draw = (salt: number, count: number) => sequence(1500, (row) => Math.floor(count * random(row, salt)));
const WARDS = draw(1, 3).map((at) => ["medicine", "surgery", "other"][at]!);
const [LISTED, ALL] = [
	["medicine", "surgery"],
	["medicine", "surgery", "other"],
];

function tabulate(levels: string[], wards = WARDS) {
	return splitStudy([
		category("ward", levels, wards),
		category(
			"grade",
			["I", "II", "III"],
			draw(2, 3).map((at) => "I".repeat(at + 1)),
		),
		numeric("died", 1, draw(3, 2)),
		numeric("drug", 1, draw(4, 2)),
		numeric(
			"days",
			1000,
			draw(5, 900).map((day) => day + 1),
		),
		numeric(
			"age",
			100,
			draw(6, 90).map((age, row) => (row % 20 === 0 ? Number.NaN : age)),
		),
		numeric(
			"risk",
			1,
			sequence(1500, (row) => random(row, 7)),
		),
	]);
}

type Study = ReturnType<typeof tabulate>;
type Spec = { readonly kind: keyof typeof KINDS } & Record<string, unknown>;

function analyze(spec: Spec, { setting, tables }: Study, run?: ExactRun): AnalysisResult & Fit {
	const kind = KINDS[spec.kind];
	return runExact(kind.exact(kind.keys.parse(spec), setting), tables, run) as never;
}

function analyzePrivately(spec: Spec, { setting, tables }: Study): AnalysisResult {
	const kind = KINDS[spec.kind];
	return runPrivate(kind.private!(kind.keys.parse(spec), setting, undefined), tables, {
		epsilon: 4,
		seed: 1,
	});
}

const GLM: Spec = { kind: "glm", formula: "died ~ drug + ward" };
const COX: Spec = { kind: "cox", formula: "Surv(days, died) ~ ward" };
const CURVES: Spec = { kind: "kaplan_meier", time: "days", event: "died", by: "ward" };
const TABLE: Spec = { kind: "table_one", columns: ["ward"], by: "drug" };
const PERFORMANCE: Spec = { kind: "model_performance", score: "risk", outcome: "died", by: "ward" };
const listTerms = ({ coefficients }: Fit) => coefficients.map(({ term }) => term);

describe("in an exact study", () => {
	it.each<Spec>([
		GLM,
		COX,
		CURVES,
		TABLE,
		PERFORMANCE,
		{ ...GLM, formula: "died ~ I(ward == 'surgery')", where: "days > 100" },
		{ ...GLM, reference: { ward: "other" } },
		{ ...GLM, formula: "died ~ age + ward", impute: { copies: 2 } },
		{ ...GLM, formula: "died ~ drug", subgroups: { effect: "drug", by: ["ward"] } },
		{ ...COX, formula: "Surv(days, died) ~ drug + strata(ward)" },
		{ ...COX, kind: "aft" },
		{ ...GLM, kind: "meta_analysis" },
		{ ...GLM, kind: "validation" },
		{ ...CURVES, kind: "cumulative_incidence" },
		{ ...CURVES, by: "drug", strata: "ward" },
		{ ...TABLE, by: "ward", columns: ["age"] },
		{ kind: "event_rates", formula: "died ~ ward", personTime: "days" },
		{ kind: "two_by_two", formula: "died ~ drug + strata(ward)" },
		{ kind: "multinomial", formula: "grade ~ ward" },
		{ kind: "ordinal", formula: "grade ~ ward", order: ["I", "II", "III"] },
	])("the result is that of a schema that lists the level: %j", { tags: "slow" }, (spec) => {
		const listed = analyze(spec, tabulate(ALL));
		expect(listed).not.toHaveProperty("otherLevels");
		expect(analyze(spec, tabulate(LISTED))).toEqual({ ...listed, otherLevels: ["ward"] });
	});

	it("streamed records get the level too", () => {
		const fit = analyze(COX, tabulate(LISTED), { blockUnits: 200 });
		expect([fit.records, listTerms(fit)]).toEqual([1500, ["wardsurgery", "wardother"]]);
	});

	it("propensity weights cover its records", () => {
		const [unlisted, listed] = [LISTED, ALL].map((levels) => {
			const { setting, tables } = tabulate(levels);
			const spec = { kind: "propensity", name: "w", formula: "drug ~ ward" } as const;
			const weights = runExact(KINDS.propensity.exact(spec, setting), tables).rowWeights;
			return analyze({ ...GLM, formula: "died ~ drug", weights: "w" }, { setting, tables }, { weights });
		});
		expect(unlisted).toEqual(listed);
	});

	it("they join a level that the schema calls other", () => {
		const wards = WARDS.map((ward) => (ward === "surgery" ? "Other" : ward));
		const fit = analyze(GLM, tabulate(["Other", "medicine"], wards));
		expect([fit.records, listTerms(fit)]).toEqual([1500, ["(Intercept)", "drug", "wardmedicine"]]);
	});

	it("a cohort without them has no such level", () => {
		const table = analyze({ ...TABLE, where: "ward in ('medicine', 'surgery')" }, tabulate(LISTED));
		expect(JSON.stringify(table)).not.toContain("other");
	});

	it.each<Spec>([
		{ kind: "glm", formula: "I(ward == 'surgery') ~ drug" },
		{ kind: "glm", formula: "ward ~ drug" },
		{ ...CURVES, event: "ward == 'surgery'", by: "drug" },
		{ ...CURVES, kind: "cumulative_incidence", event: "ward", censored: "medicine", by: "drug" },
		{ kind: "glm", formula: "died ~ factor(ward, labels = c('M', 'S'))" },
	])("they stay missing in an outcome or a status, and without a place for them: %j", (spec) => {
		const { records, warnings } = analyze(spec, tabulate(LISTED));
		expect(records).toBe(WARDS.filter((ward) => ward !== "other").length);
		expect(warnings).toMatchObject([{ code: "study.outside_bounds" }]);
	});

	it("a few of them are a rare level", () => {
		const study = tabulate(
			LISTED,
			sequence(1500, (row) => row).map((row) => (row < 9 ? "icu" : LISTED[row % 2]!)),
		);
		expect(() => analyze(GLM, study)).toThrow(/"other"/);
		const merged = analyze({ ...GLM, smallLevels: "merge" }, study);
		expect([merged.records, listTerms(merged).at(-1)]).toEqual([1500, "wardsurgery + other"]);
		expect(analyze(TABLE, study)).toMatchObject({
			rows: [
				{
					overall: {
						levels: expect.arrayContaining([expect.objectContaining({ level: "other", count: null })]),
					},
				},
			],
		});
	});

	describe.each([1, 9])("with %d of them", (count) => {
		const spread = (first: string) =>
			sequence(1500, (row) => row).map((row) => (row > 0 && row <= count ? first : LISTED[row % 2]!));
		const study = tabulate(LISTED, spread("icu"));
		const impute = { copies: 2 };

		it.each<Spec>([
			{ ...GLM, formula: "died ~ age + ward" },
			{ ...GLM, formula: "died ~ age + ward", impute },
			{ ...COX, formula: "Surv(days, died) ~ age + ward", impute },
			{ ...COX, formula: "Surv(days, died) ~ age + strata(ward)", impute },
			{ ...GLM, formula: "died ~ age + I(ward == 'medicine')", impute },
			{ ...GLM, formula: "died ~ age", impute: { ...impute, auxiliary: ["ward"] } },
		])("every remedy runs, and keeps their records: %j", { tags: "slow" }, (spec) => {
			const { comparison, canMerge } = (refusalOf(() => analyze(spec, study)) as StudyRefusal).finding.facts!;
			const common = analyze(spec, tabulate(LISTED, spread("surgery")));
			const merged = analyze({ ...spec, smallLevels: "merge" }, study);
			expect([canMerge, merged.records]).toEqual([true, common.records]);
			expect(merged.warnings[0]).toMatchObject({ code: "study.levels_merged" });
			for (const [at, { estimate }] of common.coefficients.entries())
				expect(merged.coefficients[at]!.estimate).toBeCloseTo(estimate!, 4);

			expect(analyze({ ...spec, where: "ward in ('medicine', 'surgery')" }, study).records).toBe(
				common.records - count,
			);
			expect(comparison === undefined).toBe("impute" in spec);
			if (comparison === undefined) return;
			const formula = String(spec.formula).replace("ward", String(comparison));
			expect(analyze({ ...spec, formula }, study).records).toBe(common.records);
		});
	});

	it("a gap gets the common level of a merge", { tags: "slow" }, () => {
		const values = sequence(1500, (row) => (row < 3 ? 0 : row % 3 === 0 ? Number.NaN : 1 + (row % 2)));
		const study = splitStudy([
			{ name: "ward", kind: "category", levels: ["icu", ...LISTED], values },
			numeric(
				"stay",
				10,
				sequence(1500, (row) => (row % 2 === 0 ? 2 : 0) + 4 * random(row, 1)),
			),
		]);
		const formula = "stay ~ I(ward == 'medicine')";
		const spec = { ...GLM, formula, family: "gaussian", impute: { copies: 5 }, smallLevels: "merge" };
		const { records, coefficients } = analyze(spec, study);
		// With "icu" in the gaps, the difference would be about 1.5.
		expect([records, coefficients[1]!.estimate]).toEqual([1500, expect.closeTo(2, 0.5)]);
	});
});

describe("in a private study", { tags: "slow" }, () => {
	const withFew = (count: number) =>
		sequence(1500, (row) => row).map((row) => (row < count ? "icu" : LISTED[row % 2]!));

	it.each<Spec>([GLM, COX, CURVES, TABLE, { ...TABLE, by: "ward", columns: ["drug"] }, PERFORMANCE])(
		"%j shows the level only if it stands out",
		(spec) => {
			const result = analyzePrivately(spec, tabulate(LISTED));
			expect(JSON.stringify(result)).toContain('other"');
			expect(Math.abs(result.records - 1500)).toBeLessThan(150);
			expect(JSON.stringify(analyzePrivately(spec, tabulate(LISTED, withFew(0))))).not.toContain('other"');
		},
	);

	it.each<Spec>([GLM, COX, CURVES, { ...TABLE, by: "ward", columns: ["drug"] }])(
		"%j keeps the records that the noise hides",
		(spec) => {
			// The seed is the same, so the noise cancels.
			const [none, few] = [0, 20].map((count) => analyzePrivately(spec, tabulate(LISTED, withFew(count))));
			expect(Math.abs(few!.records - none!.records)).toBeLessThan(10);
			expect(few!.dropped).toBe(none!.dropped);
		},
	);

	it.each(["died ~ drug * ward + grade", "risk ~ drug + ward:age"])(
		"an empty level costs %s no interval",
		(formula) => {
			const family = formula.startsWith("risk") ? "gaussian" : "binomial";
			const fit = analyzePrivately(
				{ kind: "glm", formula, family },
				tabulate(LISTED, withFew(0)),
			) as AnalysisResult & Fit;
			expect(fit.coefficients.filter(({ term, withheld }) => withheld || term.includes("other"))).toEqual([]);
			expect(fit).toHaveProperty("predictor");
		},
	);
});

describe("a whole study", { tags: "slow" }, () => {
	const analyses = [{ kind: "glm", formula: "death ~ age + size" }];
	const unlist = (rows: typeof ROWS) =>
		rows.map((row) => (row.size === ">50" ? { ...row, size: "huge" } : row));

	it("shows the level, and predicts with it in the node and in ONNX", async () => {
		const [[listed], [unlisted]] = [await fitAll(analyses), await fitAll(analyses, { rows: unlist(ROWS) })];
		const { node } = await predictBoth(listed!, PICKED);
		const near = node.map((value) => expect.closeTo(value, 9));
		expect(PICKED.map(({ size }) => size)).toContain(">50");
		expect(await predictBoth(unlisted!, unlist(PICKED))).toEqual({ node: near, onnx: near });

		const answer = { analyses: [unlisted!.result], organizations: 4, rounds: 1 };
		const { result } = presentStudy(unlisted!.job, { answer, nameOf: String } as never);
		expect(result!.sections![0]!.design).toMatchObject({ factors: [{ levels: ["<=20", "20-50", "other"] }] });
	});
});
