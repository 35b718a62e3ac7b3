/** `cbind()` and `poly()`, against R (test/vectors/study/calls.R). */
import { describe, expect, test } from "vitest";
import type { Fit } from "#src/techniques/study/contract/answer.ts";
import { KINDS } from "#src/techniques/study/job/kinds.ts";
import { measureGap } from "../../boostedSplines/exports/runOnnx.ts";
import { runExact, runPrivate, splitStudy } from "../harness.ts";
import { fitAll, PICKED, predictBoth } from "../models/rotterdam.ts";
import { vector } from "../pooledTable.ts";
import { gbsg2, numeric, sequence } from "../survival/tables.ts";
import { fitOf } from "./tables.ts";

interface InR {
	formula: string;
	keys: object;
	names: string[];
	estimates: number[];
	errors: number[];
	logLikelihood?: number;
}

const inR: Record<"exact" | "orthogonal", InR[]> = JSON.parse(String(vector("calls.json")));

/** @param tolerance in standard errors */
function expectAsInR({ formula, keys, names, estimates, errors, logLikelihood }: InR, tolerance: number) {
	const fit = fitOf(gbsg2(), formula, keys);
	expect(fit.coefficients.map(({ term }) => term)).toEqual(names);
	for (const [j, { estimate, standardError }] of fit.coefficients.entries()) {
		expect(Math.abs(estimate! - estimates[j]!) / errors[j]!).toBeLessThan(tolerance);
		expect(Math.abs(standardError! / errors[j]! - 1)).toBeLessThan(tolerance / 4);
	}
	expect(fit.logLikelihood).toEqual(logLikelihood && expect.closeTo(logLikelihood, 5));
}

function plan(kind: keyof typeof KINDS, formula: string, keys = {}) {
	return KINDS[kind].exact(KINDS[kind].keys.parse({ kind, formula, ...keys }), gbsg2().setting);
}

test.each(inR.exact)("$formula with $keys has R's estimates", (known) => expectAsInR(known, 1e-5));

describe("cbind()", () => {
	/** Of 60 rows with 8 trials each, the first `rows` have a varying number of successes. */
	const withSuccesses = (rows: number) =>
		splitStudy([
			numeric(
				"s",
				8,
				sequence(60, (row) => (row < rows ? 1 + (row % 7) : 0)),
			),
			numeric(
				"x",
				9,
				sequence(60, (row) => (row * 7) % 10),
			),
		]);

	test.each(["cbind(s, 8 - s) ~ x", "cbind(8 - s, s) ~ x"])(
		"%s needs a smallest cell of rows on each side",
		(formula) => {
			expect(fitOf(withSuccesses(10), formula)).toMatchObject({ family: "binomial", records: 60 });
			expect(() => fitOf(withSuccesses(9), formula)).toThrow(
				expect.objectContaining({ code: "study.disclosive" }),
			);
		},
	);

	test("counts rows in a level, however many trials they have", () => {
		expect(() => fitOf(withSuccesses(60), "cbind(s, 500 - s) ~ I(x == 0)")).toThrow(
			expect.objectContaining({ code: "study.disclosive" }),
		);
	});

	test("drops and counts the rows with a negative count or without a trial", () => {
		expect(fitOf(withSuccesses(60), "cbind(s, 5 - s) ~ x")).toMatchObject({ records: 44, dropped: 16 });
		expect(fitOf(withSuccesses(40), "cbind(s, s * x) ~ x")).toMatchObject({ records: 40, dropped: 20 });
	});

	test.each([
		["glm", { family: "poisson" }, "binomial family"],
		["glm", { weights: "age" }, "Remove `weights`"],
		["glm", { correlation: "exchangeable" }, "Remove `correlation`"],
		["validation", {}, "its own row"],
		["propensity", { name: "p" }, "binomial family"],
	] as const)("is refused in %s with %j", (kind, keys, advice) => {
		expect(() => plan(kind, "cbind(pnodes, tsize) ~ horTh", keys)).toThrow(advice);
	});

	test.each([
		["glm", " + (1 | site())", {}],
		["glm", "", { crude: true, levelCounts: true, standardize: "horTh" }],
		["meta_analysis", "", {}],
	] as const)("equals a proportion with weights in %s%s with %j", (kind, terms, keys) => {
		const study = gbsg2();
		const [trials, proportion] = [
			{ formula: `cbind(pmin(pnodes, 3), tsize - pmin(pnodes, 3)) ~ horTh + age${terms}` },
			{ formula: `I(pmin(pnodes, 3)/tsize) ~ horTh + age${terms}`, weights: "tsize" },
		].map((own) => {
			const spec = KINDS[kind].keys.parse({ kind, family: "binomial", ...keys, ...own });
			const fit = runExact(KINDS[kind].exact(spec, study.setting), study.tables) as Fit;
			const result = { ...fit, formula: undefined, termTotals: undefined };
			return JSON.stringify(result, (_, value) => (typeof value === "number" ? value.toPrecision(4) : value));
		});
		expect(trials).toBe(proportion);
	});
});

