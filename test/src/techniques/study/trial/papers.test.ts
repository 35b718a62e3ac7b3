/** Papers and their revisions, tried at sites as unequal as those of real studies. */
import { describe, expect, it } from "vitest";
import { jobOf, PAPER_TABLES, type Study, schemaOf, siteOf, tryOn } from "./trying.ts";

const model =
	(kind: string) =>
	(formula: string, keys = {}) => ({ kind, formula, ...keys });
const [glm, cox] = [model("glm"), model("cox")];
const [meta, validation] = [model("meta_analysis"), model("validation")];
const table = (by: string, columns: string) => ({ kind: "table_one", by, columns: columns.split(" ") });
const curve = (time: string, event: string, by: string, keys = {}) => ({
	kind: "kaplan_meier",
	time,
	event,
	by,
	...keys,
});

/** Returns each site's findings, after it has accepted the earlier studies. */
async function findingsAt(name: string, study: Study, earlier: readonly Study[] = []) {
	const { site, ...records } = PAPER_TABLES[name]!;
	const schema = schemaOf(records);
	const others = earlier.map((one) => ({ title: "job old", isAccepted: true, study: jobOf(schema, one) }));
	const outcomes = [...new Set(site)].sort().map((own) =>
		tryOn(
			siteOf(records, (row) => site![row] === own),
			jobOf(schema, study),
			others,
		),
	);
	return (await Promise.all(outcomes)).map(({ findings }) => findings);
}

describe("the periodontal trial at three clinics", () => {
	const BASELINE = "age bmi black hisp edu htn diabetes tobacco pd0";
	const LIVE = { where: "birth = 'Live birth'" };
	const STUDIES: Study[] = [
		{
			analyses: [
				table("arm", `${BASELINE} clinic`),
				table("site()", `arm ${BASELINE}`),
				glm("preterm ~ arm + age + ns(bmi, 3) + black + htn + tobacco + strata(site())", {
					where: ["birth <> 'Lost to FU'", "age >= 18"],
				}),
				glm("preterm ~ arm + age + bmi + black + (1 | site)"),
				glm("bw ~ arm + age + bmi + tobacco + (1 | site)", LIVE),
				glm("preterm ~ arm + age + bmi + black + tobacco + site()", { impute: true }),
				glm("pd5 ~ arm + pd0 + clinic"),
				meta("preterm ~ arm + age"),
				meta("pd5 ~ arm + pd0"),
				validation("preterm ~ age + bmi + black + pd0"),
			],
		},
		{
			derive: {
				lbw: { expression: "bw < 2500" },
				band: { expression: "bin(age, 20, 30)" },
				chg: { expression: "pd5 - pd0", bounds: [-10, 10] },
			},
			analyses: [
				glm("lbw ~ arm + strata(site())", { family: "poisson" }),
				glm("preterm ~ arm * band"),
				glm("pd5 ~ arm * site() + pd0"),
				glm("pd5 ~ arm + pd0", { impute: { auxiliary: ["age", "clinic"] } }),
				glm("chg ~ arm + ns(bmi, 3) + hisp", { impute: true }),
				{ kind: "propensity", name: "ipw", formula: "tobacco ~ age + bmi + black + edu" },
				glm("preterm ~ tobacco", { weights: "ipw" }),
				glm("preterm ~ arm + (1 | site)"),
				validation("pd5 ~ arm + pd0"),
				table("arm", "birth preterm lbw bw"),
				meta("preterm ~ arm + htn"),
				glm("preterm ~ arm + htn + site()"),
				curve("ga", "preterm", "arm"),
				glm("preterm ~ arm + hisp + bmi", { impute: true }),
				glm("preterm ~ arm", { family: "poisson" }),
			],
		},
		{ analyses: [glm("pd5 ~ arm + pd0"), glm("bw ~ arm + bmi + tobacco", LIVE)] },
		{
			analyses: [
				glm("pd0 ~ hisp + age + site()", { impute: true }),
				glm("pd0 ~ hisp + age + clinic", { impute: true }),
				glm("bw ~ arm * edu + log(bmi) + tobacco"),
				glm("bw ~ arm * ns(bmi, 3)"),
				{ kind: "propensity", name: "ipw", formula: "tobacco ~ age + bmi + edu" },
				curve("ga", "preterm", "tobacco", { weights: "ipw" }),
				curve("ga", "preterm", "site()"),
				glm("pd0 ~ hisp + age + site()"),
			],
		},
	];

	it.each([...STUDIES.keys()])("passes study %i", async (at) => {
		expect(await findingsAt("opt", STUDIES[at]!)).toEqual([[], [], []]);
	});

	it("flags a later model whose rows differ from the first paper's by the few that its conditions exclude", async () => {
		const findings = await findingsAt("opt", STUDIES[1]!, [STUDIES[0]!]);
		const counts = findings.map((own) => own.map((one) => /\(ipw\).* differ by (\d+) /.exec(one)?.[1]));
		// Counted in R, as the rows that only one of the two models has.
		expect(counts).toEqual([["2", "3"], ["4"], ["6"]]);
		expect(await findingsAt("opt", STUDIES[2]!, STUDIES.slice(0, 2))).toEqual([[], [], []]);
	});
});

