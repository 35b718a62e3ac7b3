/**
 * Plants a patient without a BMI, runs each kind of analysis with and without that column, in one study and in separate
 * ones, and searches what each role can fetch. `PROPERTY_SEED` changes the other patients.
 */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed, traitsOf } from "#src/catalog/techniques.ts";
import { cholesky, identity, invertLower, multiplyVector, sandwich } from "#src/statistics/matrices.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { ComparedFit } from "#src/techniques/study/comparisons/result.ts";
import type {
	AnalysisAnswer,
	AnalysisResult,
	CoxFit,
	GlmFit,
	KaplanMeier,
	MetaAnalysis,
	TableOne,
	TableTest,
} from "#src/techniques/study/contract/answer.ts";
import { KINDS } from "#src/techniques/study/job/kinds.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { showStudyAnswer } from "#src/techniques/study/results/shownAnswer.ts";
import { compareCounts } from "#src/techniques/study/tableOne/exact/categoryRow.ts";
import type { TwoByTwo } from "#src/techniques/study/twoByTwo/twoByTwo.ts";
import { jobOf, schemaOf, siteOf, type Table, tryOn } from "../trial/trying.ts";
import { certify, fetchAsEachRole } from "./fetching.ts";
import { generateCohort, PLANTED, type Planting, SITES } from "./patients.ts";
import { runInTurn } from "./showingNode.ts";
import { listNumbers, subtractCovariances, subtractEstimates, subtractResults } from "./subtraction.ts";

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
const BY_OBESITY = { kind: "glm", formula: "died ~ obese" };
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

