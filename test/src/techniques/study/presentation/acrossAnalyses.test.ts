import { expect, it } from "vitest";
import { publish } from "./publishing.ts";

/** The first `lacking` of 203 records have no age. Arm a has 5 records without an event, and arm b has 47. */
const cohort = (lacking: number) =>
	Array.from({ length: 203 }, (_, row) => ({
		arm: row < 100 ? "a" : "b",
		age: row < lacking ? null : 30 + ((row * 17) % 53),
		stage: ["I", "II", "III"][row % 3]!,
		days: 1 + (row % 29),
		home: Number(row < 95 || row >= 147),
		cause: row < 4 || row > 180 ? "rare" : row % 2 ? "common" : "censored",
	}));
const TABLE = { kind: "table_one", by: "arm", columns: ["home"] };
const FIT = { kind: "glm", formula: "days ~ age + stage" };
const CURVE = { kind: "kaplan_meier", time: "days", event: "home", by: "arm", step: 1 };

it.each([1, 9])("a fit beside Table 1 does not show that it dropped %i", (lacking) => {
	const { text, csv, figures } = publish(cohort(lacking), [TABLE, FIT]);
	expect(text).toContain("194–202 records");
	expect(figures()).toContain("194–202");
	const sizeOrDegrees = new RegExp(`[ ,>](${203 - lacking}|${199 - lacking})[ ,\\n]`);
	expect(text + csv).not.toMatch(sizeOrDegrees);
});

it("a fit keeps its size if 10 are dropped, or if no total is printed", () => {
	expect(publish(cohort(10), [TABLE, FIT]).text).toContain("193 records");
	expect(publish(cohort(3), [FIT, FIT]).text).toContain("200 records");
});

it("a subgroup is counted down from the cohort, and named in the title", () => {
	const { text, titles } = publish(cohort(6), [TABLE, FIT, { ...FIT, where: "arm == 'a'" }]);
	expect(text).toMatch(/Selected \| {2}\| 100\n.*\nAnalyzed \| {2}\| 91–99/);
	expect(titles[2]).toMatch(/^Analysis 3: Linear regression \(records where arm/);
});

it("a few excluded records follow neither from a curve's groups nor from a shared selection", () => {
	const where = "days < 29";
	const { text } = publish(cohort(0), [TABLE, { ...CURVE, where }]);
	expect(text).toMatch(/194–202 records.*arm: a \| ≈100.*0 \| ≈100 \| ≈100/s);
	expect(
		publish(cohort(3), [
			{ ...TABLE, where },
			{ ...FIT, where },
		]).text,
	).toContain("187–195 records");
});

it("a group's hidden events do not follow from the other group's and Table 1", () => {
	const { text, csv } = publish(cohort(0), [TABLE, CURVE]);
	expect(text).toMatch(/arm: b \| 103 \| \*.*together have 151 events/s);
	expect(csv).toContain("events,,,b,,,");
	expect(publish(cohort(0), CURVE).text).toContain("arm: b | 103 | 56");
});

it("a rare cause is hidden in every group, and all causes if Table 1 has them", () => {
	const causes = { ...CURVE, kind: "cumulative_incidence", event: "cause", censored: "censored" };
	expect(publish(cohort(0), [TABLE, causes]).text).toMatch(/arm: b \| 103 \| (40 \| \*|\* \| 40)/);
	expect(publish(cohort(0), [{ ...TABLE, columns: ["cause"] }, causes]).text).toContain(
		"arm: b | 103 | * | *",
	);
});

it("Table 1 bounds the missing values of several groups", () => {
	expect(publish(cohort(2), { ...TABLE, by: "stage", columns: ["age"] }).text).toContain(
		"Missing | <20 | <10 | <10 | 0",
	);
});
