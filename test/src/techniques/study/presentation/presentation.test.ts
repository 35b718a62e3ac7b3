import { describe, expect, test } from "vitest";
import { resultText } from "#node/cli/jobs/resultText.ts";
import { disclosureOf, presentJob } from "#src/catalog/techniques.ts";
import { presentation } from "#src/jobs/results/presentationSchema.ts";
import { quotedName } from "#src/techniques/study/formula/syntax.ts";
import {
	createEstimateFormat,
	estimateText,
	fixed,
	pText,
} from "#src/techniques/study/presentation/numbers.ts";
import { termRows } from "#src/techniques/study/presentation/termRows.ts";
import { revealedParagraph } from "#src/techniques/study/results/revealed.ts";
import { gbsg2 } from "../survival/tables.ts";
import { ANALYSES, finishedStudy } from "./studies.ts";

function presented({ job, answer }: ReturnType<typeof finishedStudy>) {
	return presentation.parse(presentJob(job, { answer, contributors: 3, nameOf: String })).result!;
}

test("prints names that a formula must quote without their backticks", () => {
	const { job, answer } = finishedStudy([{ kind: "glm", formula: "cens ~ age * horTh + tgrade" }]);
	const renamed = <T>(value: T): T =>
		JSON.parse(
			JSON.stringify(value, (key, text) => {
				if (typeof text !== "string") return text;
				const written = key === "formula" || key === "term" ? quotedName : String;
				return text.replace(/^age$|\bage(?=[ :])|tgrade/g, (name) =>
					written(name === "age" ? "age: `years`" : "grade (I, II)"),
				);
			}),
		);
	const [fit] = presented({ job: renamed(job), answer: renamed(answer) }).sections!;
	const [coefficients, joint] = fit!.tables.map(({ rows }) => rows.map(([label]) => label));
	expect(coefficients).toEqual([
		"(Intercept)",
		"age: `years`",
		"horTh",
		"no",
		"yes",
		"grade (I, II)",
		"I",
		"II",
		"III",
		"age: `years` × horThyes",
	]);
	expect(joint).toContain("grade (I, II)");
});

