/** A study's fits as models, against R (test/vectors/study/predictions.R) and ONNX Runtime. */
import { describe, expect, it } from "vitest";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import type { CoxFit } from "#src/techniques/study/contract/answer.ts";
import { studyDisclosure } from "#src/techniques/study/disclosure.ts";
import { buildFitModel, type StudyFit } from "#src/techniques/study/models/fitModel.ts";
import { describeOutputs } from "#src/techniques/study/models/outputs.ts";
import { measureGap } from "../../boostedSplines/exports/runOnnx.ts";
import { backdateFit, EXPECTED, fitAll, PICKED, predictBoth, ROWS, type Row } from "./rotterdam.ts";

const HORIZONS = [365, 1825, 3650];
const glm = (family: string, formula: string, keys = {}) => ({ kind: "glm", family, formula, ...keys });
const cox = (formula: string, keys = {}) => ({ kind: "cox", formula, ...keys });
const DEFAULT_COX = cox("Surv(dtime, death) ~ age + size + log1p(nodes)");

async function expectPredictions(fit: StudyFit, expected: number[], tolerance: number, horizons?: number[]) {
	const { node, onnx } = await predictBoth(fit, PICKED, horizons);
	expect(measureGap(node, expected.flat())).toBeLessThan(tolerance);
	expect(measureGap(onnx, node)).toBeLessThan(horizons ? 1e-6 : 1e-12);
}

/** Returns which rows have no prediction, which must be the same in the node and in the export. */
async function findMissing(fit: StudyFit, changes: readonly Row[], horizons?: number[]) {
	const { node, onnx } = await predictBoth(
		fit,
		changes.map((change) => ({ ...PICKED[0]!, ...change })),
		horizons,
	);
	expect(onnx.map(Number.isNaN)).toEqual(node.map(Number.isNaN));
	return node.map(Number.isNaN);
}

describe("a regression", { tags: "slow" }, () => {
	it.each([
		[
			"logistic",
			glm(
				"binomial",
				`death ~ ns(age, knots = c(45, 60), Boundary.knots = c(35, 75)) * meno + relevel(size, ref = "20-50") * log1p(nodes) + factor(grade) + I(pgr > 20 & er >= 10) + I(size %in% c("<=20", ">50")):sqrt(er)`,
			),
		],
		[
			"poisson",
			glm("poisson", "nodes ~ ages + size + I(age^2 / 100)", {
				offset: "log(dtime)",
				weights: "share",
				reference: { size: ">50" },
			}),
		],
		[
			"linear",
			glm(
				"gaussian",
				"log(dtime) ~ 0 + size + age:meno + abs(age - 50) + I(!(chemo == 1 | hormon != 0)) + log2(pgr + 1)",
			),
		],
		["site", glm("binomial", "death ~ age + site()")],
		["mixed", glm("gaussian", "log(dtime) ~ age + nodes + (1 | site)")],
	])("predicts as R does: %s", async (name, analysis) => {
		const [fit] = await fitAll([analysis]);
		await expectPredictions(fit!, EXPECTED[name], 1e-6);
	});

	it("needs only the formula's columns, and predicts nothing for a value that it has not fitted", async () => {
		const [fit] = await fitAll([
			glm("binomial", "death ~ age + size + factor(grade) + log(pgr + 1)", { weights: "share" }),
		]);
		expect(columnsOf(buildFitModel(fit!).schema.features).map(({ name }) => name)).toEqual([
			"age",
			"size",
			"grade",
			"pgr",
		]);

		const changes = [
			{},
			{ age: "" },
			{ size: "" },
			{ size: "huge" },
			{ size: "none" },
			{ grade: "1" },
			{ grade: "2.5" },
			{ pgr: "-1" },
		];
		expect(await findMissing(fit!, changes)).toEqual(changes.map((_, row) => row > 0));
	});

	it("uses the knots that the study placed, so that its residuals add up to 0", async () => {
		const [fit] = await fitAll([glm("binomial", "death ~ ns(age, 4) + ns(log1p(pgr), 2)")]);
		const { node, onnx } = await predictBoth(fit!, ROWS);
		const sumResiduals = (weigh: (row: Row) => number) =>
			ROWS.reduce((sum, row, at) => sum + weigh(row) * (Number(row.death) - node[at]!), 0);
		expect(sumResiduals(() => 1)).toBeCloseTo(0, 5);
		expect(sumResiduals(({ age }) => Number(age))).toBeCloseTo(0, 3);
		expect(measureGap(onnx, node)).toBeLessThan(1e-12);
	});

	it("clamps only the values for a stored fit of an earlier revision", async () => {
		const [fit] = await fitAll([glm("gaussian", "nodes ~ age")]);
		for (const one of [fit!, backdateFit(fit!, 4), backdateFit(fit!, undefined)]) {
			const { node, onnx } = await predictBoth(one, [{ age: "100" }, { age: "150" }]);
			expect(node[0] === node[1]).toBe(one !== fit);
			expect(measureGap(onnx, node)).toBeLessThan(1e-12);
		}
	});

	it("refuses a fit without an intercept of its own, or without an estimate", async () => {
		const [strata, plain] = await fitAll([
			glm("binomial", "death ~ age + strata(site())"),
			glm("binomial", "death ~ 1"),
		]);
		expect(() => buildFitModel(strata!)).toThrow(/cannot predict.*site\(\) or \(1 \| site\(\)\)/);

		const deaths = ROWS.filter(({ death }) => death === "1").length;
		expect((await predictBoth(plain!, [PICKED[0]!])).onnx).toEqual([expect.closeTo(deaths / ROWS.length, 8)]);
		const coefficients = plain!.result.coefficients.map((one) => ({ ...one, estimate: null }));
		const result = Object.assign(structuredClone(plain!.result), { coefficients });
		expect(() => buildFitModel({ ...plain!, result })).toThrow(/withheld/);
	});
});

