/**
 * Joins every two curves of one cohort, and subtracts the events that they show at nearby times. The planted patient dies
 * on day 363, between two usual ways to write one year. `PROPERTY_SEED` changes the other patients.
 */
import { describe, expect, it } from "vitest";
import type { AnalysisAnswer, Curve, KaplanMeier } from "#src/techniques/study/contract/answer.ts";
import { showStudyAnswer } from "#src/techniques/study/results/shownAnswer.ts";
import { jobOf, schemaOf, siteOf, type Table, tryOn } from "../trial/trying.ts";
import { certify, fetchAsEachRole } from "./fetching.ts";
import { generateCohort, PLANTED, SITES } from "./patients.ts";

const SMALLEST_CELL = 10;
const PLANTED_DAY = 363;
/** Nobody is censored until then, which is the reader's best case: an estimate is then a share of the group. */
const FIRST_CENSORING = 1500;

const generated = generateCohort(Number(process.env.PROPERTY_SEED ?? 1), { count: 1, died: 1 });
const ROWS = [...generated.days!.keys()];
const PLANTED_ROW = generated.age!.indexOf(PLANTED.age);
const DAYS = (generated.days as number[])
	.map((day) => (day >= 360 && day <= 365 ? day + 10 : day))
	.with(PLANTED_ROW, PLANTED_DAY);
const isEarly = (row: number) => DAYS[row]! < FIRST_CENSORING;
const COHORT: Table = {
	...generated,
	days: DAYS,
	died: generated.died!.map((died, row) => (isEarly(row) ? 1 : died)),
	cause: generated.cause!.map((cause, row) => (isEarly(row) && cause === "censored" ? "death" : cause)),
};
const SCHEMA = schemaOf(COHORT);

const CURVE = { kind: "kaplan_meier", time: "days", event: "died" };
const INCIDENCE = { kind: "cumulative_incidence", time: "days", event: "cause", censored: "censored" };
const COX = { kind: "cox", formula: "Surv(days, died) ~ arm" };
const RISKS = { ...COX, standardize: "arm" };
const TIMINGS = [
	{},
	{ times: [180, 360, 720, 1080] },
	{ times: [183, 365, 730, 1095] },
	{ step: 7 },
	{ step: 30 },
	{ horizon: 1461 },
];
const vary = (analysis: object) => TIMINGS.map((keys) => ({ ...analysis, ...keys }));
const BASELINES = [COX, ...[1200, 1461, 1825, 2500].map((horizon) => ({ ...COX, horizon }))];

const SEQUENCES = {
	"survival curves": vary(CURVE),
	"survival curves by arm": vary({ ...CURVE, by: "arm" }),
	"incidence curves": vary(INCIDENCE),
	// The planted patient is in no group of `obese`.
	"curves by different groupings": [undefined, "arm", "grade", "obese"].flatMap((by) =>
		TIMINGS.slice(1, 3).map((keys) => ({ ...CURVE, ...keys, ...(by && { by }) })),
	),
	"survival and incidence curves": [...vary(CURVE).slice(0, 3), ...vary(INCIDENCE).slice(0, 3)],
	"Cox baselines": BASELINES,
	"absolute risks, baselines and curves": [
		{ ...RISKS, times: [365, 730, 1095] },
		COX,
		...vary(CURVE).slice(0, 3),
	],
};

/** What a reader takes for the number of events up to a time. */
interface Reading {
	readonly time: number;
	/** The patients who really had these events. */
	readonly rows: ReadonlySet<number>;
	/** The sum of the points' events, unless they are hidden. */
	readonly stated?: number | undefined;
	readonly estimated: number;
}

function listRows(column: string | undefined, level: string): number[] {
	return ROWS.filter((row) => column === undefined || COHORT[column]![row] === level);
}

function keepUntil(rows: readonly number[], time: number): Set<number> {
	return new Set(rows.filter((row) => DAYS[row]! <= time));
}

/** The reader knows the size of each group. */
function readCurve({ group, points }: Curve, by: string | undefined, cause?: string): Reading[] {
	const members = listRows(by, group);
	const rows = members.filter((row) => cause === undefined || COHORT.cause![row] === cause);
	let stated = 0;
	return points.map(({ time, events, estimate }) => {
		stated += events ?? Number.NaN;
		const estimated = members.length * (cause === undefined ? 1 - estimate! : estimate!);
		return { time, rows: keepUntil(rows, time), stated, estimated };
	});
}

