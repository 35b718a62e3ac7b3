import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { Fit } from "#src/techniques/study/contract/answer.ts";
import { designOf } from "#src/techniques/study/formula/design.ts";
import { naturalBasis } from "#src/techniques/study/formula/splineBasis.ts";
import { KINDS } from "#src/techniques/study/job/kinds.ts";
import { jointTests } from "#src/techniques/study/terms/jointTests.ts";
import { runPrivate, splitStudy } from "../harness.ts";
import { gbsg2, numeric, rotterdam, sequence } from "../survival/tables.ts";
import { type Case, expectAsInR, fitOf, inR, START_STOP, tableOf } from "./tables.ts";

const LINEAR = "wt.loss ~ ns(age, knots = c(58, 67), Boundary.knots = c(45, 76)) + sex";
const COX =
	"Surv(time, cens) ~ horTh + tgrade + ns(age, knots = c(45, 60), Boundary.knots = c(35, 70)) + pnodes";
const LOGISTIC = "cens ~ horTh * ns(age, knots = 50, Boundary.knots = c(0, 100)) + tgrade";

const near = (values: readonly number[], digits: number) =>
	values.map((value) => expect.closeTo(value, digits));

function allKnots({ splines }: Fit): number[][] {
	return splines!.map(({ knots, boundaryKnots: [first, last] }) => [first, ...knots, last]);
}

describe("a natural spline", () => {
	test.each(inR.bases)("has R's basis on the knots $knots", ({ knots, x, basis }) => {
		const rows = x.map((value) => naturalBasis(knots).map(({ at }) => at(value)));
		expect(rows).toEqual(basis.map((row) => near(row, 10)));
	});

	test("stays within its bounds", async () => {
		const knots = fc.uniqueArray(fc.integer({ min: -50, max: 50 }), { minLength: 2, maxLength: 8 });
		const holds = fc.property(knots, fc.double({ min: -80, max: 30, noNaN: true }), (unsorted, x) =>
			naturalBasis(unsorted.toSorted((one, other) => one - other)).every(({ at, boundsWithin }) => {
				const [low, high] = boundsWithin([-80, 30]);
				return at(x) >= low - 1e-12 && at(x) <= high + 1e-12;
			}),
		);
		await fc.assert(holds, { seed: 1 });
	});

	test("has R's curve, band and test of linearity", () => {
		const { curve, nonlinearity, ...spline } = fitOf(tableOf("lung"), LINEAR).splines![0]!;
		expect(spline).toMatchObject({ variable: "age", knots: [58, 67], placement: "formula" });
		expect(curve!.points).toContainEqual({ value: curve!.reference, estimate: 0, lower: 0, upper: 0 });
		const { estimate, lower, upper } = curve!.points.at(-1)!;
		expect([estimate, lower, upper]).toEqual(near(inR.fits.linear!.curve, 6));
		expect(nonlinearity!.statistic).toBeCloseTo(inR.fits.linear!.nonlinearity[0]!, 6);
	});
});

