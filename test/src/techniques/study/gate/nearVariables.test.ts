/** Sensitivity analyses that keep their records, or drop many, and still differ by one patient in some variable. */
import { describe, expect, it } from "vitest";
import type { AnalysisResult, KaplanMeier } from "#src/techniques/study/contract/answer.ts";
import { showStudyAnswer } from "#src/techniques/study/results/shownAnswer.ts";
import { jobOf, type Study, schemaOf, type Table } from "../trial/trying.ts";
import { certify, fetchAsEachRole } from "./fetching.ts";
import { generateCohort } from "./patients.ts";
import { ShowingNode } from "./showingNode.ts";

const COHORT = generateCohort(1, { count: 1, died: 1 });
const ROWS = [...COHORT.age!.keys()];
/** One patient has each rank. */
const TABLE: Table = { ...COHORT, rank: ROWS.map((row) => (row * 7) % ROWS.length) };

async function showInTurn(
	studies: readonly Study[],
	table = TABLE,
	derived: Table = {},
): Promise<AnalysisResult[]> {
	const node = await new ShowingNode().start();
	const shown = [];
	for (const study of studies) {
		const job = jobOf(schemaOf(table), study);
		shown.push(...(await node.show(node.complete(job, certify(job, { ...table, ...derived })))).analyses);
	}
	expect(shown.filter((one) => "refused" in one)).toEqual([]);
	return shown as AnalysisResult[];
}

const isRounded = ({ warnings }: AnalysisResult) =>
	warnings.some(({ code }) => code.startsWith("study.rounded_"));
const model = (formula: string, keys = {}) => ({
	kind: formula.startsWith("Surv") ? "cox" : "glm",
	formula,
	...keys,
});
const listRounded = async (analyses: readonly object[], table?: Table) =>
	(
		await showInTurn(
			analyses.map((one) => ({ analyses: [one] })),
			table,
		)
	).map(isRounded);

it.each([
	["pressure ~ I(rank >= 140)", "pressure ~ I(rank > 140)"],
	["pressure ~ I(rank >= 140)", "pressure ~ I(rank < 149)"],
	["died ~ age + I(rank >= 140)", "died ~ age + I(rank > 140)"],
	["Surv(days, died) ~ I(rank >= 140)", "Surv(days, died) ~ I(rank > 140)"],
	["pressure ~ cut(rank, c(-1, 100, 200, 400))", "pressure ~ cut(rank, c(-1, 100, 201, 400))"],
	["pressure ~ age", "pressure ~ pmin(age, 90)"],
	["age ~ pressure", "pmin(age, 90) ~ pressure"],
])("rounds %s or %s, in one study or in two", async (one, other) => {
	expect(await listRounded([model(one), model(other)])).toEqual([false, true]);
	const together = await showInTurn([{ analyses: [model(one), model(other)] }]);
	expect(together.map(isRounded)).toEqual([false, true]);
});

it.each([
	["pressure ~ I(rank >= 140)", "pressure ~ I(rank >= 150)"],
	["pressure ~ I(rank >= 140)", "pressure ~ age + I(rank < 140)"],
	["pressure ~ arm + grade", "pressure ~ arm * grade + age"],
	["pressure ~ age", "pressure ~ log(age)"],
	["pressure ~ ns(age, 3)", "pressure ~ ns(age, 4)"],
	["pressure ~ age", "log(pressure) ~ age"],
])("keeps %s and %s exact", async (one, other) => {
	expect(await listRounded([model(one), model(other)])).toEqual([false, false]);
});

it("names the column in which a rounded fit differs", async () => {
	const analyses = [model("pressure ~ I(rank >= 140)"), model("pressure ~ I(rank > 140)")];
	const [, later] = await showInTurn([{ analyses }]);
	expect(later!.warnings.at(-1)!.message).toContain("count or total of `rank`");
});

describe("derived columns of different names", () => {
	const splitAt = (limit: number) => TABLE.rank!.map((rank) => Number(Number(rank) >= limit));
	const showBoth = (analysis: (name: string) => object, table?: Table, limit = 141) =>
		showInTurn(
			[
				{ derive: { high: { expression: "rank >= 140" } }, analyses: [analysis("high")] },
				{ derive: { above: { expression: `rank >= ${limit}` } }, analyses: [analysis("above")] },
			],
			table,
			{ high: splitAt(140), above: splitAt(limit) },
		);
	const curve = (by: string) => ({ kind: "kaplan_meier", time: "days", event: "died", by });

	it.each(["pressure ~ NAME", "NAME ~ age"])("round the later fit of %s", async (formula) => {
		const shown = await showBoth((name) => model(formula.replace("NAME", name)));
		expect(shown.map(isRounded)).toEqual([false, true]);
	});

	it("round the counts and means of the later Table 1", async () => {
		const [first, second] = await showBoth((by) => ({ kind: "table_one", by, columns: ["age", "grade"] }));
		expect([first!.bounds!.size, isRounded(first!)]).toEqual([undefined, false]);
		expect([second!.bounds!.size, isRounded(second!)]).toEqual(["360", true]);
	});

	it.each([0, 1])(
		"hide the groups' events of the later curve if the patient's status is %i",
		async (status) => {
			const table = { ...TABLE, died: TABLE.died!.with(TABLE.rank!.indexOf(140), status) };
			const { curves } = (await showBoth(curve, table))[1] as KaplanMeier;
			expect(curves.map(({ records, events }) => [records, events])).toEqual([
				[140, null],
				[220, null],
			]);
		},
	);

	it("change nothing if ten patients lie between the cut-offs", async () => {
		expect((await showBoth(curve, TABLE, 150)).map(({ bounds }) => bounds)).toEqual([{}, {}]);
	});
});

