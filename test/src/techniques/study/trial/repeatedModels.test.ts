/** Which analyses count as one model with and without a patient who has no BMI. */
import { expect, it } from "vitest";
import type { Fit } from "#src/techniques/study/contract/answer.ts";
import { countTermUnits } from "#src/techniques/study/results/rareTerms.ts";
import { fetchAsEachRole } from "../gate/fetching.ts";
import { generateCohort } from "../gate/patients.ts";
import { runInTurn } from "../gate/showingNode.ts";
import { jobOf, schemaOf, tryOn } from "./trying.ts";

const COHORT = generateCohort(1, { count: 1, died: 1 });
const TABLE = { ...COHORT, age: COHORT.age!.with(1, 60), cd4: COHORT.cd4!.with(1, 500) };
const COMPLETE = { where: "bmi is not null" };
const CURVES = { kind: "kaplan_meier", time: "days", event: "died", by: "arm" };
const COX = { kind: "cox", formula: "Surv(days, died) ~ arm" };
const IPW = { kind: "propensity", name: "ipw", formula: "arm ~ age + bmi" };

const logistic = (terms: string, keys = {}) => ({
	kind: "glm",
	family: "binomial",
	formula: `died ~ ${terms}`,
	...keys,
});
const study = (analyses: object[]) => jobOf(schemaOf(TABLE), { analyses });

async function listFindings(analyses: object[], earlier?: object[]) {
	const others = earlier ? [{ title: "job earlier", isAccepted: true, study: study(earlier) }] : [];
	return (await tryOn(TABLE, study(analyses), others)).findings;
}

it.each([CURVES, COX, logistic("arm")])(
	"does not hold %j beside itself with propensity weights",
	async (one) => {
		expect(await listFindings([IPW, one, { ...one, weights: "ipw" }])).toEqual([]);
	},
);

it("does not hold a weighted model after its propensity model gained a term", async () => {
	const weighted = { ...COX, weights: "ipw" };
	expect(await listFindings([IPW, weighted], [{ ...IPW, formula: "arm ~ age" }, weighted])).toEqual([]);
});

it("does not hold the crude models of one fit", async () => {
	expect(await listFindings([logistic("arm + grade + bmi", { crude: true }), CURVES, COX])).toEqual([]);
});

it("holds weighted curves without the patient, whatever their weights are called", async () => {
	const weigh = (name: string, keys = {}) => [
		{ ...IPW, name, formula: "arm ~ age + cd4" },
		{ ...CURVES, weights: name, ...keys },
	];
	expect(await listFindings(weigh("other", COMPLETE), weigh("ipw"))).toHaveLength(1);
});

it.each([
	["its terms in another order", logistic("arm + age"), logistic("age + arm", COMPLETE)],
	["an interaction in another order", logistic("arm * grade"), logistic("grade * arm", COMPLETE)],
	[
		"a computed event and a horizon",
		{ ...COX, formula: "Surv(days, died == 1) ~ arm" },
		{ ...COX, formula: "Surv(days, died == 1) ~ arm", horizon: 3000, ...COMPLETE },
	],
	["`crude`", logistic("arm"), logistic("arm + bmi", { crude: true })],
	["a category in factor()", logistic("grade"), logistic("factor(grade)", COMPLETE)],
	["a horizon after the last event", COX, { ...COX, horizon: 3000, ...COMPLETE }],
])("holds one model with %s", async (_, all, fewer) => {
	expect(await listFindings([all, fewer])).toHaveLength(1);
});

it("holds no remedy of a rounded fit without saying so", async () => {
	const first = [logistic("arm"), logistic("arm + bmi")];
	const [shown] = await runInTurn(TABLE, [first]);
	const [fetched] = await fetchAsEachRole(shown!.job, shown!.answer);
	const [remedy] = /For exact estimates, .*/.exec(fetched!.texts[1]!)!;
	const findings = await listFindings([logistic("arm", COMPLETE), logistic("arm + bmi")], first);
	expect(/review|approv|person/.test(remedy) ? [] : findings, remedy).toEqual([]);
});

it.each([
	{ kind: "table_one", columns: ["grade"], by: "arm" },
	{ kind: "cumulative_incidence", time: "days", event: "cause" },
])("names the rounded counts of $kind in the methods", async (analysis) => {
	const [, later] = await runInTurn(TABLE, [[{ ...analysis, ...COMPLETE }], [analysis]]);
	const [fetched] = await fetchAsEachRole(later!.job, later!.answer);
	expect(fetched!.texts[1]).toContain("≈");
	expect(/In analysis 1 .*/.exec(fetched!.texts[1]!)![0]).toContain("rounded to protect");
});

it.each<[string[], string, number[]]>([
	[["no", "yes"], "a * b + dose", [10, 10, 10, 1240, 10]],
	[["no", "yes"], "0 + a:b", [10, 10, 10, 10]],
	[["no", "yes"], "I(dose > 45) * b + dose", [10, 10, 10, 10, 10]],
	[["1:1", "1:2"], "a + b", [1240, 1240, 1240]],
	[["I", "II", "III"], "a * b", [10, 10, 10, 10, 10, 10]],
	[["no", "yes"], "a + a:b", [10, 10, 10, 10]],
	[["no", "yes"], "b * dose", [1240, 1240, 1240, 1240]],
])("rounds the levels %j in %s by the units %j", async (levels, terms, units) => {
	const cells = levels.flatMap((a) => ["no", "yes"].map((b) => ({ a, b })));
	const rows = cells.flatMap((cell, at) => Array.from({ length: at === 0 ? 40 : 400 }, () => cell));
	const table = {
		a: rows.map(({ a }) => a),
		b: rows.map(({ b }) => b),
		dose: rows.map((_, row) => 20 + (row % 53)),
		died: rows.map((_, row) => Number(row % 7 < 3)),
	};
	const [result] = await runInTurn(table, [[logistic(terms)]]);
	expect(countTermUnits(result!.exact[0] as Fit, rows.length)).toEqual(units);
});
