import { describe, expect, it } from "vitest";
import type { Fit } from "#src/techniques/study/contract/answer.ts";
import type { AnalysisSpec } from "#src/techniques/study/contract/kind.ts";
import { settingOf } from "#src/techniques/study/job/analyses.ts";
import { KINDS } from "#src/techniques/study/job/kinds.ts";
import { type FilledColumn, runExact, runPrivate, type Split, splitStudy } from "../harness.ts";
import { numeric, sequence } from "../survival/tables.ts";
import { answerTo, jobOf, R, TABLES } from "./visits.ts";

const FIRST = {
	kind: "glm",
	formula: "log(bili) ~ factor(edema) + age + chol",
	where: ["(age>=40)", "stage > 1"],
	onePerPerson: { first: "day" },
};
const LAST = {
	kind: "cox",
	formula: "Surv(futime, died) ~ factor(edema) + age",
	onePerPerson: { last: "day" },
};

function analyze(
	keys: object,
	columns: readonly FilledColumn[],
	split?: Split,
	onSum?: (name: string) => void,
) {
	const { setting, tables } = splitStudy(columns, split);
	const spec = keys as AnalysisSpec;
	return runExact(KINDS[spec.kind].exact(spec, setting), tables, { ...(onSum && { onSum }) });
}

const column = (name: string, upper: number, of: (row: number) => number) =>
	numeric(name, upper, sequence(300, of));
const ID = column("id", 300, (row) => row);
const Y = column("y", 17, (row) => (row * row) % 17);
const COUNT = { kind: "table_one", columns: ["y"] };

describe("selecting rows", () => {
	it.each([
		["first", FIRST],
		["last", LAST],
	])("agrees with R on each person's %s visit", (name, spec) => {
		const { coefficients, warnings } = answerTo(jobOf([spec])).analyses[0] as Fit;
		expect(coefficients.map(({ term }) => term)).toEqual(R[name].terms);
		for (const [at, { estimate, standardError }] of coefficients.entries()) {
			expect(Math.abs(estimate! - R[name].estimates[at]) / R[name].errors[at]).toBeLessThan(1e-4);
			expect(standardError! / R[name].errors[at]).toBeCloseTo(1, 4);
		}
		expect(warnings).toEqual([]);
	});

	it.each([undefined, 7])("counts the flow as R does, in blocks of %s", (blockUnits) => {
		const job = jobOf([FIRST]);
		const fit = runExact(KINDS.glm.exact(job.analyses[0]!, settingOf(job)), TABLES, { blockUnits });
		const [records, young, early, later, missing] = R.flow;
		expect(fit.flow).toEqual({
			records,
			exclusions: [young, early, later].map((count) => ({ steps: 1, records: count })),
			selected: fit.records + missing,
			dropped: [{ reasons: [{ cause: "missing", subject: "chol" }], records: missing }],
		});
		expect(fit.contributors).toBe(3);
	});

	it("signs conditions in canonical form", () => {
		expect(jobOf([FIRST]).analyses[0]!.where).toEqual(["age >= 40", "stage > 1"]);
	});

	it("tests values before they are clamped, and warns only of selected ones", () => {
		const x = column("x", 199, (row) => row);
		const table = (where: string) => analyze({ kind: "table_one", columns: ["x"], where }, [x]);
		expect(table("x <= 199")).toMatchObject({ records: 200, warnings: [] });
		expect(table("x <= 200")).toMatchObject({ records: 201, warnings: [{ code: "study.outside_bounds" }] });
	});

	it("decides ties whatever the order of rows, and keeps a person without a date", () => {
		const run = (isReversed: boolean) => {
			const at = (row: number) => (isReversed ? 299 - row : row);
			const day = column("day", 9, (row) => (at(row) < 30 ? Number.NaN : 1));
			const persons = sequence(300, (row) => at(row) >> 1);
			return analyze({ ...COUNT, onePerPerson: { last: "day" } }, [day, column("y", 300, at)], { persons });
		};
		expect(run(false)).toMatchObject({ records: 150, warnings: [{ code: "study.tied_rows" }] });
		expect(run(true)).toEqual(run(false));
	});

	it("gives a private analysis the sums of the selected rows alone", () => {
		const run = (keys: object, y: FilledColumn) => {
			const spec = { ...COUNT, ...keys } as AnalysisSpec;
			const { setting, tables } = splitStudy([ID, y]);
			return runPrivate(KINDS.table_one.private!(spec, setting, undefined), tables, { epsilon: 50, seed: 1 });
		};
		const selected = run({ where: "id < 200" }, Y);
		const changed = column("y", 17, (row) => (row < 200 ? Y.values[row]! : 0));
		expect(Math.abs(selected.records - 200)).toBeLessThan(5);
		expect(run({ where: "id < 200" }, changed)).toEqual(selected);
		expect(run({}, changed)).not.toEqual(run({}, Y));
	});

	const IPW = { kind: "propensity", name: "ipw", formula: "died ~ age", where: "stage > 1" };
	const WEIGHTED = { kind: "glm", formula: "bili ~ died", weights: "ipw" };

	it("weights a subgroup of the propensity model's rows", () => {
		const answer = answerTo(jobOf([IPW, { ...WEIGHTED, where: ["age >= 40", "stage>1"] }]));
		expect(answer.analyses[1]).toMatchObject({ records: R.flow[0] - R.flow[1] - R.flow[2], dropped: 0 });
	});

	it.each<[object[], object, RegExp]>([
		[[{ ...LAST, where: "agee > 1" }], {}, /where: .*Did you mean age/],
		[[{ ...LAST, where: ["age > 1", "age"] }], {}, /where\[1\]: Write a condition/],
		[[{ ...LAST, where: Array(13).fill("age > 1") }], {}, /where/],
		[[{ ...LAST, onePerPerson: { first: "sex" } }], {}, /Name a numeric or date column/],
		[[IPW, WEIGHTED], {}, /estimated from other rows/],
		[
			[
				{ ...IPW, onePerPerson: { last: "day" } },
				{ ...WEIGHTED, where: "stage > 1" },
			],
			{},
			/estimated from other rows/,
		],
		[[LAST], { levels: { sex: [0, 1] } }, /levels.sex: .*no such numeric column/],
		[[LAST], { levels: { edema: [0, 0] } }, /list each level once/],
		[[LAST], { labels: { agee: "Age" } }, /Did you mean "age"/],
		[[LAST], { labels: { sex: { levels: { x: "Other" } } } }, /no level "x"/],
	])("refuses a bad key before approval, %#", (analyses, keys, message) => {
		expect(() => jobOf(analyses, keys)).toThrow(message);
	});

	it("refuses one row per person without persons", () => {
		expect(() => analyze({ ...COUNT, onePerPerson: { first: "id" } }, [ID, Y])).toThrow(/names a `person`/);
	});
});

