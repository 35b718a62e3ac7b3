/** Plants a patient with a rare level or a missing value, and reads Table 1 by each of her other columns. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type {
	AnalysisResult,
	CumulativeIncidence,
	GlmFit,
	TableOne,
} from "#src/techniques/study/contract/answer.ts";
import type { EventRates } from "#src/techniques/study/eventRates/eventRates.ts";
import { hiddenCells } from "#src/techniques/study/tableOne/exact/suppression.ts";
import { hideZeros } from "#src/techniques/study/tableOne/hiddenZeros.ts";
import { jobOf, schemaOf, type Table } from "../trial/trying.ts";
import { certify, fetchAsEachRole } from "./fetching.ts";
import { generateCohort } from "./patients.ts";
import { runInTurn } from "./showingNode.ts";

const SEED = Number(process.env.PROPERTY_SEED ?? 1);
const COHORT = generateCohort(SEED, { count: 0, died: 0 });
const ROWS = [...COHORT.age!.keys()];
const STATUSES = ["married", "married", "married", "single", "single", "married", "widowed"];
const MARITAL = ROWS.map((row) => STATUSES[row % STATUSES.length]!);
const listRows = (isKept: (row: number) => boolean) => ROWS.filter(isKept);

async function showTables(table: Table, column: string, groupings: readonly string[]) {
	const studies = groupings.map((by) => [{ kind: "table_one", by, columns: [column] }]);
	return await runInTurn(table, studies);
}

describe.each(["arm", "died", "grade", "site()"])("Table 1 by %s", (by) => {
	const groupOf = (row: number) => (by === "site()" ? row % 3 : COHORT[by]![row]);

	/** Returns what each role reads if the patient is one of each group in turn. */
	async function plantInEachGroup(status: string, column: string, value: string | null) {
		const candidates = Map.groupBy(
			listRows((row) => MARITAL[row] === status),
			groupOf,
		);
		const readings = [];
		for (const [row] of candidates.values()) {
			const table: Table = { ...COHORT, marital: MARITAL };
			const [study] = await showTables({ ...table, [column]: table[column]!.with(row!, value) }, column, [
				by,
			]);
			const fetched = await fetchAsEachRole(study!.job, study!.answer);
			readings.push(fetched.map(({ answer }) => (answer.analyses[0] as TableOne).rows[0]));
		}
		expect(readings.length).toBeGreaterThan(1);
		return readings;
	}

	it.each([
		["a rare level", "widowed", "other"],
		["a missing level", "married", null],
	])("is the same whichever group has the patient with %s", async (_, status, value) => {
		const [first, ...others] = await plantInEachGroup(status, "marital", value);
		expect(first![0]!.kind).toBe("category");
		for (const other of others) expect(other).toEqual(first);
	});

	it("has the same marks and digits whichever group has the patient with a missing number", async () => {
		const omitValues = (rows: unknown) =>
			JSON.stringify(rows, (key, value) => (typeof value === "number" && key !== "decimals" ? 0 : value));
		const readings = await plantInEachGroup("married", "pressure", null);
		expect(new Set(readings.map(omitValues)).size).toBe(1);
	});
});

it("hides the same cells wherever a rare level's patient is, and leaves no group's share of them small", () => {
	const line = fc.array(fc.constantFrom(0, 1, 4, 12, 30, 200), { minLength: 4, maxLength: 4 });
	const tables = fc.array(line, { minLength: 2, maxLength: 4 });
	const rules = { smallestCell: 10, hasPersons: false };
	const property = fc.property(tables, (drawn) => {
		const counts = drawn.map((own) => [500, ...own]);
		const plant = (group: number) => counts.map((own, at) => [...own, Number(at === group)]);
		for (const group of counts.keys()) {
			const hidden = hiddenCells(plant(group), false, rules);
			expect(hidden.map((own) => own.at(-1))).not.toContain(false);
			for (const [at, own] of plant(group).entries()) {
				const rest = own.filter((_, level) => hidden[at]![level]).reduce((sum, count) => sum + count);
				expect(rest).toBeGreaterThanOrEqual(10);
			}
		}
	});
	fc.assert(property, { seed: SEED });
});

