import { describe, expect, it } from "vitest";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import type { ComparedFit } from "#src/techniques/study/comparisons/result.ts";
import type { Coefficient, GlmFit } from "#src/techniques/study/contract/answer.ts";
import { studyDisclosure } from "#src/techniques/study/disclosure.ts";
import { createFinding } from "#src/techniques/study/findings/shared.ts";
import { kindOf } from "#src/techniques/study/job/analyses.ts";
import { vector } from "../pooledTable.ts";
import { publish, type Row } from "../presentation/publishing.ts";
import { jobOf, schemaOf, TABLES, tryOn } from "../trial/trying.ts";

type Result = GlmFit & ComparedFit;
/** Each row has an estimate and its standard error. */
type Effects = number[][];
const IN_R: Record<
	string,
	{ crude: Effects; subgroups: { effects: Effects; wald: number; records: number[]; events: number[] }[] }
> = JSON.parse(String(vector("comparisons.json")));

/** With the missing values of test/vectors/study/comparisons.R. */
const ROTTERDAM: Row[] = TABLES.rotterdam!.pid!.map((pid, row) => ({
	...Object.fromEntries(Object.entries(TABLES.rotterdam!).map(([name, cells]) => [name, cells[row]!])),
	...(Number(pid) % 7 === 0 && { nodes: null }),
	...(Number(pid) % 13 === 0 && { chemo: null }),
}));
const TERMS = "hormon + size + age + nodes";
const SUBGROUPS = { effect: "hormon", by: ["size", "chemo", "I(age >= 60)"] };

function expectEffects(found: readonly Coefficient[], known: Effects): void {
	expect(found.map(({ estimate, standardError }) => [estimate, standardError])).toEqual(
		known.map((row) => row.map((value) => expect.closeTo(value, 6))),
	);
}

describe("crude effects and subgroups", { tags: ["slow"] }, () => {
	const rates = {
		family: "poisson",
		offset: "log(dtime)",
		subgroups: { effect: "size", by: ["hormon", "chemo"] },
	};
	it.each<[string, object, number?]>([
		["odds", { kind: "glm", formula: `death ~ ${TERMS}`, subgroups: SUBGROUPS }],
		["rates", { kind: "glm", formula: `death ~ ${TERMS}`, ...rates }],
		[
			"hazards",
			{ kind: "cox", formula: `Surv(dtime, death) ~ ${TERMS}`, horizon: 3000, subgroups: SUBGROUPS },
		],
		[
			"persons",
			{ kind: "cox", formula: `Surv(dtime, death) ~ ${TERMS}`, subgroups: { effect: "age", by: ["chemo"] } },
			200,
		],
	])("equal R's for %s", (name, keys, blockUnits) => {
		const rows =
			name === "persons"
				? ROTTERDAM.map((row) => ({ ...row, id: Math.floor(Number(row.pid) / 2) }))
				: ROTTERDAM;
		const { crude, subgroups } = publish<Result>(rows, { ...keys, crude: true }, { blockUnits }).result;
		const known = IN_R[name]!;
		expectEffects(
			crude!.flatMap(({ coefficients }) => coefficients),
			known.crude,
		);

		expect(subgroups!.by).toHaveLength(known.subgroups.length);
		for (const [at, { levels, interaction }] of subgroups!.by.entries()) {
			const { effects, wald, records, events } = known.subgroups[at]!;
			expectEffects(
				levels.flatMap(({ coefficients }) => coefficients),
				effects,
			);
			expect(interaction!.statistic).toBeCloseTo(wald, 5);
			expect(levels.map((level) => [level.records, level.events])).toEqual(
				records.map((count, k) => [count, events[k]]),
			);
		}
	});
});

/** Each group has 80 rows, of which half are treated, and the first `events` have the event. */
function makeRows(events = 40, change: (index: number, group: string) => Row = () => ({})): Row[] {
	return ["a", "b"].flatMap((group) =>
		Array.from({ length: 80 }, (_, index) => ({
			group,
			y: Number(index < (group === "a" ? 40 : events)),
			treated: index % 2,
			x: (index * 37) % 61,
			...change(index, group),
		})),
	);
}

const MODEL = { kind: "glm", formula: "y ~ treated + group + x" };
const COUNTED = { ...MODEL, levelCounts: true };
const bySubgroup = (...by: string[]) => ({ ...MODEL, subgroups: { effect: "treated", by } });

