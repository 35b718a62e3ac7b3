import * as fc from "fast-check";
import { expect, it } from "vitest";
import { parse } from "yaml";
import { type DatasetSchema, datasetSchemaShape } from "../../src/data/schema.ts";
import { studyOf } from "../../src/techniques/study/job/analyses.ts";
import type { ResolvedStudyJob } from "../../src/techniques/study/job/studyJob.ts";
import type { Typed } from "../../web/pages/forms/fields.ts";
import { formOf, withTyped } from "../../web/pages/newJob/form.ts";
import { withoutAnalysis } from "../../web/pages/newJob/study.ts";
import { problemsIn, resolvedFile, surroundingsOf } from "./jobForm.ts";

const EXACT = { technique: "study", "privacy.mechanism": "none" };
const COLUMNS = {
	days: { kind: "number", bounds: [0, 3650] },
	age: { kind: "number", bounds: [18, 100] },
	visits: { kind: "number", bounds: [0, 20] },
	loss: { kind: "number", bounds: [-500, 0] },
	died: { kind: "number", bounds: [0, 1] },
	smokes: { kind: "yes-no" },
	arm: { kind: "category", values: ["control", "treated"] },
	status: { kind: "category", values: ["censored", "007", "a, b"] },
	ward: { kind: "category", values: Array.from({ length: 41 }, (_, at) => `ward ${at}`) },
	seen: { kind: "date", bounds: ["2020-01-01", "2020-01-20"] },
};

/** @param names replace those of the columns, in order */
function schemaOf(names = Object.keys(COLUMNS)): DatasetSchema {
	const columns = Object.values(COLUMNS).map((column, at) => ({ ...column, name: names[at] }));
	return datasetSchemaShape.parse({ name: "trial", features: { scale: "unit", columns } });
}

const TRIAL = schemaOf();
const formFor = (typed: Typed) => formOf(surroundingsOf(TRIAL), { ...EXACT, ...typed });

function entered(...analyses: Typed[]): Typed {
	const fields = analyses.flatMap((one, at) =>
		Object.entries(one).map(([key, value]) => [`analyses.${at}.${key}`, value]),
	);
	return { ...EXACT, ...Object.fromEntries(fields), analyses: String(analyses.length) };
}

const awkwardName = fc.oneof(
	fc.constantFrom(
		"body mass",
		"TRUE",
		"NA",
		"if",
		".",
		"1st",
		"_a",
		"site",
		"null",
		"a`b",
		"a\\",
		"x ~ y",
		"年齢",
		"سن",
		"__proto__",
	),
	fc
		.string({ unit: fc.constantFrom(..."a1 `'\"\\#:,.+-*~|(){}[]é年ש😀"), minLength: 1, maxLength: 6 })
		.map((name) => name.trim())
		.filter(Boolean),
);

it("any choice of columns makes a study that reads exactly those", async () => {
	const names = fc.uniqueArray(awkwardName, { minLength: 10, maxLength: 10 });
	const kinds = new Set<unknown>();
	await fc.assert(
		fc.property(
			names,
			fc.iterator(fc.noBias(fc.nat()), { minLength: Infinity }),
			fc.boolean(),
			(names, draws, isOwn) => {
				const schema = schemaOf(names);
				const own = surroundingsOf(schema);
				const around = isOwn ? own : { ...own, dataset: { ...own.dataset, header: undefined } };
				const draw = <T>(from: readonly T[]) => from[draws.next().value! % from.length]!;

				let typed: Typed = { ...EXACT, "analyses.0.horizon": "365" };
				const chosen = new Set<string>();
				for (;;) {
					const { fields } = formOf(around, typed).groups.find(({ analysis }) => analysis === 0)!;
					const open = fields.find(({ key, options }) => options && !(key in typed));
					if (open === undefined) break;
					const options = [...open.options!.keys()].filter(Boolean);
					const several = open.key.endsWith(".order")
						? options
						: [...new Set([draw(options), draw(options)])];
					const value = typeof open.value === "string" ? draw(options) : several;
					typed = withTyped(typed, open.key, value);
					if (/\.(censored|order)$/.test(open.key)) continue;
					for (const name of [value].flat()) if (names.includes(name)) chosen.add(name);
				}

				const study = studyOf(resolvedFile(formOf(around, typed).file, schema) as ResolvedStudyJob);
				expect(new Set(study.columns.map(({ name }) => name))).toEqual(chosen);
				kinds.add(typed["analyses.0.kind"]);
			},
		),
		{ seed: 55, numRuns: 120 },
	);
	expect(kinds.size).toBe(15);
});

it.each([
	["binomial", "outcome", ["died", "smokes", "arm"]],
	["gaussian", "outcome", ["days", "age", "visits", "loss", "died"]],
	["poisson", "outcome", ["days", "age", "visits", "died"]],
	["cox", "time", ["days", "age", "visits"]],
	["kaplan_meier", "by", ["visits", "died", "smokes", "arm", "status", "site()"]],
	["cumulative_incidence", "event", ["died", "smokes", "arm", "status"]],
])("%s offers only fitting columns as %s", (kind, place, expected) => {
	const { options } = formFor(entered({ kind })).fields.find(({ key }) => key === `analyses.0.${place}`)!;
	expect([...options!.keys()]).toEqual(["", ...expected]);
});

