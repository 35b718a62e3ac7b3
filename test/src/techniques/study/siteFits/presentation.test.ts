import { expect, test } from "vitest";
import { disclosureOf, presentJob } from "#src/catalog/techniques.ts";
import { presentation } from "#src/jobs/results/presentationSchema.ts";
import { studyFigures, tidyRows } from "../presentation/reporting.ts";
import { finishedStudy } from "../presentation/studies.ts";

const META = {
	kind: "meta_analysis",
	formula: "Surv(time, cens) ~ horTh + ns(age, 2)",
	where: "pnodes < 30",
};
const VALIDATION = { kind: "validation", formula: "cens ~ tgrade + log(pnodes)" };
const NAMES: Record<string, string> = { "site-0": "North", "site-1": "South", "site-2": "West" };

const { job, answer } = finishedStudy([META, VALIDATION]);
const outcome = { answer, contributors: 3, nameOf: (peer: string) => NAMES[peer] ?? peer };
const result = presentation.parse(presentJob(job, outcome)).result!;

test("the tables and figures name the sites", () => {
	const tables = result.sections!.flatMap(({ tables }) => tables);
	const labelsIn = (title: string) =>
		tables.find((one) => one.title.startsWith(title))!.rows.map(([label]) => label);
	expect(labelsIn("Estimates by site").slice(0, 4)).toEqual(["horThyes", "North", "South", "West"]);
	expect(labelsIn("Discrimination")).toEqual(["Apparent", "Cross-validated", "North", "South", "West"]);

	const figures = studyFigures(job, outcome);
	const svgOf = (title: string) => figures.find((one) => one.title.startsWith(title))!.svg;
	expect(svgOf("Hazard ratios of horThyes")).toMatch(
		/Weight.*North.*3\d\.\d%.*Random effects.*Prediction interval/s,
	);
	expect(svgOf("Cross-validated performance")).toMatch(/ROC curve.*AUC 0\.6\d+.*Calibration/s);
	expect(figures.filter(({ svg }) => svg.includes("NaN"))).toEqual([]);
});

test("a table's title promises intervals only if it has some", () => {
	const linear = finishedStudy([{ kind: "validation", formula: "age ~ tgrade + log(pnodes)" }]);
	const shown = presentation.parse(presentJob(linear.job, { ...outcome, answer: linear.answer })).result!;
	const titlesOf = ({ sections }: typeof result) =>
		sections!.flatMap(({ tables }) => tables).map(({ title }) => title);
	expect(titlesOf(result)).toContain("Discrimination (95% CI)");
	expect(titlesOf(shown)).toEqual(expect.arrayContaining(["Discrimination", "Calibration (95% CI)"]));
});

test("an excluded site is not counted as a contributor", () => {
	const [meta] = finishedStudy([{ ...META, formula: "cens ~ tgrade" }], undefined, {
		smallestCell: 27,
	}).answer.analyses;
	expect(meta).toMatchObject({ contributors: 2, warnings: [{ code: "study.sites_excluded" }] });
});

test("the methods say what is approximate and what was revealed", () => {
	const [computed, revealed] = [result.methods!.slice(0, -1).join(" "), result.methods!.at(-1)];
	expect(computed).toMatch(/separately at 3 of 3 organizations.*REML.*approximated.*leaving out each of 3/);
	expect(revealed).toMatch(/own counts, estimates and standard errors.*own totals and performance/);
	expect(JSON.stringify(disclosureOf(job))).toMatch(/by subtraction its own counts/);
});

test("the tidy rows hold the pooled and the sites' values", () => {
	const [header, ...rows] = tidyRows(job, outcome);
	const groupsOf = (quantity: string) =>
		rows
			.filter((row) => row[header!.indexOf("quantity")] === quantity)
			.map((row) => row[header!.indexOf("group")]);
	expect(groupsOf("hazardRatio").slice(2, 6)).toEqual(["site-2", "fixed", "random", "prediction"]);
	expect(groupsOf("auc")).toHaveLength(5);
});

test.each([META, VALIDATION])("$kind refuses noise, random intercepts and start times", (spec) => {
	expect(() => finishedStudy([spec], 1)).toThrow(/no differentially private form/);
	expect(() => finishedStudy([{ ...spec, formula: "cens ~ age + (1 | site)" }])).toThrow(/[Rr]andom/);
	expect(() => finishedStudy([{ ...spec, formula: "Surv(age, time, cens) ~ horTh" }])).toThrow(/Only a cox/);
});
