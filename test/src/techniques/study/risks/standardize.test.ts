import { describe, expect, it } from "vitest";
import { exp } from "#src/statistics/elementary.ts";
import type { CoxFit, GlmFit } from "#src/techniques/study/contract/answer.ts";
import {
	colon,
	expectComparison,
	findGap,
	inR,
	listCodes,
	lung,
	mgus,
	OUTLIER,
	rotterdam,
	run,
	standardizeAt,
} from "./cases.ts";

const glm = (formula: string, standardize: unknown, keys = {}) => ({
	kind: "glm",
	formula,
	standardize,
	...keys,
});
const cox = (terms: string, times: number[], keys = {}) => ({
	kind: "cox",
	formula: `Surv(time, status) ~ ${terms}`,
	times,
	...keys,
});

describe("a standardized GLM", { tags: ["slow"] }, () => {
	const logistic = glm("status ~ rx * age + nodes + factor(differ)", "rx");

	it.each([
		["logistic", colon, logistic],
		["logisticWeighted", colon, glm("status ~ rx + age", "rx", { weights: "w", errors: "robust" })],
		[
			"poisson",
			colon,
			glm("nodes ~ sex + log(age)", [{}, { age: 40 }, { sex: true, age: 70 }], { family: "poisson" }),
		],
		["gamma", lung, glm("time ~ sex + age", "sex", { family: "gamma", link: "log" })],
	])("equals R in %s", (name, rows, analysis) => {
		expectComparison(run<GlmFit>(rows, analysis).result.standardized!, inR[name]!, 1e-5);
	});

	it("has no ratios for a linear model, whose difference is its coefficient", () => {
		const { contrasts, contrastErrors } = inR.linear!;
		const differences = {
			...inR.linear!,
			contrasts: [contrasts![0]!],
			contrastErrors: [contrastErrors![0]!],
		};
		expectComparison(run<GlmFit>(lung, glm("wt.loss ~ sex * age", "sex")).result.standardized!, differences);

		const { standardized, coefficients } = run<GlmFit>(lung, glm("wt.loss ~ sex + age", "sex")).result;
		expect(standardized!.contrasts[0]!.lower).toBeCloseTo(coefficients[1]!.lower!, 8);
	});

	it("is the same from streamed records, and is shown", () => {
		const { result, text, csv } = run<GlmFit>(colon, logistic, 50);
		expectComparison(result.standardized!, inR.logistic!, 1e-5);
		expect(text).toContain("rx: Lev+5FU | 41.3 (35.9 to 46.8)");
		expect(text).toMatch(/rx: Lev\+5FU \| -9\.1 \(.*\) \| 0\.02\d \| 0\.82 \(/);
		expect(csv).toContain("standardizedRiskRatio,,rx=Lev,rx=Lev+5FU,,0.8197");
	});

	it("starts with the reference level, and leaves out empty ones", () => {
		const keys = { reference: { rx: "Obs" }, where: "rx != 'Lev'" };
		const { standardized } = run<GlmFit>(colon, glm("status ~ rx + ns(age, 2)", "rx", keys)).result;
		expect(standardized!.scenarios.map(({ group }) => group)).toEqual(["rx=Obs", "rx=Lev+5FU"]);

		const { result } = run<GlmFit>(colon, glm("status ~ rx + age", [{ rx: "Lev" }], keys));
		expect(listCodes(result)).toEqual(["study.not_standardized/no_prediction"]);
		expect(result.standardized).toBeUndefined();
	});

	it("gives the levels of a merged factor the same prediction", () => {
		const { result } = run<GlmFit>(
			lung,
			glm("status ~ factor(ph.ecog)", "ph.ecog", { smallLevels: "merge" }),
		);
		const [, , second, third] = result.standardized!.estimates;
		expect({ ...third, group: "ph.ecog=2" }).toEqual(second);
	});

	it("averages only the fitted rows, and counts persons", () => {
		const rows = colon.map((row, at) => ({ ...row, id: at >> 1, rx: at % 9 === 0 ? null : row.rx! }));
		const estimate = (own: typeof rows) =>
			run<GlmFit>(own, glm("status ~ rx + nodes", "rx")).result.standardized!;
		const { estimates } = estimate(rows.filter(({ rx }) => rx !== null));
		expect(estimate(rows).estimates[1]!.estimate).toBeCloseTo(estimates[1]!.estimate!, 9);
	});

	it("sums no gradient that a few records would decide", () => {
		// Only records with a low dose have a high x. At a higher dose, the few with the highest x outweigh all others.
		const rows = Array.from({ length: 300 }, (_, at) => {
			const [x, dose] =
				at % 2 === 0 ? [at < 294 ? at / 10 : (10 * (at - 286)) / 2, 0.1] : [0.1 + (at % 7) / 70, 10];
			return { x, dose, y: Math.round(3 * exp(0.5 * x * dose)) + (at % 3) };
		});
		const at = (dose: number) => run<GlmFit>(rows, glm("y ~ x:dose", [{ dose }], { family: "poisson" }));
		const [usual, extreme] = [at(0.1), at(0.5)];
		expect(usual.result.standardized).toBeDefined();
		expect(listCodes(extreme.result)).toEqual(["study.not_standardized/concentrated"]);
		expect(extreme.result.standardized).toBeUndefined();
	});

	it.each([undefined, 60])(
		"sums no gradients that together single out a record, in blocks of %s",
		(blockUnits) => {
			const at = (doses: number[]) => run<GlmFit>(OUTLIER, standardizeAt(doses), blockUnits).result;
			expect(listCodes(at([0, 1, 2, 3, 4]))).toEqual(["study.no_standardized_intervals"]);

			const [all, two] = [at([2, 2.01, 2.02, 2.03, 2.04]), at([2, 2.03])];
			expect([all, two].map(listCodes)).toEqual([["study.approximate_intervals"], []]);
			const listErrors = ({ standardized }: GlmFit) =>
				[...standardized!.estimates, ...standardized!.contrasts].flatMap(({ group, standardError }) =>
					group === "dose=2.03" ? standardError! : [],
				);
			expect(listErrors(two)).toHaveLength(3);
			expect(findGap(listErrors(all), listErrors(two))).toBeLessThan(0.002);
		},
	);
});

describe("a standardized Cox model", { tags: ["slow"] }, () => {
	const ofLung = cox("sex * age + wt.loss", [180, 365, 540], { standardize: "sex" });

	it.each([undefined, 40])(
		"equals R with each organization's own baseline, in blocks of %s",
		(blockUnits) => {
			const { result, text } = run<CoxFit>(lung, ofLung, blockUnits);
			expectComparison(result.standardized!, inR.coxLung!, 1e-5);
			expect(listCodes(result)).toEqual([]);
			expect(text).toContain("365 | sex: 2 | 45.2 (35.1 to 55.3)");
		},
	);

	it("equals R with ties, strata and unequal organizations", () => {
		const formula = "Surv(futime, death) ~ age + mspike + strata(sex)";
		const analysis = { kind: "cox", formula, times: [12, 60], standardize: [{ age: 60 }, { age: 80 }] };
		expectComparison(run<CoxFit>(mgus, analysis).result.standardized!, inR.coxTied!, 1e-5);
	});

	it.each([
		["coxCommonLung", lung, cox("sex + age", [180, 365, 540], { standardize: "sex" })],
		["coxCommonColon", colon, cox("rx + nodes + strata(sex)", [365, 1825], { standardize: "rx" })],
	])("is close to R with a common baseline in %s", (name, rows, analysis) => {
		const { result, text } = run<CoxFit>(rows, { ...analysis, baseline: "common" });
		expect(text).toContain("The standardized risks are approximate");
		const { estimates } = result.standardized!;
		const expected = inR[name]!;
		const values = estimates.map(({ estimate }) => estimate);
		const errors = estimates.map(({ standardError }) => standardError);
		expect(findGap(values, expected.estimates!, expected.errors)).toBeLessThan(0.06);
		// In colon, the six estimates' exact sums would single out the patient with the most nodes.
		expect(listCodes(result)).toEqual(rows === colon ? ["study.approximate_intervals"] : []);
		expect(findGap(errors, expected.errors!)).toBeLessThan(0.01);
	});

	it("warns if an organization's follow-up ends early", () => {
		const rows = lung.map((row, at) =>
			at % 3 === 0 && Number(row.time) > 300 ? { ...row, time: 300, status: 1 } : row,
		);
		const { warnings } = run<CoxFit>(rows, cox("sex", [300, 400], { standardize: "sex" })).result;
		expect(warnings).toMatchObject([{ code: "study.extrapolated_risks", facts: { time: 400, percent: 35 } }]);
	});
});

describe("the times of a Cox model", { tags: ["slow"] }, () => {
	/** Follows the formula in the documentation of `TimedHazard`. */
	function predict({ baselineHazard, coefficients, covariance }: CoxFit, x: number[], stratum: number) {
		const score = x.reduce(
			(sum, value, j) => sum + value * coefficients[j]!.estimate!,
			-baselineHazard!.center,
		);
		return baselineHazard!.strata[stratum]!.atTimes!.map(({ cumulative, variance, means }) => {
			const away = x.map((value, j) => value - means[j]!);
			const parts = covariance.flatMap((row, i) => row.map((entry, j) => entry! * away[i]! * away[j]!));
			const [hazard, spread] = [cumulative * exp(score), parts.reduce((sum, part) => sum + part)];
			return {
				survival: exp(-hazard),
				error: exp(-hazard) * hazard * Math.sqrt(variance / cumulative ** 2 + spread),
			};
		});
	}

	it.each([
		["survivalLung", lung, "Surv(time, status) ~ age + sex", [180, 365, 540], [50, 2, 75, 1]],
		["survivalColon", colon, "Surv(time, status) ~ age + nodes + strata(sex)", [365, 1825], [50, 1, 75, 8]],
		["survivalRotterdam", rotterdam, "Surv(dtime, death) ~ age + nodes", [365, 1825, 3650], [50, 0, 75, 8]],
		["survivalTied", mgus, "Surv(futime, death) ~ age + mspike", [12, 60, 120], [60, 1, 80, 2]],
	])("give survival close to survfit's in %s", (name, rows, formula, times, x) => {
		for (const baseline of ["common", "per_site"]) {
			const fit = run<CoxFit>(rows, { kind: "cox", formula, times, baseline }).result;
			const points = [
				...predict(fit, x.slice(0, 2), 0),
				...predict(fit, x.slice(2), Number(formula.includes("strata"))),
			];
			const [values, errors] = [points.map(({ survival }) => survival), points.map(({ error }) => error)];
			const expected = inR[name]!;
			expect(findGap(values, expected.estimates!, expected.errors)).toBeLessThan(0.1);
			expect(findGap(errors, expected.errors!)).toBeLessThan(0.03);
		}
	});

	it("need ten events before each, and ten who are followed", () => {
		const rows = Array.from({ length: 60 }, (_, at) => ({
			time: at + 1,
			status: 1,
			age: 40 + ((7 * at) % 30),
		}));
		const kept = (times: number[]) => run<CoxFit>(rows, cox("age", times)).result;
		expect(kept([10, 20, 51])).toMatchObject({ times: [10, 20, 51], warnings: [] });
		expect(kept([9, 20, 29, 30, 52])).toMatchObject({
			times: [20, 30],
			warnings: [{ code: "study.omitted_times", facts: { times: [9, 29, 52] } }],
		});
	});
});
