/** What the keys for absolute risks, competing events and periods refuse, disclose and show to the local trial. */
import { describe, expect, it } from "vitest";
import { kindOf, settingOf, studyOf } from "#src/techniques/study/job/analyses.ts";
import { analysisText } from "#src/techniques/study/job/analysisText.ts";
import { jobOf, schemaOf, siteOf, TABLES, tryOn } from "../trial/trying.ts";

const schema = schemaOf(TABLES.pbc!);
const jobWith = (...analyses: object[]) => jobOf(schema, { analyses });
const glm = (terms: string, standardize: unknown, keys = {}) => ({
	kind: "glm",
	formula: `hepato ~ ${terms}`,
	standardize,
	...keys,
});
const cox = (keys: object, terms = "sex + age") => ({
	kind: "cox",
	formula: `Surv(time, status == 2) ~ ${terms}`,
	...keys,
});
const curves = { kind: "kaplan_meier", time: "time", event: "hepato", restrictedMean: 365 };

describe("a job", () => {
	it.each([
		[glm("sex", "trt"), 'Make "trt" a term'],
		[glm("sex + age", "age"), "List the values to compare"],
		[glm("sex + age", [{ age: 500 }]), "within its bounds, 26 to 79"],
		[glm("sex", [{ sex: "x" }]), 'has no level "x"'],
		[glm("sex", [{ sex: "m" }, { sex: "m" }]), "twice"],
		[glm("I(age > chol)", [{ age: 60 }]), "must set all of age, chol"],
		[glm("sex + (1 | site)", "sex"), "random effects"],
		[glm("sex + chol", "sex", { impute: true }), "with `impute`"],
		[glm("sex", "sex", { ridge: 1 }), "with `ridge`"],
		[cox({ standardize: "sex" }), "needs the times"],
		[cox({ standardize: "sex", times: [365] }, "age + strata(sex)"), 'Make "sex" a term'],
		[cox({ times: [366], horizon: 365 }), "follow-up ends at 365"],
		[cox({ times: [365], weights: "bili" }), "with `weights`"],
		[cox({ times: [365] }, "age + cluster(site())"), "with cluster()"],
		[cox({ competing: [2] }), 'counts "2" as its event'],
		[cox({ competing: [3] }), 'has no level "3"'],
		[cox({ competing: [1], baseline: "common" }), "Set `revealTimes: true`"],
		[cox({ competing: [1], splitAt: [365] }), "with `splitAt`"],
		[cox({ splitTerms: ["age"] }), "needs the times"],
		[cox({ splitAt: [365], splitTerms: ["agee"] }), 'Did you mean "age"'],
		[cox({ splitAt: [365], horizon: 365 }), "follow-up ends at 365"],
	])("is refused for %j", (analysis, message) => {
		expect(() => studyOf(jobWith(analysis))).toThrow(message);
	});

	it.each([
		[glm("sex", "sex"), "weighted by those derivatives"],
		[cox({ times: [365] }), "risk-weighted mean of every term"],
		[cox({ competing: [1] }), "with a competing event"],
		[cox({ competing: [1], baseline: "common", revealTimes: true }), "how their follow-up ended"],
		[cox({ competing: [1], baseline: "common", revealTimes: true }), "its competing event is the only one"],
		[cox({ splitAt: [365] }), "who reach each period"],
		[curves, "in intervals that hold at least 10"],
		[{ ...curves, revealTimes: true }, "for every single record"],
	])("with %j needs an exact study, and states its sums", (analysis, revealed) => {
		const job = jobWith(analysis);
		const [spec, setting] = [job.analyses[0]!, settingOf(job)];
		expect(kindOf(spec).reveals(spec, setting).join()).toContain(revealed);
		expect(() => kindOf(spec).private!(spec, setting, undefined)).toThrow("no differentially private form");
	});

	it("has at most 40 pairs of a scenario and a time", () => {
		const build = (ages: number) => {
			const standardize = Array.from({ length: ages }, (_, at) => ({ age: 40 + at }));
			return studyOf(jobWith(cox({ standardize, times: [365, 730, 1095, 1460] })));
		};
		expect(() => build(10)).not.toThrow();
		expect(() => build(11)).toThrow("44 estimates (one for each scenario and time), and the limit is 40");
	});

	it("shows its scenarios to approvers", () => {
		const [spec] = jobWith(glm("sex + age", [{ sex: "f", age: 60 }, {}])).analyses;
		expect(analysisText(spec!)).toContain("standardize: {age = 60, sex = f}, {}");
	});
});

it.each([
	{ baseline: "common", revealTimes: true },
	{ proportionalHazardsTest: "km", revealTimes: true },
])("the statement's summary admits that %o reveals each event's time", (keys) => {
	const summarize = (own: object) => {
		const job = jobWith(cox(own));
		const [spec, kind] = [job.analyses[0]!, kindOf(job.analyses[0]!)];
		return kind.disclosedAs.describe([{ spec, kind }], settingOf(job));
	};
	expect(summarize(keys)).toContain("the time of every single event");
	expect(summarize({})).not.toContain("every single event");
});

describe("the local trial", () => {
	const site = siteOf(TABLES.pbc!, (row) => row % 3 === 0);
	const listFindings = async (...analyses: object[]) => (await tryOn(site, jobWith(...analyses))).findings;

	it("passes an ordinary study", async () => {
		const analyses = [
			cox({}),
			cox({ standardize: "sex", times: [365, 1825, 3000] }, "sex * age"),
			cox({ competing: [1] }),
			cox({ splitAt: [1825] }),
			glm("sex * age", "sex"),
		];
		expect(await listFindings(...analyses)).toEqual([]);
	});

	it.each(["times", "splitAt"])("flags two %s with one event between them", async (key) => {
		const events = site.time!.filter((_, row) => site.status![row] === 2).map(Number);
		const middle = events.sort((one, other) => one - other)[25]!;
		expect(await listFindings(cox({ [key]: [middle - 0.5] }), cox({ [key]: [middle] }))).not.toEqual([]);
	});
});
