import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import type { GlmFit } from "#src/techniques/study/contract/answer.ts";
import { codesOf, refusalOf } from "../regression/fitting.ts";
import { fitCase, fitTable, fixed, type Keys, type Reference, random, tables } from "./references.ts";

function expectAgreement(
	result: GlmFit,
	{ estimates, errors, logLikelihood }: Reference,
	errorDigits = 4,
): void {
	expect(result.coefficients).toHaveLength(estimates.length);
	for (const [j, { term, estimate, standardError }] of result.coefficients.entries()) {
		expect(Math.abs(estimate! - estimates[j]!) / errors[j]!, term).toBeLessThan(1e-4);
		expect(standardError! / errors[j]!, term).toBeCloseTo(1, errorDigits);
	}
	expect(result.logLikelihood).toBeCloseTo(logLikelihood, 6);
}

function expectLme4(result: GlmFit, reference: Reference, errorDigits?: number): void {
	expectAgreement(result, reference, errorDigits);
	expect(result.randomIntercepts!.standardDeviation).toBeCloseTo(reference.standardDeviation!, 4);
	expect(result.dispersion! / reference.dispersion!).toBeCloseTo(1, 6);
}

describe("random intercepts agree with lme4", () => {
	const { toenail, ...others } = random;

	it.each(Object.entries(others))("for sites: %s", (_, reference) => {
		expectLme4(fitCase(reference, "(1 | site)"), reference);
	});

	it.each(["sleepstudy", "sleepstudy with weights and an offset", "cbpp", "epil with an offset"])(
		"for streamed persons: %s",
		(name) => expectLme4(fitCase(random[name]!, "(1 | person)", { blockUnits: 4 }), random[name]!),
	);

	it("for persons whose intercepts vary widely", { tags: "slow" }, () => {
		expectLme4(fitCase(toenail!, "(1 | person)"), toenail!);
	});

	it.each(["exam in 3 groups", "epil in 3 groups", "cbpp"])("for streamed sites, in 32 bits: %s", (name) => {
		expectLme4(fitCase(random[name]!, "(1 | site())", { blockUnits: 3 }), random[name]!);
	});
});

describe("Laplace's approximation agrees with glmer's default", { tags: "slow" }, () => {
	const file = new URL("../../../../vectors/study/laplace.json", import.meta.url);
	const cases: Record<string, Reference> = JSON.parse(readFileSync(file, "utf8"));
	// The standard errors of glmer come from finite differences.
	const errorDigits = 3;

	it.each(["cbpp", "epil with an offset", "toenail"])("for streamed persons: %s", (name) => {
		const reference = cases[name]!;
		const result = fitCase(reference, "(1 | person)", { blockUnits: 16 });
		expectLme4(result, reference, errorDigits);
		expect(result.randomIntercepts!.integration).toBe("laplace");
	});

	it.each(["cbpp", "epil in 3 groups", "contraception in 3 groups"])("for sites, in 32 bits: %s", (name) => {
		expectLme4(fitCase(cases[name]!, "(1 | site)"), cases[name]!, errorDigits);
	});

	it.each([
		["Reaction ~ Days + (1 | site)", "gaussian"],
		["Reaction ~ Days + (Days | site)", "gaussian"],
		["Days ~ Reaction", "poisson"],
	] as const)("is refused for %s", (formula, family) => {
		expect(() => fitTable({ formula, family, integration: "laplace" }, tables.sleepstudy!, {})).toThrow(
			"`integration` applies only",
		);
	});
});

describe("random intercepts", () => {
	it.each([
		["sleepstudy", 0.5893],
		["cbpp", 0.6475 ** 2 / (0.6475 ** 2 + Math.PI ** 2 / 3)],
		["epil", 0.5024 ** 2 / (0.5024 ** 2 + Math.log(1 + 236 / 1948))],
	])("have an intraclass correlation: %s", (name, expected) => {
		const { intraclassCorrelation } = fitCase(random[name]!, "(1 | person)").randomIntercepts!;
		expect(intraclassCorrelation).toBeCloseTo(expected, 3);
	});

	it.each([
		["dyestuff2", 6],
		["contraception in 3 groups", 3],
	])("warn of a variance of zero, and of few clusters: %s", (name, clusters) => {
		const result = fitCase(random[name]!, "(1 | site)");
		expect(result.randomIntercepts).toMatchObject({ clusters, standardDeviation: 0 });
		expect(codesOf(result)).toEqual(expect.arrayContaining(["study.singular", "study.few_clusters"]));
	});

	it("of sites warn of a person's repeated records", () => {
		const { sleepstudy } = tables;
		const result = fitTable({ formula: "Reaction ~ Days + (1 | site)" }, sleepstudy!, {
			persons: sleepstudy!.g!,
			smallestCell: 6,
		});
		expect(codesOf(result)).toContain("study.model_errors");
	});

	it("of sites with a billion trials each are the sites' own logits", () => {
		const shares = [0.1, 0.2, 0.45];
		const rows = Array.from({ length: 60 }, (_, row) => row);
		const table = { y: rows.map((row) => shares[row % 3]!), trials: rows.map(() => 5e7) };
		const result = fitTable({ family: "binomial", formula: "y ~ (1 | site)", weights: "trials" }, table, {});

		const logits = shares.map((share) => Math.log(share / (1 - share)));
		const mean = logits.reduce((sum, one) => sum + one) / 3;
		const deviation = Math.hypot(...logits.map((one) => one - mean)) / Math.sqrt(3);
		expect(result.coefficients[0]!.estimate).toBeCloseTo(mean, 5);
		expect(result.coefficients[0]!.standardError).toBeCloseTo(deviation / Math.sqrt(3), 5);
		expect(result.randomIntercepts!.standardDeviation).toBeCloseTo(deviation, 5);
	});
});

