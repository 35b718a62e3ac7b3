import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import type { CoxFit } from "#src/techniques/study/contract/answer.ts";
import { coxKind } from "#src/techniques/study/cox/kind.ts";
import { fitOf, tableOf } from "../terms/tables.ts";

const inR: Record<string, Record<"estimates" | "errors" | "score" | "km", number[]>> = JSON.parse(
	readFileSync(new URL("../../../../vectors/study/coxOptions.json", import.meta.url), "utf8"),
);

const lung = tableOf("lung", {
	bounds: { months: [0, 60], share: [0, 2] },
	change: ({ time }) => ({ months: time!.map((days) => Math.ceil(days / 30)) }),
});
const heart = tableOf("heart");
const IN_MONTHS = "Surv(months, status) ~ age + sex";
const IN_DAYS = "Surv(time, status) ~ age + sex";
const BRESLOW = { ties: "breslow" };
const REVEALED = { baseline: "common", revealTimes: true };
const RUNS = [{}, { blockUnits: 40 }];

/** @param tolerance in standard errors */
function expectNearR({ coefficients }: CoxFit, name: string, tolerance = 1e-5): void {
	const { estimates, errors } = inR[name]!;
	expect(coefficients).toHaveLength(estimates.length);
	for (const [j, { estimate, standardError }] of coefficients.entries()) {
		expect(Math.abs(estimate! - estimates[j]!) / errors[j]!).toBeLessThan(tolerance);
		expect(Math.abs(standardError! / errors[j]! - 1)).toBeLessThan(tolerance);
	}
}

const listReveals = (keys: object) =>
	coxKind.reveals({ kind: "cox", formula: IN_DAYS, ...keys }, lung.setting);

describe("Breslow's method for ties", () => {
	test.each(RUNS)("agrees with coxph: %j", (run) => {
		expectNearR(fitOf(lung, IN_MONTHS, BRESLOW, run), "breslow");
		expectNearR(fitOf(lung, IN_MONTHS, { ...BRESLOW, weights: "share" }, run), "breslowWeighted");
	});

	test("is refused beside `times`, whose hazards are Efron's", () => {
		expect(() => fitOf(lung, IN_MONTHS, { ...BRESLOW, times: [12] })).toThrow("`ties: breslow`");
	});
});

describe("the score test, and the test of proportional hazards against the Kaplan-Meier estimate", () => {
	test.each([
		["efron", lung, IN_DAYS, {}, {}],
		["breslow", lung, IN_MONTHS, BRESLOW, RUNS[1]],
		["heart", heart, "Surv(start, stop, event) ~ age + transplant", {}, {}],
	])("agree with R: %s", (name, table, formula, keys, run) => {
		const fit = fitOf(table, formula, { ...keys, proportionalHazardsTest: "km", revealTimes: true }, run);
		const { terms, global } = fit.proportionalHazards!;
		const statistics = [...terms.map(({ test }) => test), global].map((test) => test!.statistic);
		expect(statistics).toEqual(inR[name]!.km.map((value) => expect.closeTo(value, 4)));
		expect(fit.tests!.at(-1)).toMatchObject({
			name: "score",
			statistic: expect.closeTo(inR[name]!.score[0]!, 4),
		});
	});
});

describe("a common baseline with revealed times", () => {
	test.each([
		["commonDays", lung, IN_DAYS, {}],
		["commonEfron", lung, IN_MONTHS, {}],
		["commonBreslow", lung, IN_MONTHS, BRESLOW],
		["commonHeart", heart, "Surv(start, stop, event) ~ age + year + surgery", {}],
	])("is close to coxph without strata: %s", (name, table, formula, keys) => {
		const fit = fitOf(table, formula, { ...REVEALED, ...keys });
		expectNearR(fit, name, 0.04);
		expect(fit.intervals).toBeLessThanOrEqual(fit.events / 10);
	});

	test.each([{ baseline: "per_site" }, { step: 30 }])("is refused with %j", (keys) => {
		expect(() => fitOf(lung, IN_DAYS, { ...REVEALED, ...keys })).toThrow("`revealTimes` applies only");
	});
});

test.each([
	["efron", lung, IN_DAYS, {}, {}],
	["breslow", lung, IN_MONTHS, BRESLOW, RUNS[1]],
	["heart", heart, "Surv(start, stop, event) ~ age + transplant", {}, {}],
])(
	"the transform km groups the times by default, and stays near R: %s",
	(name, table, formula, keys, run) => {
		const fit = fitOf(table, formula, { ...keys, proportionalHazardsTest: "km" }, run);
		const { terms, global } = fit.proportionalHazards!;
		for (const [at, test] of [...terms.map(({ test }) => test), global].entries())
			expect(Math.abs(Math.sqrt(test!.statistic) - Math.sqrt(inR[name]!.km[at]!))).toBeLessThan(0.08);
		expect(listReveals({ proportionalHazardsTest: "km" }).join()).not.toContain("every single event");
	},
);

test.each([REVEALED, { proportionalHazardsTest: "km", revealTimes: true }])(
	"the statement and the trial know that %j lists times",
	(keys) => {
		expect(listReveals(keys).join()).toContain("every single event");
		const [set] = coxKind.summed(
			coxKind.keys.parse({ kind: "cox", formula: IN_DAYS, ...keys }),
			lung.setting,
		);
		expect(set!.quantities[0]!.listed).toBeDefined();
		expect(listReveals({ baseline: "common" }).join()).not.toContain("every single event");
	},
);

describe("a factor of a capped number", () => {
	test("has the integers within its bounds as levels", () => {
		const fit = fitOf(lung, "Surv(time, status) ~ factor(pmin(pmax(age, 59), 60))");
		expectNearR(fit, "capped");
		expect(fit.coefficients[0]!.term).toBe("factor(pmin(pmax(age, 59), 60))60");
	});

	test.each([
		["pmin(age, 30.5)", "cannot be used as a factor"],
		["pmin(age / 10, 7)", "cannot be used as a factor"],
		["pmin(age, 40)", "more than 40 values"],
	])("is refused for %s", (expression, message) => {
		expect(() => fitOf(lung, `Surv(time, status) ~ factor(${expression})`)).toThrow(message);
	});
});