/** Also adds up the curves at the times that they share, which gives the events of the whole cohort. */
function addTotals(curves: readonly Reading[][]): Reading[] {
	const shared = [...Map.groupBy(curves.flat(), ({ time }) => time).values()];
	const add = (one: Reading, other: Reading) => ({
		time: one.time,
		rows: one.rows.union(other.rows),
		stated: one.stated! + other.stated!,
		estimated: one.estimated + other.estimated,
	});
	const totals = shared.filter((same) => same.length > 1 && same.length === curves.length);
	return [...curves.flat(), ...totals.map((same) => same.reduce(add))];
}

function readAnswer(answer: AnalysisAnswer): Reading[] {
	if ("curves" in answer) return addTotals(answer.curves.map((curve) => readCurve(curve, answer.by)));
	if ("causes" in answer)
		return addTotals(answer.causes.map(({ cause, curves }) => readCurve(curves[0]!, undefined, cause)));
	if (!("baselineHazard" in answer)) throw new Error(`There is no curve in ${JSON.stringify(answer)}`);

	// The arm has no effect, so the baseline is about that of the whole cohort.
	const { times, cumulative, atTimes = [] } = answer.baselineHazard!.strata[0]!;
	return [...times.map((time, at) => ({ time, cumulative: cumulative[at]! })), ...atTimes].map(
		({ time, cumulative }) => ({
			time,
			rows: keepUntil(ROWS, time),
			estimated: -ROWS.length * Math.expm1(-cumulative),
		}),
	);
}

/** Returns the differences between two results that cover fewer patients than the smallest cell. */
function joinCurves(answers: readonly AnalysisAnswer[]) {
	const readings = answers.flatMap((answer) =>
		readAnswer(answer)
			.filter(({ time, rows }) => time < FIRST_CENSORING && rows.size > 0)
			.map((reading) => ({ ...reading, answer })),
	);
	const pairs = readings.flatMap((later) =>
		readings
			.filter(({ answer, rows }) => answer !== later.answer && rows.isSubsetOf(later.rows))
			.map((earlier) => ({
				rows: [...later.rows.difference(earlier.rows)],
				stated: later.stated! - earlier.stated!,
				estimated: Math.round(later.estimated - earlier.estimated),
			})),
	);
	return pairs.filter(({ rows }) => rows.length > 0 && rows.length < SMALLEST_CELL);
}

/** A reader who knows a count only to within a few records still guesses up to one in four. */
function expectNoCounts(answers: readonly AnalysisAnswer[]): void {
	const joins = joinCurves(answers);
	const guessed = joins.filter(({ rows, estimated }) => estimated === rows.length);
	expect(joins.length).toBeGreaterThan(20);
	expect(joins.filter(({ stated }) => stated % SMALLEST_CELL)).toEqual([]);
	expect(guessed.length / joins.length).toBeLessThan(0.4);
}

function runAlone(analysis: object): AnalysisAnswer {
	const job = jobOf(SCHEMA, { analyses: [analysis] });
	return showStudyAnswer(job, certify(job, COHORT)).analyses[0]!;
}

it("counts every patient between two curves with revealTimes, and finds the planted one", () => {
	const joins = joinCurves([7, 5].map((step) => runAlone({ ...CURVE, step, revealTimes: true })));
	expect(joins.filter(({ rows, estimated }) => estimated !== rows.length)).toEqual([]);
	expect(joins).toContainEqual({ rows: [PLANTED_ROW], stated: 1, estimated: 1 });
});

it("does not read the planted patient between two times, from an estimate or from its interval", () => {
	const values = [360, 365].map((time) => {
		const [curve] = (runAlone({ ...CURVE, times: [time] }) as { curves: readonly Curve[] }).curves;
		const { estimate, lower, upper } = curve!.atTimes![0]!;
		return [estimate!, lower!, upper!];
	});
	const moved = values[0]!.map((value, at) => Math.round(ROWS.length * (value - values[1]![at]!)));
	// Either nothing moves, or the estimate moves as it would for several patients.
	expect(moved[0]! >= 3 || moved.every((patients) => patients === 0)).toBe(true);
});

describe.each(Object.entries(SEQUENCES))("%s do not count the few events between them", (_, analyses) => {
	it("in separate studies", () => expectNoCounts(analyses.map(runAlone)));

	it("in one study, for any role", async () => {
		const job = jobOf(SCHEMA, { analyses });
		for (const { answer } of await fetchAsEachRole(job, certify(job, COHORT)))
			expectNoCounts(answer.analyses);
	});
});

