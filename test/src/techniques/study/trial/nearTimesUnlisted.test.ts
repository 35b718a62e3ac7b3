/** Near times that no job file lists side by side, and times that only seem near. */
import { expect, it } from "vitest";
import { generateCohort } from "../gate/patients.ts";
import { jobOf, schemaOf, siteOf, TABLES, type Table, tryOn } from "./trying.ts";

const COHORT = generateCohort(1, { count: 1, died: 1 });
const curve = { kind: "kaplan_meier", time: "days", event: "died" };

/** Leaves one death within 60 days of this one. */
function keepDeath(kept: number) {
	const days = (COHORT.days as number[]).map((day) => (Math.abs(day - kept) < 60 ? day + 120 : day));
	return { days: days.with(0, kept), died: COHORT.died!.with(0, 1) };
}

const listFindings = async (table: Table, study: Parameters<typeof jobOf>[1]) =>
	(await tryOn(table, jobOf(schemaOf(table), study))).findings;

it("holds a monthly curve beside one year of a registered column in years", async () => {
	const own = keepDeath(363);
	const table = { ...own, years: own.days.map((day) => day / 365.25) };
	const analyses = [
		{ ...curve, step: 30 },
		{ ...curve, time: "years", times: [1] },
	];
	expect(await listFindings(table, { analyses })).not.toEqual([]);
});

const { rtime, recur, dtime, death } = TABLES.rotterdam!;
const overall = { kind: "kaplan_meier", time: "dtime", event: "death" };
const derive = {
	years: { expression: "dtime / 365.25", bounds: [0, 20] },
	rfs_days: { expression: "case when recur then rtime else dtime end", bounds: [0, 7100] },
	rfs: { expression: "recur or death" },
};
const free = { kind: "kaplan_meier", time: "rfs_days", event: "rfs" };

it.each<[string, object, object]>([
	[
		"a curve with the default step beside years",
		overall,
		{ ...overall, time: "years", times: [1, 2, 3, 5, 10] },
	],
	[
		"two outcomes with a step and with times",
		{ ...overall, step: 30 },
		{ ...free, times: [365, 1095, 1825] },
	],
	[
		"two outcomes with times and with a step",
		{ ...free, step: 30 },
		{ ...overall, times: [365, 1095, 1825] },
	],
])("does not hold %s", async (_, ...analyses) => {
	const table = { rtime, recur, dtime, death } as Table;
	const job = jobOf(schemaOf(table), { analyses, derive });
	const findings = [];
	for (let at = 0; at < 3; at++)
		findings.push(
			...(
				await tryOn(
					siteOf(table, (row) => row % 3 === at),
					job,
				)
			).findings,
		);
	expect(findings.filter((one) => one.includes("up to"))).toEqual([]);
});
