/** The analysis `model_performance` in an exact study, from the job file to the report. */
import { describe, expect, it } from "vitest";
import { jobDocument } from "#node/jobs/reporting/jobDocument.ts";
import { plainDisclosure } from "#src/catalog/plainDisclosure.ts";
import { htmlOf } from "#src/documents/html.ts";
import { studyOf } from "#src/techniques/study/job/analyses.ts";
import type { ModelPerformance } from "#src/techniques/study/performance/result.ts";
import { studies } from "#src/techniques/study/technique.ts";
import { triedStudy } from "#src/techniques/study/trial/parts.ts";
import { measure } from "#test/src/learning/performance/measure.ts";
import { drawBinary, drawSurvival } from "#test/src/learning/performance/pooled/pooling.ts";
import { HEADER, jobOf as jobOnTable, LINES, planOf, recordsOfSites } from "../pooledTable.ts";
import { detailOfStudy } from "../presentation/jobDetail.ts";
import { publish, type Row } from "../presentation/publishing.ts";
import { studyFigures } from "../presentation/reporting.ts";
import { finishedStudy } from "../presentation/studies.ts";
import { jobOf, schemaOf, TABLES, tryOn } from "../trial/trying.ts";
import { runStudy } from "../wholeStudy.ts";

const SCORED = drawBinary(900, 1);
const ROWS: Row[] = Array.from(SCORED.outcomes, (died, row) => ({
	site: row % 3,
	risk: SCORED.predictions[0]![row]!,
	died,
	sex: row % 2 === 0 ? "f" : "m",
	age: row,
}));
const RISK = { kind: "model_performance", score: "risk", outcome: "died" };
const NODES = { kind: "model_performance", score: "pnodes", outcome: "Surv(time, cens)" };

const run = (rows: readonly Row[], analysis: object, keys = {}) =>
	publish<ModelPerformance>(rows, analysis, keys);

describe("the result", () => {
	it("has the figures of one file, of each subgroup and of each site", () => {
		const { result, text, csv, figures } = run(ROWS, {
			...RISK,
			by: "sex",
			sites: true,
			thresholds: [0.4, 0.2],
		});
		const { events, measures } = measure(SCORED, { task: "classification", thresholds: [] });
		expect(result).toMatchObject({
			records: 900,
			events,
			dropped: 0,
			contributors: 3,
			measures: {
				auc: { value: expect.closeTo(measures.auc!.value, 3) },
				calibrationSlope: { value: expect.closeTo(measures.calibrationSlope!.value, 6) },
			},
			thresholds: [{ threshold: 0.2 }, { threshold: 0.4 }],
			groups: [
				{ levels: ["f"], records: 450 },
				{ levels: ["m"], records: 450 },
			],
			bySite: [{ records: 300 }, { records: 300 }, { records: 300 }],
		});
		for (const part of [
			"Calibration slope | ",
			"sex = f | 450 | ",
			"site-1 | 300 | ",
			"I squared",
			"of the decision curve's points",
		])
			expect(text).toContain(part);
		expect(csv).toContain(`1,,model_performance,auc,,,,,${result.measures.auc!.value},`);
		expect(csv).toMatch(/model_performance,sensitivity,0\.4,,sex = m,/);
		expect(figures()).toContain("Net benefit");
	});

	it("is the same from streamed records of persons", () => {
		const rows = ROWS.map((row, at) => ({ ...row, id: at >> 1, site: (at >> 1) % 3 }));
		const analysis = { ...RISK, by: "sex", sites: true };
		const [held, streamed] = [undefined, 40].map((blockUnits) => run(rows, analysis, { blockUnits }).result);
		const approximate = JSON.parse(JSON.stringify(held), (_, one) =>
			typeof one === "number" ? expect.closeTo(one, 6) : one,
		);
		expect(held).toMatchObject({ records: 900, persons: 450, bySite: [{ records: 300 }, {}, {}] });
		expect(JSON.parse(JSON.stringify(streamed))).toEqual(approximate);
	});

	it("says that each person counts once, and never calls sums of weights records", () => {
		const rows = ROWS.map((row, at) => ({ ...row, id: at >> 1, site: (at >> 1) % 3 }));
		const exact = run(rows, RISK);
		expect(exact.text).toMatch(
			/Each person counts once.*900 records of 450 persons.*\nPersons \| Predicted/s,
		);
		expect(exact.csv).toContain("calibrationPersons");
		expect(run(ROWS, RISK).text).not.toContain("Each person");
		expect(run(rows, { ...RISK, weightedBy: "rows" }).text).toMatch(
			/Every row counts equally.*\nRecords \| Predicted/s,
		);

		// Only the presentation depends on this key here, so the figures stay exact.
		const privacy = {
			mechanism: "distributed_gaussian",
			unit: "person",
			rowsPerPerson: 1,
			epsilon: 2,
			delta: 1e-6,
		};
		const noised = run(rows, { ...RISK, by: "sex" }, { privacy });
		expect(noised.text).toMatch(/About \d+ persons with about \d+ weighted events/);
		expect(noised.text).not.toContain("about 0 persons");
		expect(noised.text).toContain("Group | Persons | Weighted events");
		expect(noised.text).not.toMatch(/about \d+ (incomplete )?records|Records \|/i);
		expect(noised.csv).not.toContain(",records,");
	});

	it("counts the rows that `where` excludes and those without a prediction", () => {
		const rows = ROWS.map((row, at) => (at % 20 === 0 ? { ...row, risk: null } : row));
		expect(run(rows, { ...RISK, where: "age >= 100" }).result).toMatchObject({
			records: 760,
			dropped: 40,
			flow: {
				records: 900,
				selected: 800,
				dropped: [{ records: 40, reasons: [{ cause: "missing", subject: "risk" }] }],
			},
		});
	});

	it("has the horizon of a column of risks, also for each site", () => {
		const scored = drawSurvival(900, 1, { horizons: [3] });
		const rows = Array.from(scored.outcomes, (died, row) => ({
			site: row % 3,
			risk: scored.predictions[0]![row]!,
			years: scored.times![row]!,
			died,
		}));
		const { result, text } = run(rows, { ...RISK, outcome: "Surv(years, died)", horizons: [3], sites: true });
		const expected = measure(scored, { task: "survival", horizons: [3] });
		expect(result.measures.concordance!.value).toBeCloseTo(expected.measures.concordance!.value, 2);
		expect(result.horizons).toMatchObject([{ time: 3, events: expected.horizons![0]!.events }]);
		expect(text).toContain("AUC at time 3 | 3 | ");
	});

	it("comes from a study's rounds within its plan, also if a participant sends false totals", async () => {
		const job = jobOnTable([
			{ kind: "model_performance", score: "age", outcome: "status", by: "smoker", sites: true },
		]);
		const parts = await recordsOfSites(job, [HEADER!, ...LINES.slice(0, 600)]);
		const [honest] = (await runStudy(job, planOf(job), parts)).analyses;
		expect(honest).toMatchObject({ ranksOnly: true, groups: [{}, {}], measures: { auc: {} } });

		const negate = (sum: Uint32Array, round: number) => round === 1 && sum.fill(2 ** 31, 0, 2);
		const [falsified] = (await runStudy(job, planOf(job), parts, negate)).analyses;
		expect(falsified).toMatchObject({ refused: { code: "study.failed" } });
	});

	it("is in the job's report, with its methods", () => {
		const study = finishedStudy([{ ...NODES, by: "horTh", revealTimes: true }]);
		const outcome = { answer: study.answer, nameOf: String };
		const report = htmlOf(jobDocument(detailOfStudy(study), studyFigures(study.job, outcome)));
		// lifelines gives 0.645 for the number of positive nodes.
		for (const text of [
			"Analysis 1: Model performance",
			"686 records with 299 events",
			"0.645",
			"horTh = yes",
			"without refitting",
		])
			expect(report).toContain(text);
	});
});

