import { describe, expect, it } from "vitest";
import type { CoxFit } from "#src/techniques/study/contract/answer.ts";
import { findObstacle } from "#src/techniques/study/models/listFits.ts";
import { publish } from "../presentation/publishing.ts";
import { bmt, colon, findGap, inR, listCodes, mgus, pbc, run, veteran } from "./cases.ts";

function measureGaps({ coefficients }: CoxFit, name: string): [estimates: number, errors: number] {
	const { estimates, errors } = inR[name]!;
	const values = coefficients.map(({ estimate }) => estimate);
	const ownErrors = coefficients.map(({ standardError }) => standardError);
	return [findGap(values, estimates!, errors), findGap(ownErrors, errors!)];
}

describe("a Fine-Gray model", { tags: ["slow"] }, () => {
	const ofMgus = {
		kind: "cox",
		formula: 'Surv(ptime, event == "pcm") ~ age + sex + mspike',
		competing: ["death"],
	};
	const ofBmt = {
		kind: "cox",
		formula: 'Surv(days, cause == "relapse") ~ disease + age + fab',
		competing: ["death"],
	};
	const ofPbc = {
		kind: "cox",
		formula: "Surv(time, status == 2) ~ age + log(bili) + protime",
		competing: [1],
	};

	it.each([
		["fineGrayMgus", mgus, ofMgus],
		["fineGrayHorizon", mgus, { ...ofMgus, horizon: 120 }],
		["fineGrayBmt", bmt, ofBmt],
		["fineGrayPbc", pbc, ofPbc],
		["fineGrayStrata", pbc, { ...ofPbc, formula: `${ofPbc.formula} + strata(sex)`, weights: "w" }],
	])("equals finegray and coxph in %s, also streamed", (name, rows, analysis) => {
		for (const blockUnits of [undefined, 100])
			expect(Math.max(...measureGaps(run<CoxFit>(rows, analysis, blockUnits).result, name))).toBeLessThan(
				1e-5,
			);
	});

	it.each([
		["pooledMgus", mgus, ofMgus],
		["pooledBmt", bmt, ofBmt],
		["pooledPbc", pbc, ofPbc],
	])("is close to the model without strata in %s", (name, rows, analysis) => {
		expect(measureGaps(run<CoxFit>(rows, analysis).result, name)[0]).toBeLessThan(0.25);
	});

	it.each([
		["pooledMgus", 0.01, mgus, ofMgus],
		["pooledHorizon", 0.001, mgus, { ...ofMgus, horizon: 120 }],
		["pooledBmt", 0.01, bmt, ofBmt],
		["pooledPbc", 0.03, pbc, ofPbc],
		// The men's stratum has only two intervals.
		["pooledStrata", 0.3, pbc, { ...ofPbc, formula: `${ofPbc.formula} + strata(sex)`, weights: "w" }],
	])(
		"approximates the pooled model with a common baseline in %s, also streamed",
		(name, limit, rows, analysis) => {
			const common = { ...analysis, baseline: "common", revealTimes: true };
			const [{ result }, streamed] = [run<CoxFit>(rows, common), run<CoxFit>(rows, common, 100)];
			expect(Math.max(...measureGaps(result, name))).toBeLessThan(limit);
			expect(result).toMatchObject({ method: "common_baseline", errors: "robust" });
			expect(findGap(streamed.result.covariance.flat(), result.covariance.flat() as number[])).toBeLessThan(
				1e-6,
			);
		},
	);

	it("pools organizations that lack the event or the competing event", () => {
		const causes = [...new Set(bmt.map(({ cause }) => cause))];
		const rows = bmt.map((row) => ({ ...row, site: causes.indexOf(row.cause) }));
		const { result } = run<CoxFit>(rows, { ...ofBmt, baseline: "common", revealTimes: true });
		expect(Math.max(...measureGaps(result, "pooledBmt"))).toBeLessThan(0.01);
	});

	it("equals the pooled model if each event has its own interval", () => {
		const common = { ...ofBmt, baseline: "common", revealTimes: true };
		const { result, methods } = publish<CoxFit>(bmt, common, { smallestCell: 1 });
		expect(Math.max(...measureGaps(result, "pooledBmt"))).toBeLessThan(1e-3);
		expect(JSON.stringify(methods)).toMatch(/Fine-Gray model.*common to all.*weights for censoring/);
	});

	it("says what it is, and has no measure that needs a likelihood or a baseline", () => {
		const { result, titles, text } = run<CoxFit>(bmt, ofBmt);
		expect(result).toMatchObject({ competing: ["death"], errors: "robust", events: 42, warnings: [] });
		expect(result.tests!.map(({ name }) => name)).toEqual(["Wald"]);
		expect([result.concordance, result.baselineHazard]).toEqual([undefined, undefined]);
		expect(titles).toEqual(["Analysis 1: Fine-Gray regression"]);
		expect(text).toContain("Subdistribution hazard ratio (95% CI)");
		expect(findObstacle(result)).toContain("cumulative_incidence");
	});

	it("needs no competing event, or at least ten", () => {
		const deaths = bmt.filter(({ cause }) => cause === "death");
		const keep = (count: number) => [
			...bmt.filter(({ cause }) => cause !== "death"),
			...deaths.slice(0, count),
		];
		expect(listCodes(run(keep(10), ofBmt).result)).toEqual([]);
		expect(() => run(keep(9), ofBmt)).toThrow("Fewer than 10 records or persons have a competing event");

		const none = run<CoxFit>(bmt, { ...ofBmt, where: "cause != 'death'" }).result;
		const plain = run<CoxFit>(keep(0), { kind: "cox", formula: ofBmt.formula, errors: "robust" }).result;
		expect(listCodes(none)).toEqual(["study.no_competing_events"]);
		expect(findGap(none.covariance.flat(), plain.covariance.flat() as number[])).toBeLessThan(1e-5);
	});

	it("refuses a term that the organizations absorb", () => {
		const rows = bmt.map((row) => ({ ...row, beds: 0.1 + 0.7 * Number(row.site) }));
		expect(() => run(rows, { ...ofBmt, formula: `${ofBmt.formula} + beds` })).toThrow(
			expect.objectContaining({ code: "study.collinear" }),
		);
	});
});