it("hides the zeros of a stored answer's rare level, and the row that would give them back", () => {
	const summarize = (...counts: (number | null)[]) => ({
		count: 100,
		missing: 0,
		levels: counts.map((count, at) => ({ level: `L${at}`, count, proportion: count && count / 100 })),
	});
	const groups = [summarize(80, 20, 0), summarize(70, null, null)];
	const row = { column: "x", kind: "category", overall: summarize(150, null, null), groups } as const;
	expect(hideZeros(row, { groups: [] } as never)).toMatchObject({
		groups: [summarize(80, null, null), summarize(70, null, null)],
	});
});

describe.each([
	["records", {}],
	["persons", { id: ROWS }],
])("two tables of %s", (_, persons) => {
	const controls = listRows((row) => COHORT.arm![row] === "control");
	const treated = listRows((row) => COHORT.arm![row] === "drug");
	const survives = (row: number) => COHORT.died![row] === 0;
	// Sixteen survivors lack the value, and two of them are treated.
	const fewLacking = [...controls.filter(survives).slice(0, 14), ...treated.filter(survives).slice(0, 2)];

	it.each([
		["two missing numbers", "pressure", fewLacking],
		["two missing levels", "grade", fewLacking],
		["the levels of a group with three values", "grade", treated.slice(3)],
	])("do not give %s by subtraction, in either order", async (_, column, lacking) => {
		const values = COHORT[column]!.map((value, row) => (lacking.includes(row) ? null : value));
		for (const order of [
			["arm", "died"],
			["died", "arm"],
		]) {
			const studies = await showTables({ ...COHORT, ...persons, [column]: values }, column, order);
			const [first, second] = studies.map(({ shown }) => shown[0] as TableOne);
			expect(first!.bounds!.size).toBeUndefined();
			expect(second!.bounds!.size).toBeDefined();
			const counts = JSON.stringify(second!.rows).matchAll(/"(?:count|missing)":(\d+)/g);
			for (const [, count] of counts) expect(Number(count) % 10).toBe(0);
		}
	});

	it("stay exact if both hide a few missing values", async () => {
		const table = { ...COHORT, ...persons, pressure: COHORT.pressure!.with(0, null) };
		const studies = await showTables(table, "pressure", ["arm", "died"]);
		expect(studies.map(({ shown }) => shown[0]!.bounds!.size)).toEqual([undefined, undefined]);
	});
});

it("shows the same incidence table whichever group has the patient with a rare cause", async () => {
	const analysis = {
		kind: "cumulative_incidence",
		time: "days",
		event: "cause",
		censored: "censored",
		by: "arm",
	};
	const readings = [];
	for (const arm of ["control", "drug"]) {
		const row = ROWS.find((one) => COHORT.arm![one] === arm && COHORT.cause![one] === "censored")!;
		const [study] = await runInTurn({ ...COHORT, cause: COHORT.cause!.with(row, "accident") }, [[analysis]]);
		const { causes } = study!.shown[0] as CumulativeIncidence;
		const { curves } = causes.find(({ cause }) => cause === "accident")!;
		readings.push(curves.map(({ events, points }) => [events, points.some(({ estimate }) => estimate)]));
	}
	expect(readings[1]).toEqual(readings[0]);
});

it("says how to exclude the level of unlisted values, and the condition works", () => {
	const table = { ...COHORT, marital: MARITAL };
	const run = (where: string) => {
		const job = jobOf(schemaOf(table), { analyses: [{ kind: "glm", formula: "pressure ~ marital", where }] });
		return certify(job, { ...table, marital: MARITAL.with(0, "engaged") }).analyses[0];
	};
	expect(run("age > 0")).toHaveProperty("refused");
	expect(() => run("marital != 'other'")).toThrow("`in ('married', 'single')`");
	expect(run("marital in ('married', 'single', 'widowed')")).toMatchObject({ records: ROWS.length - 1 });
});