describe("the assigned and the received treatment", () => {
	const crossOver = (count: number): Table => {
		const rows = ROWS.filter((row) => COHORT.arm![row] === "control").slice(0, count);
		return {
			...TABLE,
			received: COHORT.arm!.map((arm, row) => (arm === "drug" || rows.includes(row) ? "yes" : "no")),
		};
	};
	const showBy = (analysis: (by: string) => object, count: number) =>
		showInTurn(
			["arm", "received"].map((by) => ({ analyses: [analysis(by)] })),
			crossOver(count),
		);

	it.each([
		[1, true],
		[9, true],
		[10, false],
	])("with %i crossovers are refused together in one model: %s", (count, isRefused) => {
		const table = crossOver(count);
		const run = (analysis: object) => {
			const job = jobOf(schemaOf(table), { analyses: [analysis] });
			return showStudyAnswer(job, certify(job, table)).analyses[0]!;
		};
		for (const formula of ["pressure ~ arm + received", "Surv(days, died) ~ arm + I(received == 'no')"]) {
			const answer = run(model(formula));
			expect("refused" in answer && answer.refused.facts?.variant).toBe(isRefused && "near_copy");
			if ("refused" in answer) expect(run(answer.refused.remedy!)).not.toHaveProperty("refused");
		}
	});

	it.each([
		[0, false],
		[1, true],
		[30, false],
	])("with %i crossovers round the later table, model and curve: %s", async (count, isNear) => {
		const [, table] = await showBy((by) => ({ kind: "table_one", by, columns: ["age", "grade"] }), count);
		expect([isRounded(table!), table!.bounds!.size !== undefined]).toEqual([isNear, isNear]);
		const [, fit] = await showBy((by) => model(`pressure ~ ${by}`), count);
		expect(isRounded(fit!)).toBe(isNear);
		const [, curve] = await showBy(
			(by) => ({ kind: "kaplan_meier", time: "days", event: "died", by }),
			count,
		);
		expect((curve as KaplanMeier).curves[0]!.events === null).toBe(isNear);
	});
});

it.each([
	[141, "360"],
	[150, undefined],
])("rounds a Table 1 with rows for the cut-offs 140 and %i to the size %s", async (limit, size) => {
	const columns = ["I(rank >= 140)", `I(rank >= ${limit})`];
	const [table] = await showInTurn([{ analyses: [{ kind: "table_one", by: "arm", columns }] }]);
	expect(table!.bounds!.size).toBe(size);
});

describe("a level that loses one patient", () => {
	const listIn = (arm: string) => ROWS.filter((row) => COHORT.arm![row] === arm);
	const lose = (treated: number) => {
		const lacking = [...listIn("control").slice(0, 20), ...listIn("drug").slice(0, treated)];
		return { ...TABLE, cd4: TABLE.cd4!.map((value, row) => (lacking.includes(row) ? null : value)) };
	};
	const adjusted = model("pressure ~ arm + cd4");

	it.each([model("pressure ~ arm"), { kind: "table_one", by: "arm", columns: ["pressure"] }])(
		"among many dropped records rounds a linear model after a $kind",
		async (crude) => {
			expect(await listRounded([crude, adjusted], lose(1))).toEqual([false, true]);
			expect(await listRounded([crude, adjusted], lose(9))).toEqual([false, true]);
			expect(await listRounded([crude, adjusted], lose(10))).toEqual([false, false]);
			expect(await listRounded([crude, adjusted], lose(0))).toEqual([false, false]);
		},
	);

	it("to a subgroup's own condition rounds the subgroup's fit", async () => {
		const rank = TABLE.rank![listIn("drug")[0]!];
		const subgroup = (where: string) => [model("pressure ~ arm * age"), model("pressure ~ age", { where })];
		expect(await listRounded(subgroup(`arm = 'drug' and rank <> ${rank}`))).toEqual([false, true]);
		expect(await listRounded(subgroup("arm = 'drug'"))).toEqual([false, false]);
	});
});

it("gives no role the totals that it compares", async () => {
	const analyses = [model("pressure ~ arm"), { kind: "validation", formula: "died ~ age" }];
	const job = jobOf(schemaOf(TABLE), { analyses });
	const answer = certify(job, TABLE);
	expect(JSON.stringify(answer)).toContain("termTotals");
	for (const { texts } of await fetchAsEachRole(job, answer))
		expect(texts.join()).not.toContain("termTotals");
});