describe("the counts of levels", () => {
	const countEvents = (rows: Row[]) =>
		publish<Result>(rows, COUNTED).result.levelCounts![1]!.levels.map(({ events }) => events);

	it("are hidden together if one level has few events, or few without one", () => {
		expect([10, 9, 70, 71].map((events) => countEvents(makeRows(events)))).toEqual([
			[40, 10],
			[null, null],
			[40, 70],
			[null, null],
		]);
		const { text, csv } = publish(makeRows(9), COUNTED);
		expect(text).toMatch(/^b \| 80 \| \* \|.*\*: hidden/ms);
		expect(csv).toContain("levelRecords,,b,group,,80,,,,,,,,,,");
	});

	it("count persons for that", () => {
		const withPersons = (persons: number) =>
			makeRows(40, (index, group) => ({
				id: group === "b" && index < 40 ? 500 + (index % persons) : index + (group === "a" ? 0 : 100),
			}));
		expect([10, 9].map((persons) => countEvents(withPersons(persons)))).toEqual([
			[40, 40],
			[null, null],
		]);
	});

	it("are hidden if few records lack a subgroup's variable", () => {
		const countRecords = (missing: number) => {
			const rows = makeRows(40, (index, group) => ({
				z: group === "a" && index < missing ? null : Number(index % 4 < 2),
			}));
			return publish<Result>(rows, bySubgroup("z")).result.subgroups!.by[0]!.levels.map(
				({ records }) => records,
			);
		};
		expect([countRecords(10), countRecords(9)]).toEqual([
			[76, 74],
			[null, null],
		]);
	});

	it("are hidden beside an analysis that has a few more records", () => {
		const table = { kind: "table_one", by: "group", columns: ["y"] };
		expect(publish(makeRows(), [COUNTED, table]).text).toMatch(/^b \| 80 \| 40 \|/m);
		const { text, csv } = publish(makeRows(), [{ ...COUNTED, where: "x <> 37" }, table]);
		expect(text).toMatch(/^b \| \* \| \* \|/m);
		expect(csv).not.toMatch(/levelRecords,.*,7\d,/);
	});

	it("are not by arm in subgroups, not even in a stored result", () => {
		const { result } = publish<Result>(makeRows(21), bySubgroup("group"));
		const by = result.subgroups!.by.map((one) => ({
			...one,
			levels: one.levels.map((level) => ({ ...level, arms: [{ level: "no", records: 40, events: 10 }] })),
		}));
		const stored = { ...result, subgroups: { effect: "treated", by } } as Result;
		const setting = { columns: [{ name: "y" }, { name: "group" }], smallestCell: 10 };
		const shown = kindOf(result).smallCells.hideFields(stored, { setting, isPrivate: false } as never);
		expect(JSON.stringify(shown)).toContain('"records":80');
		expect(JSON.stringify([result, shown])).not.toContain("arms");
	});

	it("have a total above the subgroups, but none that their hidden counts would need", () => {
		expect(publish(makeRows(21), bySubgroup("group")).text).toContain("All records | 160 | 61 |");
		expect(publish(makeRows(9), bySubgroup("group")).text).toContain("All records | 160 | * |");
	});

	it("have no events for a linear model", () => {
		const { text } = publish(makeRows(), { ...COUNTED, formula: "x ~ treated + group" });
		expect(text).toContain("Variable | Records | Coefficient (95% CI) | p");
	});
});

describe("the tables", () => {
	it("have crude beside adjusted ratios, named levels and the same decimals", () => {
		const { text, figures } = publish(makeRows(20), {
			...bySubgroup("group"),
			crude: true,
			levelCounts: true,
		});
		expect(text).toContain(
			"Variable | Records | Events | Crude odds ratio (95% CI) | p | Adjusted odds ratio (95% CI) | p",
		);
		expect(text).toContain(
			"no | 80 | 30 | 1 (reference) |  | 1 (reference) | \nyes | 80 | 30 | 1.00 (0.53 to 1.90) | >0.99 |",
		);
		expect(text).toContain("b | 80 | 20 | 0.33 (0.17 to 0.65) | 0.001 |");
		expect(figures()).toMatch(/by subgroup: treated, yes versus no.*Interaction.*20 \/ 80/);
		expect(figures()).toContain("are adjusted for the model's other terms: group; x.");
	});

	it("give a warning that several further models share only once", () => {
		const spec = { ...MODEL, crude: true };
		const { result } = publish<Result>(makeRows(), spec);
		const warnings = [createFinding("study.imprecise")];
		const crude = result.crude!.map((model) => ({ ...model, warnings }));
		const found = kindOf(result).presentation.diagnose!(
			{ ...result, crude } as Result,
			spec as never,
			{} as never,
		);
		expect(found.filter(({ code }) => code === "study.further_model")).toMatchObject([
			{ message: expect.stringMatching(/^The crude models of treated, group,? and x: /) },
		]);
	});

	it("keep the fit if a further model is refused, and do not count its levels", () => {
		const rows = makeRows(40, (index, group) => ({ rare: Number(group === "a" && index % 16 === 0) }));
		const { result, text, figures } = publish<Result>(rows, bySubgroup("rare", "group"));
		expect(result.subgroups!.by.map(({ refused }) => refused?.code)).toEqual(["study.disclosive", undefined]);
		expect(text).toContain("The model of the subgroups by rare was refused");
		expect(figures()).toContain("rare");

		// The sum of counts has five values for each level of `group` and for its missing values, and one more.
		expect(publish(rows, bySubgroup("rare", "group")).totals.at(-1)).toHaveLength(16);
	});

	it("work with strata, a chosen reference, a spline and an interaction", () => {
		const formula = "y ~ treated + group * ns(x, 2) + strata(site())";
		const keys = { ...bySubgroup("group"), formula, crude: true, reference: { group: "b" } };
		const { result, text } = publish<Result>(makeRows(30), keys);
		expect(result.crude!.map(({ coefficients }) => coefficients.map(({ term }) => term))).toEqual([
			["treated"],
			["groupa"],
			["ns(x, 2)1", "ns(x, 2)2"],
		]);
		expect(
			result.subgroups!.by[0]!.levels.map(({ level, coefficients }) => [level, coefficients.length]),
		).toEqual([
			["b", 1],
			["a", 1],
		]);
		expect(text).toMatch(/^x \(spline\) \| {2}\| [>\d.]+ \| {2}\| [>\d.]+$/m);
	});
});

