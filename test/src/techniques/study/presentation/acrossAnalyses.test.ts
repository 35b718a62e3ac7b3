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
	expect(publish(cohort(0), CURVE).text).toContain("arm: b | 103 | *");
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
		"Missing | <30 | <10 | <10 | <10",
	);
});

/** Adds a number and a category that the first records lack. */
const withGaps = (age: number, lacking: number) =>
	cohort(age).map((one, row) => ({
		...one,
		weight: row < lacking ? null : 50 + ((row * 7) % 31),
		side: row < lacking ? null : row % 2 ? "left" : "right",
	}));
const BY_SIDE = { kind: "table_one", by: "side", columns: ["stage"] };
const BY_WEIGHT = { ...FIT, formula: "days ~ weight" };
const COX = { kind: "cox", formula: "Surv(days, home) ~ age" };
const printed = (...given: Parameters<typeof publish>) => {
	const { text, csv } = publish(...given);
	return `${text}\n${csv}`;
};
const anyOf = (...counts: number[]) => new RegExp(`[ ,](${counts.join("|")})[ ,)\\n]`);

it("a Table 1 that drops a few records keeps its cells, and the cohort becomes a range", () => {
	const text = printed(withGaps(25, 3), [FIT, BY_SIDE]);
	expect(text).toMatch(/178 records.*23–31 incomplete.*In the cohort \| {2}\| 201–209.*Overall \(n = 200\)/s);
	expect(text).not.toMatch(anyOf(203, 25));
});

it.each([BY_SIDE, { ...BY_WEIGHT, kind: "validation" }])(
	"a $kind beside the cohort's size is rounded",
	(analysis) => {
		const text = printed(withGaps(0, 5), [analysis, TABLE]);
		expect(text).toMatch(/194–202 records.*≈70/s);
		expect(text).not.toMatch(anyOf(198, 99, 66));
	},
);

it.each([
	[20, "183 records", "20"],
	[21, "174–182 records", "21–29"],
	[29, "174–182 records", "21–29"],
	[30, "173 records", "30"],
])("beside a fit that drops 20, one that drops %i has %s", (lacking, size, dropped) => {
	expect(printed(withGaps(20, lacking), [FIT, BY_WEIGHT])).toMatch(
		new RegExp(`~ weight.\\n${size}.*; ${dropped} incomplete`),
	);
});

it("separate subgroups may have similar sizes, unlike nested ones", () => {
	const fits = (...conditions: string[]) => conditions.map((where) => ({ ...FIT, where }));
	expect(printed(cohort(0), fits("arm == 'a'", "arm == 'b'"))).toMatch(/\n100 records.*\n103 records/s);
	expect(printed(cohort(0), fits("days > 4", "days >= 6"))).toMatch(/175 records.*166–174 records/s);
});

it("conditions that `and` joins are nested like a list", () => {
	const fits = ["arm == 'a'", "arm == 'a' and days < 29"].map((where) => ({ ...FIT, where }));
	expect(printed(cohort(0), fits)).toMatch(/\n100 records.*\n91–99 records/s);
});

it("overlapping subgroups do not differ by a few, although neither condition includes the other", () => {
	const subgroups = ["days > 2", "days < 27"].map((where) => ({ ...TABLE, columns: ["stage"], where }));
	expect(printed(cohort(14), [...subgroups, FIT])).toMatch(/189 records.*180–188 records.*189 records/s);
});

/** 12 records of arm a lack an age, and 2 of arm b. */
const UNEVEN = cohort(12).map((one, row) => (row > 200 ? { ...one, age: null } : one));
const AGES = { ...TABLE, columns: ["age"] };

it("a fit's dropped records do not give Table 1's hidden missing values", () => {
	const text = printed(UNEVEN, [FIT, AGES]);
	expect(text).toMatch(/182–190 records.*13–21 incomplete.*Missing \| <22 \| 12 \| <10/s);
	expect(text).not.toMatch(anyOf(14, 189));
});

it("events do not differ by a few", () => {
	expect(printed(cohort(3), [TABLE, COX])).toContain("with 142–151 events");
	expect(printed(cohort(3), [CURVE, COX])).not.toMatch(anyOf(148));
	expect(printed(cohort(10), [TABLE, COX])).toContain("with 141 events");
});

it("a subgroup's Table 1 is rounded if the rest has a small level", () => {
	const all = { kind: "table_one", columns: ["home"] };
	expect(printed(cohort(0), [all, { ...all, where: "arm == 'b'" }])).toContain("≈50 (45)");
	expect(printed(cohort(0), [all, { ...all, where: "stage == 'I'" }])).not.toContain("≈");
});

it("later analyses yield to what a held study's part has printed", () => {
	const text = printed(cohort(3), [TABLE, FIT], { earlier: [1] });
	expect(text).toMatch(/Overall \(n: 201–209\).*\n200 records/s);
	expect(text).not.toMatch(anyOf(203, 103));
	expect(printed(UNEVEN, [AGES, FIT], { earlier: [1] })).toMatch(/Missing \| \* \| ≈10 \| <10.*189 records/s);
});

it("a part hides the events that a later total would give away", () => {
	expect(printed(cohort(0), CURVE, { partOf: { job: "0f", analyses: [1] } })).toContain("arm: b | 103 | *");
});

it.each([
	[3, 5],
	[3, 12],
	[0, 9],
	[12, 20],
	[14, 14],
])("with %i and %i missing, no early or later totals differ by a few", (age, lacking) => {
	const [rows, analyses] = [
		withGaps(age, lacking),
		[FIT, BY_SIDE, { ...BY_WEIGHT, where: "days < 29" }, TABLE],
	];
	const totals = /(?<=^(?:In the cohort|Selected|Analyzed) \| {2}\| )\d+$|^\d+(?= records)/gm;

	for (const [at, early] of analyses.entries()) {
		const both = `${publish(rows, early).text}\n${publish(rows, analyses, { earlier: [at] }).text}`;
		const counts = [...new Set(both.match(totals))].map(Number).sort((a, b) => a - b);
		expect(counts).not.toEqual([]);
		expect(counts.slice(1).filter((count, before) => count - counts[before]! < 10)).toEqual([]);
	}
});

it("a curve that drops 14 records does not show the 2 of one group", () => {
	const curve = { ...CURVE, time: "age", event: "odd" };
	const shown = (rows: typeof UNEVEN) =>
		printed(
			rows.map((one, row) => ({ ...one, odd: Number(row % 4 > 0) })),
			[{ ...TABLE, columns: ["odd"] }, curve],
		);
	expect(shown(UNEVEN)).toMatch(/189 records.*arm: b \| ≈100 \| \*.*together have 141 events/s);
	expect(shown(cohort(20))).toContain("arm: b | 103 | 77");
});
