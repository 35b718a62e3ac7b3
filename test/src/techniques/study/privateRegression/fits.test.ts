import { describe, expect, it } from "vitest";
import { regressionCoverage } from "#bench/studies/regressionCoverage.ts";
import { simulatedModels, simulateTable } from "#bench/studies/regressionModels.ts";
import type { CoxFit, Fit } from "#src/techniques/study/contract/answer.ts";
import type { AnalysisKind, AnalysisSpec } from "#src/techniques/study/contract/kind.ts";
import { coxKind } from "#src/techniques/study/cox/kind.ts";
import { glmKind } from "#src/techniques/study/glm/kind.ts";
import { type FilledColumn, runExact, runPrivate, splitStudy } from "../harness.ts";

const modelOf = (name: string) => simulatedModels().find((model) => model.name === name)!;
const columnsOf = (name: string, units = 2000) => simulateTable(modelOf(name), units, 1).columns;
const valuesOf = (columns: readonly FilledColumn[], name: string) =>
	Array.from(columns.find((column) => column.name === name)!.values);
const LOGISTIC = { kind: "glm", family: "binomial", formula: "y ~ age + sex" } as const;
const COX = { kind: "cox", formula: "Surv(months, y) ~ age + sex" } as const;

function studyOf<Spec extends AnalysisSpec>(spec: Spec, columns: readonly FilledColumn[]) {
	const kind: AnalysisKind = spec.kind === "cox" ? coxKind : glmKind;
	const { setting, tables } = splitStudy(columns);
	return {
		run: (epsilon: number) =>
			runPrivate(kind.private!(spec, setting, undefined), tables, { epsilon, seed: 1 }) as Fit,
		exact: () => runExact(kind.exact(spec, setting), tables) as Fit,
		foresee: (mu: number, units: number) => kind.foresee!(spec, setting, { mu, units }),
	};
}

/** With little noise, a private estimate is within half a standard error of the exact one, and about as precise. */
function expectAgreement({ run, exact }: ReturnType<typeof studyOf>): Fit {
	const [noisy, reference] = [run(100), exact()];
	for (const [index, { term, estimate, standardError }] of reference.coefficients.entries()) {
		const own = noisy.coefficients[index]!;
		expect(own.term).toBe(term);
		expect(Math.abs(own.estimate! - estimate!) / standardError!, term).toBeLessThan(0.5);
		expect(Math.abs(Math.log(own.standardError! / standardError!)), term).toBeLessThan(0.15);
		expect(noisy.covariance[index]![index]).toBeCloseTo(own.standardError! ** 2, 10);
	}
	return noisy;
}

const codesOf = ({ warnings }: Fit) => warnings.map(({ code }) => code);

describe("with a large epsilon, agrees with exact mode on", { tags: "slow" }, () => {
	it("interactions and squares, and counts dropped rows", () => {
		const columns = columnsOf("binomial, interaction").map((column) =>
			column.name === "age"
				? { ...column, values: Array.from(column.values, (age, row) => (row < 200 ? Number.NaN : age)) }
				: column,
		);
		const fit = expectAgreement(studyOf({ ...LOGISTIC, formula: "y ~ age * sex + I(age^2)" }, columns));
		expect(Math.abs(fit.dropped - 200)).toBeLessThan(6);
		expect(Math.abs(fit.records - 1800)).toBeLessThan(8);
	});

	it("prior weights that depend on the outcome", () => {
		const columns = columnsOf("binomial, 2 columns");
		const w = {
			name: "w",
			kind: "number",
			bounds: [0, 3],
			values: valuesOf(columns, "y").map((y) => 3 - 2 * y),
		} as const;
		expectAgreement(studyOf({ ...LOGISTIC, weights: "w", errors: "robust" }, [...columns, w]));
	});

	it("an outcome that is a number column", () => {
		const columns = columnsOf("binomial, 2 columns");
		const died = { name: "died", kind: "number", bounds: [0, 1], values: valuesOf(columns, "y") } as const;
		expectAgreement(studyOf({ ...LOGISTIC, formula: "died ~ age" }, [...columns, died]));
	});

	it("rates within loose bounds", () => {
		const spec = {
			kind: "glm",
			family: "poisson",
			formula: "y ~ age + stage",
			offset: "log(years)",
		} as const;
		expectAgreement(studyOf(spec, columnsOf("poisson, rates, bounds 10 times too wide")));
	});

	it("a Weibull baseline up to a horizon, and says that the model is not Cox's", () => {
		const study = studyOf({ ...COX, horizon: 40 }, columnsOf("cox, rising hazard, bounds 30 times too wide"));
		const fit = expectAgreement(study) as CoxFit;
		expect(Math.abs(fit.events - (study.exact() as CoxFit).events)).toBeLessThan(6);
		expect(fit.warnings[0]!.message).toMatch(
			/not Cox's partial likelihood.*one common baseline.*not stratified/,
		);
	});

	it("the shrinkage of a ridge", () => {
		const { run, exact } = studyOf({ ...LOGISTIC, ridge: 400 }, columnsOf("binomial, 2 columns"));
		const noisy = run(100);
		expect(noisy.coefficients[1]!.estimate! / exact().coefficients[1]!.estimate!).toBeCloseTo(1, 1);
		expect(codesOf(noisy)).toEqual(["study.private_ridge"]);
	});
});