it("a model with random slopes has crude effects on its own records", { tags: ["slow"] }, () => {
	const rows = ROTTERDAM.slice(0, 900).map((row, at) => ({ ...row, id: at % 150 }));
	const runFit = (formula: string, keys = {}) =>
		publish<Result>(rows, { kind: "glm", formula, ...keys }).result;
	const { crude, levelCounts, records } = runFit("age ~ meno + grade + (nodes | id)", {
		crude: true,
		levelCounts: true,
	});
	expect(crude![0]!.coefficients[0]!.estimate).toBeCloseTo(
		runFit("age ~ meno + (nodes | id)").coefficients[1]!.estimate!,
		6,
	);
	expect(levelCounts![0]!.levels.reduce((sum, level) => sum + level.records!, 0)).toBe(records);
});

describe("the job", () => {
	const table = Object.fromEntries(
		["y", "treated", "group", "x"].map((name) => [name, makeRows().map((row) => row[name]!)]),
	);
	const resolve = (...analyses: object[]) => jobOf(schemaOf(table), { analyses });

	it.each<[object, string]>([
		[{ ...MODEL, crude: true, impute: true }, "cannot be used with `impute`"],
		[{ ...COUNTED, ridge: 1 }, "cannot be used with `ridge`"],
		[{ ...MODEL, crude: true, formula: "y ~ 0 + group" }, "needs a model with an intercept"],
		[bySubgroup("x"), "does not divide the records into levels"],
		[bySubgroup("group + x"), "does not divide the records into levels"],
		[bySubgroup("site()"), "meta_analysis"],
		[bySubgroup("treated"), "computed from the effect"],
		[bySubgroup("group", "group"), "once"],
		[bySubgroup("groop"), 'Did you mean "group"'],
		[{ ...bySubgroup("group"), formula: "y ~ x" }, "has no term treated"],
		[{ ...bySubgroup("group"), formula: "y ~ treated * x" }, "has no single effect"],
		[
			{ ...bySubgroup("group"), kind: "cox", formula: "Surv(x, y) ~ treated + strata(group)" },
			"strata or clusters of group",
		],
	])("refuses %j", (analysis, message) => {
		expect(() => resolve(analysis)).toThrow(message);
	});

	it("refuses crude effects under propensity weights, and any of the keys with noise", () => {
		const propensity = { kind: "propensity", name: "ipw", formula: "treated ~ x" };
		expect(() => resolve(propensity, { ...MODEL, weights: "ipw", crude: true })).toThrow(
			"would adjust the single-term models",
		);

		const file = { name: "s", technique: "study", data: { set: "t" }, analyses: [COUNTED] };
		const job = checkAnyJob({ ...file, privacy: { mechanism: "distributed_gaussian", epsilon: 1 } });
		expect(() => resolveSpecification(job, schemaOf(table))).toThrow("no differentially private form");
	});

	it("states the further sums", () => {
		const statement = (analysis: object) => JSON.stringify(studyDisclosure(resolve(analysis)));
		expect(statement({ ...bySubgroup("group"), crude: true })).toMatch(
			/each term alone.*subgroups\.by.*each counted level/,
		);
		expect(statement(MODEL)).not.toMatch(/each term alone|subgroups|each counted level/);
	});

	it("is flagged by the local trial if a subgroup singles out a few records", {
		tags: ["slow"],
	}, async () => {
		const { gbsg2 } = TABLES;
		const tryBy = async (...by: string[]) => {
			const analysis = {
				kind: "glm",
				formula: "cens ~ horTh + age",
				crude: true,
				subgroups: { effect: "horTh", by },
			};
			return (await tryOn(gbsg2!, jobOf(schemaOf(gbsg2!), { analyses: [analysis] }))).findings;
		};
		expect(await tryBy("tgrade", "I(age >= 55)")).toEqual([]);
		expect(await tryBy("I(age > 21)")).not.toEqual([]);
	});
});
