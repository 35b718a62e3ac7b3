/** Ten billion records at each of four sites: every pass reads 100 rows, and merges 100 million copies of its tallies. */
import { describe, expect, test } from "vitest";
import type {
	CoxFit,
	GlmFit,
	KaplanMeier,
	Propensity,
	TableOne,
} from "#src/techniques/study/contract/answer.ts";
import { copied } from "./copies.ts";
import { CURVES, GLMS, jobOf, POOLED, planOf, recordsOfSites, vector } from "./pooledTable.ts";
import { codesOf, expectAgreement } from "./regression/fitting.ts";
import { runStudy } from "./wholeStudy.ts";

const COPIES = 1e8;
const EXPECTED = JSON.parse(String(vector("copies.json")));
const COX = { kind: "cox", formula: "Surv(days, status) ~ age + smoker" };
const TABLE = { kind: "table_one", by: "status", columns: ["age", "stage"] };
const PRIVATE = { privacy: { mechanism: "distributed_gaussian", epsilon: 1 } };

async function answersTo(spec: ReturnType<typeof jobOf>) {
	return (
		await runStudy(
			spec,
			planOf(spec, 1e10),
			(await recordsOfSites(spec)).map((records) => copied(records, COPIES)),
		)
	).analyses;
}

describe("an exact study of 40 billion records", { tags: "slow" }, () => {
	test("fits GLMs as statsmodels does with frequency weights", async () => {
		for (const fit of (await answersTo(jobOf(GLMS))) as GlmFit[]) {
			expect(fit).toMatchObject({
				records: POOLED.records * COPIES,
				dropped: (400 - POOLED.records) * COPIES,
			});
			expectAgreement(fit, EXPECTED[fit.family]);
			expect(codesOf(fit)).toEqual([]);
			const { estimate, standardError, upper } = fit.coefficients[1]!;
			expect((upper! - estimate!) / standardError!).toBeCloseTo(1.959964, 5);
		}
	});

	test("weights by inverse probabilities", async () => {
		const [propensity, weighted] = (await answersTo(
			jobOf([
				{ kind: "propensity", name: "ipw", formula: "smoker ~ age + stage" },
				{ kind: "glm", family: "gaussian", formula: "visits ~ smoker", weights: "ipw" },
			]),
		)) as [Propensity, GlmFit];
		expectAgreement(propensity, EXPECTED.propensity);
		expectAgreement(weighted, EXPECTED.weighted);
		for (const [g, { records, effectiveRecords }] of propensity.groups.entries()) {
			expect(records % COPIES).toBe(0);
			expect(effectiveRecords / EXPECTED.effectiveRecords[g]).toBeCloseTo(1, 8);
		}
	});

	test("fits Cox models with billions of tied events", async () => {
		const [own, common] = await answersTo(jobOf([COX, { ...COX, baseline: "common", step: 100 }]));
		expectAgreement(own as CoxFit, EXPECTED.cox);
		expectAgreement(common as CoxFit, EXPECTED.commonCox);
	});

	test("has Table 1 and survival curves", async () => {
		const [table, { curves }] = (await answersTo(
			jobOf([TABLE, { ...CURVES, horizon: 500, revealTimes: true }]),
		)) as [TableOne, KaplanMeier];
		expect(table.records).toBe(4e10);
		for (const [key, value] of Object.entries<number>(EXPECTED.age))
			expect(table.rows[0]).toMatchObject({ overall: { [key]: expect.closeTo(value, 9) } });
		for (const [time, estimate] of POOLED.curves.points.slice(0, 8))
			expect(curves[1]!.points.find((point) => point.time === time)!.estimate).toBeCloseTo(estimate, 12);
	});
});

describe("a private study", { tags: "slow" }, () => {
	test("takes 64 bits only where 32 do not fit", () => {
		const spec = jobOf([TABLE], PRIVATE);
		const widths = [1e4, 2 ** 28, 2 ** 28 + 1].map((size) => planOf(spec, size).sumWidth);
		expect(widths).toEqual([undefined, "coarse", "wide"]);
		expect(() => planOf(spec, 2 ** 49 + 1)).toThrow(expect.objectContaining({ code: "privacy.no_headroom" }));
	});

	test("of 40 billion records is within its noise", { tags: "slow" }, async () => {
		// A saturated model is right, so the weights of unusual records do not change what it estimates.
		const analyses = [
			TABLE,
			{ ...GLMS[0], formula: "status ~ smoker" },
			{ ...CURVES, step: 50, horizon: 500 },
			COX,
		];
		type Answers = [TableOne, GlmFit, KaplanMeier, CoxFit];
		const [table, fit, survival, cox] = (await answersTo(jobOf(analyses, PRIVATE))) as Answers;
		const [exact, exactSurvival] = (await answersTo(jobOf(analyses.slice(1, 3)))) as [GlmFit, KaplanMeier];
		expect(Math.abs(table.records - 4e10)).toBeLessThan(2000);
		expect(table.rows[0]).toMatchObject({ overall: { mean: expect.closeTo(EXPECTED.age.mean, 4) } });
		for (const [j, { estimate, standardError }] of exact.coefficients.entries()) {
			expect(Math.abs(fit.coefficients[j]!.estimate! - estimate!) / standardError!).toBeLessThan(0.1);
			expect(fit.coefficients[j]!.standardError! / standardError!).toBeCloseTo(1, 1);
		}
		expect(Math.abs(survival.records - exactSurvival.records)).toBeLessThan(2000);
		expect(cox.coefficients[0]!.estimate).toBeCloseTo(EXPECTED.cox.estimates[0], 2);
	});
});
