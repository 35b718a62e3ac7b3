/** Pairs of analyses from ordinary papers whose difference is one patient, although their sizes are equal or far apart. */
import { describe, expect, it } from "vitest";
import type { ComparedFit } from "#src/techniques/study/comparisons/result.ts";
import type {
	AnalysisResult,
	CoxFit,
	Fit,
	KaplanMeier,
	TableOne,
} from "#src/techniques/study/contract/answer.ts";
import { showStudyAnswer } from "#src/techniques/study/results/shownAnswer.ts";
import { jobOf, type Study, schemaOf, type Table } from "../trial/trying.ts";
import { certify, fetchAsEachRole } from "./fetching.ts";
import { generateCohort } from "./patients.ts";
import { ShowingNode } from "./showingNode.ts";

const COHORT = generateCohort(1, { count: 1, died: 1 });
const ROWS = [...COHORT.age!.keys()];
/** One patient has each rank. */
const TABLE: Table = { ...COHORT, rank: ROWS.map((row) => (row * 7) % ROWS.length) };
const CONTROLS = ROWS.filter((row) => COHORT.arm![row] === "control");
const TREATED = ROWS.filter((row) => COHORT.arm![row] === "drug");

const glm = (formula: string, keys = {}) => ({ kind: "glm", formula, ...keys });
const describeBy = (by: string | undefined, column: string, keys = {}) => ({
	kind: "table_one",
	...(by && { by }),
	columns: [column],
	...keys,
});
const replace = (column: string, rows: readonly number[], value: number | null) =>
	TABLE[column]!.map((own, row) => (rows.includes(row) ? value : own));
const isRounded = ({ warnings }: AnalysisResult) =>
	warnings.some(({ code }) => code.startsWith("study.rounded_"));

/** Returns what the roles fetch of each study in turn, and what they would if it were the node's only one. */
async function fetchInTurn(
	studies: readonly (Study | { kind: string })[],
	table = TABLE,
	derived: Table = {},
) {
	const node = await new ShowingNode().start();
	const [shown, alone] = [[], []] as [AnalysisResult[], AnalysisResult[]];
	for (const study of studies) {
		const job = jobOf(schemaOf(table), "kind" in study ? { analyses: [study] } : study);
		const certified = certify(job, { ...table, ...derived });
		const [fetched] = await fetchAsEachRole(job, await node.show(node.complete(job, certified)));
		shown.push(fetched!.answer.analyses[0] as AnalysisResult);
		alone.push(showStudyAnswer(job, certified).analyses[0] as AnalysisResult);
	}
	return { shown, alone };
}

/** Returns the records and the total of a table's last group, or of the treated in a linear model of `arm`. */
function readTotal(result: AnalysisResult, records: number): number {
	if (result.kind !== "table_one")
		return records * (result as Fit).coefficients.reduce((sum, { estimate }) => sum + estimate!, 0);
	const row = (result as TableOne).rows[0]!;
	if (row.kind !== "number") throw new Error("The table has no numbers.");
	return records * (row.groups.at(-1) ?? row.overall).mean!;
}

/** Expects that the two results would give the value, and that in either order the later one does not. */
async function expectHidden(
	[whole, lacking]: readonly (Study | { kind: string })[],
	[records, value]: readonly [number, unknown],
	table: Table,
	derived?: Table,
) {
	const miss = ([one, other]: AnalysisResult[]) =>
		Math.abs(readTotal(one!, records) - readTotal(other!, records - 1) - Number(value));
	const { shown, alone } = await fetchInTurn([whole!, lacking!], table, derived);
	const reversed = await fetchInTurn([lacking!, whole!], table, derived);
	expect(miss(alone)).toBeLessThan(1e-4);
	expect(miss(shown)).toBeGreaterThan(0.5);
	expect(miss(reversed.shown.toReversed())).toBeGreaterThan(0.5);
	return shown;
}

describe.each([15, 3])("an outcome that 15 treated patients and %i controls lack", (controls) => {
	const pressure = replace("pressure", [...CONTROLS.slice(0, controls), ...TREATED.slice(0, 15)], null);
	const lose = (treated: number) => ({
		...TABLE,
		pressure,
		cd4: replace("cd4", [...CONTROLS.slice(0, 45), ...TREATED.slice(0, treated)], null),
	});
	const [all, where] = [describeBy("arm", "pressure"), "cd4 is not null"];

	it.each([glm("pressure ~ arm", { where }), { ...all, where }])(
		"is hidden if a $kind loses one more treated patient",
		async (complete) => {
			await expectHidden([all, complete], [TREATED.length - 15, pressure[TREATED[15]!]], lose(16));
			expect((await fetchInTurn([all, complete], lose(25))).shown.map(isRounded)).toEqual([false, false]);
		},
	);
});

