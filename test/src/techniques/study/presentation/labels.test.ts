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
