import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { hasCode } from "#crypto/error.ts";
import { MAX_LEVELS } from "#src/techniques/study/formula/columns.ts";
import { designOf } from "#src/techniques/study/formula/design.ts";
import { MAX_STRATA } from "#src/techniques/study/formula/model.ts";
import { MAX_DEPTH } from "#src/techniques/study/formula/parse.ts";
import { MAX_PARAMETERS } from "#src/techniques/study/formula/terms.ts";
import { MAX_CHARACTERS } from "#src/techniques/study/formula/tokens.ts";
import { category, number, setting, settingOf, stored, tableOf } from "./example.ts";

const names = (count: number) => Array.from({ length: count }, (_, index) => `v${index}`);
const numbers = (count: number) => settingOf(...["y", ...names(count)].map((name) => number(name, 0, 1)));

describe("a formula is refused with its position and a remedy", () => {
	it.each([
		["", 1, "ends too early"],
		["~ x", 1, "response is missing"],
		["y + x", 6, "died ~ age"],
		["y ~ x +", 8, "ends too early"],
		["y ~ (x", 7, "Close the parenthesis"],
		["y ~ x ~ z", 7, "not expected"],
		["y ~ body mass", 10, "backticks"],
		["y ~ `x", 5, "Close the quotes"],
		["y ~ x\u202e", 6, "U+202E"],
		["y ~ d$x", 6, "name alone"],
		["y ~ grad", 5, 'Did you mean "grade"?'],
		["y ~ x + site", 9, "write site()"],
		["y ~ x - nothing", 9, "no column"],
		["y ~ poly(x, 6)", 13, "degree from 1 to 5"],
		["y ~ poly(x, z, degree = 2, raw = TRUE)", 5, "Write poly(x, 2)"],
		["y ~ log(poly(x, 2))", 9, "outside any calculation"],
		["y ~ bs(x, df = 3)", 5, "ns(age, df = 3)"],
		["y ~ ns(x)", 5, "Write ns(x, df = 3)"],
		["y ~ ns(x, 13)", 5, "1 to 12 degrees"],
		["y ~ ns(x, 3, knots = 0)", 5, "does not take these arguments"],
		["y ~ ns(x, 3, intercept = TRUE)", 5, "does not take these arguments"],
		["y ~ ns(x, knots = c(1, 1))", 5, "knots must differ"],
		["y ~ ns(x, knots = 3, Boundary.knots = c(0, 2))", 5, "between the boundary knots 0 and 2"],
		["y ~ ns(x, 2, Boundary.knots = 1)", 31, "two boundary knots"],
		["y ~ ns(x, knots = z)", 19, "must be a number"],
		["y ~ ns(log(x), knots = 0)", 5, "no finite bounds"],
		["y ~ ns(smoker, 2)", 8, "needs a numeric or date column"],
		["y ~ log(ns(x, 2))", 9, "outside any calculation"],
		["y ~ constructor(x)", 5, "derived column"],
		["y ~ x + (1 | a)", 12, "Random effects"],
		["y ~ x + (x || a)", 12, "Random effects"],
		["y ~ I(x > 1 || x < 0)", 13, "In a calculation, write |"],
		["(y || x) ~ x", 4, "In a calculation, write |"],
		["cbind(y, z) ~ x", 1, "binomial family"],
		["y ~ x^2", 6, "I(x^2)"],
		["y ~ (x + z)^1.5", 13, "positive integer"],
		["y ~ 2 * x", 5, "inside I()"],
		["y ~ 1:x", 6, "each side"],
		["y ~ x > 0", 7, "inside I()"],
		["y ~ I(2)", 5, "same in every row"],
		["y ~ I(a = 'lo')", 5, "Write I(x)"],
		["y ~ I(a == 'low')", 12, 'Did you mean "lo"?'],
		["y ~ log(a)", 9, 'a == "lo"'],
		["y ~ log(z, 2)", 5, "log2(x)"],
		["y ~ factor(x / 2)", 14, "derived column"],
		["y ~ factor(größe.cm)", 12, "at most 40 integers"],
		["y ~ relevel(factor(grade), ref = 2)", 34, "in quotes"],
		["y ~ x:offset(z)", 7, "term of its own"],
		["y ~ x - offset(z)", 9, "cannot be removed"],
		["y ~ x + y", 9, "response cannot be a term"],
		["y ~ strata(a)", 5, "cox"],
		["a ~ x", 1, "two values"],
		["Surv(y, smoker) ~ x", 1, "cox"],
	])("%s", (formula, position, advice) => {
		const refusal = {
			code: "job.invalid",
			facts: expect.objectContaining({ position }),
			message: expect.stringContaining(advice),
		};
		expect(() => designOf(formula, setting)).toThrow(expect.objectContaining(refusal));
	});

	it.each([
		["y ~ x", { survival: true }, "Surv(time, event)"],
		["Surv(z, y, x, smoker) ~ x", { survival: true }, "Only right censoring"],
		["Surv(smoker, y) ~ x", { survival: true }, "time must be a numeric column"],
		["Surv(y, grade) ~ x", { survival: true }, "two values"],
		["Surv(y, smoker) ~ x * strata(a)", { survival: true }, "interaction"],
		["Surv(y, smoker) ~ strata(a)", { survival: true }, "no coefficient"],
		["y / 9 ~ x", { binary: true }, "two values"],
		["y ~ x", { weights: "x" }, "lower bound"],
		["y ~ x", { offset: "log(t)" }, "At character 5 of the offset"],
		["y ~ x", { reference: { a: "hi" } }, "not a factor"],
		["y ~ a", { reference: { a: "extreme" } }, "Choose from lo, mid, hi"],
		["y ~ relevel(a, 'mid')", { reference: { a: "hi" } }, "specified twice"],
	])("%s with %j", (formula, options, advice) => {
		expect(() => designOf(formula, setting, options)).toThrow(advice);
	});

	it("or else has a frame, whatever its tokens", async () => {
		const pieces =
			"x a smoker . 0 1 2 'lo' TRUE + - * : ^ / %in% == ! | ( ) , I( log( factor( site() c( offset(";
		const tokens = fc.array(fc.constantFrom(...pieces.split(" ")), { maxLength: 6 });
		const table = tableOf(stored.table);
		const property = fc.property(tokens, (written) => {
			try {
				return designOf(`y ~ ${written.join(" ")}`, setting)
					.frame(table)
					.x.every(Number.isFinite);
			} catch (error) {
				return hasCode(error, "job.invalid");
			}
		});
		await fc.assert(property, { seed: 31, numRuns: 1000 });
	});
});