describe("the cohort flow", () => {
	it("counts dropped rows under their first cause", () => {
		const between = (row: number, low: number, high: number) => row >= low && row < high;
		const columns: FilledColumn[] = [
			Y,
			column("x", 400, (row) => (row < 11 ? Number.NaN : between(row, 11, 23) ? 0 : row)),
			{
				name: "arm",
				kind: "category",
				levels: ["a", "b"],
				values: sequence(300, (row) => (between(row, 20, 36) ? -1 : row % 2)),
			},
			column("dose", 2, (row) => (between(row, 36, 50) ? 0.5 : 1 + ((row >> 1) % 2))),
			column("w", 2, (row) => Number(!between(row, 50, 65))),
		];
		const fit = analyze(
			{ kind: "glm", formula: "y ~ log(x) + factor(arm, labels = c('A', 'B')) + factor(dose)", weights: "w" },
			columns,
		);
		expect(
			fit.flow!.dropped.map(({ reasons, records }) => [reasons[0]!.cause, reasons[0]!.subject, records]),
		).toEqual([
			["missing", "x", 11],
			["not_finite", "log(x)", 12],
			["unlisted", "arm", 13],
			["not_a_level", "dose", 14],
			["no_weight", "w", 15],
		]);
		expect(fit.warnings.map(({ code }) => code)).toEqual([
			"study.not_finite",
			"study.not_a_level",
			"study.outside_bounds",
		]);
	});

	it.each([
		{ kind: "table_one", by: "dose", columns: ["y"] },
		{ kind: "kaplan_meier", time: "y", event: "died", by: "dose" },
		{ kind: "cox", formula: "Surv(y, died) ~ factor(dose)" },
		{ kind: "propensity", name: "p", formula: "died ~ factor(dose)" },
	])("warns of a fraction that is no level, in $kind", (spec) => {
		const columns = [
			Y,
			column("dose", 2, (row) => [0.5, 1, 2][(row >> 2) % 3]!),
			column("died", 1, (row) => row % 2),
		];
		expect(analyze(spec, columns).warnings).toContainEqual({
			code: "study.not_a_level",
			facts: { variant: "dropped", column: "dose" },
			message: expect.stringContaining("levels: {dose:"),
		});
	});

	it("warns of fractions in a private analysis too", () => {
		const { setting, tables } = splitStudy([Y, column("dose", 2, (row) => [0.5, 1, 2][row % 3]!)]);
		const analysis = KINDS.table_one.private!({ ...COUNT, by: "dose" } as AnalysisSpec, setting, undefined);
		const { warnings } = runPrivate(analysis, tables, { epsilon: 50, seed: 1 });
		expect(warnings.map(({ code }) => code)).toContain("study.not_a_level");
	});

	it("names negative times as a cause", () => {
		const columns = [column("t", 300, (row) => row - 20), column("died", 1, (row) => row % 2)];
		expect(analyze({ kind: "kaplan_meier", time: "t", event: "died" }, columns).flow!.dropped).toEqual([
			{ reasons: [{ cause: "negative", subject: "t" }], records: 20 },
		]);
	});

	it("warns of an organization without a complete record", () => {
		const fit = analyze({ kind: "glm", formula: "y ~ x" }, [
			Y,
			column("x", 300, (row) => (row % 3 ? row : Number.NaN)),
		]);
		expect(fit).toMatchObject({
			contributors: 2,
			warnings: [{ message: expect.stringContaining("Only 2 of 3") }],
		});
	});

	it.each<[number[], number | null, (number | null)[][]]>([
		[
			[10, 20],
			300,
			[
				[1, 10],
				[1, 10],
			],
		],
		[[9, 20], 300, [[2, 20]]],
		[
			[20, 40, 40, 49],
			300,
			[
				[1, 20],
				[3, 29],
			],
		],
		[[4, 9], null, [[2, null]]],
	])("shows no small count for the cuts %j", (cuts, records, steps) => {
		const { flow } = analyze({ ...COUNT, where: cuts.map((cut) => `id >= ${cut}`) }, [ID, Y]);
		expect(flow).toMatchObject({
			records,
			exclusions: steps.map(([steps, records]) => ({ steps, records })),
		});
	});

	it("joins a small cause with its neighbor, and counts persons", () => {
		const lacking = (name: string, low: number, high: number, step: number) =>
			column(name, 300, (row) => (row >= low && row < high ? Number.NaN : (row * step) % 101));
		const columns = [Y, lacking("a", 0, 18, 3), lacking("b", 18, 78, 5), lacking("c", 78, 108, 7)];
		const counts = (split?: Split) =>
			analyze({ kind: "glm", formula: "y ~ a + b + c" }, columns, split).flow!.dropped.map(
				({ records }) => records,
			);
		expect(counts()).toEqual([18, 60, 30]);
		expect(counts({ persons: sequence(300, (row) => row >> 1) })).toEqual([78, 30]);
	});

	it("shows the causes in the order in which it counts them", () => {
		const lacking = (name: string, rows: number, step: number) =>
			column(name, 300, (row) => (row < rows ? Number.NaN : (row * step) % 101));
		const columns = [Y, lacking("a", 50, 3), lacking("b", 12, 5)];
		expect(analyze({ kind: "glm", formula: "y ~ b + a" }, columns).flow!.dropped).toEqual([
			{ reasons: [{ cause: "missing", subject: "b" }], records: 12 },
			{ reasons: [{ cause: "missing", subject: "a" }], records: 38 },
		]);
	});

	it("is not counted for a refused analysis", () => {
		const sums: string[] = [];
		expect(() => analyze({ ...COUNT, where: "id < 9" }, [ID, Y], {}, (name) => sums.push(name))).toThrow(
			/fewer than 10/,
		);
		expect(sums).toEqual(["values"]);
	});
});
