import { expect, it } from "vitest";
import { presentStudy } from "#src/techniques/study/results/presentStudy.ts";
import { studyFigures } from "./reporting.ts";
import { finishedStudy } from "./studies.ts";

const where = ["age > 29", "pnodes < 15"];
const { job, answer } = finishedStudy(
	[
		{ kind: "glm", family: "binomial", formula: "I(tsize > 25) ~ age", where },
		{ kind: "cox", formula: "Surv(time, cens) ~ log(pnodes)", where, proportionalHazardsTest: true },
		{ kind: "meta_analysis", formula: "tsize ~ horTh + ns(age, 2)", where: "age > 40" },
	],
	undefined,
	{ labels: { pnodes: "Positive nodes" } },
);
const outcome = { answer, contributors: 3, nameOf: String };
const { sections = [], methods = [] } = presentStudy(job, outcome).result!;
const figures = studyFigures(job, outcome);
const tableOf = (section: number, title: string) =>
	sections[section]!.tables.find((one) => one.title.startsWith(title));

it("words joined conditions, and does not explain a logical outcome", () => {
	expect(tableOf(0, "Cohort flow")!.rows[1]![0]).toBe(
		"Excluded: does not meet both (age > 29) and (pnodes < 15)",
	);
	expect(sections[0]!.summary[0]).toBe("Model: I(tsize > 25) ~ age.");
});

it("gives each analysis a paragraph of the methods", () => {
	expect(methods.slice(1, -1).map((text) => text.slice(0, 13))).toEqual(
		[1, 2, 3].map((n) => `In analysis ${n}`),
	);
});

it("labels a term alike in all tables", () => {
	for (const title of ["Hazard ratios", "Tests of proportional hazards"])
		expect(tableOf(1, title)!.rows[0]![0]).toBe("log(Positive nodes)");
});

it("shows the same cohort flow once", () => {
	expect(figures.flatMap(({ title, section }) => (title === "Cohort flow" ? [section] : []))).toEqual([0, 2]);
	expect(tableOf(1, "Cohort flow")).toBeUndefined();
	expect(sections[1]!.summary).toContain("The cohort flow is the same as in analysis 1.");
});

it("draws no forest plot of a spline's coefficients", () => {
	expect(figures.map(({ title }) => title).filter((title) => title.endsWith("by site"))).toEqual([
		"Coefficients of horThyes by site",
	]);
});