describe("a Cox model", { tags: "slow" }, () => {
	it.each([
		["default", DEFAULT_COX, 0.005, HORIZONS],
		[
			"strata",
			cox("Surv(dtime, death) ~ age + log1p(nodes) + strata(size) + strata(site())"),
			0.02,
			HORIZONS,
		],
		["weighted", cox("Surv(entry, dtime, death) ~ age + size", { weights: "share" }), 0.005, HORIZONS],
		["tied", cox("Surv(years, death) ~ age + size"), 1e-6, [1, 5, 10]],
		["common", { ...DEFAULT_COX, baseline: "common" }, 0.005, HORIZONS],
		[
			"grid",
			cox("Surv(dtime, death) ~ age + size", { baseline: "common", step: 1825, horizon: 3650 }),
			1e-6,
			[1825, 3650],
		],
	])("gives the risks of R's survfit: %s", async (name, analysis, tolerance, horizons) => {
		const [fit] = await fitAll([analysis]);
		await expectPredictions(fit!, EXPECTED[name], tolerance, horizons);
	});

	it("certifies no step of its baseline with fewer events than the smallest cell, and ends with the follow-up", async () => {
		const rows = ROWS.filter((_, row) => row % 8 === 0);
		const [fit] = await fitAll([cox("Surv(dtime, death) ~ age")], { rows });
		const { times, cumulative } = (fit!.result as CoxFit).baselineHazard!.strata[0]!;
		const count = (from: number, to: number, isCounted = (row: Row) => row.death === "1") =>
			rows.filter((row) => isCounted(row) && Number(row.dtime) > from && Number(row.dtime) <= to).length;

		const rises = times.flatMap((time, at) =>
			cumulative[at]! > (cumulative[at - 1] ?? 0) ? count(times[at - 1] ?? 0, time) : [],
		);
		expect(rises.length).toBeGreaterThan(5);
		expect(Math.min(...rises)).toBeGreaterThanOrEqual(10);
		const end = times.at(-1)!;
		expect(count(end, Infinity, () => true)).toBeLessThan(10);
		expect(count(0.97 * end, Infinity, () => true)).toBeGreaterThanOrEqual(10);
		expect(() => describeOutputs(buildFitModel(fit!), [end + 1])).toThrow(/beyond the model's follow-up/);
		expect(JSON.stringify(studyDisclosure(fit!.job))).toContain("intervals of the baseline hazard");
	});

	it("predicts nothing for a stratum with too few events", async () => {
		let kept = 0;
		const rows = ROWS.filter(({ size, death }) => size !== ">50" || death === "0" || ++kept < 10);
		const [fit] = await fitAll([cox("Surv(dtime, death) ~ age + strata(size)")], { rows });
		const changes = [{ size: "20-50" }, { size: ">50" }, { size: "none" }, { size: "" }, { age: "" }];
		expect(await findMissing(fit!, changes, [365])).toEqual([false, true, true, true, true]);
	});

	it("gives relative hazards for a stored fit without a baseline, and says how to get risks", async () => {
		const fit = backdateFit((await fitAll([cox("Surv(dtime, death) ~ age + size")]))[0]!, 4);
		await expectPredictions(fit!, EXPECTED.relative, 1e-6);
		expect(describeOutputs(buildFitModel(fit!)).names).toEqual(["relative hazard"]);
		expect(() => describeOutputs(buildFitModel(fit!), [365])).toThrow(/run the study again/);
	});

	it("pools the baselines of imputed copies", async () => {
		const rows = ROWS.map((row, at) => (at % 20 === 0 ? { ...row, age: "" } : row));
		const [fit] = await fitAll([{ ...DEFAULT_COX, impute: { copies: 2 } }], { rows });
		expect(fit!.result.imputation).toBeDefined();
		await expectPredictions(fit!, EXPECTED.default, 0.02, HORIZONS);
	});

	it("has a baseline with differential privacy too", async () => {
		const privacy = { mechanism: "distributed_gaussian", epsilon: 10, delta: 1e-6 };
		const [fit] = await fitAll(
			[cox("Surv(dtime, death) ~ age + I(size != '<=20') + log1p(nodes)", { horizon: 4000 })],
			{ privacy },
		);
		const { node, onnx } = await predictBoth(fit!, ROWS, [1825]);
		const mean = node.reduce((sum, risk) => sum + risk) / node.length;
		// One minus the Kaplan-Meier estimate at five years is 0.256.
		expect(Math.abs(mean - 0.256)).toBeLessThan(0.05);
		expect(measureGap(onnx, node)).toBeLessThan(1e-6);
	});
});
