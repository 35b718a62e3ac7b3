/** Results that are rounded beside a near one must still describe the same patients, and predict the same for them. */
import { describe, expect, it } from "vitest";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { AnalysisResult, CoxFit, GlmFit, Validation } from "#src/techniques/study/contract/answer.ts";
import type { EventRates } from "#src/techniques/study/eventRates/eventRates.ts";
import { showStudyAnswer } from "#src/techniques/study/results/shownAnswer.ts";
import { jobOf, schemaOf, siteOf, type Table } from "../trial/trying.ts";
import { certify, fetchAsEachRole } from "./fetching.ts";
import { generateCohort } from "./patients.ts";
import { runInTurn, ShowingNode } from "./showingNode.ts";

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

describe("the text of a rounded result", () => {
	const readLast = async (table: Table, studies: object[][]) => {
		const { job, answer, exact, shown } = (await runInTurn(table, studies)).at(-1)!;
		const [, text, csv] = (await fetchAsEachRole(job, answer))[0]!.texts;
		return { text: text!, csv: csv!, exact: exact[0] as GlmFit, shown: shown[0] as GlmFit };
	};
	const repeat = (analysis: object) => [[{ ...analysis, ...COMPLETE }], [analysis]];

	it("adds no zeros to its tests, and is not called exact in CSV", async () => {
		const cox = { kind: "cox", formula: "Surv(days, died) ~ year + age" };
		const { text, csv } = await readLast(TABLE, repeat(cox));
		expect(text.match(/statistic \d+(\.\d*[1-9])?, df = 2, p = 0\.0*[1-9]\./g)).toHaveLength(3);
		expect(csv).toContain(",rounded,");
		expect(csv).not.toContain(",exact,");
		expect((await readLast(TABLE, [[cox]])).csv).not.toContain(",rounded,");
	});

	it.each([
		[360, 2],
		[4000, 3],
	])("gives a variance component of %i persons %i digits", async (persons, digits) => {
		const random = seededRandomForTests(1);
		const levels = Array.from({ length: persons }, () => 50 * random());
		const id = Array.from({ length: 2 * persons }, (_, row) => Math.floor(row / 2));
		const table = {
			id,
			bmi: id.map((one) => (one === 1 ? null : 20 + 9 * random())),
			pressure: id.map((one) => levels[one]! + 30 * random()),
			age: id.map(() => 30 + 50 * random()),
		};
		const mixed = { kind: "glm", formula: "pressure ~ age + (1 | person)" };
		const { text, exact } = await readLast(table, repeat(mixed));
		const deviation = Number(exact.randomIntercepts!.standardDeviation.toPrecision(digits));
		expect(text).toMatch(new RegExp(`^Standard deviation +${deviation}$`, "m"));
	});

	it("rounds the components of random slopes", async () => {
		const pressure = TABLE.pressure!.map(
			(cell, row) => Number(cell) + (row % 3) * (9 + Number(TABLE.visits![row])),
		);
		const mixed = { kind: "glm", formula: "pressure ~ visits + (visits | site)" };
		const { shown } = await readLast({ ...TABLE, pressure }, repeat(mixed));
		expect(JSON.stringify(shown.varianceComponents!.components)).not.toMatch(/[1-9]\d*\.?\d{4}/);
	});

	it("has no more persons than records", async () => {
		const table = {
			...TABLE,
			id: [...TABLE.age!.keys()],
			first: TABLE.age!.map((_, row) => Number(row < 355)),
		};
		const analysis = { kind: "table_one", columns: ["arm"] };
		const { text, csv, shown } = await readLast(table, [
			[analysis],
			[{ ...analysis, where: "first = true" }],
		]);
		expect(shown.persons).toBeLessThanOrEqual(shown.records);
		expect(text).toContain("records of about as many persons");
		expect(csv).toMatch(/,persons,.*about as many as records/);
	});

	it("advises a `where` only if one gives the other analysis's records", async () => {
		const model = (terms: string) => ({ kind: "glm", formula: `pressure ~ ${terms}` });
		const advise = async (earlier: object, table = TABLE) => {
			const node = await new ShowingNode().start();
			const show = (analysis: object, own: Table) => {
				const job = jobOf(schemaOf(TABLE), { analyses: [analysis] });
				return node.show(node.complete(job, certify(job, own)));
			};
			await show(earlier, table);
			return ((await show(model("age"), TABLE)).analyses[0] as GlmFit).warnings.at(-1)!.message;
		};
		expect(await advise(model("age + obese"))).toContain("`obese is not null`");
		expect(await advise({ ...model("age"), where: "age < 100" })).toMatch(
			/that analysis, with a `where`\. A person may have to approve that\.$/,
		);
		const beforeDelivery = siteOf(TABLE, (row) => row < 357);
		expect(await advise(model("age"), beforeDelivery)).toContain(
			"at least 10 more records than that analysis",
		);
	});
});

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

	it.each(["days / 365.25", "days * 1", "(days + 1) / 7", "abs(days)", "days / 2 + days / 2", "years"])(
		"are compared if one's person-time is %s",
		async (personTime) => {
			const years = TABLE.days!.map((days) => Number(days) / 365.25);
			const derived = {
				derive: { years: { expression: "days / 365.25", bounds: [0, 10] } },
				values: { years },
			};
			const pair = [rates("died ~ obese"), rates("died ~ I(risk > 0.5)", { personTime })];
			for (const studies of [[pair], pair.map((one) => [one])]) {
				const results = await runInTurn({ ...TABLE, risk: TABLE.risk!.with(4, null) }, studies, derived);
				expect(results.flatMap(({ shown }) => shown.map(isRounded))).toEqual([false, true]);
			}
		},
	);

	it("are compared with a table's mean of the same column", async () => {
		const table = { kind: "table_one", columns: ["days"], where: "risk is not null" };
		const studies = [[rates("died ~ obese")], [table]];
		for (const [order, code] of [
			[studies, "study.rounded_table"],
			[studies.toReversed(), "study.rounded_fit"],
		] as const) {
			const [, second] = await runInTurn({ ...TABLE, risk: TABLE.risk!.with(4, null) }, order);
			expect(second!.shown[0]!.warnings).toContainEqual(expect.objectContaining({ code }));
		}
	});

	it("are exact if their person-times come from different columns", async () => {
		const shown = await run(TABLE, [rates("died ~ arm"), rates("died ~ arm", { personTime: "age" })]);
		expect(shown.map(isRounded)).toEqual([false, false]);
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

describe("a rounded fit with a rare level", () => {
	/** Thirty of 1,800 patients have it, including the second, who alone has no BMI. */
	function generateTable(seed: number, [common, rare]: readonly (string | number)[]): Table {
		const parts = [1, 2, 3, 4, 5].map((part) => generateCohort(5 * seed + part, { count: 0, died: 0 }));
		const join = (name: string) => parts.flatMap((part) => part[name]!);
		const kind = join("age").map((_, row) => (row % 61 === 1 ? rare! : common!));
		return { age: join("age"), died: join("died"), days: join("days"), bmi: join("bmi").with(1, null), kind };
	}

	it.each([
		[{ kind: "glm", family: "binomial", formula: "died ~ kind + age" }, ["a", "b"]],
		[{ kind: "glm", family: "binomial", formula: "died ~ kind + age" }, ["b", "a"]],
		[{ kind: "glm", family: "binomial", formula: "died ~ kind + age" }, [0, 1]],
		[{ kind: "cox", formula: "Surv(days, died) ~ kind + age" }, ["a", "b"]],
	])("blurs that term by about what one patient adds, and no other: %j of %j", async (analysis, levels) => {
		const [added, blurred, others]: [number[], number[], number[]] = [[], [], []];
		for (const seed of [1, 2, 3, 4, 5, 6]) {
			const pair = [analysis, { ...analysis, ...COMPLETE }];
			const { exact, shown } = (await runInTurn(generateTable(seed, levels), [pair]))[0]!;
			expect(shown.map(isRounded)).toEqual([true, false]);
			const measure = (fit: unknown, term: number) => {
				const [own, truth] = [fit, exact[0]].map((one) => (one as CoxFit).coefficients.at(term)!);
				return (own!.estimate! - truth!.estimate!) / truth!.standardError!;
			};
			added.push(measure(exact[1], -2));
			blurred.push(measure(shown[0], -2));
			others.push(measure(shown[0], -1));
		}
		expect(Math.hypot(...blurred)).toBeGreaterThan(0.25 * Math.hypot(...added));
		expect(Math.max(...blurred.map(Math.abs))).toBeLessThan(0.4);
		expect(Math.max(...others.map(Math.abs))).toBeLessThan(0.05);
	});
});
