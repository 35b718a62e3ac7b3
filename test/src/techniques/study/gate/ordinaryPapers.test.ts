/** Analyses that ordinary papers put side by side. */
import { expect, it } from "vitest";
import { jobOf, schemaOf, siteOf, TABLES, type Table, tryOn } from "../trial/trying.ts";
import { generateCohort } from "./patients.ts";
import { runInTurn } from "./showingNode.ts";

const COHORT = generateCohort(1, { count: 1, died: 1 });

it("does not hold overall and recurrence-free survival at the same times", async () => {
	const { rtime, recur, dtime, death } = TABLES.rotterdam!;
	const table = { rtime, recur, dtime, death } as Table;
	const derive = {
		rfs_days: { expression: "case when recur then rtime else dtime end", bounds: [0, 7100] },
		rfs: { expression: "recur or death" },
	};
	const listFindings = async (keys: object) => {
		const analyses = [
			{ kind: "kaplan_meier", time: "dtime", event: "death", ...keys },
			{ kind: "kaplan_meier", time: "rfs_days", event: "rfs", ...keys },
		];
		const job = jobOf(schemaOf(table), { analyses, derive });
		const hospitals = [0, 1, 2].map((at) => siteOf(table, (row) => row % 3 === at));
		return (await Promise.all(hospitals.map((own) => tryOn(own, job)))).flatMap(({ findings }) => findings);
	};
	expect(await listFindings({})).toEqual([]);
	expect(await listFindings({ times: [365, 1095, 1825] })).toEqual([]);
});

it("holds a monthly curve beside a one-year estimate, with one death in between", async () => {
	const days = (COHORT.days as number[]).map((day) => (day >= 360 && day <= 365 ? day + 10 : day));
	const table = { ...COHORT, days: days.with(1, 363) };
	const curve = { kind: "kaplan_meier", time: "days", event: "died" };
	const listFindings = async (step: number) => {
		const analyses = [
			{ ...curve, times: [365] },
			{ ...curve, step, times: step === 30 ? undefined : [360] },
		];
		const job = jobOf(schemaOf(table), JSON.parse(JSON.stringify({ analyses })));
		return (await tryOn(table, job)).findings;
	};
	for (const step of [120, 30])
		expect(await listFindings(step)).toContainEqual(expect.stringMatching(/up to 36[05].* only 1 of/));
});

it("shows the same rounded categories, whichever levels the one further patient of a Table 1 has", async () => {
	const names = Array.from({ length: 12 }, (_, at) => `c${at}`);
	const columns = names.map(
		(name, at) => [name, generateCohort(at + 2, { count: 0, died: 0 }).arm!] as const,
	);
	const levels = [...new Set(COHORT.arm)];
	const showWith = async (level: unknown, keys: object) => {
		const planted = columns.map(([name, cells]) => [name, cells.with(1, level as never)]);
		const table = { bmi: COHORT.bmi!, arm: COHORT.arm!, ...Object.fromEntries(planted) };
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
