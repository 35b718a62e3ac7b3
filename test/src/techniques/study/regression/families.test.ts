/** The families with a dispersion or theta, against R (test/vectors/study/families.R). */
import { describe, expect, it } from "vitest";
import { disclosureOf } from "#src/catalog/techniques.ts";
import { digammaMinusLog, trigammaMinusInverse } from "#src/statistics/gamma.ts";
import type { GlmFit } from "#src/techniques/study/contract/answer.ts";
import { measureGap } from "../../boostedSplines/exports/runOnnx.ts";
import { dealTable, fitOn, jobOn } from "../mixed/hospitals.ts";
import { fitAll, PICKED, predictBoth } from "../models/rotterdam.ts";
import { vector } from "../pooledTable.ts";
import { publish, type Row } from "../presentation/publishing.ts";
import { jobOf, schemaOf, type Table } from "../trial/trying.ts";
import { codesOf, expectAgreement, type Reference, refusalOf } from "./fitting.ts";

interface Case extends Reference {
	readonly table: "simulated" | "medpar";
	readonly spec: object;
	readonly pValues?: number[];
	readonly dispersion: number;
	readonly deviance: number;
	readonly nullDeviance?: number;
	readonly aic?: number;
	readonly theta?: number;
	readonly thetaError?: number;
	readonly typeTest?: number;
}

const { simulated, fits, predictions, special } = JSON.parse(String(vector("families.json")));
const medpar = dealTable("medpar");
const TABLES = {
	simulated,
	medpar: { ...medpar, h: medpar.h!.map((h, row) => 3 * Number(h) + Number(medpar.node![row])) },
};
const { node: _, h: __, ...COLUMNS } = simulated;
const ROWS: Row[] = simulated.arm.map((_: number, row: number) =>
	Object.fromEntries(Object.keys(COLUMNS).map((name) => [name, COLUMNS[name][row]])),
);

const glm = (family: string, formula: string, keys: object = {}) => ({
	kind: "glm",
	family,
	formula,
	...keys,
});
const nb = (formula: string, keys?: object) => glm("negative_binomial", formula, keys);
const withOutcome = (y: readonly number[]): Table => ({ ...simulated, y });

function expectClose(
	actual: number | null | undefined,
	expected: number | undefined,
	tolerance = 1e-6,
): void {
	if (expected === undefined) expect(actual).toBeUndefined();
	else expect(Math.abs(actual! - expected)).toBeLessThanOrEqual(tolerance * Math.abs(expected) + 1e-300);
}

describe("a family with a dispersion or theta", { tags: ["slow"] }, () => {
	it.each((fits as Case[]).map((one) => [Object.values(one.spec).slice(1).join(", "), one] as const))(
		"agrees with R: %s",
		(_, expected) => {
			const sums: string[] = [];
			const fit = fitOn(TABLES[expected.table], expected.spec, { onSum: (name) => sums.push(name) });
			expectAgreement(fit, expected);
			expect(codesOf(fit).filter((code) => code !== "study.few_clusters")).toEqual([]);
			for (const key of ["dispersion", "deviance", "nullDeviance", "aic"] as const)
				expectClose(fit[key], expected[key]);
			expectClose(fit.theta?.estimate, expected.theta, 1e-5);
			expectClose(fit.theta?.standardError, expected.thetaError, 1e-5);
			for (const [j, p] of (expected.pValues ?? []).entries())
				expectClose(fit.coefficients[j]!.pValue, p, 1e-3);
			if (expected.typeTest) expectClose(fit.terms!.at(-1)!.test!.pValue, expected.typeTest, 1e-3);
			expect(sums.length).toBeLessThan(32);
		},
	);

	it.each([nb("days ~ arm + strata(h)"), glm("gamma", "steep ~ x")])("streams: $formula", (spec) => {
		const { coefficients, deviance } = fitOn(simulated, spec);
		const streamed = fitOn(simulated, spec, { blockUnits: 17 });
		expectClose(streamed.coefficients.at(-1)!.standardError, coefficients.at(-1)!.standardError!);
		expectClose(streamed.deviance, deviance);
	});

	it("is the Poisson model if theta is infinite, and says so", () => {
		const fit = fitOn(simulated, nb("tight ~ arm"));
		const poisson = fitOn(simulated, glm("poisson", "tight ~ arm"));
		expectClose(fit.coefficients[1]!.standardError, poisson.coefficients[1]!.standardError!);
		expectClose(fit.aic, poisson.aic! + 2);
		expect(fit.theta).toEqual({ estimate: null, standardError: null });
		expect(codesOf(fit)).toEqual(["study.infinite_theta"]);
		expect(fit).not.toHaveProperty("pearson");
	});

	it("fits a separated negative binomial model with the ridge that its refusal advises", () => {
		const table = withOutcome(simulated.days.map((y: number, row: number) => y * simulated.arm[row]));
		expect(refusalOf(() => fitOn(table, nb("y ~ arm")))?.code).toBe("study.separation");
		expect(fitOn(table, nb("y ~ arm", { ridge: 1 })).theta!.estimate).toBeGreaterThan(0);
	});

	it("withholds the intervals of a perfect fit", () => {
		const table = withOutcome(simulated.x.map((x: number) => Math.exp(x)));
		const { coefficients, aic } = fitOn(table, glm("gamma", "y ~ x", { link: "log" }));
		expect(coefficients[1]).toMatchObject({ estimate: expect.closeTo(1, 8), standardError: null });
		expect(aic).toBeUndefined();
	});

	it("pools imputed copies, with their link", () => {
		const fit = fitOn(simulated, glm("gamma", "cost ~ age", { link: "log", impute: { copies: 5 } }));
		expect(fit).toMatchObject({ link: "log", ratio: "mean", records: 300 });
		expect(fitOn(simulated, nb("days ~ age", { impute: { copies: 5 } })).records).toBe(300);
	});

	it("predicts and is exported as R predicts", async () => {
		const all = await fitAll(predictions.map(({ spec }: Case) => spec));
		for (const [index, fit] of all.entries()) {
			const { node, onnx } = await predictBoth(fit, PICKED);
			expect(measureGap(node, predictions[index].means)).toBeLessThan(1e-6);
			expect(measureGap(onnx, node)).toBeLessThan(1e-12);
		}
		const negative = await predictBoth(all[2]!, [{ ...PICKED[0]!, nodes: "-1000" }]);
		expect([...negative.node, ...negative.onnx]).toEqual([Number.NaN, Number.NaN]);
	});

	it.each([
		[nb("days ~ arm"), "Negative binomial regression", /theta is \d\.\d\d \(SE 0\.\d\d\)/, ",theta,"],
		[
			glm("quasipoisson", "days ~ arm"),
			"Quasi-Poisson regression",
			/errors are scaled by this dispersion.*Student's t with 298 df/s,
			"rateRatio",
		],
		[
			glm("gamma", "cost ~ arm", { link: "log" }),
			"Gamma regression with the log link",
			/Mean ratio/,
			"meanRatio",
		],
		[
			glm("gamma", "cost ~ arm"),
			"Gamma regression with the inverse link",
			/lowers the mean/,
			"pearsonDispersion",
		],
	])("is shown without a warning: %o", (spec, title, note, row) => {
		const { titles, text, csv } = publish<GlmFit>(ROWS, spec);
		expect(titles[0]).toContain(title);
		expect(text).toMatch(note);
		expect(text).not.toContain("overdispersed");
		expect(csv).toContain(row);
	});
});