describe("the limits of a formula", () => {
	it("hold for its length, even in one long chain", () => {
		const chain = `y ~ I(x${"+x".repeat(MAX_CHARACTERS / 2 - 4)})`;
		expect(designOf(chain, setting).frame(tableOf({ y: [1], x: [1] })).x[1]).toBe(MAX_CHARACTERS / 2 - 3);
		expect(namesOf(`y ~ x${"+x".repeat(MAX_CHARACTERS / 2 - 3)}`)).toEqual(["(Intercept)", "x"]);
		expect(() => designOf(`${chain} `, setting)).toThrow("4000 characters");
	});

	it("hold for its depth", () => {
		const nested = (depth: number) => `y ~ ${"(".repeat(depth)}x${")".repeat(depth)}`;
		expect(namesOf(nested(MAX_DEPTH))).toEqual(["(Intercept)", "x"]);
		expect(() => namesOf(nested(MAX_DEPTH + 1))).toThrow("deeper than 50");
	});

	it("hold for levels, except in a removed column", () => {
		const withLevels = (count: number) => settingOf(number("y", 0, 1), category("g", ...names(count)));
		expect(designOf("y ~ g", withLevels(MAX_LEVELS)).terms).toHaveLength(MAX_LEVELS);
		expect(() => designOf("y ~ g", withLevels(MAX_LEVELS + 1))).toThrow("41 levels");
		expect(designOf("y ~ . - g", withLevels(MAX_LEVELS + 1)).terms).toHaveLength(1);
		expect(() => designOf("y ~ g", withLevels(1))).toThrow(
			/schema lists fewer than two levels.*--categories/,
		);
	});

	it("hold for coefficients and strata", () => {
		expect(designOf("y ~ 0 + .", numbers(MAX_PARAMETERS)).terms).toHaveLength(MAX_PARAMETERS);
		expect(() => designOf("y ~ .", numbers(MAX_PARAMETERS))).toThrow("200 coefficients");
		expect(() => designOf("y ~ 0 + .", numbers(MAX_PARAMETERS + 1))).toThrow("200 terms");
		const factors = settingOf(number("y", 0, 1), ...names(30).map((name) => category(name, ...names(10))));
		expect(() => designOf(`y ~ ${names(30).join(":")}`, factors)).toThrow("200 coefficients");
		const stratified = (columns: string) =>
			designOf(`Surv(y, y) ~ v9 + strata(${columns})`, factors, { survival: true });
		expect(stratified("v0, v1, v2").strata).toHaveLength(MAX_STRATA);
		expect(() => stratified("v0, v1, v2, y")).toThrow("1000 strata");
	});

	it("stop an expansion early", () => {
		expect(() => designOf("y ~ .^20", numbers(100))).toThrow("200 terms");
		expect(designOf("y ~ .^1e15", numbers(7)).terms).toHaveLength(128);
		expect(() => designOf(`y ~ ${Array(99).fill("(.^7)").join(":")}`, numbers(7))).toThrow("200000 products");
		expect(() => designOf(`y ~ ${Array(1900).fill(".").join("+")}`, numbers(190))).toThrow("200000 products");
	});
});

function namesOf(formula: string): string[] {
	return designOf(formula, setting).terms.map(({ name }) => name);
}