describe("poly()", () => {
	test.each(inR.orthogonal)("$formula is near R's fit, and has its likelihood", (known) =>
		expectAsInR(known, 0.1),
	);

	test("has the joint test of the powers", () => {
		const [orthogonal, raw] = ["poly(age, 3)", "poly(age, 3, raw = TRUE)"].map(
			(term) => fitOf(gbsg2(), `cens ~ horTh + ${term}`).terms!.at(-1)!.test!.statistic,
		);
		expect(orthogonal).toBeCloseTo(raw!, 6);
	});

	test("has a basis that one record rarely changes", () => {
		const basisWithout = (left: number) => {
			const ofRow = (row: number) => (row === left ? Number.NaN : 20 + ((row * 37) % 61));
			const columns = [
				numeric("x", 100, sequence(500, ofRow)),
				numeric(
					"y",
					9,
					sequence(500, (row) => row % 7),
				),
			];
			return JSON.stringify(fitOf(splitStudy(columns), "y ~ poly(x, 2)").polynomials);
		};
		expect(new Set(Array.from({ length: 30 }, (_, row) => basisWithout(row))).size).toBeLessThanOrEqual(3);
	});

	test.each([
		["an extreme value", (row: number) => (row === 0 ? 900 : row % 50)],
		["two distinct values", (row: number) => row % 2],
		["one value", () => 3],
		["nine values", (row: number) => (row < 9 ? row : Number.NaN)],
	])("is refused for %s", (_, x) => {
		const columns = [
			numeric("x", 1000, sequence(200, x)),
			numeric(
				"y",
				9,
				sequence(200, (row) => row % 7),
			),
		];
		expect(() => fitOf(splitStudy(columns), "y ~ poly(x, 2)")).toThrow(
			expect.objectContaining({ facts: expect.objectContaining({ spline: "poly(x, 2)" }) }),
		);
	});

	test("must be raw in a private study", () => {
		const { setting, tables } = gbsg2();
		const analysis = (formula: string) =>
			KINDS.glm.private!(KINDS.glm.keys.parse({ kind: "glm", formula }), setting, undefined);
		expect(() => analysis("cens ~ poly(age, 2)")).toThrow("Add raw = TRUE");
		const [raw, powers] = ["poly(age, 2, raw = TRUE)", "age + I(age^2)"].map((terms) => {
			const fit = runPrivate(analysis(`cbind(cens, 1 - cens) ~ ${terms}`), tables, {
				epsilon: 8,
				seed: 1,
			}) as Fit;
			return fit.coefficients.map(({ estimate }) => estimate!);
		});
		expect(raw).toEqual(powers!.map((one) => expect.closeTo(one, 6)));
	});

	test("predicts as the powers do, in the node and in an export", { tags: ["slow"] }, async () => {
		const fits = await fitAll(
			[
				"death ~ meno * (age + I(age^2))",
				"death ~ meno * poly(age, 2)",
				"cbind(death == '1', death == '0') ~ meno * poly(age, 2, raw = TRUE)",
			].map((formula) => ({ kind: "glm", formula })),
		);
		const [powers, ...others] = await Promise.all(fits.map((fit) => predictBoth(fit, PICKED)));
		for (const { node, onnx } of others) {
			expect(measureGap(node, powers!.node)).toBeLessThan(1e-6);
			expect(measureGap(onnx, node)).toBeLessThan(1e-12);
		}
	});
});