/** Returns the fields that show a long number of the exact result. */
function listUnrounded(exact: AnalysisAnswer, shown: AnalysisAnswer): string[] {
	const long = new Set(listNumbers(exact).flatMap(({ value }) => (String(value).length > 12 ? value : [])));
	const fields = listNumbers(shown).flatMap(({ field, value }) => (long.has(value) ? field : []));
	// A quartile is no sum, so the difference of two says nothing about the patient's value.
	return [...new Set(fields)].filter((field) => !/^median$|Quartile$/.test(field));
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

describe.each(Object.entries(PAIRS))("%s in separate studies", (_, [whole, lacking]) => {
	describe.each([
		["all records first", [whole, lacking]],
		["the complete records first", [lacking, whole]],
	])("with %s", (_, order) => {
		const studies = order.map((analysis) => [analysis]);

		it("gives no role the patient's values, and repeats its answers", async () => {
			const [first, second, ...repeated] = await runInTurn(ONE, [...studies, ...studies]);
			expect(repeated.map(({ answer }) => answer)).toEqual([first!.answer, second!.answer]);

			for (const { answer, texts } of await fetchAsEachRole(second!.job, second!.answer)) {
				const results = [first!.shown[0]!, answer.analyses[0]!];
				const [all, complete] = order[0] === whole ? results : results.toReversed();
				expect(subtractResults(all!, complete!, RECORDS)).toEqual([]);
				for (const text of texts) expect(text).not.toMatch(/\bNaN\b|\bundefined\b/);
			}
		});

		it("does not tell how many patients lack the column, or whether they died", async () => {
			const subtract = async (planting: Planting) => {
				const shown = (await runInTurn(generateCohort(SEED, planting), studies)).map(
					({ shown }) => shown[0]!,
				);
				const [one, other] = shown.map(countEvents);
				return { records: shown[0]!.records - shown[1]!.records, events: one && other && one - other };
			};
			const one = await subtract({ count: 1, died: 1 });
			expect(await subtract({ count: 3, died: 1 })).toEqual(one);
			expect(await subtract({ count: 1, died: 0 })).toEqual(one);
		});
	});
});

// A new kind fails this until the gate rounds or hides its estimates.
it.each([
	...Object.values(PAIRS).flat(),
	{ ...PAIRS["survival curve"]![1], times: [900], restrictedMean: 1800 },
	{ kind: "meta_analysis", formula: "visits ~ age", family: "poisson" },
	{ kind: "validation", formula: "pressure ~ age" },
	{ kind: "glm", formula: "pressure ~ age + (1 | site)" },
])("shows no estimate with all its digits after the same analysis with the patient: %j", async (analysis) => {
	const studies = [[analysis], [{ ...analysis, where: "age < 100" }]];
	const withBmi = { ...ONE, bmi: ONE.bmi!.with(1, 25), obese: ONE.obese!.with(1, "no") };
	const [first, second] = await runInTurn(withBmi, studies);
	expect(first!.shown[0]!.records - (second!.exact[0] as AnalysisResult).records).toBe(1);
	expect(listUnrounded(second!.exact[0]!, second!.shown[0]!)).toEqual([]);
	for (const { texts } of await fetchAsEachRole(second!.job, second!.answer))
		expect(texts.join()).not.toMatch(/\bNaN\b|\bundefined\b/);
});

it("keeps a curve's test exact beside a near table, model or curve of other groups", async () => {
	const curve = PAIRS["survival curve"]![1];
	const earlier = [TABLE, PAIRS["Cox model"]![0], { ...curve, by: "arm" }];
	const { exact, shown } = (await runInTurn(ONE, [earlier, [curve]]))[1]!;
	expect(shown[0]).toMatchObject({ logRank: (exact[0] as KaplanMeier).logRank! });
});

it("gives no total of a Cox model's term through the center of its baseline hazard", async () => {
	const errors = { exact: [] as number[], shown: [] as number[] };
	for (let seed = SEED; seed < SEED + 9; seed++) {
		const table = generateCohort(seed, { count: 1, died: 1 });
		const results = (await runInTurn(table, [[{ kind: "cox", formula: `${SURVIVAL} ~ age` }]]))[0]!;
		for (const view of ["exact", "shown"] as const) {
			const { baselineHazard, coefficients } = results[view][0] as CoxFit;
			const total = (RECORDS * baselineHazard!.center) / coefficients[0]!.estimate!;
			errors[view].push(Math.abs(total - sumOf(table.age as number[])));
		}
	}
	expect(Math.max(...errors.exact)).toBeLessThan(0.001);
	// The other patients' standard deviation is 16.
	expect(Math.hypot(...errors.shown) / 3).toBeGreaterThan(4);
});

it("no two results of a random sequence of studies give the patient's values", async () => {
	const analysis = fc.constantFrom(
		...LINEAR,
		...PAIRS["Table 1"]!,
		...PAIRS["Cox model"]!,
		...PAIRS.performance!,
		...PAIRS["meta-analysis"]!,
	);
	const study = fc.uniqueArray(analysis, { minLength: 1, maxLength: 2 });
	const property = fc.asyncProperty(fc.array(study, { minLength: 3, maxLength: 4 }), async (studies) => {
		const all = await runInTurn(ONE, [...studies, ...studies]);
		const answers = all.map(({ answer }) => answer);
		expect(answers.slice(studies.length)).toEqual(answers.slice(0, studies.length));

		const results = all
			.slice(0, studies.length)
			.flatMap(({ exact, shown }) =>
				shown.map((result, at) => ({ result, records: (exact[at] as AnalysisResult).records })),
			);
		const [wholes, lackings] = [RECORDS, RECORDS - 1].map((size) =>
			results.filter(({ records }) => records === size),
		);
		for (const whole of wholes!)
			for (const lacking of lackings!)
				expect(subtractResults(whole.result, lacking.result, RECORDS)).toEqual([]);
	});
	await fc.assert(property, { seed: SEED, numRuns: 15 });
});

describe.each([
	["age >= 40", "not (age < 40) and cd4 < 1500"],
	["days > 0", "age < 100"],
	["arm = 'drug' or arm = 'control'", "obese = 'yes' or obese = 'no'"],
	["not (age < 40 and age > 200 and cd4 > 0)", "age < 100"],
])("the cohorts %s and %s, which differ by the patient,", (...conditions) => {
	it.each([TABLE, LINEAR[0], PAIRS["Cox model"]![0], PAIRS["survival curve"]![0]])(
		"give no role the patient's values or death in a $kind",
		async (analysis) => {
			const studies = conditions.map((where) => [{ ...analysis, where }]);
			const [first, second] = await runInTurn(ONE, studies);
			const whole = first!.shown[0]!;
			for (const { answer } of await fetchAsEachRole(second!.job, second!.answer)) {
				const lacking = answer.analyses[0] as AnalysisResult;
				expect(subtractResults(whole, lacking, whole.records)).toEqual([]);
				expect(whole.records - lacking.records).not.toBe(1);
				expect(countEvents(whole)! - countEvents(lacking)!).not.toBe(1);
			}
		},
	);
});

describe.each(["died ~ arm", "died ~ age"])("after an exact logistic model %s", (formula) => {
	it.each(["survival curve", "Cox model"])("a %s does not tell whether the patient died", async (name) => {
		const studies = [[{ kind: "glm", formula }], [PAIRS[name]![1]]];
		const [model, later] = await runInTurn(ONE, studies);
		expect(model!.shown[0]).toMatchObject({ nullDeviance: (model!.exact[0] as GlmFit).nullDeviance });
		for (const { answer } of await fetchAsEachRole(later!.job, later!.answer))
			expect(countEvents(answer.analyses[0]!)).toBeFalsy();
	});
});

describe("a rounded table of counts after an exact one", () => {
	const CELLS = [431, 651, 121, 142];
	/** The cells are the men who survived and who died, and then the women. */
	const tabulate = (cells: readonly number[]): Table => {
		const kinds = cells.flatMap((count, cell) => Array<number>(count).fill(cell));
		return {
			sex: kinds.map((cell) => (cell < 2 ? "M" : "W")),
			died: kinds.map((cell) => cell % 2),
			ward: kinds.map((_, row) => (row % 5 < 2 ? "a" : "b")),
			days: kinds.map((_, row) => 1 + ((row * 37) % 900)),
			isNew: kinds.map((cell, row) => Number(row - kinds.indexOf(cell) >= CELLS[cell]!)),
		};
	};
	const runLater = async (added: readonly number[], ...analyses: object[]) => {
		const table = tabulate(CELLS.map((count, cell) => count + added[cell]!));
		const earlier = [{ ...BY_DEATH, where: "isNew = false" }];
		return (await runInTurn(table, [earlier, analyses]))[1]!;
	};
	const BY_DEATH = { kind: "table_one", by: "died", columns: ["sex"] };
	const CHANGES = Array.from({ length: 10 ** 4 }, (_, at) =>
		[...String(at).padStart(4, "0")].map(Number),
	).filter((added) => sumOf(added) >= 1 && sumOf(added) <= 9);

	/** Tries every delivery of 1 to 9 patients, and returns those whose test has the row's digits. */
	const search = (table: AnalysisAnswer) => {
		const { test } = (table as TableOne).rows[0] as { test?: { statistic: number } };
		return CHANGES.filter((added) => {
			const [a, b, c, d] = CELLS.map((count, cell) => count + added[cell]!) as [
				number,
				number,
				number,
				number,
			];
			const { statistic } = compareCounts([
				[a, c],
				[b, d],
			]).test!;
			return statistic.toPrecision(3) === test?.statistic.toPrecision(3);
		});
	};

	it("does not single out a delivery through its test", async () => {
		const found = { exact: 0, shown: 0 };
		for (const added of [
			[1, 0, 0, 0],
			[0, 1, 0, 0],
			[0, 0, 1, 0],
			[0, 0, 0, 1],
		]) {
			const results = await runLater(added, BY_DEATH);
			for (const view of ["exact", "shown"] as const)
				found[view] += Number(search(results[view][0]!).some((one) => one.join() === added.join()));
		}
		expect(found).toEqual({ exact: 4, shown: 0 });
	});

	it.each([{}, { fisher: ["sex"] }])("is the same whenever its rounded counts are, with %j", async (keys) => {
		const analyses = [
			{ ...BY_DEATH, ...keys },
			{ kind: "two_by_two", formula: "died ~ sex + strata(ward)" },
			{ kind: "event_rates", formula: "died ~ sex", personTime: "days" },
		];
		const answers = [];
		for (const added of [
			[1, 0, 0, 0],
			[0, 0, 0, 1],
		]) {
			const { job, answer } = await runLater(added, ...analyses);
			answers.push(await fetchAsEachRole(job, answer));
		}
		expect(answers[1]).toEqual(answers[0]);
		const [table, strata] = answers[0]![0]!.answer.analyses as [TableOne, TwoByTwo];
		const { standardizedDifference } = compareCounts([
			[430, 120],
			[650, 140],
		]);
		expect(table.rows[0]).toMatchObject({
			standardizedDifference: expect.closeTo(standardizedDifference!, 2),
		});
		expect(table.rows[0]).not.toHaveProperty("test");
		expect(strata.groups[1]!.mantelHaenszel!.oddsRatio.estimate).toBeNull();
	});

	it("is not solved by the exact events of a Cox model in its study", async () => {
		const cox = { kind: "cox", formula: `${SURVIVAL} ~ ward` };
		const one = await runLater([10, 20, 1, 0], BY_DEATH, cox);
		const other = await runLater([11, 19, 0, 1], BY_DEATH, cox);
		expect(one.shown[1]).toMatchObject({ events: 813 });
		expect(one.shown[0]!.bounds!.size).toBe("1,376");
		expect(other.shown[0]).toEqual(one.shown[0]);
	});

	it("does not give the new patient's rank through Wilcoxon's statistic", async () => {
		const { exact, shown } = await runLater([0, 0, 0, 1], {
			...BY_DEATH,
			columns: ["days"],
			skewed: ["days"],
		});
		const [test, rounded] = [exact, shown].map(
			([table]) => (table as TableOne).rows[0] as { test: TableTest },
		);
		// The patient adds between 0 and 552 to the statistic.
		expect(rounded!.test.statistic % 1000).toBe(0);
		expect(Math.abs(rounded!.test.statistic - test!.test.statistic)).toBeLessThanOrEqual(1000);
		const { pValue, likelyPValues, pValueBounds } = rounded!.test;
		for (const p of [pValue, ...likelyPValues!, ...pValueBounds!]) expect(Number(p.toPrecision(1))).toBe(p);
		expect(pValueBounds![0]).toBeLessThanOrEqual(test!.test.pValueBounds![0]);
		expect(pValueBounds![1]).toBeGreaterThanOrEqual(test!.test.pValueBounds![1]);
	});
});

describe("the events that a logistic model implies, and those of a slightly shorter horizon", () => {
	const deaths = (ONE.days as number[]).filter((_, row) => ONE.died![row]).sort((a, b) => a - b);
	const [long, short] = [deaths[80]!, deaths[76]!];
	const derive = { short: { expression: `died and days <= ${short}` } };
	const values = { short: ONE.days!.map((days, row) => Number(ONE.died![row] && Number(days) <= short)) };
	const model = (outcome: string, keys = {}) => ({ kind: "glm", formula: `${outcome} ~ age + arm`, ...keys });
	const run = async (...studies: object[]) =>
		(
			await runInTurn(
				ONE,
				studies.map((one) => [one]),
				{ derive, values },
			)
		).at(-1)!.shown[0]!;
	const inFormula = model(`I(days <= ${long} & died)`);

	it("hide the later events by level", async () => {
		const { levelCounts } = (await run(inFormula, model("short", { levelCounts: true }))) as ComparedFit;
		expect(levelCounts![0]!.levels.map(({ events }) => events)).toEqual([null, null]);
	});

	it("round a later Table 1, and hide a later curve's events", async () => {
		const later = await run(inFormula, { kind: "table_one", by: "short", columns: ["age"] });
		expect((later as TableOne).groups.map(({ records }) => records)).toEqual([280, 80]);
		expect(
			countEvents(await run(inFormula, { kind: "kaplan_meier", time: "days", event: "short" })),
		).toBeFalsy();
	});

	it.each([
		{ kind: "table_one", by: "short", columns: ["arm"] },
		{ kind: "cox", formula: "Surv(days, short) ~ age" },
	])("leave the model no null deviance after a $kind", async (earlier) => {
		expect(await run(earlier, inFormula)).not.toHaveProperty("nullDeviance");
		expect(await run(earlier, model("short"))).toHaveProperty("nullDeviance");
	});
});

describe("a subgroup without the patient, and an analysis of all groups", () => {
	const where = `arm = '${ONE.arm![1]}'`;
	const subgroupCox = { ...PAIRS["Cox model"]![1], where };
	const runPair = async (pair: readonly object[], table = ONE) =>
		(await runInTurn(table, [[pair[0]!], [pair[1]!]])).map(({ shown }) => shown[0]!);
	const listRounded = (results: AnalysisResult[]) =>
		results.map(({ warnings }) => warnings.some(({ code }) => code.startsWith("study.rounded_")));

	it.each([
		["a term", { formula: "pressure ~ arm" }],
		[
			"the level in capitals",
			{ formula: "pressure ~ age", where: where.replace(/'.*/, (level) => level.toUpperCase()) },
		],
	])("do not give its outcome through %s", async (_, keys) => {
		const pair = [
			{ kind: "glm", ...keys },
			{ ...LINEAR[1], where },
		];
		for (const order of [pair, pair.toReversed()])
			expect(listRounded(await runPair(order))).toEqual([false, true]);
	});

	it.each([
		{ ...TABLE, by: "arm" },
		{ ...PAIRS["survival curve"]![0], by: "arm" },
	])("do not tell whether it died, with a $kind", async (whole) => {
		const survivor = generateCohort(SEED, { count: 1, died: 0 });
		for (const table of [ONE, survivor]) {
			const [, subgroup] = await runPair([whole, subgroupCox], table);
			expect(subgroup!.bounds!.events).toContain("–");
			const [, later] = await runPair([subgroupCox, whole], table);
			const hasHiddenEvents = "curves" in later! && later.curves.every(({ events }) => events === null);
			expect(hasHiddenEvents || listRounded([later!])[0]).toBe(true);
		}
	});

	it("stay exact if they have the same records, or none in common", async () => {
		const pairs = [
			[
				{ ...LINEAR[0], where },
				{ ...LINEAR[0], where: where.replace("=", "!=") },
			],
			[
				{ kind: "glm", formula: "pressure ~ arm + bmi" },
				{ ...LINEAR[1], where },
			],
			[
				{ ...PAIRS["Cox model"]![0], where },
				{ ...TABLE, by: "arm" },
			],
		];
		for (const pair of pairs) expect(listRounded(await runPair(pair))).toEqual([false, false]);
	});
});

it("rounds a Cox model whose horizon censors only the patient's death", async () => {
	const died = ONE.died!.map((own, row) => (Number(ONE.days![row]) > 1825 ? 0 : own));
	const table = { ...ONE, died: died.with(1, 1), days: ONE.days!.with(1, 1900) };
	const [whole] = PAIRS["Cox model"]!;
	const results = await runInTurn(table, [
		[whole],
		[{ ...whole, horizon: 1825 }],
		[{ ...whole, horizon: 900 }],
	]);
	const isRounded = ({ warnings }: AnalysisResult) =>
		warnings.some(({ code }) => code === "study.rounded_fit");
	expect(results.map(({ shown }) => isRounded(shown[0]!))).toEqual([false, true, false]);
});

describe("two results with each hospital's own estimates", () => {
	const [crude, adjusted] = withFormulas("meta_analysis", "pressure");
	const listRounded = async (table: Table, studies: readonly (readonly object[])[]) =>
		(await runInTurn(table, studies)).flatMap(({ shown }) =>
			shown.map(({ warnings }) => warnings.some(({ code }) => code === "study.rounded_fit")),
		);
	const blankFirstHospital = (cells: Table[string]) =>
		cells.map((cell, row) => (row % SITES === 0 && row < 30 * SITES ? null : cell));

	it("do not give the patient's outcome, even if another hospital drops many records", async () => {
		const mean = { kind: "meta_analysis", formula: "cd4 ~ 1" };
		const errors = { exact: [] as number[], shown: [] as number[] };
		for (let seed = SEED; seed < SEED + 9; seed++) {
			const cohort = generateCohort(seed, { count: 1, died: 1 });
			const table = { ...cohort, bmi: blankFirstHospital(cohort.bmi!) };
			const results = await runInTurn(table, [[mean], [{ ...mean, where: "bmi is not null" }]]);
			for (const view of ["exact", "shown"] as const) {
				const [whole, lacking] = results.map((one) => (one[view][0] as MetaAnalysis).pooled[0]!.sites[1]!);
				const size = RECORDS / SITES;
				errors[view].push(Math.abs(size * whole!.estimate! - (size - 1) * lacking!.estimate! - PLANTED.cd4));
			}
		}
		expect(Math.max(...errors.exact)).toBeLessThan(0.001);
		// The other patients' standard deviation is 320.
		expect(Math.hypot(...errors.shown) / 3).toBeGreaterThan(80);
	});

	it.each(["meta-analysis", "validation"])(
		"are rounded if only one hospital's are near: %s",
		async (name) => {
			const table = { ...ONE, bmi: blankFirstHospital(ONE.bmi!) };
			const [whole, lacking] = PAIRS[name]!;
			expect(await listRounded(table, [[whole], [lacking]])).toEqual([false, true]);
			expect(await listRounded(table, [[whole, lacking]])).toEqual([true, false]);
			const complete = { ...table, bmi: table.bmi.with(1, 25) };
			expect(await listRounded(complete, [[whole], [lacking]])).toEqual([false, false]);
		},
	);

	it("hide the hospitals' dropped records, from which their sizes follow", async () => {
		const bmi = ONE.bmi!.map((cell, row) => (row < 20 * SITES ? null : cell));
		const risk = blankFirstHospital(bmi).with(1 + 20 * SITES, null);
		const later = { ...crude, formula: "pressure ~ risk" };
		const { shown } = (await runInTurn({ ...ONE, bmi, risk }, [[adjusted], [later]]))[1]!;
		expect(shown[0]).toMatchObject({ sites: [{}, { records: 100, dropped: null }, {}] });
	});

	it("are rounded if each lacks another patient, of the same or of another hospital", async () => {
		const pair = [adjusted, { ...crude, formula: "pressure ~ age + risk" }];
		for (const row of [0, 1 + SITES])
			expect(await listRounded({ ...ONE, risk: ONE.risk!.with(row, null) }, [pair])).toEqual([false, true]);
	});

	it("are rounded beside a near pooled fit, and exact on the same records", async () => {
		expect(await listRounded(ONE, [[LINEAR[0]], [adjusted]])).toEqual([false, true]);
		expect(await listRounded(ONE, [[adjusted], [LINEAR[0]]])).toEqual([false, true]);
		const same = [adjusted, LINEAR[1], { ...crude, where: "bmi is not null" }];
		expect(await listRounded(ONE, [same])).toEqual([false, false, false]);
	});

	it.each([false, true])("stay close to the exact ones, with knappHartung: %s", async (knappHartung) => {
		const { exact, shown } = (await runInTurn(ONE, [[{ ...crude, knappHartung }, adjusted]]))[0]!;
		for (const [at, { random, sites }] of (exact[0] as MetaAnalysis).pooled.entries()) {
			const rounded = (shown[0] as MetaAnalysis).pooled[at]!;
			for (const [site, { estimate, standardError }] of sites.entries())
				expect(Math.abs(rounded.sites[site]!.estimate! - estimate!) / standardError!).toBeLessThan(0.1);
			const { estimate, upper, standardError } = rounded.random;
			expect((upper! - estimate!) / standardError!).toBeCloseTo(knappHartung ? 4.3 : 1.96, 2);
			expect(Math.abs(estimate! - random.estimate!)).toBeLessThan(0.2 * sites[0]!.standardError!);
		}
	});
});

describe("two registered columns that differ only in the patient", () => {
	const change = (name: string, value: number | string) => ONE[name]!.with(1, value);
	const partner = ONE.arm!.findIndex((arm, row) => row % SITES === 1 && arm !== ONE.arm![1]);
	const table: Table = {
		...ONE,
		early: change("died", 0),
		alive: change("died", 0).map((died) => 1 - Number(died)),
		capped: change("cd4", 1200),
		// As many patients cross over in each direction, so the groups' sizes are equal.
		received: change("arm", ONE.arm![partner]!).with(partner, ONE.arm![1]!),
	};
	const own = siteOf(table, (row) => row % SITES === 1);
	const study = (...analyses: object[]) => jobOf(schemaOf(table), { analyses });
	const flagged = expect.stringMatching(
		/(only|all but) [12] of your records\. Subtracting the results can reveal/,
	);
	const varyOutcome = (kind: string, formula: string, keys = {}) =>
		["died", "early"].map((name) => ({ kind, formula: formula.replace("EVENT", name), ...keys }));
	const listFits = (...formulas: string[]) => formulas.map((formula) => ({ kind: "glm", formula }));

	it.each<object[]>([
		varyOutcome("glm", "EVENT ~ age + cd4"),
		varyOutcome("cox", "Surv(days, EVENT) ~ age"),
		varyOutcome("meta_analysis", "EVENT ~ age"),
		varyOutcome("two_by_two", "EVENT ~ arm"),
		varyOutcome("event_rates", "EVENT ~ arm", { personTime: "days" }),
		["died", "early"].map((event) => ({ kind: "kaplan_meier", time: "days", event })),
		["died", "early"].map((name) => ({ kind: "table_one", by: "arm", columns: [name] })),
		listFits("died ~ age", "alive ~ age"),
		listFits("cd4 ~ age", "capped ~ age"),
		listFits("pressure ~ arm", "pressure ~ received"),
	])("wait for a person, in one study or in two: %j, %j", async (one, other) => {
		const earlier = { title: "job first", isAccepted: true, study: study(one!) };
		expect((await tryOn(own, study(other!))).findings).toEqual([]);
		expect((await tryOn(own, study(other!), [earlier])).findings).toEqual([flagged]);
		const together = await tryOn(own, study(one!, other!));
		expect(together).toMatchObject({ findings: [flagged], flaggedAnalyses: [1] });
	});

	it("wait for a person as two rows of one Table 1, unless more than a few patients differ", async () => {
		const both = study({ kind: "table_one", by: "grade", columns: ["died", "early"] });
		expect((await tryOn(own, both)).findings).toEqual([flagged]);
		const early = own.died!.map((died, row) => (row < 10 ? 1 - Number(died) : died));
		for (const other of [early, own.died!])
			expect((await tryOn({ ...own, early: other }, both)).findings).toEqual([]);
	});
});

describe("a patient with twelve visits", () => {
	// Every other patient has one visit. The planted one has a BMI only at the last.
	const rows = [...ONE.age!.keys()].flatMap((row) => Array<number>(row === 1 ? 13 : 1).fill(row));
	const visits = Object.fromEntries(
		Object.entries(ONE).map(([name, cells]) => [name, rows.map((row) => cells[row]!)]),
	);
	const table: Table = {
		...visits,
		id: rows,
		bmi: visits.bmi!.with(13, 25),
		visit: rows.map((row, at) => (row === 1 ? 14 - at : 1)),
	};
	const listCodes = ({ warnings }: AnalysisResult) => warnings.map(({ code }) => code).join();

	it.each<[string, Pair]>([
		["linear models", LINEAR],
		["Cox models", PAIRS["Cox model"]!],
		[
			"tables",
			[
				{ ...TABLE, where: "age > 0" },
				{ ...TABLE, where: "visit < 2" },
			] as unknown as Pair,
		],
		[
			"subgroups",
			[
				{ ...LINEAR[0], where: "age > 50" },
				{ ...LINEAR[0], where: "visit < 2 and age > 50" },
			] as unknown as Pair,
		],
	])("is not the difference between two %s", async (_, pair) => {
		for (const order of [pair, pair.toReversed()]) {
			const [first, second] = await runInTurn(
				table,
				order.map((one) => [one]),
			);
			for (const { answer } of await fetchAsEachRole(second!.job, second!.answer)) {
				const [one, other] = [first!.shown[0]!, answer.analyses[0] as AnalysisResult];
				expect(listCodes(other)).toContain("study.rounded_");
				expect(other.bounds!.size).toMatch(/[–<>]/);
				expect(Math.abs(countEvents(one)! - countEvents(other)!)).not.toBe(12);
			}
		}
	});

	it("leaves a fit exact that drops visits of many persons", async () => {
		const twice = Object.fromEntries(
			Object.entries(ONE).map(([name, cells]) => [name, cells.flatMap((one) => [one, one])]),
		);
		const bmi = twice.age!.map((_, row) => (row % 8 ? 20 + (row % 11) : null));
		const studies = await runInTurn(
			{ ...twice, bmi, id: bmi.map((_, row) => row >> 1) },
			LINEAR.map((one) => [one]),
		);
		expect(studies.map(({ shown }) => listCodes(shown[0]!)).join()).not.toContain("study.rounded_");
	});

	it("is not the events of a curve, whose remedy works", async () => {
		const alone = { ...table, died: rows.map((row) => Number(row === 1)) };
		const curve = PAIRS["survival curve"]![0];
		const [refused, repaired] = await runInTurn(alone, [
			[curve],
			[{ ...curve, onePerPerson: { first: "days" } }],
		]);
		expect(JSON.stringify(refused!.shown[0])).toMatch(/refused.*fewer than 10 persons.*onePerPerson: .*days/);
		expect(repaired!.shown[0]).toMatchObject({ curves: [{ events: null }] });
	});
});

describe("a fit whose covariance gives its columns' totals", () => {
	it("gives nothing away beside a Table 1 or a Cox model", () => {
		const [table, cox, linear] = runStudy([TABLE, PAIRS["Cox model"]![0], LINEAR[1]]).shown;
		expect([table, cox].flatMap((one) => subtractResults(one!, linear!, RECORDS))).toEqual([]);
	});
});

describe("two fits whose records differ by the patient", () => {
	const PLANTING: Planting = { count: 1, died: 1 };
	const COMPLETE = { where: "bmi is not null" };
	const [crude, adjusted] = LINEAR;
	const logistic = withChange({ kind: "glm", formula: "died ~ age + cd4" }, COMPLETE);
	const COHORTS = Array.from({ length: 12 }, (_, at) => generateCohort(SEED + at, PLANTING));

	function fitIn(table: Table, analyses: readonly object[]) {
		const job = jobOf(schemaOf(table), { analyses });
		const certified = certify(job, table);
		return {
			exact: certified.analyses as GlmFit[],
			shown: showStudyAnswer(job, certified).analyses as GlmFit[],
		};
	}
	const isRounded = ({ warnings }: GlmFit) => warnings.some(({ code }) => code === "study.rounded_fit");
	const listRounded = (...given: Parameters<typeof fitIn>) => fitIn(...given).shown.map(isRounded);

	/** Returns the median error of the recovered values, in standard deviations of the other patients. */
	function measureError(recovered: readonly number[][]): number {
		const errors = recovered.flatMap(([age, cd4]) => [(age! - PLANTED.age) / 16, (cd4! - PLANTED.cd4) / 320]);
		return errors.map(Math.abs).sort((a, b) => a - b)[errors.length / 2]!;
	}

	it.each<[string, Pair, string?]>([
		["linear", LINEAR],
		["linear, with different outcomes", [crude, { ...crude, formula: "bmi ~ age + cd4" } as Pair[1]]],
		["Poisson", withFormulas("glm", "visits", { family: "poisson" }), "visits"],
		["gamma", withFormulas("glm", "pressure", { family: "gamma", link: "log" })],
	])("do not give its values through their covariances: %s", (_, pair, weight) => {
		const errors = (["exact", "shown"] as const).map((view) =>
			COHORTS.map((table) => {
				const [whole, lacking] = fitIn(table, pair)[view];
				const weights = table.age!.map((_, row) => (weight ? Number(table[weight]![row]) : 1));
				return subtractCovariances(whole!, lacking!, [sumOf(weights), sumOf(weights) - weights[1]!]);
			}),
		);
		expect(measureError(errors[0]!)).toBeLessThan(0.001);
		expect(measureError(errors[1]!)).toBeGreaterThan(0.4);
	});

	it.each([
		["crude and adjusted", LINEAR],
		["one linear model", withChange({ ...crude }, COMPLETE)],
		["one logistic model", logistic],
		["crude and adjusted logistic models", PAIRS["logistic regression"]!],
	])("do not give its values through their estimates: %s", (_, pair) => {
		const fits = COHORTS.map((table) => fitIn(table, pair));
		const recover = ([whole, lacking]: GlmFit[]) => subtractEstimates(whole!, lacking!);
		expect(measureError(fits.map(({ exact }) => recover(exact)))).toBeLessThan(0.1);
		expect(measureError(fits.map(({ shown }) => recover(shown)))).toBeGreaterThan(0.4);
	});

	it("keep the smaller fit exact, and the other near R's, even with collinear terms", () => {
		const curved = { kind: "glm", formula: "pressure ~ I(age + 1950) + I((age + 1950)^2) + ns(cd4, 3)" };
		for (const table of COHORTS.slice(0, 4)) {
			const { exact, shown } = fitIn(table, [curved, adjusted]);
			expect(shown[1]).toMatchObject({
				coefficients: exact[1]!.coefficients,
				covariance: exact[1]!.covariance,
			});

			// The inverse of the exact Cholesky factor gives uncorrelated contrasts with a standard error of 1.
			const [own, rounded] = [exact[0]!, shown[0]!].map((fit) =>
				Float64Array.from(fit.covariance.flat() as number[]),
			);
			const contrasts = invertLower(cholesky(own!)!);
			const shift = Float64Array.from(
				exact[0]!.coefficients,
				(one, at) => one.estimate! - shown[0]!.coefficients[at]!.estimate!,
			);
			for (const error of multiplyVector(contrasts, shift))
				expect(Math.abs(error)).toBeLessThan(1.1 / Math.sqrt(RECORDS));
			for (const [at, entry] of sandwich(contrasts, rounded!).entries())
				expect(Math.abs(entry - identity(shift.length)[at]!)).toBeLessThan(0.015);
		}
	});

	it("give no role any unrounded number of the larger fit", async () => {
		const formula = "pressure ~ arm + grade + ns(age, 3)";
		const { job, certified } = runStudy([
			{ kind: "glm", formula, crude: true, standardize: "arm" },
			adjusted,
		]);
		const { predictor: _, ...fit } = certified.analyses[0] as GlmFit;
		const isLong = ({ field, value }: { field: string; value: number }) =>
			!/knots|value$|reference/i.test(field.replace("pValue", "p")) && String(value).length > 12;
		const exact = listNumbers(fit).filter(isLong);
		expect(exact.length).toBeGreaterThan(100);
		for (const { texts } of await fetchAsEachRole(job, certified))
			expect(exact.filter(({ value }) => texts.some((text) => text.includes(String(value))))).toEqual([]);
	});

	it.each([
		...["Cox model", "accelerated failure time", "ordinal model", "multinomial model"].map(
			(name) => PAIRS[name]![0],
		),
		{ kind: "glm", formula: "pressure ~ age + (1 | site)" },
		{ kind: "glm", formula: "visits ~ age", family: "quasipoisson" },
	])("are rounded and reported for %j", async (analysis) => {
		const { job, certified } = runStudy(withChange({ ...analysis }, COMPLETE));
		for (const { answer, texts } of await fetchAsEachRole(job, certified)) {
			expect((answer.analyses as GlmFit[]).map(isRounded)).toEqual([true, false]);
			for (const text of texts) expect(text).not.toMatch(/\bNaN\b|\bundefined\b/);
		}
	});

	it("are exact on the same records, or if ten records differ", () => {
		expect(listRounded(ONE, [crude, { ...crude, ...COMPLETE }, adjusted])).toEqual([true, false, false]);
		const plant = (count: number) => generateCohort(SEED, { ...PLANTING, count });
		expect([9, 10].map((count) => listRounded(plant(count), LINEAR)[0])).toEqual([true, false]);
	});

	async function listRoundedInTurn(table: Table, ...studies: object[][]): Promise<boolean[]> {
		return (await runInTurn(table, studies)).flatMap(({ shown }) =>
			shown.map(({ warnings }) => warnings.some(({ code }) => code.startsWith("study.rounded_"))),
		);
	}

	it.each([
		["linear", LINEAR],
		["logistic", PAIRS["logistic regression"]!],
	])("do not give its values in separate studies: %s", async (_, pair) => {
		for (const order of [pair, pair.toReversed()]) {
			const recovered = [];
			for (const table of COHORTS) {
				const fits = (await runInTurn(table, [[order[0]!], [order[1]!]])).map(
					({ shown }) => shown[0] as GlmFit,
				);
				expect(fits.map(isRounded)).toEqual([false, true]);
				const [whole, lacking] = order === pair ? fits : fits.toReversed();
				recovered.push(subtractEstimates(whole!, lacking!));
			}
			expect(measureError(recovered)).toBeGreaterThan(0.3);
		}
	});

	it.each([
		["cox", "Surv(days,died)", "cox", SURVIVAL],
		["cox", "Surv(days, died == 1)", "cox", SURVIVAL],
		["glm", "I(died == 1)", "glm", "died"],
		["glm", "arm", "propensity", "arm"],
	])("are rounded however the outcome is written: %s of %s, %s of %s", async (kind, outcome, ...later) => {
		const studies = [withFormulas(kind, outcome)[0], withFormulas(...later, { name: "adjusted" })[1]];
		expect(await listRoundedInTurn(ONE, ...studies.map((one) => [one]))).toEqual([false, true]);
	});

	it.each([
		["in the study of a Table 1", [[TABLE, BY_OBESITY]]],
		["after a curve", [[{ kind: "kaplan_meier", time: "days", event: "died" }], [BY_OBESITY]]],
	])("include a logistic model of categories %s", async (_, studies) => {
		const { shown } = (await runInTurn(ONE, studies)).at(-1)!;
		expect(isRounded(shown.at(-1) as GlmFit)).toBe(true);
	});

	it("do not give its death through a logistic model of categories after a Table 1", async () => {
		const [, later] = await runInTurn(ONE, [[TABLE], [BY_OBESITY]]);
		const countDeaths = ({ coefficients, covariance }: GlmFit) => {
			const [intercept, slope] = coefficients.map(({ estimate }) => estimate!) as [number, number];
			const [first, both] = [covariance[0]![0]!, covariance[1]![1]!];
			// The variance of a group's log odds is 1 / deaths + 1 / survivors.
			return (1 + Math.exp(intercept)) / first + (1 + Math.exp(intercept + slope)) / (both - first);
		};
		const deaths = sumOf(ONE.died as number[]) - 1;
		expect(countDeaths(later!.exact[0] as GlmFit)).toBeCloseTo(deaths, 3);
		expect(countDeaths(later!.shown[0] as GlmFit)).not.toBeCloseTo(deaths, 3);
		expect(isRounded(later!.shown[0] as GlmFit)).toBe(true);
	});

	it("leave exact what an earlier study or a part has shown, and nothing else", async () => {
		expect(await listRoundedInTurn(ONE, [crude], [crude, adjusted])).toEqual([false, false, true]);
		expect(await listRoundedInTurn(ONE, [crude, adjusted], [crude])).toEqual([true, false, true]);
		expect(await listRoundedInTurn(ONE, [PAIRS.performance![0]], [adjusted])).toEqual([false, true]);
		expect(await listRoundedInTurn(ONE, [TABLE], [adjusted])).toEqual([false, true]);
		expect(await listRoundedInTurn(ONE, [TABLE, adjusted], [TABLE], [adjusted])).toEqual([
			true,
			false,
			true,
			false,
		]);
	});

	it("are exact after studies of the same records", async () => {
		const weighted = { ...crude, weights: "visits" };
		const curved = { ...crude, formula: "pressure ~ ns(age, 3) + I(cd4 / 100)" };
		const studies = [[TABLE], [crude], [weighted], [curved], [{ ...TABLE, by: "arm" }]];
		expect(await listRoundedInTurn(ONE, ...studies)).toEqual(studies.map(() => false));
	});

	it("are exact with the remedy that the later study gives", async () => {
		const fewer = { ...adjusted, where: "age > 33" };
		const [, larger, restricted] = await runInTurn(ONE, [[adjusted], [crude], [{ ...crude, ...COMPLETE }]]);
		const [, smaller, reduced] = await runInTurn(ONE, [[crude], [adjusted], [fewer]]);
		expect(larger!.shown[0]!.warnings.at(-1)!.message).toMatch(
			/analysis 1 of job 0{11}1 .*`bmi is not null`/,
		);
		expect(smaller!.shown[0]!.warnings.at(-1)!.message).toContain("leave out at least 10 more");
		for (const { exact, shown } of [restricted!, reduced!])
			expect(shown[0]).toMatchObject({ coefficients: (exact[0] as GlmFit).coefficients });
	});

	it("are also rounded if each lacks another patient", async () => {
		const table = { ...ONE, risk: ONE.risk!.with(0, null) };
		expect(listRounded(table, [adjusted, { ...crude, formula: "pressure ~ age + risk" }])).toEqual([
			false,
			true,
		]);
		const grouped = { ...ONE, arm: ONE.arm!.with(0, null) };
		expect(
			await listRoundedInTurn(table, [adjusted], [{ ...crude, formula: "pressure ~ age + risk" }]),
		).toEqual([false, true]);
		expect(await listRoundedInTurn(grouped, [{ ...TABLE, ...BY_BMI }], [{ ...TABLE, by: "arm" }])).toEqual([
			false,
			true,
		]);
	});

	describe("in separate jobs", () => {
		const own = siteOf(ONE, (row) => row % SITES === 1);
		const study = (...analyses: object[]) => jobOf(SCHEMA, { analyses });
		const program = (name: string, keys: object = {}) => {
			const file = { name: "p", technique: "secure_mpc", protocol: "secret_sharing", data: { set: "t" } };
			const stated = {
				...file,
				privacy: { mechanism: "none" },
				program: { name, column: "age", bounds: [0, 120], ...keys },
			};
			const { columns, conditions } = traitsOf(resolveSpecification(asProposed(checkAnyJob(stated)), SCHEMA));
			return { description: SCHEMA, columns: columns!(), conditions, dataset: "t", smallestCell: 10 };
		};
		const groupBy = (dimension: object) => program("group_by", { by: [dimension] });
		const meta = PAIRS["meta-analysis"]![0];
		const renamed = { ...study(adjusted), data: { ...study(adjusted).data, set: "renamed" } };
		type Job = ReturnType<typeof study | typeof program>;

		async function findAfter(earlier: readonly Job[], job: Job): Promise<readonly string[]> {
			const others = earlier.map((one) => ({
				title: "job first",
				isAccepted: true,
				...("analyses" in one ? { study: one } : one),
			}));
			return (await tryOn(own, job, others)).findings;
		}

		it.each<[string, Job, Job]>([
			["one logistic model", study(logistic[0]), study(logistic[1])],
			["meta-analyses", study(meta), study({ ...meta, ...COMPLETE })],
			["two names of the dataset", study(crude), renamed],
			["rates", study(PAIRS.rates![0]), study(PAIRS.rates![1])],
			["a table and rates", study({ ...TABLE, columns: ["days"] }), study(PAIRS.rates![1])],
			["a mean and a linear model", program("mean"), study(adjusted)],
			[
				"a mean and groups that lack a value",
				program("mean"),
				groupBy({ column: "obese", categories: ["no", "yes"] }),
			],
			[
				"a mean and bins that end too early",
				program("mean"),
				groupBy({ column: "age", edges: [0, 50, 100] }),
			],
		])("wait for a person, in either order: %s", async (_, one, other) => {
			const flagged = [expect.stringContaining("differ by 1 of your records")];
			expect(await findAfter([], other)).toEqual([]);
			expect(await findAfter([one], other)).toEqual(flagged);
			expect(await findAfter([other], one)).toEqual(flagged);
			expect(await findAfter([one, other], one)).toEqual([]);
		});

		it.each<[string, Job, Job]>([
			["linear models", study(crude), study(adjusted)],
			[
				"unrelated conditions",
				study({ ...crude, where: "days > 0" }),
				study({ ...adjusted, where: "age > 0" }),
			],
			["tables", study(TABLE), study({ ...TABLE, ...BY_BMI })],
			["a table and a linear model", study(TABLE), study(adjusted)],
			["performance", study(PAIRS.performance![0]), study({ ...PAIRS.performance![0], ...COMPLETE })],
		])("pass, because the gate rounds the later one: %s", async (_, one, other) => {
			expect([await findAfter([one], other), await findAfter([other], one)]).toEqual([[], []]);
			const later = await runInTurn(
				ONE,
				[one, other].map((job) => [...(job as ResolvedStudyJob).analyses]),
			);
			expect(later[1]!.shown[0]!.warnings.map(({ code }) => code).join()).toContain("study.rounded_");
		});

		it("pass in one study and when it is repeated, which does not let a mean pass", async () => {
			const paper = study(TABLE, ...LINEAR, ...PAIRS["logistic regression"]!, ...PAIRS.rates!);
			expect([await findAfter([], paper), await findAfter([paper], paper)]).toEqual([[], []]);
			expect(await findAfter([paper], program("mean"))).toEqual([
				expect.stringContaining("because of missing values"),
			]);
		});
	});
});