describe("strata(site()) agrees with glm and factor(site)", () => {
	it.each(Object.entries(fixed))("%s", (_, reference) => {
		const result = fitCase(reference, "strata(site())", { blockUnits: 50 });
		expectAgreement(result, reference);
		expect(result.deviance! / reference.deviance!).toBeCloseTo(1, 8);
		expect(result.aic).toBeCloseTo(reference.aic!, 6);
	});

	it("with errors that are clustered by person", () => {
		const { epil } = tables;
		const [strata, terms] = ["strata(site())", "site()"].map((term) =>
			fitTable({ family: "poisson", formula: `y ~ age + V4 + ${term}` }, epil!, {
				persons: epil!.g!,
				smallestCell: 3,
			}),
		);
		expect(strata!.errors).toBe("clustered");
		for (const [j, { standardError }] of strata!.coefficients.entries())
			expect(standardError).toBeCloseTo(terms!.coefficients[j + 1]!.standardError!, 7);
	});
});

describe("a model with clusters is refused", () => {
	const column = (at: (row: number) => number) => Array.from({ length: 120 }, (_, row) => at(row));
	const table = {
		y: column((row) => Math.sin(row * row)),
		x: column((row) => Math.cos(row * row * row)),
		half: column((row) => row % 2),
		event: column((row) => Number(Math.sin(row * row) > 0)),
	};
	const refusal = (formula: string, split: Parameters<typeof fitTable>[2], keys?: Partial<Keys>) =>
		refusalOf(() => fitTable({ formula, ...keys }, table, split));

	it("for a random intercept of a site with 9 records, but not 10, and not with strata", () => {
		const split = (small: number) => ({ siteOf: (row: number) => (row < small ? 2 : row % 2) });
		expect(refusal("y ~ x + (1 | site)", split(10))).toBeUndefined();
		expect(refusal("y ~ x + (1 | site)", split(9))?.message).toMatch(/an organization has fewer than 10/);
		expect(refusal("y ~ x + strata(site())", split(1))).toBeUndefined();
	});

	it("if 9 persons have several records, but not 10", () => {
		const split = (pairs: number) => ({ persons: column((row) => (row < 2 * pairs ? row >> 1 : row)) });
		expect(refusal("y ~ x + (1 | person)", split(10))).toBeUndefined();
		expect(refusal("y ~ x + (1 | person)", split(9))?.code).toBe("study.disclosive");
	});

	it("if each person has one record, unless it is a count", () => {
		const split = { persons: column((row) => row) };
		expect(refusal("y ~ x + (1 | person)", split)?.code).toBe("study.too_few_records");
		expect(refusal("event ~ x + (1 | person)", split)?.code).toBe("study.too_few_records");
		expect(refusal("event ~ x + (1 | person)", split, { family: "poisson" })).toBeUndefined();
	});

	it("if one site has all records", () => {
		expect(refusal("y ~ x + (1 | site)", { siteOf: () => 1 })?.code).toBe("study.too_few_records");
	});

	it.each(["(1 | site)", "strata(site())"])("if a term tells the sites apart: %s", (term) => {
		expect(refusal(`y ~ x + half + ${term}`, { sites: 2 })?.code).toBe("study.collinear");
	});

	it.each(["gaussian", "binomial"] as const)("if no person's outcome varies: %s", (family) => {
		const split = { persons: column((row) => row % 20) };
		expect(refusal("half ~ (1 | person)", split, { family })?.code).toBe("study.not_converged");
	});

	it("if the terms fit perfectly", () => {
		expect(refusal("I(2 * x) ~ x + (1 | site)", {})?.code).toBe("study.outcome");
	});
});
