import { expect, it } from "vitest";
import type { TableOne } from "#src/techniques/study/contract/answer.ts";
import { studyDisclosure } from "#src/techniques/study/disclosure.ts";
import { presentStudy } from "#src/techniques/study/results/presentStudy.ts";
import { studyFigures, tidyRows } from "../presentation/reporting.ts";
import { answerTo, jobOf, nameOf, R } from "./visits.ts";

const onePerPerson = { last: "day" };
const job = jobOf(
	[
		{ kind: "table_one", by: "site()", columns: ["age", "edema", "sex"], onePerPerson },
		{ kind: "glm", formula: "log(bili) ~ factor(edema) + age * sex + chol + site()", where: "age >= 35" },
		{ kind: "kaplan_meier", time: "futime", event: "died", by: "site()", onePerPerson },
		{ kind: "kaplan_meier", time: "futime", event: "died", by: "sex", onePerPerson },
	],
	{
		smallestCell: 5,
		labels: {
			age: "Age",
			chol: "Cholesterol",
			futime: "Days",
			edema: { label: "Edema", levels: { 0: "None", 0.5: "Treated" } },
			sex: { label: "Sex", levels: { f: "Female" } },
		},
	},
);
const outcome = { answer: answerTo(job), nameOf, contributors: 3 };
const { sections, methods } = presentStudy(job, outcome).result!;
const firstCells = (section: number, title: string) =>
	sections![section]!.tables.find((table) => table.title === title)!.rows.map(([label]) => label);

it("gives Table 1 by site as R does", () => {
	expect((outcome.answer.analyses[0] as TableOne).rows.slice(0, 2)).toMatchObject([
		{ groups: R.ageBySite.map((mean: number) => ({ mean: expect.closeTo(mean, 8) })) },
		{ groups: R.edemaBySite.map((counts: number[]) => ({ levels: counts.map((count) => ({ count })) })) },
	]);
});

it("names sites in tables, figures and tidy rows", () => {
	for (const shown of [sections, studyFigures(job, outcome), tidyRows(job, outcome)]) {
		expect(JSON.stringify(shown)).toContain("South");
		expect(JSON.stringify(shown)).not.toContain("12D3");
	}
	expect(sections![0]!.tables[0]!.columns[2]).toBe("North (n = 104)");
});

it("labels columns and levels", () => {
	expect(firstCells(0, "Characteristics by Organization")).toEqual(
		expect.arrayContaining(["Age", "Edema, n (%)", "Treated", "1", "Female"]),
	);
	expect(firstCells(1, "Coefficients").join()).toBe(
		"(Intercept),Edema,None,Treated,1,Age,Sex,m,Female,Cholesterol,Organization,North,South,West,Age × Sex: Female",
	);
	expect(studyFigures(job, outcome).find(({ title }) => title.endsWith("by Sex"))!.svg).toMatch(
		/>Days<.*>Sex: m<.*>Female</s,
	);
});

it("shows the flow as a table, a figure, tidy rows and in the methods", () => {
	const steps = [
		"In the cohort",
		"Excluded: does not meet age >= 35",
		"Selected",
		"Dropped: Cholesterol is missing",
		"Analyzed",
	];
	expect(firstCells(1, "Cohort flow")).toEqual(steps);
	expect(
		studyFigures(job, outcome).find(({ section, title }) => section === 1 && title === "Cohort flow")!.svg,
	).toContain("n = 1,945");
	expect(tidyRows(job, outcome).filter((row) => row.includes("chol is missing"))).toHaveLength(1);
	expect(methods!.join(" ")).toMatch(
		/In analysis 2 \(records where age >= 35: [\d,]+ records of \d+ persons from 3 organizations;/,
	);
});

it("states what conditions and groups by site reveal", () => {
	const { items } = studyDisclosure(job);
	expect(items.flatMap(({ details }) => details).join()).toMatch(
		/each condition of `where` excludes, however small/,
	);
	for (const id of ["table_one_sums", "kaplan_meier_sums"])
		expect(items.find((item) => item.id === id)!.what).toContain("each organization");
});
