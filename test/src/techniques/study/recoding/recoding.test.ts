import { describe, expect, it } from "vitest";
import { evaluate } from "#src/data/expressions/evaluate.ts";
import type { CoxFit, KaplanMeier, TableOne } from "#src/techniques/study/contract/answer.ts";
import { buildFitModel } from "#src/techniques/study/models/fitModel.ts";
import { presentStudy } from "#src/techniques/study/results/presentStudy.ts";
import { studies } from "#src/techniques/study/technique.ts";
import { runPrivate } from "../harness.ts";
import { tryOn } from "../trial/trying.ts";
import { answerStudy, ROWS, resolveStudy, splitTables, valuesOf } from "./routes.ts";

type Paper = readonly [TableOne, KaplanMeier, CoxFit];

const BANDS = "cut(age, c(0, 50, 70, Inf))";
const paper = (group: string, keys: object = {}, time = "days", event = "died") => [
	{ kind: "table_one", by: group, columns: ["months", event], ...keys },
	{ kind: "kaplan_meier", time, event, by: group, ...keys },
	{ kind: "cox", formula: `Surv(${time}, ${event}) ~ ${group}`, ...keys },
];
const run = (analyses: readonly object[], keys = {}) =>
	answerStudy(resolveStudy(analyses, keys)).analyses as unknown as Paper;
const numbersOf = ([table, curves, fit]: Paper) => [
	table.groups.map(({ records }) => records),
	table.rows[0],
	curves.curves.map(({ group: _, ...curve }) => curve),
	fit.coefficients.map(({ estimate }) => estimate),
];
const present = (job: ReturnType<typeof resolveStudy>) =>
	JSON.stringify(presentStudy(job, { answer: answerStudy(job), contributors: 3, nameOf: (peer) => peer }));

describe("an expression", { tags: "slow" }, () => {
	it("gives in tables, curves, models and derived columns what SQL's derived column does", () => {
		const expected = numbersOf(
			run(paper("band"), { data: { derive: { band: { expression: "bin(age, 51, 71)" } } } }),
		);
		const direct = run(paper(BANDS, {}, "ended - entered", "died == 1"));
		expect(numbersOf(direct)).toEqual(expected);
		expect(direct[0].groups.map(({ group }) => group)).toEqual(["(0,50]", "(50,70]", "(70,Inf]"]);

		const derive = { band: { expression: `I(${BANDS})` }, stay: { expression: "I(ended - entered)" } };
		expect(numbersOf(run(paper("band", {}, "stay"), { data: { derive } }))).toEqual(expected);
	});

	it.each([
		'ifelse(age > 80, "unknown", route)',
		'ifelse(age > 80, "old", cut(age, c(0, 50, 110)))',
		'fct_collapse(ifelse(age > 80, "old", factor(died)), other = c("1", "old"))',
		'fct_relevel(ifelse(age > 80, "old", factor(died)), "old")',
	])("gives a derived column the levels of %s, which adds one after a factor's own", (text) => {
		const countBy = (by: string, data = {}) => {
			const [table] = run([{ kind: "table_one", by, columns: ["days"] }], { data, smallestCell: 3 });
			return Object.fromEntries(table.groups.map(({ group, records }) => [group, records]));
		};
		expect(countBy("band", { derive: { band: { expression: `I(${text})` } } })).toEqual(countBy(text));
	});

	it("selects rows, and is signed as SQL", () => {
		const where = [`I(${BANDS} != "(0,50]")`, 'I(route %in% c("a", "b") & entered >= as.Date("2015-06-01"))'];
		const job = resolveStudy([{ kind: "table_one", columns: ["log(age + 1)"], where }], {
			data: { where: "I(!died)" },
		});
		expect(job.data.where).toContain("not died");
		expect(job.analyses[0]!.where![1]).toContain("entered >= date '2015-06-01'");
		expect(studies.resolved(job, undefined)).toEqual(job);

		const [age, route, entered, died] = ["age", "route", "entered", "died"].map(valuesOf);
		const kept = age!.filter(
			(years, row) => years > 50 && route![row]! < 2 && entered![row]! >= 16_587 && !died![row],
		);
		const mean = kept.reduce((sum, years) => sum + Math.log(years + 1), 0) / kept.length;
		expect(answerStudy(job).analyses[0]).toMatchObject({
			records: kept.length,
			rows: [{ overall: { mean: expect.closeTo(mean, 9) } }],
		});
	});

	it("takes a label, and counts the rows outside its breaks", () => {
		const by = "cut(age, c(40, 60, 80))";
		const shown = present(resolveStudy(paper(by), { labels: { [by]: "Age group" } }));
		const outside = valuesOf("age").filter((years) => years <= 40 || years > 80).length;
		expect(shown).toContain("Age group");
		expect(shown).toContain(`${outside} incomplete records dropped`);
	});

	it("works in a private study", () => {
		const privacy = { mechanism: "distributed_gaussian", epsilon: 50 };
		const { study, tables } = splitTables(
			resolveStudy([{ kind: "table_one", by: "age > 60", columns: [BANDS] }], { privacy }),
		);
		const [built] = study.analyses;
		const table = built!.mode === "private" && runPrivate(built!.analysis, tables, { epsilon: 50, seed: 1 });
		const old = valuesOf("age").filter((years) => years > 60).length;
		expect(table).toMatchObject({
			groups: [ROWS - old, old].map((size) => ({ records: expect.closeTo(size, -1.5) })),
		});
	});

	it.each([
		[{ columns: ["agee"] }, 'Did you mean "age"?'],
		[{ columns: ["months / age"] }, "needs finite bounds"],
		[{ columns: ["ns(age, 3)"] }, "only in a model's formula"],
		[{ columns: ["age"], where: "I(age + 1)" }, "not a condition"],
	])("is refused in %j", (keys, advice) => {
		expect(() => resolveStudy([{ kind: "table_one", ...keys }])).toThrow(advice);
	});
});