it("writes the formula in the order of choice, without its response among the predictors", () => {
	const typed = entered({
		kind: "poisson",
		predictors: ["smokes", "visits", "days", "age"],
		outcome: "visits",
		offset: "days",
		terms: "smokes:age",
		intercepts: "strata(site())",
		where: "arm = 'treated'",
	});
	expect(parse(formFor(typed).file).analyses).toEqual([
		{
			kind: "glm",
			family: "poisson",
			offset: "log(days)",
			formula: "visits ~ smokes + age + smokes:age + strata(site())",
			where: "arm = 'treated'",
		},
	]);
});

it("writes the options of an exact study, and leaves them out of a private one", async () => {
	const table = { by: "arm", columns: ["age", "status"], skewed: ["age"], fisher: ["status"] };
	const cox = { kind: "cox", time: "days", event: "died", predictors: ["arm", "age"], smallLevels: "merge" };
	const typed = entered(table, {
		...cox,
		crude: "yes",
		"subgroups.effect": "arm",
		"subgroups.by": ["smokes"],
	});
	expect(parse(formFor(typed).file).analyses).toMatchObject([
		table,
		{ smallLevels: "merge", crude: true, subgroups: { effect: "arm", by: ["smokes"] } },
	]);
	expect(await problemsIn(TRIAL, typed)).toEqual([]);
	expect(await problemsIn(TRIAL, { ...typed, "privacy.mechanism": "distributed_gaussian" })).toEqual([]);
});

it("asks for the order of a category, and writes it as it was chosen", async () => {
	const ordinal = { kind: "ordinal", outcome: "status", predictors: ["age"] };
	expect(await problemsIn(TRIAL, entered(ordinal))).toMatchObject([{ place: { label: "Order" } }]);
	const order = ["a, b", "censored", "007"];
	expect(parse(formFor(entered({ ...ordinal, order })).file).analyses[0].order).toEqual(order);
});

it("removes an analysis, and keeps the weights of a later one", async () => {
	const propensity = { kind: "propensity", treatment: "arm", predictors: ["age"] };
	const cox = { kind: "cox", time: "days", event: "died", predictors: ["arm"], weights: "ipw" };
	const typed = withoutAnalysis(entered({ kind: "gaussian", where: "age > 50" }, propensity, cox), 0);
	expect(typed).toEqual(entered(propensity, cox));
	expect(parse(formFor(typed).file).analyses[1].weights).toBe("ipw");
	expect(await problemsIn(TRIAL, typed)).toEqual([]);
});

it("is private unless exact is chosen, and protects persons", async () => {
	const { "privacy.mechanism": _, ...typed } = entered(
		{ columns: ["age"], by: "arm" },
		{ kind: "binomial", outcome: "died", predictors: ["age"] },
		{ kind: "kaplan_meier", time: "days", event: "died" },
		{ kind: "cox", time: "days", event: "died", predictors: ["arm"], baseline: "per_site" },
	);
	const schema = { ...TRIAL, person: "patient" };
	const { privacy } = parse(formOf(surroundingsOf(schema), typed).file);
	expect(privacy).toMatchObject({ mechanism: "distributed_gaussian", epsilon: 1, unit: "person" });
	expect(await problemsIn(schema, typed)).toEqual([]);
});

it("shows the node's problems at the field or analysis that has them", async () => {
	const table = { columns: ["age"] };
	const logistic = { kind: "binomial", outcome: "died", predictors: ["age"], intercepts: "strata(site())" };
	const texts = async (typed: Typed) => (await problemsIn(TRIAL, typed)).map(({ text }) => text);
	expect(await texts(entered({}, { kind: "cox", time: "days" }))).toEqual([
		"Analysis 2, Event: Choose a column.",
		"Analysis 1, Columns: Choose at least one.",
	]);
	expect(await texts({ ...entered(table, logistic), "privacy.mechanism": "distributed_gaussian" })).toEqual([
		expect.stringMatching(/^Analysis 2: Random intercepts and strata\(\) have no differentially/),
	]);
	expect(await texts(entered(table, { kind: "meta_analysis", model: "cox" }))).toEqual([
		"Analysis 2, Time: Choose a column.",
	]);
});

it("shows a conflict with the study's privacy at its analysis", async () => {
	const meta = { kind: "meta_analysis", model: "binomial", outcome: "died", predictors: ["age"] };
	const typed = { ...entered({ columns: ["age"] }, meta), "privacy.mechanism": "distributed_gaussian" };
	expect(await problemsIn(TRIAL, typed)).toMatchObject([
		{ text: expect.stringMatching(/^Analysis 2: kind meta_analysis has no differentially private form/) },
	]);
});

it("forgets the analyses with their dataset", () => {
	expect(withTyped(entered({ kind: "cox" }, {}), "data.set", "other")).toEqual({
		...EXACT,
		"data.set": "other",
	});
});
