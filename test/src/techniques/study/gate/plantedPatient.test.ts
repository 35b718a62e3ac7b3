/**
 * Plants a patient without a BMI, runs each kind of analysis with and without that column, and searches what each role can
 * fetch. `PROPERTY_SEED` changes the other patients.
 */
import { describe, expect, it } from "vitest";
import type { AnalysisAnswer, AnalysisResult } from "#src/techniques/study/contract/answer.ts";
import { KINDS } from "#src/techniques/study/job/kinds.ts";
import { showStudyAnswer } from "#src/techniques/study/results/shownAnswer.ts";
import { jobOf, schemaOf } from "../trial/trying.ts";
import { certify, fetchAsEachRole } from "./fetching.ts";
import { generateCohort, PLANTED, type Planting } from "./patients.ts";
import { listNumbers, subtractResults } from "./subtraction.ts";

const SEED = Number(process.env.PROPERTY_SEED ?? 1);
const ONE = generateCohort(SEED, { count: 1, died: 1 });
const SCHEMA = schemaOf(ONE);
const RECORDS = ONE.age!.length;

type Pair = readonly [whole: { kind: string }, lacking: { kind: string }];

function withFormulas(kind: string, outcome: string, keys: object = {}): Pair {
	const formula = `${outcome} ~ age + cd4`;
	return [formula, `${formula} + bmi`].map((one) => ({ kind, formula: one, ...keys })) as unknown as Pair;
}

function withChange(analysis: { kind: string } & Record<string, unknown>, change: object): Pair {
	return [analysis, { ...analysis, ...change }];
}

const SURVIVAL = "Surv(days, died)";
const TABLE = { kind: "table_one", columns: ["age", "cd4", "died"] };
const BY_BMI = { by: "obese" };
const PAIRS: Record<string, Pair> = {
	"Table 1": withChange(TABLE, BY_BMI),
	"logistic regression": withFormulas("glm", "died", { levelCounts: true }),
	"Cox model": withFormulas("cox", SURVIVAL),
	"accelerated failure time": withFormulas("aft", SURVIVAL),
	"ordinal model": withFormulas("ordinal", "grade", { order: ["I", "II", "III"] }),
	"multinomial model": withFormulas("multinomial", "grade"),
	"propensity model": withChange(
		{ kind: "propensity", name: "plain", formula: "arm ~ age + cd4" },
		{ name: "adjusted", formula: "arm ~ age + cd4 + bmi" },
	),
	"meta-analysis": withFormulas("meta_analysis", SURVIVAL),
	validation: withFormulas("validation", "died"),
	"survival curve": withChange({ kind: "kaplan_meier", time: "days", event: "died" }, BY_BMI),
	"incidence curve": withChange(
		{ kind: "cumulative_incidence", time: "days", event: "cause", censored: "censored" },
		BY_BMI,
	),
	rates: withChange(
		{ kind: "event_rates", formula: "died ~ arm", personTime: "days" },
		{ formula: "died ~ obese" },
	),
	"two-by-two table": withChange(
		{ kind: "two_by_two", formula: "died ~ arm" },
		{ formula: "died ~ arm + strata(obese)" },
	),
	performance: withChange(
		{ kind: "model_performance", score: "risk", outcome: "died" },
		{ where: "bmi > 0" },
	),
};
const LINEAR = withFormulas("glm", "pressure");

function runStudy(analyses: readonly object[], planting: Planting = { count: 1, died: 1 }) {
	const job = jobOf(SCHEMA, { analyses });
	const certified = certify(job, generateCohort(SEED, planting));
	expect(certified.analyses.flatMap((one) => ("refused" in one ? [one.refused] : []))).toEqual([]);
	return { job, certified, shown: showStudyAnswer(job, certified).analyses as AnalysisResult[] };
}

/** Lists the totals that count the planted patients, or that give their number by subtraction. */
function listCounts(result: AnalysisAnswer): number[] {
	const { records, dropped, flow, degreesOfFreedom } = result as AnalysisResult & {
		degreesOfFreedom?: number;
	};
	return listNumbers({ records, dropped, flow, degreesOfFreedom }).map(({ value }) => value);
}

function countEvents(result: AnalysisAnswer): number | null | undefined {
	return "curves" in result
		? result.curves.reduce((sum, { events }) => sum + events, 0)
		: (result as { events?: number }).events;
}

it("covers every kind of analysis", () => {
	expect(new Set(Object.values(PAIRS).map(([{ kind }]) => kind))).toEqual(new Set(Object.keys(KINDS)));
});

it("finds the patient in answers that have not passed the gate", () => {
	for (const pair of [PAIRS["Table 1"]!, PAIRS["Cox model"]!, LINEAR]) {
		const [whole, lacking] = runStudy(pair).certified.analyses;
		expect(subtractResults(whole!, lacking!, RECORDS)).toEqual(Object.keys(PLANTED));
	}
});

describe.each(Object.entries(PAIRS))("%s with and without a column that one patient lacks", (_, pair) => {
	it("gives no role the patient's values, or the number of patients who were left out", async () => {
		const { job, certified } = runStudy([TABLE, ...pair]);

		for (const { answer, texts } of await fetchAsEachRole(job, certified)) {
			const [table, whole, lacking] = answer.analyses;
			expect([table, whole].flatMap((one) => subtractResults(one!, lacking!, RECORDS))).toEqual([]);
			expect(lacking).not.toMatchObject({ dropped: 1 });
			expect(listNumbers(lacking).filter(({ value }) => value === RECORDS - 1)).toEqual([]);
			for (const text of texts) {
				for (const value of Object.values(PLANTED))
					expect(text).not.toMatch(new RegExp(`(?<![\\d.])${value}\\b`));
				// The size may only end a range. The third analysis's rows of the CSV start with its number.
				expect(text).not.toMatch(new RegExp(`[^–]${RECORDS - 1} records|^3,.*,${RECORDS - 1},`, "m"));
			}
		}
	});

	it("has the same totals if three patients lack it, and if the patient survives", () => {
		const plantings: Planting[] = [
			{ count: 1, died: 1 },
			{ count: 3, died: 1 },
			{ count: 1, died: 0 },
		];
		const [one, three, survivor] = plantings.map((planting) => runStudy(pair, planting).shown);

		expect(three!.map(listCounts)).toEqual(one!.map(listCounts));
		const subtractEvents = ([whole, lacking]: AnalysisResult[]) =>
			countEvents(lacking!) ? countEvents(whole!)! - countEvents(lacking!)! : undefined;
		expect(subtractEvents(survivor!)).toEqual(subtractEvents(one!));
	});
});

it("two studies do not give the patient's values through the means of their fits", () => {
	for (const name of ["logistic regression", "Cox model", "ordinal model"]) {
		const [whole, lacking] = PAIRS[name]!.map((analysis) => runStudy([analysis]).shown[0]!);
		expect(subtractResults(whole!, lacking!, RECORDS), name).toEqual([]);
	}
});

describe("a fit whose covariance gives its columns' totals", () => {
	it("gives nothing away beside a Table 1 or a Cox model", () => {
		const [table, cox, linear] = runStudy([TABLE, PAIRS["Cox model"]![0], LINEAR[1]]).shown;
		expect([table, cox].flatMap((one) => subtractResults(one!, linear!, RECORDS))).toEqual([]);
	});
});
