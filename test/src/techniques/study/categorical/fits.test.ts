import { describe, expect, it } from "vitest";
import type { MultinomialFit } from "#src/techniques/study/multinomial/multinomial.ts";
import type { OrdinalFit } from "#src/techniques/study/ordinal/ordinal.ts";
import { publish, type Row } from "../presentation/publishing.ts";
import { IN_R, type InR, MADE, ROTTERDAM, SIZES, VISITS } from "./tables.ts";

type Result = OrdinalFit | MultinomialFit;

const SPLINE = "ns(age, knots = c(48, 61), Boundary.knots = c(35, 77))";
const OF_SIZES = { ordinal: { order: SIZES }, multinomial: { reference: { size: SIZES[0] } } };
const AT_TWELVE_SITES = ROTTERDAM.map((row, at) => ({ ...row, site: at % 12 }));

/** R's optimizers stop within about 1e-5 standard errors, and `polr` differentiates numerically. */
function expectAsInR(fit: Result, inR: InR): void {
	const errors = inR.covariance.map((row, j) => Math.sqrt(row[j]!));
	expect(fit.coefficients).toHaveLength(errors.length);
	for (const [j, { term, estimate }] of fit.coefficients.entries()) {
		expect((estimate! - inR.estimates[j]!) / errors[j]!, term).toBeCloseTo(0, 4);
		for (const [k, entry] of fit.covariance[j]!.entries())
			expect((entry! - inR.covariance[j]![k]!) / (errors[j]! * errors[k]!), term).toBeCloseTo(0, 4);
	}
	expect(fit.records).toBe(inR.records);
	for (const measure of ["deviance", "nullDeviance", "aic"] as const)
		expect(fit[measure], measure).toBeCloseTo(inR[measure], 5);

	// With cluster(), the tests are F tests.
	const wald = fit.terms!.map(
		({ test }) => test!.statistic * (fit.errorClusters ? test!.degreesOfFreedom[0]! : 1),
	);
	expectRatiosOfOne(wald, inR.wald);
	const odds = fit.kind === "ordinal" ? fit.proportionalOdds : undefined;
	const tests = odds ? [...odds.terms.map(({ test }) => test), odds.global] : [];
	expectRatiosOfOne(
		tests.map((test) => test!.statistic),
		inR.odds,
	);
}

function expectRatiosOfOne(found: readonly number[], known: readonly number[]): void {
	expect(found.map((value, at) => value / known[at]!)).toEqual(known.map(() => expect.closeTo(1, 3)));
}

describe.each(["ordinal", "multinomial"] as const)("the %s model", { tags: ["slow"] }, (kind) => {
	const ofSizes = OF_SIZES[kind];

	it.each<[string, Row[], object]>([
		["plain", ROTTERDAM, { formula: "size ~ age + meno * factor(grade) + log1p(nodes)", ...ofSizes }],
		["spline", ROTTERDAM, { formula: `size ~ ${SPLINE} + hormon`, ...ofSizes }],
		["sites", AT_TWELVE_SITES, { formula: "size ~ age + chemo + cluster(site())", ...ofSizes }],
		["persons", VISITS, { formula: "stage ~ age + log(bili)" }],
		["weighted", MADE, { formula: "score ~ x + arm", weights: "w" }],
		["robust", MADE, { formula: "score ~ x + arm", weights: "w", errors: "robust" }],
		["far", MADE, { formula: "score ~ x + I(far - 1e6)" }],
		["steep", MADE, { formula: "steep ~ x" }],
	])("equals R: %s", (name, rows, keys) => {
		const { result, totals } = publish<Result>(rows, { kind, ...keys });
		const inR = IN_R[name]![kind]!;
		expectAsInR(result, inR);
		expect(result.coefficients.map(({ term }) => term)).toEqual(inR.names);
		expect(result.warnings.map(({ code }) => code)).toEqual(name === "sites" ? ["study.few_clusters"] : []);
		expect(totals.length).toBeLessThanOrEqual(name === "steep" ? 25 : 20);
	});

	it("has the same slopes for a column far from 0", () => {
		const [near, far] = ["I(far - 1e+06)", "far"].map((term) =>
			publish<Result>(MADE, { kind, formula: `score ~ x + ${term}` }).result.coefficients.find((one) =>
				one.term.endsWith(term),
			),
		);
		expect(far!.statistic).toBeCloseTo(near!.statistic!, 6);
	});

	it("equals R on streamed records of persons", () => {
		const { result } = publish<Result>(
			VISITS,
			{ kind, formula: "stage ~ age + log(bili)" },
			{ blockUnits: 17 },
		);
		expectAsInR(result, IN_R.persons![kind]!);
		expect(result).toMatchObject({ errors: "clustered", persons: 312 });
	});

	it("fits the model without terms, whose deviance is the null deviance", () => {
		const { result, text, figures } = publish<Result>(ROTTERDAM, { kind, formula: "size ~ 1", ...ofSizes });
		expect(result.coefficients).toHaveLength(2);
		expect(result.deviance).toBeCloseTo(IN_R.plain![kind]!.nullDeviance, 5);
		expect(text + figures()).not.toMatch(/undefined|NaN/);
	});

	it("places a spline's knots, and tests that it is a straight line", () => {
		const fitOf = (terms: string) =>
			publish<Result>(ROTTERDAM, { kind, formula: `size ~ ${terms}`, ...ofSizes });
		const [line, spline] = [fitOf("age").result, fitOf("ns(age, 3)").result];
		const { placement, nonlinearity } = spline.splines![0]!;
		expect(placement).toBe("quantiles");
		expect(nonlinearity!.degreesOfFreedom).toEqual([kind === "ordinal" ? 2 : 4]);
		// Wald's statistic is close to the likelihood ratio in so large a table.
		expect(nonlinearity!.statistic / (line.deviance - spline.deviance)).toBeCloseTo(1, 1);
	});
});

