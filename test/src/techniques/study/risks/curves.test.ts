import { describe, expect, it } from "vitest";
import type { KaplanMeier } from "#src/techniques/study/contract/answer.ts";
import { colon, expectComparison, inR, listCodes, lung, run, veteran } from "./cases.ts";

const curves = (by: string | undefined, keys: object) => ({
	kind: "kaplan_meier",
	revealTimes: true,
	time: "time",
	event: "status",
	...(by && { by }),
	...keys,
});

describe("restricted means", { tags: ["slow"] }, () => {
	it.each([
		["restrictedLung", lung, curves("sex", { restrictedMean: 730 })],
		["restrictedColon", colon, curves("rx", { restrictedMean: 1825.5 })],
		["restrictedBeyondZero", veteran, curves("trt", { restrictedMean: 900 })],
		["restrictedWeighted", veteran, curves("trt", { restrictedMean: 365, weights: "w" })],
	])("equal R's in %s", (name, rows, analysis) => {
		expectComparison(run<KaplanMeier>(rows, analysis).result.restrictedMeans!, inR[name]!);
	});

	it("are shown, and take no further sum", () => {
		const { text, csv, totals } = run(lung, curves("sex", { restrictedMean: 730 }));
		expect(text).toContain("730 | sex: 1 | 311 (273 to 349)");
		expect(text).toContain("730 | sex: 2 | 124 (58 to 189) | <0.001 | 1.40 (1.18 to 1.66)");
		expect(csv).toContain("restrictedMeanDifference,,1,2,730,123.587");
		expect(totals).toEqual(run(lung, curves("sex", {})).totals);
	});

	it("end with a group's follow-up", () => {
		const at = (restrictedMean: number) => run<KaplanMeier>(lung, curves("sex", { restrictedMean })).result;
		expect(listCodes(at(965))).toEqual([]);
		const short = at(966);
		expect(short.restrictedMeans!.estimates.map(({ estimate }) => estimate === null)).toEqual([false, true]);
		expect(short.restrictedMeans!.contrasts.map(({ estimate }) => estimate)).toEqual([null, null]);
		expect(listCodes(short)).toEqual(["study.short_follow_up/restricted_mean"]);
		expect(() => run(lung, curves("sex", { restrictedMean: 731, horizon: 730 }))).toThrow("censored at 730");
	});

	it("are the whole time before the first event, and have no contrasts for one curve", () => {
		expect(run<KaplanMeier>(lung, curves(undefined, { restrictedMean: 4 })).result.restrictedMeans).toEqual({
			estimates: [{ group: "all", time: 4, estimate: 4, lower: null, upper: null, standardError: null }],
			contrasts: [],
		});
	});
});

describe("the risks of curves", { tags: ["slow"] }, () => {
	it.each([
		["curveRisks", lung, curves("sex", { times: [180, 365] })],
		["curveRisksWeighted", veteran, curves("trt", { times: [30, 180], weights: "w" })],
	])("are compared as from survfit in %s", (name, rows, analysis) => {
		const contrasts = run<KaplanMeier>(rows, analysis).result.riskContrasts!;
		expectComparison({ estimates: [], contrasts }, { ...inR[name]!, estimates: [], errors: [] });
	});
});
