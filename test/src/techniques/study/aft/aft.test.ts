import { describe, expect, it } from "vitest";
import { checkAnyJob } from "#src/catalog/specification.ts";
import type { AftFit } from "#src/techniques/study/aft/aft.ts";
import { studies } from "#src/techniques/study/technique.ts";
import { publish, type Row } from "../presentation/publishing.ts";
import { finishedStudy } from "../presentation/studies.ts";
import { expectAgreement, readRows, readStored } from "../regression/agreement.ts";
import { refusalOf } from "../regression/fitting.ts";
import { jobOf, schemaOf, TABLES, tryOn } from "../trial/trying.ts";

const { made: MADE, fits: IN_R } = readStored("aft");
const LUNG = readRows("terms.lung", ["time", "status", "age", "sex", "wt.loss"]);
const ROTTERDAM = readRows("rotterdam", ["dtime", "death", "size", "hormon", "age", "nodes", "chemo"]);
const AT_TWELVE_SITES = ROTTERDAM.map((row, at) => ({ ...row, site: at % 12 }));
const INFECTIONS = readRows("terms.cgd", ["id", "tstart", "tstop", "status", "treat", "age"]);

const OF_LUNG = "Surv(time, status == 2) ~ age + factor(sex) + wt.loss";
const OF_PERSONS = "Surv(tstop - tstart, status) ~ treat + age";
const OF_RARE = "Surv(rare, rare < 365) ~ x + arm";
const SPLINE = "ns(age, knots = c(48, 61), Boundary.knots = c(35, 77))";

const fitAft = (rows: readonly Row[], keys: object, options = {}) =>
	publish<AftFit>(rows, { kind: "aft", ...keys }, options);

describe.each(["weibull", "exponential", "lognormal", "loglogistic"])("the %s model", (distribution) => {
	it.each<[string, Row[], object]>([
		["lung", LUNG, { formula: OF_LUNG }],
		["empty", LUNG, { formula: "Surv(time, status == 2) ~ 1" }],
		["spline", ROTTERDAM, { formula: `Surv(dtime, death) ~ size * hormon + ${SPLINE}` }],
		["horizon", ROTTERDAM, { formula: "Surv(dtime, death) ~ log1p(nodes)", horizon: 1000 }],
		["sites", AT_TWELVE_SITES, { formula: "Surv(dtime, death) ~ age + chemo + cluster(site())" }],
		["persons", INFECTIONS, { formula: OF_PERSONS }],
		["weighted", MADE, { formula: OF_RARE, weights: "w" }],
		["robust", MADE, { formula: OF_RARE, weights: "w", errors: "robust" }],
		["tight", MADE, { formula: "Surv(tight, died) ~ x + arm" }],
		["wide", MADE, { formula: "Surv(wide, died) ~ x + arm" }],
	])("equals survreg: %s", (name, rows, keys) => {
		const { result, totals, text, csv, figures } = fitAft(rows, { distribution, ...keys });
		const inR = IN_R[name][distribution];
		expectAgreement(result, inR);
		expect(result.scale / inR.scale).toBeCloseTo(1, 6);
		expect(result.logLikelihood).toBeCloseTo(inR.logLikelihood, 5);
		expect(result.aic).toBeCloseTo(inR.aic, 5);

		const isTested = result.errors === "model" && name !== "empty";
		expect(result.tests?.map(({ statistic }) => statistic)).toEqual(
			isTested ? [expect.closeTo(inR.ratio, 4)] : undefined,
		);
		expect(result.warnings.map(({ code }) => code)).toEqual(name === "sites" ? ["study.few_clusters"] : []);
		expect(totals.length).toBeLessThanOrEqual(name === "tight" || name === "wide" ? 30 : 16);
		expect(text + csv + figures()).not.toMatch(/undefined|NaN/);
	});
});

it("equals survreg on streamed records of persons", () => {
	const { result } = fitAft(INFECTIONS, { formula: OF_PERSONS }, { blockUnits: 17 });
	expectAgreement(result, IN_R.persons.weibull);
	expect(result).toMatchObject({ distribution: "weibull", errors: "clustered", persons: 128, events: 76 });
});

it("shows time ratios, the scale and the tests of terms", () => {
	const { result, titles, text, csv, figures } = fitAft(ROTTERDAM, {
		formula: "Surv(dtime, death) ~ size + ns(age, 3)",
	});
	expect(titles[0]).toContain("Weibull accelerated failure time model");
	expect(result.terms!.map(({ test }) => test!.degreesOfFreedom)).toEqual([[2], [3]]);
	expect(result.coefficients.at(-1)).not.toHaveProperty("ratio");
	for (const part of ["Time ratio (95% CI)", "The scale is 0.", "Likelihood ratio test", "Nonlinear part"])
		expect(text).toContain(part);
	expect(text + figures()).not.toContain("Log(scale)");
	expect(csv).toMatch(/timeRatio,size>50,/);
	expect(figures()).toContain("Time ratio by age");
});

