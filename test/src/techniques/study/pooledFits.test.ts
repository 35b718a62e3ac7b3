/** Exact studies from CSV files and schemas as users write them, against statsmodels and lifelines. */
import { describe, expect, it } from "vitest";
import type { CoxFit, GlmFit, KaplanMeier, TableOne } from "#src/techniques/study/contract/answer.ts";
import { CURVES, GLMS, jobOf, POOLED, planOf, recordsOfSites, TERMS } from "./pooledTable.ts";
import { codesOf, expectAgreement } from "./regression/fitting.ts";
import { runStudy } from "./wholeStudy.ts";

async function answersTo(analyses: readonly object[], patient?: object) {
	const spec = jobOf(analyses, {}, patient);
	return (await runStudy(spec, planOf(spec), await recordsOfSites(spec))).analyses;
}

describe("an exact study of files with missing values", { tags: "slow" }, () => {
	it.each([
		["model", "model", undefined],
		["robust", "robust", undefined],
		["clustered", undefined, { person: "patient" }],
	])("agrees with statsmodels, with %s errors", async (name, errors, patient) => {
		const analyses = GLMS.map((glm) => ({ ...glm, ...(errors && { errors }) }));
		for (const fit of (await answersTo(analyses, patient)) as GlmFit[]) {
			expect(fit).toMatchObject({ errors: name, records: POOLED.records, dropped: 400 - POOLED.records });
			expectAgreement(fit, POOLED.glm[`${fit.family} ${name}`]);
		}
	});

	it("agrees with lifelines", async () => {
		const [cox, { curves, logRank }] = (await answersTo([
			{ kind: "cox", formula: `Surv(days, status) ${TERMS}` },
			{ ...CURVES, revealTimes: true, intervalScale: "log-log" },
		])) as [CoxFit, KaplanMeier];
		expectAgreement(cox, POOLED.cox);
		expect(cox.concordance).toBeCloseTo(POOLED.cox.concordance, 8);
		expect(logRank!.statistic).toBeCloseTo(POOLED.curves.logRank, 8);
		expect(curves[1]!.median.estimate).toBe(POOLED.curves.median);
		for (const [time, ...expected] of POOLED.curves.points as number[][]) {
			const { estimate, lower, upper } = curves[1]!.points.find((point) => point.time === time)!;
			expect([estimate, lower, upper]).toEqual(expected.map((value) => expect.closeTo(value, 8)));
		}
	});

	it("takes 1 and 2 as a binomial outcome, and makes no level of a missing code", async () => {
		const [fit, table] = (await answersTo([
			{ kind: "glm", family: "binomial", formula: `coded ${TERMS}` },
			{ kind: "table_one", by: "stage", columns: ["age", "start", "status"] },
		])) as [GlmFit, TableOne];
		expectAgreement(fit, POOLED.glm["binomial model"]);
		expect(codesOf(fit)).toEqual([]);
		expect(table.rows.map(({ kind }) => kind)).toEqual(["number", "date", "category"]);
		expect(table).not.toHaveProperty("otherLevels");
	});
});