describe("smallLevels: merge", { tags: "slow" }, () => {
	const merging = paper("route", { smallLevels: "merge" });

	it("gives the results of the merged column, and says so", () => {
		const results = run(merging);
		expect(numbersOf(results)).toEqual(numbersOf(run(paper('fct_collapse(route, c = "rare")'))));
		for (const { mergedLevels, warnings } of results) {
			expect(mergedLevels).toEqual([{ factor: "route", levels: ["c", "rare"] }]);
			expect(warnings[0]!.message).toContain('merged into "c + rare"');
		}
		const job = resolveStudy(merging);
		expect(present(job)).toContain('"routec + rare"');
		expect(JSON.stringify(studies.disclosure(job))).toContain(
			"the rare level's own sums follow from them by subtraction",
		);
	});

	it("joins the same neighbor whatever the reference, and its fit predicts the rare level", () => {
		const job = resolveStudy([
			{ kind: "glm", formula: "died ~ route", reference: { route: "c" }, smallLevels: "merge" },
		]);
		const result = answerStudy(job).analyses[0] as CoxFit;
		expect(result.references).toEqual([{ column: "route", level: "c + rare" }]);

		const { score } = buildFitModel({ job, index: 0, result, members: [], organization: "A" });
		const [intercept = 0, a = 0, b = 0] = result.coefficients.map(({ estimate }) => estimate!);
		const scores = evaluate({ steps: score }, new Map([["route", [0, 1, 2, 3]]]), 4);
		expect([...scores]).toEqual([intercept + a, intercept + b, intercept, intercept]);
	});

	it("merges a level below the smallest cell, and not one that reaches it", () => {
		const mergedAt = (smallestCell: number) => run(merging.slice(2), { smallestCell })[0].mergedLevels;
		expect([mergedAt(7), mergedAt(8)?.length]).toEqual([undefined, 1]);
	});

	it("joins a first level with the next", () => {
		const [table] = run(paper("cut(age, c(0, 30, 50, 110))", { smallLevels: "merge" }).slice(0, 1), {
			smallestCell: 30,
		});
		expect(table.groups.map(({ group }) => group)).toEqual(["(0,30] + (30,50]", "(50,110]"]);
	});

	it("leaves the refusal if only one level is common", () => {
		for (const result of run(paper("ward", { smallLevels: "merge" })))
			expect(result).toMatchObject({ refused: { code: "study.disclosive" } });
	});

	it("is refused where it would do nothing, but not with `impute`", () => {
		const privacy = { mechanism: "distributed_gaussian", epsilon: 1 };
		expect(() => resolveStudy(merging, { privacy })).toThrow("Remove `smallLevels`");
		expect(() => resolveStudy([{ ...merging[2], impute: true }])).not.toThrow();
	});

	it("passes the trial, unless other sums separate the rare level from its neighbor", async () => {
		const names = ["age", "route", "died", "entered", "ended", "days", "ward", "cured", "months"];
		const table = Object.fromEntries(names.map((name) => [name, [...valuesOf(name)]]));
		const findingsWith = async (...others: object[]) =>
			(await tryOn(table, resolveStudy([...merging, ...others]))).findings;
		const split = [expect.stringMatching(/may be merged .* only 7 of your records/)];

		expect(
			await findingsWith({ kind: "glm", formula: "age ~ relevel(route, 'b')", smallLevels: "merge" }),
		).toEqual([]);
		expect(await findingsWith({ kind: "glm", formula: "age ~ 1", where: "route = 'a'" })).toEqual([]);
		expect(await findingsWith({ kind: "glm", formula: "age ~ 1", where: "route = 'c'" })).toEqual(split);
		expect(
			await findingsWith({ kind: "table_one", by: "fct_collapse(route, a = 'rare')", columns: ["age"] }),
		).toEqual(split);
		expect(
			await findingsWith({
				kind: "glm",
				formula: "age ~ fct_relevel(route, 'a', 'rare')",
				smallLevels: "merge",
			}),
		).toEqual(split);
	});
});