describe("small cells", () => {
	const withCases = (keep: (row: Row) => boolean, cases: number) => {
		const surplus = ROWS.filter((row) => keep(row) && row.died === 1).slice(cases);
		return ROWS.filter((row) => !surplus.includes(row));
	};

	it("refuse the analysis only if all records together have too few cases", () => {
		expect(
			run(
				withCases(() => true, 10),
				RISK,
			).result.events,
		).toBe(10);
		expect(() =>
			run(
				withCases(() => true, 9),
				RISK,
			),
		).toThrow('An outcome in "died" occurs in fewer than 10');
		expect(() => run(ROWS, { ...RISK, where: "age < 9" })).toThrow(
			"Fewer than 10 records or persons have both",
		);
	});

	it("withhold a small site and the other sites' events, and say so", () => {
		const { result, text } = run(
			withCases(({ site }) => site === 2, 9),
			{ ...RISK, sites: true },
		);
		expect(result.bySite![2]).toEqual({ site: "site-2", isTooSmall: true });
		expect(result.bySite![0]).not.toHaveProperty("events");
		expect(text).toContain("Metrics for site-2 are withheld: it has fewer than 10 records or persons");
		expect(text).toContain("The sites' counts are withheld");
	});

	it("join a few records without a level to a subgroup, and say so", () => {
		const { result, text } = run(
			ROWS.map((row, at) => (at < 6 && at % 2 === 1 ? { ...row, sex: null } : row)),
			{ ...RISK, by: "sex" },
		);
		expect(text).toContain("sex = m or missing | 0.746 ");
		expect(result.warnings).toMatchObject([{ code: "study.small_groups", facts: { variant: "joined" } }]);
	});

	it("withhold the subgroups if they would all be joined, and say so", () => {
		const study = finishedStudy([{ ...NODES, by: "horTh", where: "age < 40" }]);
		expect(study.answer.analyses[0]).toMatchObject({ groups: [], measures: { concordance: {} } });
		expect(detailOfStudy(study).presentation!.result!.sections![0]!.warnings).toMatchObject([
			{ message: expect.stringContaining('The subgroups of "horTh" are withheld') },
		]);
	});

	it("hide the events up to a horizon if another analysis could show that a few come later", () => {
		const rows = ROWS.map((row, at) => ({ ...row, years: row.died === 1 && at > 9 ? 1 : 3 }));
		const analysis = { ...RISK, outcome: "Surv(years, died)", horizons: [2] };
		expect(run(rows, analysis).csv).toMatch(/model_performance,events,,,,2,,/);
		expect(run(rows, [analysis, { kind: "table_one", columns: ["died"] }]).csv).toMatch(
			/model_performance,events,,,,2,,/,
		);
	});

	it("hide the counts that differ from another analysis's by a few", () => {
		const { text, csv } = run(ROWS, [
			{ kind: "table_one", columns: ["age"] },
			{ ...RISK, by: "sex", where: "age > 2" },
		]);
		expect(text).toContain("891–899 records");
		expect(text).toContain("Some counts, and the proportions that would reveal them, are withheld");
		expect(text).not.toMatch(/\b(897|448|449)\b|Mean observed/);
		expect(csv).not.toMatch(/,(897|448|449),|calibrationRecords,\d+,,,,\d/);
	});
});