describe("ns(x, df)", () => {
	test("has its knots at the pooled quantiles, however wide the bounds", () => {
		// R's quantiles of age at 5%, 1/3, 2/3 and 95% are 36, 48, 59 and 68.
		const fit = fitOf(gbsg2(), "Surv(time, cens) ~ ns(age, 3)");
		expect(allKnots(fit)).toEqual([[36, 48, 59, 68]]);
		expect(fit.splines![0]!.placement).toBe("quantiles");
		expect(fit.coefficients.map(({ term }) => term)).toEqual(["ns(age, 3)1", "ns(age, 3)2", "ns(age, 3)3"]);
		const stated = fitOf(
			gbsg2(),
			"Surv(time, cens) ~ ns(age, knots = c(48, 59), Boundary.knots = c(36, 68))",
		);
		expect(fit.covariance).toEqual(stated.covariance);

		const wide = tableOf("lung", { bounds: { age: [-1e9, 1e9] } });
		const formula = "wt.loss ~ ns(age, df = 3)";
		expect(allKnots(fitOf(wide, formula, {}, { blockUnits: 9 }))).toEqual(
			allKnots(fitOf(tableOf("lung"), formula)),
		);
	});

	test("copes with ties, skew, logarithms and stated boundary knots", () => {
		// Half of `nodes` are 0. R's quantiles of `pgr` are 0, 11, 125 and 679, and of log(dtime) 6.34, 7.88 and 8.47.
		const terms = "ns(nodes, 4) + ns(pgr, 3) + ns(log(dtime), 2) + ns(age, 3, Boundary.knots = c(30, 80))";
		expect(allKnots(fitOf(rotterdam(), `death ~ ${terms}`)).map(String)).toMatchInlineSnapshot(`
			[
			  "0,1,3,6,12",
			  "0,11,125,670",
			  "6.34,7.87,8.46",
			  "30,48,61,80",
			]
		`);
	});

	test("has its interior knots near R's in sparse bins, and none at an extreme", () => {
		// R's quartiles of the times of `lung` are 166.75, 255.5 and 396.5, and their range is from 5 to 1022.
		const [knots] = allKnots(fitOf(tableOf("lung"), "age ~ ns(time, 4)"));
		for (const [at, quartile] of [166.75, 255.5, 396.5].entries())
			expect(Math.abs(knots![at + 1]! - quartile)).toBeLessThan(5);
		expect([knots![0]! > 5, knots![4]! < 1022]).toEqual([true, true]);
	});

	test("has its boundary knots near the quantiles of a small study", () => {
		// The 137 patients of `bmt` (Klein and Moeschberger; R's KMsurv). R's quantiles at 5% and 95% are 15 and 45.
		const ages =
			"7 8 11 13 14 14 15 15 15 15 15 16 17 17 17 17 17 17 18 18 18 18 18 19 19 19 19 20 20 20 20 20 21 21 21 22 22 22 22 22 22 22 23 23 23 23 23 23 24 24 24 25 25 25 25 26 26 26 26 26 27 27 27 27 27 27 27 27 28 28 28 28 28 29 29 29 29 29 30 30 30 30 30 31 31 31 32 32 32 32 32 33 33 33 33 33 33 34 34 35 35 35 35 35 35 35 35 35 36 36 36 37 37 37 37 37 37 39 39 39 40 40 41 42 43 43 44 45 45 45 46 47 48 50 50 50 52"
				.split(" ")
				.map(Number);
		const columns = [
			numeric("x", 100, ages),
			numeric(
				"y",
				10,
				sequence(ages.length, (row) => row % 7),
			),
		];
		const [knots] = allKnots(fitOf(splitStudy(columns), "y ~ ns(x, 3)"));
		expect(Math.abs(knots![0]! - 15)).toBeLessThanOrEqual(1);
		expect(Math.abs(knots![3]! - 45)).toBeLessThanOrEqual(1);
	});

	test("has a knot at a minimum or maximum only if the smallest cell shares it", () => {
		const place = (tied: number, persons?: number[]) => {
			const x = sequence(120, (row) => (row < tied ? 20 : row >= 120 - tied ? 39 : 21 + (row % 18)));
			const y = sequence(120, (row) => row % 7);
			const study = splitStudy([numeric("x", 100, x), numeric("y", 7, y)], persons && { persons });
			const [knots] = allKnots(fitOf(study, "y ~ ns(x, 2)"));
			return [knots![0] === 20, knots!.at(-1) === 39];
		};
		expect(place(9)).toEqual([false, false]);
		expect(place(12)).toEqual([true, true]);
		// Each of the first six persons has two rows.
		const persons = sequence(120, (row) => (row < 12 ? row >> 1 : row));
		expect(place(12, persons)).toEqual([false, true]);
	});

	test("uses the rows that `where` selects", () => {
		const [knots] = allKnots(fitOf(gbsg2(), "cens ~ ns(age, 2)", { where: "age >= 55" }));
		expect(Math.min(...knots!)).toBeGreaterThanOrEqual(55);
	});

	test("needs enough records, and enough distinct values", () => {
		const fitWith = (rows: number, of: (row: number) => number) => () => {
			const columns = [
				numeric("x", 30, sequence(rows, of)),
				numeric(
					"y",
					7,
					sequence(rows, (row) => row % 7),
				),
			];
			return fitOf(splitStudy(columns), "y ~ ns(x, 2)");
		};
		expect(fitWith(29, (row) => row)).toThrow("Fewer than 30");
		expect(fitWith(300, (row) => row % 2)).toThrow("too few distinct values");
		expect(allKnots(fitWith(300, (row) => 15 * (row % 3))())).toEqual([[0, 15, 30]]);
	});

	test("is disclosed", () => {
		const revealed = (formula: string) =>
			KINDS.glm.reveals(KINDS.glm.keys.parse({ kind: "glm", formula }), gbsg2().setting).join();
		expect(revealed("cens ~ ns(age, 3)")).toContain("histogram");
		expect(revealed(LOGISTIC)).not.toContain("histogram");
	});

	test("has even knots in a private study", () => {
		const { setting, tables } = rotterdam();
		const analysisOf = (formula: string) =>
			KINDS.glm.private!(
				KINDS.glm.keys.parse({ kind: "glm", formula, family: "binomial" }),
				setting,
				undefined,
			);
		const analysis = analysisOf("death ~ ns(age, 2, Boundary.knots = c(30, 80))");
		const fit = runPrivate(analysis, tables, { epsilon: 10, seed: 1 }) as Fit;
		expect(fit.splines).toMatchObject([{ knots: [55], placement: "even" }]);
		expect(fit.terms![0]!.test!.pValue).toBeLessThan(1e-6);
		expect(() => analysisOf("death ~ ns(log(age), 2)")).toThrow("no finite bounds");
	});
});