it("puts the mark for missing values in the same row whichever group has a rare first level", async () => {
	const readings = [];
	for (const arm of ["control", "drug"]) {
		const findRow = (own: string, status: string) =>
			ROWS.find((row) => COHORT.arm![row] === own && MARITAL[row] === status)!;
		const marital = (MARITAL as (string | null)[])
			.with(findRow(arm, "widowed"), "annulled")
			.with(findRow("control", "married"), null);
		const [study] = await showTables({ ...COHORT, marital }, "marital", ["arm"]);
		readings.push((study!.shown[0] as TableOne).rows[0]);
	}
	expect(readings[0]!.kind).toBe("category");
	expect(readings[1]).toEqual(readings[0]);
});

it.each(["pressure", "marital"])(
	"prints no zero beside a group that is hidden for its one missing %s",
	async (column) => {
		const ward = ROWS.map((row) => (row < 11 ? "a" : "b"));
		const table: Table = { ...COHORT, marital: MARITAL, ward };
		const [study] = await showTables({ ...table, [column]: table[column]!.with(0, null) }, column, ["ward"]);
		expect(JSON.stringify((study!.shown[0] as TableOne).rows)).not.toContain('"missing":0');
	},
);

describe("a subgroup beside Table 1", () => {
	const widowed = listRows((row) => MARITAL[row] === "widowed");
	const subgroup = { kind: "cox", formula: "Surv(days, died) ~ age", where: "marital = 'widowed'" };
	const showBoth = async (table: Table, analyses: object[]) =>
		(await runInTurn(table, [[analyses[0]!], [analyses[1]!]])).map(({ shown }) => shown[0]!);

	it("does not give the rare level that is hidden with its own", async () => {
		const table = { ...COHORT, marital: MARITAL.with(0, "annulled").with(1, "annulled") };
		const analyses = [{ kind: "table_one", by: "arm", columns: ["marital"] }, subgroup];
		expect((await showBoth(table, analyses))[1]!.bounds!.size).toBe(
			`${widowed.length - 7}–${widowed.length + 1}`,
		);
		expect((await showBoth(table, analyses.toReversed()))[1]!.bounds!.size).toBeDefined();
	});

	it("does not give its records that the table has dropped", async () => {
		const table = { ...COHORT, marital: MARITAL, age: COHORT.age!.with(widowed[0]!, null) };
		const first = { kind: "table_one", by: "I(age >= 60)", columns: ["marital"] };
		const [, { flow }] = (await showBoth(table, [first, subgroup])) as [unknown, AnalysisResult];
		expect(JSON.stringify(flow)).not.toMatch(
			new RegExp(`\\b(${widowed.length}|${ROWS.length - widowed.length})\\b`),
		);
	});
});

it("hides rates by a column with a few missing values only if their size is a range, and a Poisson model runs", async () => {
	const table = { ...COHORT, age: COHORT.age!.with(0, null) };
	const studies = await runInTurn(table, [
		[{ kind: "table_one", by: "arm", columns: ["age"] }],
		[{ kind: "event_rates", formula: "died ~ I(age >= 60)", personTime: "days" }],
		[{ kind: "event_rates", formula: "died ~ I(age >= 60)", personTime: "days", where: "age > 40" }],
		[{ kind: "glm", family: "poisson", formula: "died ~ I(age >= 60)", offset: "log(days)" }],
	]);
	const [, whole, older, model] = studies.map(({ shown }) => shown[0]!);
	expect([whole, older].map((one) => (one as EventRates).personTime === null)).toEqual([true, false]);
	expect((model as GlmFit).coefficients[1]!.ratio!.estimate).toBeGreaterThan(0);
});
