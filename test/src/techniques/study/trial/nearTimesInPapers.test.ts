/** Times that ordinary papers put side by side. */
import { expect, it } from "vitest";
import { generateCohort } from "../gate/patients.ts";
import { jobOf, schemaOf, siteOf, TABLES, type Table, tryOn } from "./trying.ts";

const COHORT = generateCohort(1, { count: 1, died: 1 });
const curve = { kind: "kaplan_meier", time: "days", event: "died" };

/** Leaves only these deaths between day 300 and day 400. */
function keepDeaths(...kept: number[]): Table {
	const days = (COHORT.days as number[]).map((day) => (day > 300 && day < 400 ? day + 100 : day));
	const plant = (cells: readonly unknown[], values: number[]) => [...values, ...cells.slice(values.length)];
	return {
		days: plant(days, kept),
		died: plant(
			COHORT.died!,
			kept.map(() => 1),
		),
	} as Table;
}

const listFindings = async (table: Table, study: Parameters<typeof jobOf>[1]) =>
	(await tryOn(table, jobOf(schemaOf(table), study))).findings;

it("holds a monthly curve beside a one-year estimate", async () => {
	const analyses = [
		{ ...curve, step: 30 },
		{ ...curve, times: [365] },
	];
	expect(await listFindings(keepDeaths(363), { analyses })).toContainEqual(expect.stringMatching(/up to/));
});

it.each([
	["days / 365.25", 1, [363], true],
	["days / 365.25", 1, [340, 395], false],
	["round(days / 30.4375, 1)", 12, [363], true],
	["least(days, 1825)", 365, [363], true],
	["least(days, 1825)", 360, [340, 363], false],
])(
	"compares a monthly curve with one of %s up to %d, with deaths on days %j",
	async (expression, end, deaths, isHeld) => {
		const derive = { other: { expression, bounds: [0, 5000] } };
		const analyses = [
			{ ...curve, step: 30 },
			{ ...curve, time: "other", times: [end] },
		];
		for (const ordered of [analyses, analyses.toReversed()]) {
			const findings = await listFindings(keepDeaths(...deaths), { analyses: ordered, derive });
			expect(findings.filter((one) => one.includes("up to 360"))).toHaveLength(Number(isHeld));
		}
	},
);

it.each([[[355]], [[340, 355]]])("holds 330 beside 365 days with deaths on days %j", async (deaths) => {
	const analyses = [330, 365].map((time) => ({ ...curve, times: [time] }));
	expect(await listFindings(keepDeaths(...deaths), { analyses })).not.toEqual([]);
});

it.each([
	[3, { step: 30 }],
	[3, { times: [365, 1095, 1825] }],
	[3, { step: 365 }],
	[10, { times: [365, 1095, 1825] }],
	[20, { times: [365, 1095, 1825, 3650] }],
])("does not hold overall and recurrence-free survival at %i hospitals with %j", async (sites, keys) => {
	const { rtime, recur, dtime, death } = TABLES.rotterdam!;
	const table = { rtime, recur, dtime, death } as Table;
	const derive = {
		rfs_days: { expression: "case when recur then rtime else dtime end", bounds: [0, 7100] },
		rfs: { expression: "recur or death" },
	};
	const analyses = [
		{ kind: "kaplan_meier", time: "dtime", event: "death", ...keys },
		{ kind: "kaplan_meier", time: "rfs_days", event: "rfs", ...keys },
	];
	const job = jobOf(schemaOf(table), { analyses, derive });
	const findings = [];
	for (let at = 0; at < sites; at++)
		findings.push(
			...(
				await tryOn(
					siteOf(table, (row) => row % sites === at),
					job,
				)
			).findings,
		);
	expect(findings.filter((one) => one.includes("up to"))).toEqual([]);
});

it.each([
	[{ step: 30, times: [360] }, { step: 30 }],
	[{ step: 30, horizon: 360 }, { step: 30 }],
])("does not hold curves with the same step: %j and %j", async (one, other) => {
	const analyses = [one, other].map((keys) => ({ ...curve, ...keys }));
	const findings = await listFindings(keepDeaths(340, 363), { analyses });
	expect(findings).toEqual([]);
});