describe("a Table 1 of a subgroup that is nearly a group of another", () => {
	it("hides the one treated patient who broke the protocol", async () => {
		const adhered = ROWS.map((row) => Number(row !== TREATED[0]));
		const tables = [
			describeBy("arm", "age"),
			describeBy(undefined, "age", { where: "arm = 'drug' and adhered" }),
		];
		const [, later] = await expectHidden(tables, [TREATED.length, TABLE.age![TREATED[0]!]], {
			...TABLE,
			adhered,
		});
		expect(later!.bounds!.size).toBe(`${TREATED.length - 9}–${TREATED.length - 1}`);
	});

	const high = TABLE.rank!.map((rank) => Number(Number(rank) >= 178));
	const byHigh = { derive: { high: { expression: "rank >= 178" } }, analyses: [describeBy("high", "age")] };

	it("hides the one patient at a derived column's cut-off", async () => {
		const tables = [byHigh, describeBy(undefined, "age", { where: "rank > 178" })];
		await expectHidden(tables, [182, TABLE.age![TABLE.rank!.indexOf(178)]], TABLE, { high });
	});

	it("stays exact if it is one of two balanced groups", async () => {
		const { shown } = await fetchInTurn(
			[byHigh, describeBy(undefined, "age", { where: "rank >= 178" })],
			TABLE,
			{ high },
		);
		expect(shown.map(({ bounds }) => bounds)).toEqual([{}, {}]);
	});
});

describe("two cut-offs in formulas, with one patient between them", () => {
	const fetchBoth = async (analysis: (term: string) => { kind: string }) =>
		(await fetchInTurn(["I(rank >= 140)", "I(rank > 140)"].map(analysis))).shown;

	it.each([
		["levelCounts", (term: string) => glm(`died ~ age + ${term}`, { levelCounts: true })],
		["subgroups", (term: string) => glm("died ~ arm", { subgroups: { effect: "arm", by: [term] } })],
		["two_by_two", (term: string) => ({ kind: "two_by_two", formula: `died ~ ${term}` })],
	])("do not tell by %s whether the patient died", async (_, analysis) => {
		const counts = (await fetchBoth(analysis)).map((one) => {
			const { levelCounts, subgroups, groups } = one as ComparedFit & {
				groups?: { records: number; events: number }[];
			};
			const { records, events } = (groups ?? (levelCounts ?? subgroups!.by)[0]!.levels)[1]!;
			return [records, events];
		});
		expect(counts).toEqual([
			[220, 93],
			[null, null],
		]);
	});

	it("round the later effects in subgroups", async () => {
		const shown = await fetchBoth((term) =>
			glm("pressure ~ arm", { subgroups: { effect: "arm", by: [term] } }),
		);
		expect(shown.map(isRounded)).toEqual([false, true]);
	});

	it("round the later imputed fit", async () => {
		const fits = ["rank >= 140", "rank > 140", "rank >= 100"].map((one) =>
			glm(`pressure ~ cd4 + I(${one})`, { impute: true }),
		);
		const { shown } = await fetchInTurn(fits, { ...TABLE, cd4: replace("cd4", ROWS.slice(100, 140), null) });
		expect(shown.map(isRounded)).toEqual([false, true, false]);
	});
});

describe("a composite outcome after its component", () => {
	const listDead = (rows: readonly number[]) => rows.filter((row) => TABLE.died![row]);
	async function fetchBoth(analysis: (event: string) => { kind: string }, withoutRelapse: readonly number[]) {
		const composite = {
			derive: { failed: { expression: "relapsed or died" } },
			analyses: [analysis("failed")],
		};
		const table = { ...TABLE, relapsed: replace("died", withoutRelapse, 0) };
		return (await fetchInTurn([analysis("relapsed"), composite], table, { failed: TABLE.died! })).shown;
	}
	const cox = (event: string) => ({ kind: "cox", formula: `Surv(days, ${event}) ~ age` });

	it("hides the one patient who died without a relapse", async () => {
		const [first, later] = (await fetchBoth(cox, listDead(TREATED).slice(0, 1))) as CoxFit[];
		expect([first!.events, later!.bounds!.events, isRounded(later!)]).toEqual([149, "150–158", true]);
	});

	it("stays exact if ten did", async () => {
		const [, later] = await fetchBoth(cox, listDead(TREATED).slice(0, 10));
		expect([later!.bounds, isRounded(later!)]).toEqual([{}, false]);
	});

	it("hides the groups' events if one treated patient and many controls did", async () => {
		const curve = (event: string) => ({ kind: "kaplan_meier", time: "days", event, by: "arm" });
		const [, later] = await fetchBoth(curve, [...listDead(CONTROLS).slice(0, 15), listDead(TREATED)[0]!]);
		expect((later as KaplanMeier).curves.map(({ events }) => events)).toEqual([null, null]);
	});
});

it.each([
	["I(pmin(age, 90) / 10)", true],
	["I((pmin(age, 90) - 50) / 10)", true],
	["I((age - 50) / 10)", false],
])("compares %s with the ages of a Table 1", async (term, isNear) => {
	const { shown } = await fetchInTurn([describeBy(undefined, "age"), glm(`pressure ~ ${term}`)]);
	expect(isRounded(shown[1]!)).toBe(isNear);
});