describe("exact values at two times, with only the planted patient between them, wait for a person", () => {
	const hospital = siteOf(COHORT, (row) => row % SITES === PLANTED_ROW % SITES);
	const tryStudy = (...analyses: object[]) => tryOn(hospital, jobOf(SCHEMA, { analyses }));

	it.each([
		["the totals of two curves", { ...CURVE, horizon: 360 }, (horizon: number) => ({ ...CURVE, horizon })],
		[
			"the totals of two incidences",
			{ ...INCIDENCE, horizon: 360 },
			(horizon: number) => ({ ...INCIDENCE, horizon }),
		],
		["two absolute risks", { ...RISKS, times: [360] }, (time: number) => ({ ...RISKS, times: [time] })],
		["a total and a risk", { ...CURVE, horizon: 360 }, (time: number) => ({ ...RISKS, times: [time] })],
	])("%s", async (_, first, until) => {
		expect((await tryStudy(first, until(365))).findings).toEqual([
			expect.stringContaining("differ for only 1 of"),
		]);
		expect((await tryStudy(first, until(1095))).findings).toEqual([]);
	});
});

describe("curves that end steps at nearby times, with only the planted patient between them, wait for a person", () => {
	const hospital = siteOf(COHORT, (row) => row % SITES === PLANTED_ROW % SITES);
	const studyOf = (...analyses: object[]) =>
		jobOf(SCHEMA, { analyses, derive: { years: { expression: "days / 365.25", bounds: [0, 10] } } });
	const at = (...times: number[]) => ({ ...CURVE, times });

	it.each([
		["two lists of times", at(360, 720), at(365, 720)],
		["a curve with both times", at(360, 365), at(365)],
		["a curve and an incidence", at(360), { ...INCIDENCE, times: [365] }],
		["days and years", at(360), { ...at(1), time: "years" }],
		["a time and a horizon", at(360), { ...CURVE, horizon: 365 }],
		["a time and a step", at(365), { ...CURVE, step: 120 }],
		["two steps", { ...CURVE, step: 360 }, { ...CURVE, step: 365 }],
		["a curve and a risk", at(360), { ...RISKS, times: [365] }],
		[
			"the steps of two baselines",
			{ ...COX, baseline: "common", step: 360 },
			{ ...COX, baseline: "common", step: 365 },
		],
	])("%s", async (_, first, second) => {
		const finding = expect.stringMatching(/up to .* up to .* differ for only 1 of/);
		const together = await tryOn(hospital, studyOf(first, second));
		expect(together.findings).toContainEqual(finding);
		expect(together.flaggedAnalyses).toEqual([1]);
		const earlier = { title: "job a", isAccepted: true, study: studyOf(first) };
		expect((await tryOn(hospital, studyOf(second), [earlier])).findings).toContainEqual(finding);
	});

	it.each([
		["the same times", at(360, 365), { ...at(360, 365), by: "arm" }],
		["no event in between", at(360), at(362)],
		["distant times", at(365), at(300, 730, 1095)],
		["the same step", { ...CURVE, step: 30 }, { ...CURVE, step: 30, by: "arm" }],
	])("but not with %s", async (_, first, second) => {
		expect((await tryOn(hospital, studyOf(first, second))).findings).toEqual([]);
	});
});

it("omits a risk difference whose direction the rounding of a small group may have reversed", async () => {
	const analysis = { kind: "kaplan_meier", time: "days", event: "died", by: "arm", times: [900] };
	const signs = [];
	for (let seed = 1; seed <= 12; seed++) {
		const cohort = generateCohort(seed, { count: 0, died: 0 });
		const table = { ...cohort, arm: cohort.arm!.map((_, row) => (row < 45 ? "drug" : "control")) };
		const readDifference = (keys: object) => {
			const job = jobOf(schemaOf(table), { analyses: [{ ...analysis, ...keys }] });
			return (certify(job, table).analyses[0] as KaplanMeier).riskContrasts![0]!.estimate;
		};
		const shown = readDifference({});
		signs.push(shown && Math.sign(shown * readDifference({ revealTimes: true })!));
	}
	expect(signs).toContain(null);
	expect(signs).toContain(1);
	expect(signs).not.toContain(-1);
});
