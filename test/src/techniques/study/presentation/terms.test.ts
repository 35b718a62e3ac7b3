import { expect, test } from "vitest";
import { presentStudy } from "#src/techniques/study/results/presentStudy.ts";
import { studyFigures, tidyRows } from "./reporting.ts";
import { finishedStudy } from "./studies.ts";

const { job, answer } = finishedStudy([
	{ kind: "cox", formula: "Surv(time, cens) ~ horTh + tgrade + ns(age, 3)", proportionalHazardsTest: true },
	{ kind: "glm", formula: "tsize ~ ns(pnodes, 2)" },
]);
const outcome = { answer, contributors: 3, nameOf: (peer: string) => peer };

test("shows joint tests, knots and the test of proportional hazards", () => {
	const { sections = [], methods = [] } = presentStudy(job, outcome).result!;
	const [coefficients, , joint, hazards] = sections[0]!.tables;
	expect(joint!.rows.map(([term, , df]) => [term, df])).toEqual([
		["tgrade", "2"],
		["age (spline)", "3"],
		["Nonlinear part", "2"],
	]);
	expect(coefficients!.rows.find(([label]) => label === "tgrade")![2]).toBe(joint!.rows[0]![3]);
	expect(hazards!.rows.map(([term]) => term)).toEqual(["horTh", "tgrade", "age (spline)", "All terms"]);
	expect(sections[1]!.tables[1]!.columns).toContain("F");

	const knots = "knots at 48 and 59, and boundary knots at 36 and 68";
	expect(sections[0]!.notes.join()).toContain(knots);
	expect(methods.join(" ")).toMatch(new RegExp(`${knots}.*joint Wald.*score test against time`));
});

test("draws a spline as a curve, and leaves it out of the forest plot", () => {
	const figures = studyFigures(job, outcome);
	expect(figures.map(({ title }) => title)).toEqual([
		"Hazard ratios",
		"Hazard ratio by age",
		"Difference by pnodes",
	]);
	expect(figures[0]!.svg).not.toContain("age");
	expect(figures[1]!.caption).toContain("each value of age with 48");
	expect(figures.map(({ svg }) => svg).join()).not.toContain("NaN");
});

test("gives the tests, knots and curve as tidy rows", () => {
	const [columns, ...rows] = tidyRows(job, outcome);
	const counts = Map.groupBy(rows, (row) => row[0] === 1 && row[columns!.indexOf("quantity")]);
	const quantities = ["jointTest", "proportionalHazardsTest", "nonlinearityTest", "knot", "boundaryKnot"];
	expect(quantities.map((quantity) => counts.get(quantity)!.length)).toEqual([2, 4, 1, 2, 2]);
	expect(counts.get("splineEffect")!.length).toBeGreaterThan(40);
});
