/** How a study's tables, notes and methods use the job's labels. */
import { expect, it } from "vitest";
import { publish } from "./publishing.ts";

const ROWS = Array.from({ length: 80 }, (_, at) => ({
	arm: at % 2,
	died: Number(at % 4 < 2),
	days: 2 + (at % 7),
}));
const TABLE = { kind: "table_one", by: "arm", columns: ["died"] };
const createLabels = (no: string, yes: string) => ({
	arm: { label: "Prophylaxis", levels: { no, yes } },
	died: { label: "Outcome", levels: { yes: "Dead" } },
	days: "Follow-up",
});

it("names the event, the time and the groups by their labels", () => {
	const curves = { kind: "kaplan_meier", time: "days", event: "died", by: "arm" };
	const { text, methods } = publish(ROWS, [TABLE, curves], { labels: createLabels("No", "Yes") });
	expect(text).toContain('Event: Outcome is "Dead".');
	expect(String(methods)).toMatch(/the groups of Prophylaxis.*curves of Follow-up by Prophylaxis/);
});

it.each([
	["No", "Yes", "Prophylaxis: No (n = 40) | Prophylaxis: Yes (n = 40)"],
	["<2", "2+", "Prophylaxis: <2 (n = 40) | Prophylaxis: 2+ (n = 40)"],
	["Untreated", "Treated", "| Untreated (n = 40) | Treated (n = 40)"],
])("adds the variable to a group's label if that says too little: %s", (no, yes, heading) => {
	expect(publish(ROWS, TABLE, { labels: createLabels(no, yes) }).text).toContain(heading);
});

it("explains only the summaries that a Table 1 has", () => {
	const listExplained = (column: string) =>
		publish(ROWS, { ...TABLE, columns: [column] }).text.match(/IQR:|Percentages are/g);
	expect([listExplained("died"), listExplained("days")]).toEqual([["Percentages are"], ["IQR:"]]);
});

const AGED = Array.from({ length: 400 }, (_, at) => ({
	arm: at % 2,
	died: Number(at % 7 < 3),
	age: 30 + (at % 41),
	school: 1 + (at % 3),
}));
const TERMS = ["I(age>=50)", "factor(school)"];
const BY_TERMS = [
	{ kind: "glm", formula: "died ~ arm", subgroups: { effect: "arm", by: TERMS } },
	{ kind: "glm", formula: `died ~ ${TERMS.join(" + ")}` },
	{ kind: "table_one", by: "arm", columns: TERMS },
];

it.each(BY_TERMS)("names a condition and a factor without their calls: $kind $formula", (analysis) => {
	const { text } = publish(AGED, analysis);
	expect(text).toMatch(/^age ?>= ?50(, n \(%\))? \|.*\nno \|.*\nyes \|.*\nschool(, n \(%\))? \|/m);
});

it.each(BY_TERMS)("takes a term's label in any spacing: $kind $formula", (analysis) => {
	const labels = {
		"I( age >=50 )": { label: "Age 50+", levels: { FALSE: "Younger", yes: "Older" } },
		school: { label: "Education", levels: { 1: "Primary" } },
	};
	const { text } = publish(AGED, analysis, { labels });
	expect(text).toMatch(/^Age 50\+.*\nYounger \|.*\nOlder \|.*\nEducation.*\nPrimary \|/m);
});

it("labels a numeric term, and prefers a term's label to its column's", () => {
	const labels = { "I(age/10)": "Age, decades", "factor(school)": "Years", school: "Education" };
	const { text } = publish(AGED, { kind: "glm", formula: "died ~ I(age / 10) + factor(school)" }, { labels });
	expect(text).toMatch(/^Age, decades \|.*\nYears \|/m);
});
