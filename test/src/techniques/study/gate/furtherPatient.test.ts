/** What a reader can tell about one further patient by comparing a rounded result with the earlier, exact one. */
import { expect, it } from "vitest";
import type {
	CumulativeIncidence,
	KaplanMeier,
	SurvivalCurve,
} from "#src/techniques/study/contract/answer.ts";
import { jobOf, schemaOf, tryOn } from "../trial/trying.ts";
import { fetchAsEachRole } from "./fetching.ts";
import { generateCohort } from "./patients.ts";
import { runInTurn } from "./showingNode.ts";

const SEEDS = Array.from({ length: 20 }, (_, at) => at + 1);
const KAPLAN_MEIER = { kind: "kaplan_meier", time: "days", event: "died" };
const LOGISTIC = { kind: "glm", family: "binomial", formula: "died ~ arm" };
const INCIDENCE = { kind: "cumulative_incidence", time: "days", event: "cause" };

/** The further patient is row 1. */
async function showBoth(seed: number, analysis: object) {
	const table = generateCohort(seed, { count: 1, died: (seed % 2) as 0 | 1 });
	const both = await runInTurn(table, [[{ ...analysis, where: "bmi is not null" }], [analysis]]);
	const [earlier, later] = both.map(({ shown }) => {
		const result = shown[0] as KaplanMeier | CumulativeIncidence;
		return "curves" in result ? result.curves : result.causes.flatMap(({ curves }) => curves);
	}) as [SurvivalCurve[], SurvivalCurve[]];
	return { earlier, later, died: seed % 2, both };
}

it.each([
	[KAPLAN_MEIER, { by: "arm" }, { by: "arm" }, true],
	[KAPLAN_MEIER, { by: "arm", strata: "grade" }, { by: "arm", horizon: 2000 }, true],
	[KAPLAN_MEIER, {}, {}, true],
	[INCIDENCE, { by: "arm" }, { by: "arm" }, true],
	[LOGISTIC, {}, {}, true],
	[LOGISTIC, { formula: "died ~ arm + grade" }, {}, false],
	[KAPLAN_MEIER, { by: "arm" }, {}, false],
	[KAPLAN_MEIER, { by: "arm" }, { by: "grade" }, false],
])("holds %j without the patient, with %j beside %j: %s", async (curve, keys, otherKeys, isHeld) => {
	const table = generateCohort(1, { count: 1, died: 1 });
	const [fewer, all] = [
		{ ...curve, ...keys, where: "bmi is not null" },
		{ ...curve, ...otherKeys },
	];
	const study = (...analyses: object[]) => jobOf(schemaOf(table), { analyses });
	const earlier = { title: "job earlier", isAccepted: true, study: study(fewer) };
	for (const { findings } of [
		await tryOn(table, study(fewer, all)),
		await tryOn(table, study(all), [earlier]),
	])
		expect(findings).toEqual(isHeld ? [expect.stringContaining("because of missing values")] : []);
});

it.each([{}, { by: "arm" }])(
	"does not show the outcome by the direction of a change, with %j",
	async (keys) => {
		const tally = { right: 0, wrong: 0 };
		for (const seed of SEEDS) {
			const { earlier, later, died } = await showBoth(seed, { ...KAPLAN_MEIER, ...keys });
			let change = 0;
			for (const [at, { points }] of later.entries())
				for (const point of points) {
					const same = earlier[at]!.points.find(({ time }) => time === point.time);
					for (const key of ["estimate", "lower", "upper"] as const)
						if (same?.[key] != null && point[key] != null) change += point[key] - same[key];
				}
			if (Math.abs(change) > 1e-9) tally[change < 0 === (died === 1) ? "right" : "wrong"]++;
		}
		expect(tally.right - tally.wrong, JSON.stringify(tally)).toBeLessThan(SEEDS.length / 2);
	},
);

it.each([{}, { by: "arm" }, { by: "grade" }])("shows sensible rounded curves with %j", async (keys) => {
	for (const seed of SEEDS.slice(0, 5)) {
		const { later, both } = await showBoth(seed, { ...KAPLAN_MEIER, ...keys });
		for (const { points, median, records } of later) {
			const risks = points.flatMap(({ atRisk }) => atRisk ?? []);
			expect(risks).toEqual(risks.toSorted((a, b) => b - a));
			expect(risks[0]).toBe(10 * Math.round(records / 10));
			expect(median.lower ?? 0).toBeLessThanOrEqual(median.estimate ?? Infinity);
			expect(median.estimate ?? 0).toBeLessThanOrEqual(median.upper ?? Infinity);
		}
		const [fetched] = await fetchAsEachRole(both[1]!.job, both[1]!.answer);
		expect(fetched!.texts.join()).toContain("Its results were rounded to protect a few records.");
		const table = /Numbers at risk.*?Survival in percent/s.exec(fetched!.texts[1]!)![0];
		const printed = [...table.matchAll(/≈([\d,]+)/g)].map(([, count]) => Number(count!.replace(",", "")));
		expect(later.flatMap(({ points }) => points.map(({ atRisk }) => atRisk))).toEqual(
			expect.arrayContaining(printed),
		);
	}
});

it("does not show the outcome in the median of a curve without groups", async () => {
	const tally = { right: 0, wrong: 0 };
	for (const seed of SEEDS) {
		const cohort = generateCohort(seed, { count: 1, died: (seed % 2) as 0 | 1 });
		const table = { ...cohort, days: cohort.days!.with(1, 1000) };
		const both = await runInTurn(table, [[{ ...KAPLAN_MEIER, where: "bmi is not null" }], [KAPLAN_MEIER]]);
		const [earlier, later] = both.map(({ shown }) => (shown[0] as KaplanMeier).curves[0]!.median.estimate!);
		tally[later! < earlier! === (seed % 2 === 1) ? "right" : "wrong"]++;
	}
	expect(tally.right, JSON.stringify(tally)).toBeLessThan(0.9 * SEEDS.length);
});