describe("before it runs", () => {
	const table = TABLES.gbsg2!;
	const propose = (analysis: object, keys = {}) => jobOf(schemaOf(table), { analyses: [analysis], ...keys });
	const findItem = (analysis: object) =>
		studies.disclosure(propose(analysis)).items.find(({ id }) => id === "performance_sums")!;

	it("approvers learn what the sums reveal, and whether it includes their own totals", () => {
		const points = { ...NODES, outcome: "cens" };
		expect(findItem(points)).not.toHaveProperty("showsOwnTotals");
		expect(findItem(points).what).not.toContain("single records");
		expect(findItem(NODES).what).not.toContain("single records");
		expect(findItem({ ...NODES, revealTimes: true }).what).toContain(
			"the approximate time and the event of single records",
		);
		expect(findItem({ ...points, by: "horTh" }).details!.join()).toContain("each subgroup of horTh");
		expect(findItem({ ...points, sites: true }).showsOwnTotals).toBe(true);
		expect(plainDisclosure(propose(points), 0).exact).toContain("with counts however small");
	});

	it("the local trial passes an ordinary score, and flags one that singles out a record", async () => {
		expect((await tryOn(table, propose({ ...NODES, by: "horTh" }))).findings).toEqual([]);
		const derive = { marked: { expression: "if(age == 21, 0.31, 0.3)", bounds: [0, 1] } };
		const marked = propose({ kind: "model_performance", score: "marked", outcome: "cens" }, { derive });
		expect((await tryOn(table, marked)).findings).not.toEqual([]);
	});

	const buildLogistic = (terms: Record<string, number>) => ({
		kind: "model_performance",
		coefficients: {
			family: "logistic",
			formula: `cens ~ ${Object.keys(terms).join(" + ")}`,
			intercept: -1,
			terms,
		},
	});

	it("approvers see every coefficient", () => {
		const { items } = studies.disclosure(propose(buildLogistic({ age: 0.01, pnodes: 0.1 })));
		expect(items[0]!.details![0]).toContain("terms = {age = 0.01, pnodes = 0.1}");
	});

	it("the local trial flags a term that singles out a record, whose outcome the log loss would show", async () => {
		const terms = { age: 0.01, "log(pnodes)": 0.4 };
		expect((await tryOn(table, propose(buildLogistic(terms)))).findings).toEqual([]);
		const crafted = buildLogistic({ ...terms, "I(1 * (age == 21))": -40 });
		expect((await tryOn(table, propose(crafted))).findings).not.toEqual([]);
	});

	it("the local trial passes a Cox model with many horizons", async () => {
		const baselineSurvival = { 180: 0.99, 365: 0.93, 730: 0.78, 1095: 0.68, 1460: 0.6, 1825: 0.52 };
		const model = { formula: "Surv(time, cens) ~ pnodes", terms: { pnodes: 0.06 }, center: 0.2 };
		const coefficients = { family: "cox", ...model, baselineSurvival };
		expect((await tryOn(table, propose({ kind: "model_performance", coefficients }))).findings).toEqual([]);
	});

	it("the local trial tells two sets of coefficients apart", () => {
		const listKeys = (age: number) =>
			triedStudy(propose(buildLogistic({ age }))).parts[0]!.values.map(({ key }) => key);
		expect(listKeys(0.01)).toEqual(listKeys(0.01));
		expect(listKeys(0.01)).not.toEqual(listKeys(0.02));
	});

	it.each([
		[{ ...NODES, thresholds: [3] }, "Thresholds apply only to classification models"],
		[{ ...NODES, outcome: "cens", scoreType: "probability", thresholds: [1] }, "above 0 and below 1"],
		[{ ...NODES, by: "site()" }, "Write `sites: true`"],
		[{ ...NODES, by: "age" }, "cannot form groups"],
	])("%j is refused", (analysis, message) => {
		expect(() => studyOf(propose(analysis))).toThrow(message);
	});
});
