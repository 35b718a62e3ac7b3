import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { glmKind } from "#src/techniques/study/glm/kind.ts";
import type { GlmSpec } from "#src/techniques/study/regression/keys.ts";
import { splitStudy } from "../harness.ts";
import { CASES, number, RIDGE, ROWS, simulated } from "./cases.ts";
import { codesOf, expectAgreement, fitted, refusalOf } from "./fitting.ts";

const references = JSON.parse(readFileSync("test/vectors/study/glm.json", "utf8"));
const table = simulated(ROWS);
const valuesOf = (name: string) => Array.from(table.find((column) => column.name === name)!.values);
const [age, died, stage] = [valuesOf("age"), valuesOf("died"), valuesOf("stage")];
const refusal = (family: GlmSpec["family"], formula: string, z: number[], more: Partial<GlmSpec> = {}) =>
	refusalOf(() => fitted({ family, formula, ...more }, [...table, number("z", z)]));

describe("an exact GLM agrees with R", () => {
	for (const [name, { spec, rows = ROWS, split, widening, isSlow }] of Object.entries(CASES))
		it(name, { tags: isSlow ? ["slow"] : [] }, () => {
			const expected = references.fits[name];
			const fit = fitted(spec, simulated(rows, widening), split?.(rows));
			expectAgreement(fit, expected);
			expect(fit.warnings).toEqual([]);
			expect([fit.records, fit.dropped]).toEqual([expected.records, rows - expected.records]);
			if (name !== "site effect") expect(fit.coefficients.map(({ term }) => term)).toEqual(expected.terms);
			expect(fit.deviance! / expected.deviance).toBeCloseTo(1, 6);
			expect(fit.nullDeviance! / expected.nullDeviance).toBeCloseTo(1, 6);
			if (expected.aic === null) expect(fit).not.toHaveProperty("aic");
			else expect(fit.aic! / expected.aic).toBeCloseTo(1, 6);
			for (const [j, p] of (expected.pValues ?? []).entries())
				expect(Math.abs(fit.coefficients[j]!.pValue! - p)).toBeLessThanOrEqual(1e-3 * p + 1e-300);
		});

	it("with ridge, which leaves the intercept alone", () => {
		const fit = fitted({ family: "gaussian", ...RIDGE }, table);
		expectAgreement(fit, references.ridge);
		expect(codesOf(fit)).toEqual(["study.ridge"]);
		expect(fit).not.toHaveProperty("aic");
	});
});

describe("an exact GLM", () => {
	it("reports odds ratios, the event and the reference levels", () => {
		const fit = fitted({ family: "binomial", formula: "arm ~ stage", reference: { stage: "II" } }, table);
		expect(fit).toMatchObject({
			ratio: "odds",
			eventLevel: "new",
			references: [{ column: "stage", level: "II" }],
		});
		const arm = valuesOf("arm");
		const count = (level: number, side: number) =>
			arm.filter((a, i) => a === side && stage[i] === level).length;
		const ratio = count(1, 1) / count(1, 0) / (count(2, 1) / count(2, 0));
		const error = Math.sqrt(1 / count(1, 1) + 1 / count(1, 0) + 1 / count(2, 1) + 1 / count(2, 0));
		expect(fit.coefficients[1]!.ratio!.estimate).toBeCloseTo(ratio, 8);
		expect(fit.coefficients[1]!.ratio!.upper).toBeCloseTo(ratio * Math.exp(1.959963985 * error), 6);
	});

	it("names collinear terms, and only those", () => {
		const sum = age.map((value, i) => 3 * value - valuesOf("year")[i]!);
		expect(refusal("binomial", "died ~ age + sex + year + z", sum)).toMatchObject({
			code: "study.collinear",
			facts: { terms: ["age", "year", "z"] },
		});
		for (const constant of [0, 0.1, 2020])
			expect(
				refusal(
					"gaussian",
					"score ~ age + z",
					age.map(() => constant),
				)?.facts,
			).toEqual({ variant: "terms", terms: ["z"] });
		expect(refusal("binomial", "died ~ age + year + z", sum, { ridge: 1 })).toBeUndefined();
	});

	it.each([
		["binomial", "died ~ sex + z", died.map((y, i) => y + age[i]! / 200)],
		["binomial", "died ~ age + z", died.map((y, i) => (i % 40 === 0 ? y : 0))],
		["poisson", "died ~ age + z", died.map((y, i) => (i % 40 === 0 ? 1 - y : 0))],
	] as const)("names a separating term (%s, %s)", (family, formula, z) => {
		expect(refusal(family, formula, z)).toMatchObject({ code: "study.separation", facts: { terms: ["z"] } });
		expect(refusal(family, formula, z, { ridge: 1 })).toBeUndefined();
	});

	it.each([
		["binomial", died.with(5, 2), /between 0 and 1/],
		["binomial", died.with(5, 0.5), /cbind\(successes, failures\)/],
		["poisson", died.with(5, -1), /0 or more/],
		["poisson", died.with(5, 0.5), /errors: robust/],
		["binomial", died.map(() => 1), /same value/],
		["poisson", died.map(() => 0), /same value/],
		["gaussian", died.map(() => 3.3), /same value/],
	] as const)("refuses an outcome that the %s family cannot fit (%#)", (family, z, message) => {
		expect(refusal(family, "z ~ age", z)).toMatchObject({
			code: "study.outcome",
			message: expect.stringMatching(message),
		});
	});

	it("refuses weights that can be negative, and drops a record of weight 0", () => {
		expect(refusal("binomial", "died ~ sex", age.with(7, -1), { weights: "z" })?.code).toBe("job.invalid");
		const columns = [...table, number("z", age.with(7, 0))];
		expect(fitted({ family: "binomial", formula: "died ~ sex", weights: "z" }, columns).dropped).toBe(1);
	});

	it("gives a perfect fit estimates without intervals", () => {
		const fit = fitted({ family: "gaussian", formula: "I(2 * age + 1) ~ age" }, table);
		expect(fit.coefficients.map(({ estimate }) => estimate)).toEqual([
			expect.closeTo(1, 9),
			expect.closeTo(2, 9),
		]);
		expect(fit.coefficients[1]).toMatchObject({
			standardError: null,
			withheld: expect.stringMatching(/perfectly/),
		});
	});

	it("warns if double precision cannot give 1e-5 standard errors", () => {
		const fit = fitted({ family: "gaussian", formula: "I(age + score / 1e10) ~ age" }, table);
		expect(codesOf(fit)).toEqual(["study.imprecise"]);
	});

	it("warns of clamped values, and of model errors with persons", () => {
		const narrow = { ...number("z", age), bounds: [0, 80] as const };
		const persons = age.map((_, row) => row >> 1);
		const fit = fitted({ family: "binomial", formula: "died ~ z", errors: "model" }, [...table, narrow], {
			persons,
		});
		expect(codesOf(fit)).toEqual(["study.outside_bounds", "study.model_errors"]);
		expect(fit).toMatchObject({ errors: "model", persons: ROWS / 2 });
	});

	it("discloses each organization's totals only with site()", () => {
		const { setting } = splitStudy(
			["y", "x", "site"].map((name) => ({ name, kind: "number", bounds: [0, 9], values: [] })),
		);
		const revealed = (formula: string) =>
			glmKind.reveals({ kind: "glm", family: "gaussian", formula }, setting).join();
		expect(revealed("y ~ x + site ( )")).toContain("each organization's own");
		expect(revealed("y ~ x + site")).not.toContain("each organization's own");
	});
});