describe("joint tests", () => {
	test.each<Case>([
		["linear", tableOf("lung"), LINEAR, {}],
		["logistic", gbsg2(), LOGISTIC, {}],
		["gbsg2", gbsg2(), COX, {}],
		START_STOP[3]!,
	])("agree with car's linearHypothesis: %s", (name, table, formula, keys) => {
		const fit = fitOf(table, formula, keys);
		expectAsInR(fit, name);
		expect(fit.coefficients.map(({ term }) => term)).toEqual(inR.fits[name]!.names);
		const tests = fit.terms!.map(({ test }) => [test!.statistic, test!.pValue]);
		expect(tests).toEqual(inR.fits[name]!.joint.map((pair) => near(pair, 3)));
	});

	test("leave out empty levels, which cannot be predicted either", () => {
		const fit = fitOf(tableOf("cgd", { bounds: { "hos.cat": [-1, 4] } }), "age ~ factor(hos.cat)");
		expect(fit.terms).toMatchObject([{ term: "factor(hos.cat)", test: { degreesOfFreedom: [3, 199] } }]);
		const column = { column: "hos.cat", levels: ["0", "1", "2", "3"] };
		expect(fit.predictor!.columns).toEqual([
			1,
			...[1, 2, 3].map((level) => ({ call: "==", of: [column, level] })),
		]);
	});

	test("take the coefficients' degrees of freedom after imputation", () => {
		const fit = fitOf(tableOf("lung"), "Surv(time, status) ~ sex + ns(wt.loss, 2)", {
			impute: { copies: 3 },
		});
		const [sex, ...spline] = fit.coefficients;
		expect(fit.terms![0]!.test!.pValue).toBeCloseTo(sex!.pValue!, 8);
		const least = Math.min(...spline.map(({ degreesOfFreedom }) => degreesOfFreedom!));
		expect(fit.terms![1]!.test!.degreesOfFreedom).toEqual([2, least]);
	});

	test("are absent with a ridge, or a withheld or singular covariance", () => {
		const formula = "Surv(time, cens) ~ tgrade";
		expect(fitOf(gbsg2(), formula, { ridge: 1 }).terms).toEqual([{ term: "tgrade" }]);

		const { coefficients } = fitOf(gbsg2(), formula);
		const design = designOf(formula, gbsg2().setting, { survival: true });
		for (const entry of [null, 1]) {
			const covariance = [
				[1, entry],
				[entry, entry],
			];
			expect(jointTests(design, { coefficients, covariance })).toEqual([{ term: "tgrade" }]);
		}
	});
});
