/** A rounded result beside an exact one must not show where the one further patient is. */
import { expect, it } from "vitest";
import type { KaplanMeier, TableOne } from "#src/techniques/study/contract/answer.ts";
import { generateCohort } from "./patients.ts";
import { runInTurn } from "./showingNode.ts";

/** Shows a Table 1 of the patients with a BMI, and then one with the only patient who has none. */
async function showLater(sizes: readonly [number, number], arm: string, missingInEach = 0) {
	const rows = ["control", "drug"].flatMap((own, at) =>
		Array.from({ length: sizes[at]! }, (_, row) => ({
			arm: own,
			bmi: (20 + (row % 13)) as number | null,
			smokes: row < missingInEach ? null : ["no", "yes"][row % 2]!,
		})),
	);
	rows.push({ arm, bmi: null, smokes: "no" });
	const table = Object.fromEntries(
		(["arm", "bmi", "smokes"] as const).map((name) => [name, rows.map((row) => row[name])]),
	);
	const tableOne = { kind: "table_one", by: "arm", columns: ["smokes"] };
	const [, later] = await runInTurn(table, [[{ ...tableOne, where: "bmi is not null" }], [tableOne]]);
	expect(JSON.stringify(later!.answer)).not.toContain("anchors");
	return later!.shown[0] as TableOne;
}

it("shows the same table for arms of 144 and 160", async () => {
	expect(await showLater([144, 160], "control")).toEqual(await showLater([144, 160], "drug"));
});

it("shows the same sizes for arms of 144 and 145", async () => {
	const listSizes = async (arm: string) =>
		(await showLater([144, 145], arm)).groups.map((one) => one.records);
	expect(await listSizes("control")).toEqual(await listSizes("drug"));
});

it("shows the same numbers of values if a column has missing ones", async () => {
	const listCounts = async (arm: string) => {
		const [row] = (await showLater([170, 190], arm, 26)).rows;
		return row!.kind === "category" && row!.groups.map(({ count }) => count);
	};
	expect(await listCounts("control")).toEqual(await listCounts("drug"));
});

it("shows the same rounded categories, whichever levels the one further patient of a Table 1 has", async () => {
	const cohort = generateCohort(1, { count: 1, died: 1 });
	const names = Array.from({ length: 12 }, (_, at) => `c${at}`);
	const columns = names.map(
		(name, at) => [name, generateCohort(at + 2, { count: 0, died: 0 }).arm!] as const,
	);
	const levels = [...new Set(cohort.arm)];
	const showWith = async (level: unknown, keys: object) => {
		const planted = columns.map(([name, cells]) => [name, cells.with(1, level as never)]);
		const table = { bmi: cohort.bmi!, arm: cohort.arm!, ...Object.fromEntries(planted) };
		const tableOne = { kind: "table_one", columns: names, ...keys };
		const [, later] = await runInTurn(table, [[{ ...tableOne, where: "bmi is not null" }], [tableOne]]);
		return later!.shown;
	};
	for (const keys of [{}, { by: "arm" }]) {
		const shown = await showWith(levels[0], keys);
		expect(await showWith(levels[1], keys)).toEqual(shown);
		expect(JSON.stringify(shown)).not.toContain("anchors");
	}
});

it.each([
	[144, 164],
	[144, 145],
	[149, 150],
])("shows the same numbers at risk and medians for arms of %i and %i", async (...sizes) => {
	const showCurves = async (arm: string) => {
		const rows = ["control", "drug"].flatMap((own, at) =>
			Array.from({ length: sizes[at]! }, (_, row) => ({
				arm: own,
				bmi: (20 + (row % 13)) as number | null,
				days: Math.min(1000, 10 + 9 * row),
				died: Number(row < 100),
			})),
		);
		rows.push({ arm, bmi: null, days: 1000, died: 0 });
		const table = Object.fromEntries(
			(["arm", "bmi", "days", "died"] as const).map((name) => [name, rows.map((row) => row[name])]),
		);
		const curve = { kind: "kaplan_meier", time: "days", event: "died", by: "arm" };
		const [, later] = await runInTurn(table, [[{ ...curve, where: "bmi is not null" }], [curve]]);
		const { curves } = later!.shown[0] as KaplanMeier;
		return curves.map(({ points, median }) => ({
			atRisk: points.map(({ atRisk }) => atRisk),
			median: median.estimate,
		}));
	};
	const curves = await showCurves("control");
	expect(new Set(curves[0]!.atRisk).size).toBeGreaterThan(4);
	expect(curves[0]!.median).toBeCloseTo(4.5 * sizes[0], -2);
	expect(await showCurves("drug")).toEqual(curves);
});

it("rounds its own counts if the earlier table has many more records", async () => {
	const rows = Array.from({ length: 300 }, (_, row) => row);
	// The subgroup loses 8 of the 40 smokers, and 52 others.
	const table = {
		smokes: rows.map((row) => (row < 40 ? "yes" : "no")),
		bmi: rows.map((row) => (row >= 32 && row < 92 ? 40 : 20 + (row % 9))),
	};
	const tableOne = { kind: "table_one", columns: ["smokes"] };
	const [, later] = await runInTurn(table, [[tableOne], [{ ...tableOne, where: "bmi < 40" }]]);
	const [row] = (later!.shown[0] as TableOne).rows;
	expect(row!.kind === "category" && row!.overall.levels.map(({ count }) => count)).toEqual([210, 30]);
});