it.each([
	{ formula: "size ~ age", reference: { size: ">50" } },
	{ formula: 'relevel(size, ref = ">50") ~ age' },
])("takes a multinomial outcome's reference level from %o", { tags: ["slow"] }, (keys) => {
	const { result } = publish<MultinomialFit>(ROTTERDAM, { kind: "multinomial", ...keys });
	const { names, estimates } = IN_R.reference!.multinomial!;
	expect(result.levels).toEqual([">50", "20-50", "<=20"]);
	for (const { term, estimate } of result.coefficients)
		expect(estimate).toBeCloseTo(estimates[names.indexOf(term)]!, 5);
});

describe("the presentation", { tags: ["slow"] }, () => {
	const formula = `size ~ factor(grade) + ${SPLINE}`;

	it("of an ordinal model has the order, the thresholds and the tests", () => {
		const { result, text, csv, figures } = publish<OrdinalFit>(ROTTERDAM, {
			kind: "ordinal",
			formula,
			order: SIZES,
		});
		expect(result.coefficients.map(({ ratio }) => ratio !== undefined)).toEqual([
			true,
			true,
			true,
			true,
			false,
			false,
		]);
		for (const part of [
			"with the levels <=20 < 20-50 < >50.",
			"\n<=20 and 20-50 | ",
			"\nAll terms | ",
			"Nonlinear part",
		])
			expect(text).toContain(part);
		expect(text).not.toContain("no intercept");
		expect(csv).toMatch(/threshold,20-50\|>50,/);
		expect(csv.match(/proportionalOddsTest/g)).toHaveLength(3);
		expect(csv).not.toMatch(/oddsRatio,<=20/);
		expect(figures()).toContain("Odds ratio by age");
	});

	it("of a multinomial model has a table, a forest plot and a curve for each level", () => {
		const { text, csv, figures } = publish(ROTTERDAM, {
			kind: "multinomial",
			formula,
			...OF_SIZES.multinomial,
		});
		expect(text).toContain('where "<=20" is the reference level.');
		expect(text.match(/1 \(reference\)/g)).toHaveLength(2);
		expect(csv).toMatch(/oddsRatio,factor\(grade\)3,,>50,/);
		expect(JSON.parse(figures()).map(({ title }: { title: string }) => title)).toEqual(
			["20-50", ">50"].flatMap((level) =>
				["Odds ratios", "Odds ratio by age"].map((one) => `${one}: ${level} versus <=20`),
			),
		);
	});

	it("says why proportional odds were not tested, unless the job turned the test off", () => {
		const ordinal = { kind: "ordinal", formula: "stage ~ age" };
		expect(publish(VISITS, ordinal).text).toContain("not valid with robust or clustered errors");
		const [tested, untested] = [true, false].map((proportionalOddsTest) =>
			publish(MADE, { kind: "ordinal", formula: "score ~ x", proportionalOddsTest }),
		);
		expect(untested!.text).not.toMatch(/proportional odds|score test/i);
		expect(tested!.totals.length - untested!.totals.length).toBe(1);
	});
});
