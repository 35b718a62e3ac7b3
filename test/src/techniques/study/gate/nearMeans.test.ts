/** In a cohort of a hundred, the usual three digits of two means would give the value of the patient that one lacks. */
import { expect, it } from "vitest";
import type { AnalysisResult, GlmFit, TableOne } from "#src/techniques/study/contract/answer.ts";
import type { ModelPerformance } from "#src/techniques/study/performance/result.ts";
import { findFit } from "#src/techniques/study/results/nearFits.ts";
import { showStudyAnswer } from "#src/techniques/study/results/shownAnswer.ts";
import { jobOf, schemaOf, type Table } from "../trial/trying.ts";
import { certify } from "./fetching.ts";
import { generateCohort, PLANTED } from "./patients.ts";

const PATIENTS = 120;
const AGE_DEVIATION = 16;
const COHORTS: Table[] = Array.from({ length: 15 }, (_, seed) => {
	const columns = Object.entries(generateCohort(seed + 1, { count: 1, died: 1 }));
	return Object.fromEntries(columns.map(([name, cells]) => [name, cells.slice(0, PATIENTS)]));
});
const TABLE = { kind: "table_one", by: "arm", columns: ["age"] };
const COMPLETE = { where: "bmi is not null" };

function runStudy(table: Table, analyses: readonly object[]) {
	const job = jobOf(schemaOf(table), { analyses });
	const certified = certify(job, table);
	return {
		exact: certified.analyses as AnalysisResult[],
		shown: showStudyAnswer(job, certified).analyses as AnalysisResult[],
	};
}

function readAge(result: AnalysisResult) {
	const row = (result as TableOne).rows[0]!;
	if (row.kind !== "number") throw new Error("The table has no ages.");
	return row;
}

/** Returns the median error of the recovered age, in standard deviations. */
function measureError(means: readonly number[][]): number {
	const errors = means.map(([whole, lacking]) => PATIENTS * whole! - (PATIENTS - 1) * lacking! - PLANTED.age);
	return errors.map(Math.abs).sort((a, b) => a - b)[(means.length - 1) / 2]! / AGE_DEVIATION;
}

it("rounds the means and tests of two tables that differ by one patient", () => {
	const studies = COHORTS.map((table) => runStudy(table, [TABLE, { ...TABLE, ...COMPLETE }]));
	const listMeans = (results: AnalysisResult[]) => results.map((one) => readAge(one).overall.mean!);
	expect(measureError(studies.map(({ exact }) => listMeans(exact)))).toBeLessThan(1e-6);
	expect(measureError(studies.map(({ shown }) => listMeans(shown)))).toBeGreaterThan(0.4);

	for (const { exact, shown } of studies) {
		const [real, rounded] = [readAge(exact[0]!), readAge(shown[0]!)];
		expect(Math.abs(rounded.overall.mean! - real.overall.mean!)).toBeLessThanOrEqual(0.25);
		expect(rounded.test!.degreesOfFreedom).toEqual(real.test!.degreesOfFreedom.map(Math.round));
		expect(shown[0]!.warnings.map(({ code }) => code)).toContain("study.rounded_table");
	}
});

it("leaves a table alone if no analysis has nearly its records", () => {
	const { exact, shown } = runStudy(COHORTS[0]!, [TABLE]);
	expect(readAge(shown[0]!)).toEqual(readAge(exact[0]!));
});

it("rounds the means of fits in separate studies", () => {
	const fit = { kind: "glm", formula: "died ~ age" };
	const findMean = (table: Table, analysis: object) =>
		(runStudy(table, [analysis]).shown[0] as GlmFit).means![0]!.mean;
	const means = COHORTS.map((table) => [findMean(table, fit), findMean(table, { ...fit, ...COMPLETE })]);
	expect(measureError(means)).toBeGreaterThan(0.4);
});

it("rounds a score's performance on all records and on the complete ones", () => {
	const whole = { kind: "model_performance", score: "risk", outcome: "died" };
	const errors = COHORTS.map((table) => {
		const { exact, shown } = runStudy(table, [whole, { ...whole, ...COMPLETE }]);
		const [real, all, complete] = [exact[0], ...shown].map((one) => (one as ModelPerformance).measures);
		expect(Math.abs(all!.auc!.value - real!.auc!.value)).toBeLessThan(0.25 * real!.auc!.standardError);
		const score = PATIENTS * all!.meanPredicted!.value - (PATIENTS - 1) * complete!.meanPredicted!.value;
		return Math.abs(score - Number(table.risk![1]));
	});
	// The scores have a standard deviation of 0.23.
	expect(errors.sort((a, b) => a - b)[7]).toBeGreaterThan(0.09);
});

it("rounds the larger of two validated models", () => {
	const crude = { kind: "validation", formula: "died ~ age" };
	const { exact, shown } = runStudy(COHORTS[0]!, [crude, { ...crude, formula: "died ~ age + bmi" }]);
	const listTerms = (results: AnalysisResult[]) =>
		results.map((one) => (findFit(one) as GlmFit).coefficients);
	expect(listTerms(shown)[0]).not.toEqual(listTerms(exact)[0]);
	expect(listTerms(shown)[1]).toEqual(listTerms(exact)[1]);
	expect(shown[0]!.warnings.map(({ code }) => code)).toContain("study.rounded_fit");
});