describe("split follow-up", { tags: ["slow"] }, () => {
	const formula = "Surv(time, status) ~ trt + karno + prior";
	const ofVeteran = { kind: "cox", formula, splitAt: [90, 180], splitTerms: ["karno"] };

	it.each([
		["splitVeteran", ofVeteran],
		["splitWeighted", { ...ofVeteran, formula: `${formula} + strata(celltype)`, weights: "w" }],
		["splitLate", { ...ofVeteran, formula: formula.replace("(", "(diagtime, ") }],
	])("equals survSplit and coxph in %s, also streamed", (name, analysis) => {
		for (const blockUnits of [undefined, 20]) {
			const { result } = run<CoxFit>(veteran, analysis, blockUnits);
			expect(Math.max(...measureGaps(result, name))).toBeLessThan(1e-5);
			expect(findGap([result.split!.terms[0]!.test!.statistic], inR[name]!.test!)).toBeLessThan(1e-5);
		}
	});

	it("is close to R with a common baseline", () => {
		const gaps = measureGaps(
			run<CoxFit>(veteran, { ...ofVeteran, baseline: "common" }).result,
			"splitCommon",
		);
		expect(gaps[0]).toBeLessThan(0.15);
	});

	it("splits each level of a factor, and counts records instead of periods", () => {
		const analysis = {
			kind: "cox",
			formula: "Surv(time, status) ~ rx + nodes",
			splitAt: [730],
			splitTerms: ["rx"],
		};
		const { result, text, figures } = run<CoxFit>(colon, analysis);
		expect(Math.max(...measureGaps(result, "splitFactor"))).toBeLessThan(1e-5);
		expect(result).toMatchObject({ records: 911, dropped: 18, errors: "model", warnings: [] });
		expect(result.terms!.map(({ test }) => test!.degreesOfFreedom[0])).toEqual([4, 1]);
		expect([result.predictor, result.baselineHazard]).toEqual([undefined, undefined]);
		expect(text).toMatch(/rxLev\+5FU:\(730,Inf\) \| 0\.66 \(0\.48 to 0\.92\)/);
		expect(text).toMatch(/\nrx \| [\d.]+ \| 2 \| 0\.\d+/);
		expect(figures()).toContain("rxObs:(0,730]");
	});

	it("needs ten events in each period", () => {
		const rows = Array.from({ length: 60 }, (_, at) => ({
			time: at + 1,
			status: 1,
			age: 40 + ((7 * at) % 30),
		}));
		const at = (splitAt: number[]) =>
			run<CoxFit>(rows, { kind: "cox", formula: "Surv(time, status) ~ age", splitAt });
		expect(at([10, 20]).result.coefficients).toHaveLength(3);
		expect(() => at([10, 19])).toThrow("have an event in the period (10,19]");
	});
});