describe("such a family", () => {
	it("has accurate digamma and trigamma functions", () => {
		for (const [at, x] of special.x.entries()) {
			expectClose(digammaMinusLog(x), special.digamma[at], 1e-11);
			expectClose(trigammaMinusInverse(x), special.trigamma[at], 1e-11);
		}
	});

	it.each([
		[glm("gamma", "days ~ arm"), "study.outcome", /above 0/],
		[glm("quasibinomial", "days ~ arm"), "study.outcome", /between 0 and 1/],
		[nb("cost ~ arm"), "study.outcome", /fractional/],
		[glm("gamma", "steep ~ arm + offset(10 * x)"), "study.not_converged", /link: log/],
		[glm("gamma", "cost ~ arm + strata(site())"), "job.invalid", /link: log/],
		[nb("days ~ arm + (1 | site)"), "job.invalid", /does not support random effects/],
		[glm("poisson", "days ~ arm", { link: "log" }), "job.invalid", /only to the gamma/],
		[nb("days ~ arm", { kind: "meta_analysis" }), "job.invalid", /family/],
	])("refuses %o", (spec, code, message) => {
		expect(refusalOf(() => fitOn(simulated, spec))).toMatchObject({
			code,
			message: expect.stringMatching(message),
		});
	});

	it("needs as many residual degrees of freedom as the smallest cell", () => {
		const fitFirst = (rows: number) => {
			const y = Array.from({ length: rows }, (_, row) => 1 + row * row);
			return refusalOf(() =>
				fitOn({ y, h: y, node: y.map((_, row) => row % 3) }, glm("quasipoisson", "y ~ 1")),
			);
		};
		expect(fitFirst(10)).toMatchObject({ code: "study.disclosive", facts: { variant: "few_degrees" } });
		expect(fitFirst(11)).toBeUndefined();
	});

	it("admits the distribution of negative binomial counts in the statement's summary, and not only in its details", () => {
		const summarize = (spec: object) =>
			disclosureOf(jobOn(simulated, spec))
				.items.map(({ what }) => what)
				.join();
		expect(summarize(nb("days ~ arm"))).toContain("how many records have each count");
		expect(summarize(glm("quasipoisson", "days ~ arm"))).not.toContain("each count");
	});

	it("has no private form", () => {
		const privacy = { mechanism: "distributed_gaussian", epsilon: 1 };
		const study = { analyses: [nb("days ~ arm")], privacy };
		expect(() => jobOf(schemaOf(COLUMNS), study)).toThrow(/no differentially private form/);
	});

	it.each([
		[nb("days ~ arm"), "how many records have each count"],
		[glm("quasipoisson", "days ~ arm"), "squared Pearson residuals"],
		[glm("gamma", "cost ~ arm"), "mean is not positive"],
	])("says what it reveals: %o", (spec, phrase) => {
		const job = jobOn(simulated, spec);
		expect(JSON.stringify(disclosureOf(job))).toContain(phrase);
	});
});