it("a paper with curves, Cox models and a validation passes at four small hospitals", async () => {
	const survival = (terms: string) => `Surv(days, dfs) ~ ${terms}`;
	const analyses = [
		table("disease", "age dage male fab wait"),
		table("site()", "age male disease"),
		curve("days", "dfs", "disease"),
		curve("days", "dfs", "site()"),
		{ kind: "cumulative_incidence", time: "days", event: "cause", censored: "censored", by: "disease" },
		cox(survival("disease + fab")),
		cox(survival("disease + fab + ns(age, 3)")),
		cox(survival("disease + fab + mtx"), { baseline: "common" }),
		cox(survival("age + site()"), { baseline: "common" }),
		cox(survival("disease + mtx")),
		cox('Surv(days, cause == "relapse") ~ disease + fab'),
		meta(survival("age")),
		meta(survival("disease + fab")),
		validation(survival("disease + fab + age"), { horizon: 365 }),
	];
	expect(await findingsAt("bmt", { analyses })).toEqual([[], [], [], []]);
});

describe("the revisions of a paper on gammopathy", () => {
	const FULL = "sex + age + hgb + creat + mspike";
	const death = (terms: string, keys = {}) => cox(`Surv(futime, death) ~ ${terms}`, keys);
	const STUDIES: Study[] = [
		{
			analyses: [
				table("sex", "age hgb creat mspike"),
				curve("futime", "death", "sex"),
				{ kind: "cumulative_incidence", time: "ptime", event: "event", censored: "censor", by: "sex" },
				death("sex + ns(age, 3) + hgb + creat + mspike"),
				cox('Surv(ptime, event == "pcm") ~ sex + age + mspike'),
			],
		},
		{ analyses: [death("sex + ns(age, 4) + hgb + log(creat) + mspike")] },
		{ analyses: [death(FULL, { horizon: 240 })] },
		{ analyses: [death(FULL, { impute: true })] },
		{ analyses: [death(FULL, { where: "futime > 12" })] },
		{ analyses: [death(FULL, { where: "age >= 40" })] },
		{
			derive: { cr: { expression: "least(creat, 5)", bounds: [0, 5] } },
			analyses: [death("sex + age + hgb + cr + mspike")],
		},
		{ analyses: [death("sex + age")] },
		{ analyses: [death(FULL)] },
		{ analyses: [death("sex + age + hgb")] },
	];
	const findingsOf = (at: number) => findingsAt("mgus2", STUDIES[at]!, STUDIES.slice(0, at));

	it.each([0, 1, 2, 3, 4, 7, 8, 9])("pass study %i after those before it", async (at) => {
		expect(await findingsOf(at)).toEqual([[], [], []]);
	});

	it("are flagged once for leaving out the few young patients", async () => {
		const [large, ...smaller] = await findingsOf(5);
		expect(large).toEqual([]);
		expect(smaller.map((findings) => findings.at(-1))).toEqual(
			[7, 2].map((units) => expect.stringContaining(`by ${units} of your records, and not because`)),
		);
	});

	it("are flagged once for capping a few values", async () => {
		const capped = [expect.stringMatching(/^The values of `cr` .* and of `creat` /)];
		expect(await findingsOf(6)).toEqual([capped, capped, capped]);
	});
});
