/** Results that are rounded beside a near one must still describe the same patients, and predict the same for them. */
import { describe, expect, it } from "vitest";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { AnalysisResult, CoxFit, Validation } from "#src/techniques/study/contract/answer.ts";
import type { EventRates } from "#src/techniques/study/eventRates/eventRates.ts";
import { showStudyAnswer } from "#src/techniques/study/results/shownAnswer.ts";
import { jobOf, schemaOf, type Table } from "../trial/trying.ts";
import { certify } from "./fetching.ts";
import { generateCohort } from "./patients.ts";
import { runInTurn } from "./showingNode.ts";

const COHORT = generateCohort(1, { count: 1, died: 1 });
/** These columns lie many standard deviations from 0. */
const TABLE: Table = {
	...COHORT,
	year: COHORT.age!.map((_, row) => 2012 + ((row * 7) % 11)),
	sodium: COHORT.risk!.map((risk) => 134 + 12 * Number(risk)),
	gaps: COHORT.pressure!.map((cell, row) => (row % 7 === 0 ? null : cell)),
};
const COMPLETE = { where: "bmi is not null" };
const isRounded = ({ warnings }: AnalysisResult) => warnings.some(({ code }) => code === "study.rounded_fit");

async function runRounded<Result>(analysis: object) {
	const { exact, shown } = (await runInTurn(TABLE, [[analysis, { ...analysis, ...COMPLETE }]]))[0]!;
	expect(isRounded(shown[0]!)).toBe(true);
	return [exact[0], shown[0]] as [Result, Result];
}

describe("a rounded Cox model", () => {
	const predict = ({ coefficients }: CoxFit, terms: readonly number[]) =>
		sumOf(coefficients.map(({ estimate }, at) => estimate! * terms[at]!));
	const score = (fit: CoxFit, terms: readonly number[]) => predict(fit, terms) - fit.baselineHazard!.center;
	/** The logarithm of the baseline hazard has a standard error of about 0.08. */
	const TOLERANCE = 0.025;

	it.each([
		["year + age", [2019, 60], {}],
		["log(sodium) + year * arm", [Math.log(141), 2019, 1, 2019], {}],
		["year + gaps", [2019, 140], { impute: true }],
	])("predicts the same hazard from %s", async (terms, patient, keys) => {
		const formula = `Surv(days, died) ~ ${terms}`;
		const [exact, shown] = await runRounded<CoxFit>({ kind: "cox", formula, ...keys });
		expect(Math.abs(score(shown, patient) - score(exact, patient))).toBeLessThan(TOLERANCE);
		expect(JSON.stringify(shown)).not.toContain("termMeans");
	});

	function showStored(terms: string): [stored: CoxFit, shown: CoxFit] {
		const cox = { kind: "cox", formula: `Surv(days, died) ~ ${terms}` };
		const job = jobOf(schemaOf(TABLE), { analyses: [cox, { ...cox, ...COMPLETE }] });
		const text = JSON.stringify(certify(job, TABLE));
		const stored = JSON.parse(text, (key, value) => (/^term(Means|Totals)$/.test(key) ? undefined : value));
		const shown = showStudyAnswer(job, stored).analyses[0] as CoxFit;
		expect(isRounded(shown)).toBe(true);
		return [stored.analyses[0], shown];
	}

	it("does so in a stored answer, which has only the means of its columns", () => {
		const [stored, shown] = showStored("year + age + arm");
		expect(Math.abs(score(shown, [2019, 60, 1]) - score(stored, [2019, 60, 1]))).toBeLessThan(TOLERANCE);
	});

	it.each(["log(sodium)", "year * arm"])("has no baseline in a stored answer with %s", (terms) => {
		expect(showStored(terms).map((fit) => "baselineHazard" in fit)).toEqual([true, false]);
	});

	it("rounds its hazards at given times", async () => {
		const cox = { kind: "cox", formula: "Surv(days, died) ~ year + age", times: [1000] };
		const [exact, shown] = (await runRounded<CoxFit>(cox)).map(
			({ baselineHazard }) => baselineHazard!.strata[0]!.atTimes![0]!,
		);
		expect(Math.abs(shown!.cumulative - exact!.cumulative)).toBeLessThan(0.3 * Math.sqrt(exact!.variance));
		for (const [at, mean] of exact!.means.entries()) expect(shown!.means[at]).toBeCloseTo(mean, 0);
		expect([shown!.cumulative, ...shown!.means].filter((one) => String(one).length > 8)).toEqual([]);
	});

	it("predicts the same risk in a validation", async () => {
		const validation = { kind: "validation", formula: "Surv(days, died) ~ year + age", horizon: 2000 };
		const [exact, shown] = (await runRounded<Validation>(validation)).map(
			({ fit, logBaselineHazard }) => logBaselineHazard! + predict(fit as CoxFit, [2019, 60]),
		);
		expect(Math.abs(shown! - exact!)).toBeLessThan(TOLERANCE);
	});
});

it.each(["pressure", "sodium", "died"])(
	"a rounded validation keeps the calibration of %s",
	async (outcome) => {
		const [exact, shown] = await runRounded<Validation>({ kind: "validation", formula: `${outcome} ~ age` });
		for (const [at, { predicted, observed }] of exact.apparent.calibration.entries()) {
			const error = Math.abs(shown.apparent.calibration[at]!.predicted - predicted);
			expect(error).toBeGreaterThan(0);
			expect(error).toBeLessThan((0.45 * (observed.upper! - observed.lower!)) / 4);
		}
	},
);

describe("two tables of rates with equally many records", () => {
	const rates = (formula: string, keys = {}) => ({
		kind: "event_rates",
		formula,
		personTime: "days",
		...keys,
	});
	const run = async (table: Table, analyses: object[]) =>
		(await runInTurn(table, [analyses]))[0]!.shown as EventRates[];

	it.each([
		[rates("died ~ obese"), rates("died ~ I(risk > 0.5)")],
		[rates("died ~ 1", COMPLETE), rates("died ~ 1", { where: "risk is not null" })],
	])("do not give the times of the patients that each lacks: %j", async (...pair) => {
		const errors = [];
		for (const row of [4, 7, 10, 13, 16]) {
			const [one, other] = await run({ ...TABLE, risk: TABLE.risk!.with(row, null) }, pair);
			expect([one!, other!].map(isRounded)).toEqual([false, true]);
			const error = one!.personTime - other!.personTime - Number(TABLE.days![row]) + Number(TABLE.days![1]);
			expect(Math.abs(error)).toBeLessThan(0.01 * one!.personTime);
			errors.push(error);
		}
		// The other patients' standard deviation is 870.
		expect(Math.hypot(...errors) / Math.sqrt(errors.length)).toBeGreaterThan(400);
	});

	it("are exact on the same records, also beside a Table 1", async () => {
		const years = { personTime: "days / 365.25" };
		const shown = await run(TABLE, [
			{ kind: "table_one", columns: ["days"] },
			...["1", "arm", "grade"].flatMap((by) => [rates(`died ~ ${by}`), rates(`visits ~ ${by}`, years)]),
		]);
		expect(shown.flatMap(({ warnings }) => warnings)).toEqual([]);
		expect(shown[1]!.personTime).toBe(sumOf(TABLE.days as number[]));
	});
});
