import { describe, expect, it } from "vitest";
import type { GlmFit } from "#src/techniques/study/contract/answer.ts";
import { studies } from "#src/techniques/study/technique.ts";
import { fitOn, jobOn, makeHospitals } from "../mixed/hospitals.ts";
import { publish, type Row } from "../presentation/publishing.ts";
import { expectAgreement, readRows, readStored } from "../regression/agreement.ts";
import { refusalOf } from "../regression/fitting.ts";
import { jobOf, type Study, schemaOf, type Table } from "../trial/trying.ts";

const { made, pairs: PAIRS, fits: IN_R } = readStored("gee");
const MADE: Row[] = made;
const VISITS = readRows("cohort", ["id", "day", "age", "sex", "bili", "stage"]);
const HOSPITALS: Table = {
	...Object.fromEntries(Object.keys(MADE[0]!).map((name) => [name, MADE.map((row) => row[name]!)])),
	node: MADE.map(({ h }) => Number(h) % 3),
};

const gee = (formula: string, keys: object = {}) => ({
	kind: "glm",
	formula,
	correlation: "exchangeable",
	...keys,
});

function expectAsInR(fit: GlmFit, name: string): void {
	expectAgreement(fit, IN_R[name]);
	expect(fit.workingCorrelation!.estimate).toBeCloseTo(IN_R[name].correlation, 5);
	expect(fit.workingCorrelation!.scale / IN_R[name].scale).toBeCloseTo(1, 5);
	for (const field of ["degreesOfFreedom", "logLikelihood", "deviance"])
		expect(fit).not.toHaveProperty(field);
}

describe.each([undefined, 37])("a fit in blocks of %s units", (blockUnits) => {
	it.each<[string, Row[], object]>([
		["linear", VISITS, gee("log(bili) ~ I(day / 365) + age + sex")],
		["logistic", VISITS, gee("I(stage == 4) ~ ns(age, knots = 50, Boundary.knots = c(35, 70)) + log(bili)")],
		["negative", PAIRS, gee("y ~ x")],
		["sites", MADE, gee("count ~ x + cluster(site())", { family: "poisson" })],
	])("equals geeglm: %s", (name, rows, analysis) => {
		const { result, totals } = publish<GlmFit>(rows, analysis, { blockUnits });
		expectAsInR(result, name);
		expect(totals.length).toBeLessThanOrEqual(30);
	});

	it.each<[string, object]>([
		["strong", gee("y ~ x + arm + cluster(h)")],
		["rates", gee("count ~ x + arm + cluster(h)", { family: "poisson", offset: "log(years)" })],
		["events", gee("event ~ 0 + arm + x + cluster(h)")],
	])("equals geeglm with a column of clusters: %s", (name, analysis) => {
		const fit = fitOn(HOSPITALS, analysis, { blockUnits });
		expectAsInR(fit, name);
		expect(fit).toMatchObject({ errorClusters: { column: "h", clusters: 45 }, warnings: [] });
	});
});

it("shows the working correlation, and claims no small-sample factor", () => {
	const { titles, text, csv } = publish(MADE, gee("count ~ x + cluster(site())", { family: "poisson" }));
	expect(titles[0]).toContain("Poisson regression by generalized estimating equations");
	expect(text).toContain("The exchangeable working correlation is 0.");
	expect(text).toContain("over G = 12 organizations.");
	expect(text).not.toMatch(/undefined|NaN|Student|overdispers/);
	expect(csv).toContain("workingCorrelation");
});

it("has crude effects, subgroups and standardized means", () => {
	const keys = { crude: true, standardize: "sex", subgroups: { effect: "day", by: ["sex"] } };
	const { result } = publish<GlmFit>(VISITS, gee("log(bili) ~ day + sex", keys));
	const alone = publish<GlmFit>(VISITS, gee("log(bili) ~ sex")).result;
	const estimate = expect.closeTo(alone.coefficients[1]!.estimate!, 6);
	expect(result).toMatchObject({ crude: [{ term: "day" }, { term: "sex", coefficients: [{ estimate }] }] });
	expect(result).toMatchObject({
		subgroups: { by: [{ levels: [{}, {}] }] },
		standardized: { quantity: "mean" },
	});
});

describe("the guards", () => {
	const refuse = (rows: Row[], analysis = gee("y ~ x")) => refusalOf(() => publish(rows, analysis));
	const withRepeats = (persons: number) =>
		PAIRS.map((row: Row, at: number) => ({ ...row, id: at < 2 * persons ? row.id : 1000 + at }));

	it.each(["gaussian", "poisson"])("need 10 persons with several records in the %s family", (family) => {
		const analysis = gee("I(abs(x)) ~ 1", { family });
		expect(refuse(withRepeats(10), analysis)).toBeUndefined();
		expect(refuse(withRepeats(9), analysis)).toMatchObject({
			code: "study.disclosive",
			facts: { variant: "gee" },
		});
		expect(refuse(withRepeats(0), gee("I(x > 0) ~ 1", { family }))).toMatchObject({
			code: "study.too_few_records",
			facts: { variant: "gee" },
		});
	});

	it("need 10 records in all small clusters together", () => {
		const refuseWith = (small: number[]) =>
			refusalOf(() => fitOn(makeHospitals([...new Array(12).fill(20), ...small]), gee("y ~ x + cluster(h)")));
		expect(refuseWith([5, 5])).toBeUndefined();
		expect(refuseWith([5, 4])).toMatchObject({
			facts: { variant: "gee" },
			message: expect.not.stringContaining("|"),
		});
	});

	it("refuse a correlation that is too negative for the largest cluster", () => {
		const rows = PAIRS.map((row: Row, at: number) => ({ ...row, id: at < 6 ? 0 : row.id }));
		expect(refuse(rows)?.facts.variant).toBe("gee_correlation");
	});

	it("refuse a correlation of 1, and a perfect fit", () => {
		const rows = PAIRS.map((row: Row) => ({ ...row, y: Number(row.id) % 7 }));
		expect(refuse(rows)?.facts.variant).toBe("gee_correlation");
		expect(refuse(rows, gee("y ~ I(2 * y)"))?.code).toBe("study.not_converged");
	});

	it.each([
		[gee("y ~ x"), "needs clusters"],
		[gee("y ~ x + (1 | h)"), "random effects or strata()"],
		[gee("y ~ x + cluster(h)", { weights: "days" }), "combined with `weights`"],
		[gee("y ~ x + cluster(h)", { ridge: 1 }), "combined with `ridge`"],
		[gee("y ~ x", { impute: true }), "combined with `impute`"],
		[gee("y ~ x", { errors: "model" }), "implies robust standard errors"],
		[gee("days ~ x + cluster(h)", { family: "quasipoisson" }), "applies only to the gaussian"],
	])("refuse %o before approval", (analysis, message) => {
		expect(() => jobOn(makeHospitals([20, 20]), analysis)).toThrow(message);
	});
});

it("states its sums, and has no private form", () => {
	const job = jobOn(makeHospitals([20, 20]), gee("y ~ x + cluster(h)"));
	expect(JSON.stringify(studies.disclosure(job))).toMatch(
		/with a working correlation.*they are its own totals/,
	);

	const privacy = { mechanism: "distributed_gaussian", epsilon: 1 };
	expect(() =>
		jobOf(schemaOf({ x: [1, 5], y: [2, 7] }), { analyses: [gee("y ~ x")], privacy } as Study),
	).toThrow("`correlation` has no differentially private form");
});