it("covers the true coefficients at 2,000 records and epsilon 2", { tags: "slow" }, () => {
	const names = [
		"binomial, bounds 100 times too wide",
		"gaussian, 3 rows per person",
		"poisson, overdispersed",
		"cox, 10 % events",
	];
	const squares = names.flatMap((name) => {
		const { truth } = modelOf(name);
		const { fits, given, isForeseen } = regressionCoverage(modelOf(name), {
			units: 2000,
			epsilon: 2,
			trials: 6,
		});
		expect([given, isForeseen], name).toEqual([1, false]);
		return fits.flatMap((fit) =>
			fit.coefficients.map((one) => ((one.estimate! - truth[one.term]!) / one.standardError!) ** 2),
		);
	});
	// Over about 60 independent errors, this root mean square has a standard deviation of 0.09.
	expect(
		Math.abs(Math.sqrt(squares.reduce((sum, square) => sum + square) / squares.length) - 1),
	).toBeLessThan(0.25);
});

it.each(["cox, strong effects", "cox, bathtub hazard, strong effects", "gaussian, log-normal errors"])(
	"covers with 40 percent of the budget: %s",
	{ tags: "slow" },
	(name) => {
		const scenario = { units: 2000, epsilon: 2, budgetShare: 0.4, trials: 12 } as const;
		const { given, coverage } = regressionCoverage(modelOf(name), scenario);
		expect(given, "the share of intervals that are given").toBeGreaterThan(0.85);
		expect(coverage, "the coverage of those intervals").toBeGreaterThan(0.85);
	},
);