describe("an exact study", () => {
	const rare = { kind: "glm", family: "binomial", formula: "cens ~ I(age > 78)" };
	const releveled = { ...ANALYSES[1], reference: { tgrade: "II" } };
	const study = finishedStudy([...ANALYSES, rare, releveled]);
	const result = presented(study);
	const [tableOne, , curves, , refused, fit] = result.sections!;

	test("prints Table 1 with the pooled table's values", () => {
		const { columns, rows, indented } = tableOne!.tables[0]!;
		expect(columns.slice(1, 4)).toEqual(["Overall (n = 686)", "horTh: no (n = 440)", "horTh: yes (n = 246)"]);
		expect(rows[2]!.slice(0, 2)).toEqual(["Median [IQR]", "53.0 [46.0, 61.0]"]);
		expect(rows[4]!.slice(0, 4)).toEqual(["I", "81 (11.8)", "48 (10.9)", "33 (13.4)"]);
		expect(indented).toEqual([1, 2, 4, 5, 6, 8, 9]);
	});

	test("gives the medians and numbers at risk of R's survfit", () => {
		expect(curves!.tables[0]!.rows[1]).toEqual(["horTh: yes", "246", "94", "2018 (1918 to NR)"]);
		expect(curves!.tables[1]!.rows[2]).toEqual(["1000", "210", "142"]);
	});

	test("lists a factor's levels under it, with the chosen reference first", () => {
		const rows = fit!.tables[0]!.rows.slice(-4);
		expect(rows.map(([label]) => label)).toEqual(["tgrade", "II", "I", "III"]);
		expect(rows[1]![1]).toBe("1 (reference)");
	});

	test("shows why an analysis was refused", () => {
		expect(refused!.tables).toEqual([]);
		expect(resultText(result, { colors: { bold: String } })).toMatch(
			/WARNING: This analysis was refused: .*fewer than 10/,
		);
	});

	test("states the cohort, and briefly what was revealed", () => {
		const [computed, revealed] = [result.methods!.slice(0, -1).join(" "), result.methods!.at(-1)];
		expect(computed).toMatch(/3 organizations.*age >= 18.*Efron.*Analysis 5 was refused/);
		expect(revealed).toContain("no differential privacy");
		expect(revealed).not.toContain("analyses[");
		expect(revealed).toMatch(/quartiles.*a single record.*every record's time.*by subtraction/);
		expect(revealed!.split(" ").length).toBeLessThan(340);
	});

	test("quotes a disclosure that it has no summary for", () => {
		const { items, status } = disclosureOf(study.job);
		const added = { ...items[0]!, id: "other", what: "something else" };
		expect(revealedParagraph({ status, items: [added] }, String)).toContain("something else");
	});

	test("keeps a level from reversing the numbers after it", () => {
		const answer = JSON.parse(JSON.stringify(study.answer).replaceAll('"yes"', '"\u202Eyes"'));
		expect(presented({ ...study, answer }).sections![0]!.tables[0]!.columns[3]).toBe(
			"horTh: \uFFFDyes (n = 246)",
		);
	});
});

test("options that change what a number means are stated", () => {
	const { sections, methods } = presented(
		finishedStudy([
			{ ...ANALYSES[2], step: 365 },
			{ kind: "glm", family: "binomial", formula: "cens ~ 0 + horTh" },
			{ kind: "glm", family: "binomial", formula: "cens ~ site()" },
			{ kind: "cox", formula: "Surv(time, cens) ~ age", baseline: "common", step: 1000, horizon: 2000 },
		]),
	);
	const times = sections![0]!.tables[1]!.rows.map(([time]) => Number(time));
	expect(times.slice(0, 3)).toEqual([0, 365, 730]);
	expect(sections![1]!.notes.join()).toContain("baseline odds, not a ratio");
	expect(methods!.at(-1)).toMatch(/each organization's own totals.*in each time interval/);
});

test("a numeric column is not taken for the level that its name resembles", () => {
	const columns = [
		{ name: "died", kind: "number", bounds: [0, 1] },
		{ name: "stage", kind: "category", levels: ["1", "2", "3"] },
		{ name: "stage2", kind: "number", bounds: [0, 9] },
	];
	const fit = {
		kind: "glm",
		formula: "died ~ stage + stage2",
		coefficients: ["stage1", "stage3", "stage2"].map((term) => ({ term })),
		references: [{ column: "stage", level: "2" }],
	};
	const context = {
		spec: { reference: { stage: "2" } },
		setting: { ...gbsg2().setting, columns },
		labels: new Map(),
	};
	expect(termRows(fit as never, context as never).map(({ kind, label }) => `${kind} ${label}`)).toEqual([
		"factor stage",
		"reference 2",
		"level 1",
		"level 3",
		"term stage2",
	]);
});

test("a private study is marked as noisy, and states its guarantee", () => {
	const { sections, methods } = presented(finishedStudy(ANALYSES.slice(0, 1), 4));
	expect(sections![0]!.tables[0]).toMatchObject({ title: expect.stringContaining("with noise") });
	expect(methods!.at(-1)).toMatch(/epsilon 4 and delta 0.000001, where the unit of privacy is one record/);
	expect(methods!.at(-1)).not.toContain("exact");
});

test("numbers never read as 0 or as a threshold that they are not", () => {
	expect([0, 0.0009, 0.046, 0.0497, 0.27, 0.999, null].map(pText)).toEqual([
		"<0.001",
		"<0.001",
		"0.046",
		"<0.05",
		"0.27",
		">0.99",
		"–",
	]);
	expect([fixed(-0.0001, 2), fixed(-12345.678, 1), fixed(3e-12, 13)]).toEqual([
		"0.00",
		"-12,345.7",
		"3.00e-12",
	]);
	expect(estimateText({ estimate: 1.0004, lower: 1.0001, upper: 1.0007 }, true)).toBe(
		"1.00040 (1.00010 to 1.00070)",
	);
	expect(estimateText({ estimate: 2, lower: 0.0004, upper: 1e7 }, true)).toBe("2.00 (0.00040 to 1.0e+7)");
	expect(estimateText({ estimate: 2, lower: null, upper: null }, true)).toBe("2.00 (no interval)");
});

test("the estimates of a column have the same decimals", () => {
	const write = (isRatio: boolean, ...rows: [number, number, number][]) => {
		const column = rows.map(([estimate, lower, upper]) => ({ estimate, lower, upper }));
		return column.map(createEstimateFormat(column, isRatio));
	};
	expect(write(true, [1.0123, 0.9981, 1.0267], [2.5, 0.004, 1e7])).toEqual([
		"1.01 (1.00 to 1.03)",
		"2.50 (<0.01 to 1.0e+7)",
	]);
	expect(write(true, [1.0144, 1.01, 1.0189], [2.5, 2, 3])).toEqual([
		"1.014 (1.010 to 1.019)",
		"2.500 (2.000 to 3.000)",
	]);
	expect(write(false, [120, 100, 140], [-0.5, -0.75, -0.25], [3e-9, 2e-9, 4e-9])).toEqual([
		"120.00 (100.00 to 140.00)",
		"-0.50 (-0.75 to -0.25)",
		"3.00e-9 (2.00e-9 to 4.00e-9)",
	]);
});