describe("the guards", () => {
	/** The first `events` of 90 rows have an event. */
	const makeRows = (events = 45, change: (row: number) => Row = () => ({})): Row[] =>
		Array.from({ length: 90 }, (_, row) => ({
			t: 2 + ((row * 37) % 61),
			died: Number(row < events),
			x: (row * 11) % 23,
			...change(row),
		}));
	const refuse = (rows: Row[], terms = "x", keys = {}) =>
		refusalOf(() => fitAft(rows, { formula: `Surv(t, died) ~ ${terms}`, ...keys }));

	it.each([
		[0, "few_events"],
		[9, "few_events"],
		[10, undefined],
		[80, undefined],
		[81, "few_censored"],
		[90, undefined],
	])("with %i events in 90 records give %s", (events, variant) => {
		expect(refuse(makeRows(events))?.facts.variant).toBe(variant);
	});

	it("count persons, after the horizon, and with site() at each organization", () => {
		const ofPersons = (persons: number) => makeRows(45, (row) => ({ id: row < 45 ? row % persons : row }));
		expect(refuse(ofPersons(10))).toBeUndefined();
		expect(refuse(ofPersons(9))?.facts.variant).toBe("few_events");
		expect(refuse(makeRows(85), "x", { horizon: 50 })).toBeUndefined();
		expect(refuse(makeRows(90), "x", { horizon: 60 })?.facts.variant).toBe("few_censored");
		expect(refuse(makeRows(30), "x + site()")).toBeUndefined();
		expect(refuse(makeRows(29), "x + site()")?.facts.variant).toBe("site_term");
	});

	it.each([1, 20])("refuse %i times of 0", (zeros) => {
		const rows = makeRows(45, (row) => (row < zeros ? { t: 0 } : {}));
		expect(refuse(rows)?.facts).toEqual({ variant: "zero_times", time: "t" });
		expect(refuse(rows, "x", { where: "I(t > 0)" })).toBeUndefined();
	});

	it.each<[string, (row: number) => Row, string, string]>([
		["a rare time", (row) => ({ t: row < 9 ? 5 : 30 }), "x", "study.disclosive"],
		["a constant time", () => ({ t: 30.5 }), "x", "study.outcome"],
		["a level without events", (row) => ({ g: row < 70 ? "a" : "b" }), "x + g", "study.separation"],
		["collinear terms", () => ({}), "x + I(2 * x)", "study.collinear"],
		["a perfect fit", () => ({}), "log(t)", "study.not_converged"],
	])("refuse %s", (_, change, terms, code) => {
		expect(refuse(makeRows(45, change), terms)).toMatchObject({
			code,
			message: expect.not.stringContaining("ridge"),
		});
	});

	it.each([
		["Surv(t, died) ~ x + offset(x)", "does not support an offset"],
		["Surv(t, died) ~ 0 + x", "requires an intercept"],
		["Surv(t, died) ~ x + strata(site())", "strata() belongs in a cox analysis"],
		["Surv(x, t, died) ~ 1", "Only a cox analysis"],
		["t ~ x", "needs a time and an event"],
	])("refuse %s before approval", (formula, message) => {
		expect(() => fitAft(makeRows(), { formula })).toThrow(message);
	});

	it("include the local trial, which sees the logarithm of the time", async () => {
		const analyses = [{ kind: "aft", formula: "Surv(time, cens) ~ horTh + age" }];
		const tryTable = async (table: typeof TABLES.gbsg2 & object, all: object[] = analyses) =>
			(await tryOn(table, jobOf(schemaOf(table), { analyses: all }))).findings;
		const table = TABLES.gbsg2!;

		expect(await tryTable(table)).toEqual([]);
		expect(await tryTable(table, [...analyses, { ...analyses[0], where: "age > 21" }])).not.toEqual([]);
		expect(await tryTable({ ...table, time: table.time!.with(0, 1e-200) })).not.toEqual([]);
	});
});

it("states its sums, and has no private form", () => {
	const analyses = [{ kind: "aft", formula: "Surv(t, died) ~ 1" }];
	const job = jobOf(schemaOf({ t: [1, 9], died: [0, 1] }), { analyses });
	expect(JSON.stringify(studies.disclosure(job))).toContain("the number of events in each level");

	const privacy = { mechanism: "distributed_gaussian", epsilon: 1 };
	const file = { name: "s", technique: "study", data: { set: "t" }, privacy, analyses };
	expect(() => checkAnyJob(file)).toThrow("no differentially private form");
});

it("takes propensity weights and a cohort, in a whole study", () => {
	const formula = "Surv(time, cens) ~ horTh";
	const analyses = [
		{ kind: "propensity", name: "ipw", formula: "horTh ~ age + pnodes" },
		{ kind: "aft", formula, weights: "ipw" },
		{ kind: "aft", formula, distribution: "lognormal", where: "age > 50" },
	];
	const [, weighted, older] = finishedStudy(analyses).answer.analyses;
	expect(weighted).toMatchObject({
		errors: "robust",
		events: 299,
		warnings: [{ code: "study.known_weights" }],
	});
	expect(weighted).not.toHaveProperty("aic");
	expect(older).toMatchObject({ records: 397, flow: { selected: 397 }, tests: [{ degreesOfFreedom: [1] }] });
});