describe("withholds", () => {
	it("only the interval of a rare level", () => {
		const spec = { kind: "glm", family: "poisson", formula: "y ~ age + rare" } as const;
		const fit = studyOf(spec, columnsOf("poisson, a level with 2 %")).run(2);
		expect(fit.coefficients.map(({ lower }) => lower === null)).toEqual([false, false, true]);
		expect(fit.covariance[2]).toEqual([null, null, null]);
		expect(codesOf(fit)).toEqual(["study.cut_residuals", "study.intervals_withheld"]);
	});

	it("the intervals of collinear terms", () => {
		const fit = studyOf(
			{ ...LOGISTIC, formula: "y ~ sex + age + I(2 * age)" },
			columnsOf("binomial, 2 columns"),
		).run(4);
		expect(fit.coefficients.slice(1).map(({ withheld }) => withheld !== undefined)).toEqual([
			false,
			true,
			true,
		]);
	});

	it("every interval of a small study, as foreseen", () => {
		const formula = "y ~ age + sex + stage + pressure + bmi + marker + smoker";
		const { run, foresee } = studyOf({ ...LOGISTIC, formula }, columnsOf("binomial, 8 columns", 500));
		for (const { withheld, estimate } of run(1).coefficients) {
			expect(withheld).toMatch(/too few records/);
			expect(Math.abs(estimate ?? 0)).toBeLessThan(30);
		}
		expect(foresee(0.19, 500)[0]!.message).toMatch(
			/exact mode, at most 3 coefficients.*epsilon about 4.6 times/,
		);
		expect([431, 432].map((units) => foresee(1, units)[0]!.code)).toEqual([
			"study.intervals_unlikely",
			"study.events_needed",
		]);
	});

	it("every interval of a study with few events, and says beforehand how many it needs", () => {
		const spec = { ...LOGISTIC, formula: "y ~ age + sex + stage" };
		const columns = columnsOf("binomial, 10 % events", 550);
		const { run, foresee } = studyOf(spec, columns);
		for (const { withheld } of run(2).coefficients) expect(withheld).toMatch(/too few events/);
		expect(foresee(0.37, 550)[0]!.message).toMatch(/needs about 100 events/);
		expect([foresee(0.37, 821).length, foresee(0.37, 822).length]).toEqual([1, 0]);
		expect(studyOf({ ...spec, family: "gaussian" }, columns).foresee(0.37, 550)).toEqual([]);
	});

	it("every interval if loose bounds hide a confounder", () => {
		const columns = columnsOf("binomial, 2 columns").map((column) =>
			column.name === "age" ? { ...column, bounds: [0, 1e9] as const } : column,
		);
		for (const { withheld } of studyOf(LOGISTIC, columns).run(2).coefficients)
			expect(withheld).toMatch(/how "age" varies.*Narrow its bounds/);
	});

	it("the estimate of a number that is nearly always 0, but not that of an indicator", () => {
		const estimateWithin = (high: number) => {
			const columns = columnsOf("binomial, 2 columns");
			const values = valuesOf(columns, "smoker").map((smoker, row) => smoker * Number(row % 5 === 0));
			const dose = { name: "dose", kind: "number", bounds: [0, high], values } as const;
			const { run } = studyOf({ ...LOGISTIC, formula: "y ~ age + sex + dose" }, [...columns, dose]);
			return run(1.3).coefficients[3]!.estimate;
		};
		expect(estimateWithin(2)).toBeNull();
		expect(Math.abs(estimateWithin(1) ?? Number.NaN)).toBeLessThan(1);
	});

	it("the estimates of a linear model that has no intervals", () => {
		const columns = columnsOf("gaussian, skewed, bounds 30 times too wide", 150);
		const { coefficients } = studyOf({ ...LOGISTIC, family: "gaussian" }, columns).run(2);
		expect(coefficients.map(({ estimate }) => estimate)).toEqual([null, null, null]);
	});

	it("the whole fit if noise hides the number of records", () => {
		expect(() => studyOf(LOGISTIC, columnsOf("binomial, 2 columns", 6)).run(1)).toThrow(
			/obscures even the number/,
		);
	});
});

it.each([
	[{ ...LOGISTIC, formula: "y ~ 0 + age" }, "without an intercept"],
	[{ ...LOGISTIC, formula: "y ~ age + site()" }, "`site()`"],
	[{ ...LOGISTIC, errors: "model" }, "`errors: model`"],
	[{ ...LOGISTIC, formula: "age ~ sex" }, "outside 0 to 1"],
	[{ kind: "glm", family: "poisson", formula: "change ~ age" }, "negative"],
	[{ ...COX, formula: "Surv(months, y) ~ age + strata(sex)" }, "`strata()`"],
	[{ ...COX, baseline: "per_site" }, "`baseline: per_site`"],
	[{ ...COX, baseline: "common", step: 3 }, "`step`"],
] as const)("refuses %o before approval", (spec, reason) => {
	const change = { name: "change", kind: "number", bounds: [-1, 1], values: [0, 0, 0] } as const;
	const { setting } = splitStudy([...columnsOf("cox, 10 % events", 3), change]);
	const kind: AnalysisKind = spec.kind === "cox" ? coxKind : glmKind;
	expect(() => kind.private!(spec, setting, undefined)).toThrow(
		expect.objectContaining({ code: "job.invalid", message: expect.stringContaining(reason) }),
	);
});
