/** No count from 1 to 9 follows from a pooled result, and false totals cannot make the evaluation fail or run on. */
import { describe, expect, it } from "vitest";
import type { GuardedPerformance } from "#src/learning/performance/pooled/result.ts";
import type { PooledSettings } from "#src/learning/performance/pooled/settings.ts";
import { measureOwnSite, readSiteRows } from "#src/learning/performance/pooled/sites.ts";
import { type GroupedRows, runLocally } from "#src/learning/performance/pooled/sums.ts";
import { describeWithheld } from "#src/learning/performance/pooled/withheldText.ts";
import { createDraws } from "../../survival/cohorts.ts";
import { measure } from "../measure.ts";
import {
	BINARY,
	drawBinary,
	drawClasses,
	drawRegression,
	drawSurvival,
	drawUniforms,
	filterRows,
	groupIntoPersons,
	pool,
	runPooled,
} from "./pooling.ts";

const SETTINGS: PooledSettings = { question: BINARY, smallestCell: 10 };

/** Each block is a prediction, its numbers of cases and of controls, and its subgroup. */
function buildRows(
	...blocks: [prediction: number, cases: number, controls: number, group?: number][]
): GroupedRows {
	const rows = blocks.flatMap(([prediction, cases, controls, group = 0]) =>
		Array.from({ length: cases + controls }, (_, at) => ({ prediction, outcome: Number(at < cases), group })),
	);
	return {
		predictions: [Float64Array.from(rows, ({ prediction }) => prediction)],
		outcomes: Float64Array.from(rows, ({ outcome }) => outcome),
		groups: Int32Array.from(rows, ({ group }) => group),
	};
}

/** Returns every value at which a result counts the rows on one side. */
function listCuts(
	{ thresholds = [], decisionCurve = [], calibration = [], measures }: GuardedPerformance,
	rows: GroupedRows,
): number[] {
	const order = [...rows.outcomes.keys()].sort((a, b) => rows.predictions[0]![a]! - rows.predictions[0]![b]!);
	let [rank, left] = [0, 0];
	const ends = calibration.slice(0, -1).map(({ records }) => {
		for (left += records; left > 1e-4; rank++) left -= rows.weights?.[order[rank]!] ?? 1;
		return rows.predictions[0]![order[rank]!]!;
	});
	return [
		...[...thresholds, ...decisionCurve].map(({ threshold }) => threshold),
		...ends,
		...(measures.accuracy ? [0.5] : []),
	];
}

/** Returns the numbers of units from 1 to 9 that have an outcome between two cuts. */
function findSmallCells(cuts: readonly number[], rows: GroupedRows): number[] {
	const cells = Map.groupBy(
		rows.outcomes.keys(),
		(row) => `${rows.outcomes[row]} ${cuts.filter((cut) => rows.predictions[0]![row]! >= cut).length}`,
	);
	return [...cells.values()]
		.map((own) => new Set(own.map((row) => rows.units?.[row] ?? row)).size)
		.filter((units) => units < 10);
}

describe("a classifier's tables", () => {
	it.each([1, 2, 3, 4, 5, 6])("leave no small cell between any two rows, with seed %i", (seed) => {
		const drawn = drawBinary(300 * seed, seed, seed % 3 === 0 ? -3 : -1);
		const groups = Int32Array.from(drawUniforms(300 * seed, 50 + seed), (u) =>
			[0.5, 0.85, 0.98, 1].findIndex((end) => u < end),
		);
		const rows = {
			...(seed % 2 === 0 ? groupIntoPersons(drawn, 2) : drawn),
			groups: groups.map((group) => (group === 2 ? -1 : group)),
		};
		const result = pool(rows, BINARY, 4);

		const cuts = listCuts(result, rows);
		expect(result.calibration!.length).toBeGreaterThan(2);
		expect(findSmallCells(cuts, rows)).toEqual([]);
		// The report of a file has small cells, so the search can find them.
		expect(
			findSmallCells(listCuts(measure(rows, { task: "classification", thresholds: [] }), rows), rows),
		).not.toEqual([]);

		expect(result.groups!.length).toBeGreaterThan(0);
		const isIn = (at: number, row: number) => {
			const { members, hasUngrouped } = result.groups![at]!;
			return rows.groups[row]! < 0 ? hasUngrouped === true : members.includes(rows.groups[row]!);
		};
		const rest = filterRows(rows, (row) => !result.groups!.some((_, at) => isIn(at, row)));
		for (const [at, group] of result.groups!.entries()) {
			const own = filterRows(rows, (row) => isIn(at, row));
			expect(findSmallCells(listCuts(group, own), own)).toEqual([]);
			expect(findSmallCells(listCuts({ ...group, calibration: [] }, own), rest)).toEqual([]);
		}
	});

	it("keep a threshold with ten cases on one side, and withhold it with nine", () => {
		const run = (cases: number) =>
			pool(buildRows([0.1, cases, 50], [0.4, 30, 30], [0.7, 30, 10]), { ...BINARY, thresholds: [0.25, 0.6] });
		expect(run(10).thresholds!.map(({ threshold }) => threshold)).toEqual([0.25, 0.6]);
		expect(run(10).calibration).toHaveLength(3);
		expect(run(0).calibration).toHaveLength(3);

		const { thresholds, calibration, decisionCurve, withheld } = run(9);
		expect(thresholds!.map(({ threshold }) => threshold)).toEqual([0.6]);
		expect(calibration!.map(({ records }) => records)).toEqual([119, 40]);
		expect(decisionCurve!.filter(({ threshold }) => threshold > 0.1 && threshold <= 0.4)).toEqual([]);
		expect(describeWithheld(withheld, 10)).toEqual([
			"Withheld, to avoid revealing a count of fewer than 10 records or persons: the threshold 0.25; 30 of the decision curve's points.",
			expect.stringContaining("fewer than ten groups"),
		]);
	});

	it("withhold the accuracy if it would count a few errors", () => {
		const run = (errors: number) => pool(buildRows([0.1, errors, 50], [0.9, 50, 0]), BINARY);
		expect(run(10).measures.accuracy!.value).toBe(100 / 110);
		expect(run(9).measures).not.toHaveProperty("accuracy");
		expect(run(9).withheld).toMatchObject({ accuracy: true });
	});

	it("withhold the figures of all classes if one is rare, and keep the overall ones", () => {
		const all = drawClasses(600, 1);
		const run = (kept: number) => {
			const rare = [...all.outcomes.keys()].filter((row) => all.outcomes[row] === 2).slice(kept);
			return pool(
				filterRows(all, (row) => !rare.includes(row)),
				{ ...BINARY, outputs: 3 },
			);
		};
		expect(run(10).classes![2]!.events).toBe(10);
		expect(run(9)).not.toHaveProperty("classes");
		expect(run(9)).toMatchObject({
			withheld: { classes: true },
			measures: { auc: { value: expect.any(Number) } },
		});
	});
});

describe("too few units or outcomes", () => {
	it("give no figures", () => {
		expect(runPooled(buildRows([0.5, 10, 10]), SETTINGS)).toMatchObject({ records: 20, events: 10 });
		expect(runPooled(buildRows([0.5, 9, 90]), SETTINGS)).toEqual({ refused: "few_outcomes" });
		expect(runPooled(buildRows([0.5, 90, 9]), SETTINGS)).toEqual({ refused: "few_outcomes" });
		expect(runPooled(buildRows([0.5, 0, 9]), SETTINGS)).toEqual({ refused: "few_units" });
		expect(runPooled(buildRows(), SETTINGS)).toEqual({ refused: "few_units" });
	});

	it("count persons, and not their rows", () => {
		expect(runPooled(groupIntoPersons(buildRows([0.5, 30, 30]), 3), SETTINGS)).toMatchObject({ units: 20 });
		expect(runPooled(groupIntoPersons(buildRows([0.5, 27, 30]), 3), SETTINGS)).toEqual({
			refused: "few_outcomes",
		});
	});

	it("join a subgroup with the next larger one", () => {
		const run = (cases: number, group: number) => {
			const { groups, ungrouped } = pool(
				buildRows([0.5, 50, 50, 0], [0.5, 20, 20, 1], [0.5, cases, 20, group]),
				BINARY,
				4,
			);
			return [
				groups!.map(({ members, hasUngrouped, records }) => [members, hasUngrouped ?? false, records]),
				ungrouped,
			];
		};
		const largest = [[0], false, 100];
		expect(run(10, 3)).toEqual([[largest, [[1], false, 40], [[3], false, 30]], 0]);
		expect(run(9, 3)).toEqual([[largest, [[1, 3], false, 69]], 0]);
		expect(run(10, -1)).toEqual([[largest, [[1], false, 40]], 30]);
		expect(run(9, -1)).toEqual([[largest, [[1], true, 69]], 0]);
		expect(pool(buildRows([0.5, 50, 50, 0], [0.5, 9, 20, 1]), BINARY, 2)).toMatchObject({
			records: 129,
			groups: [],
		});
	});
});

describe("a survival model", () => {
	/** The numbers of events and of censored rows at the times 1, 2 and 3. */
	function run(events: number[], censored: number[]) {
		const rows = [censored, events].flatMap((counts, outcome) =>
			counts.flatMap((length, at) => Array.from({ length }, () => ({ time: at + 1, outcome }))),
		);
		const scores = drawUniforms(rows.length, 1);
		const times = Float64Array.from(rows, ({ time }) => time);
		const outcomes = Float64Array.from(rows, ({ outcome }) => outcome);
		return pool(
			{ predictions: [scores, scores], scores, times, outcomes },
			{ task: "survival", horizons: [1.5, 2.5] },
		);
	}

	it("shows all counts if each interval has ten of each", () => {
		const result = run([10, 10, 10], [10, 10, 10]);
		expect(result).toMatchObject({
			events: 30,
			horizons: [
				{ events: 10, eventFree: 40 },
				{ events: 20, eventFree: 20 },
			],
		});
		expect(result.withheld).toEqual({ calibrationGroups: true });
	});

	it("withholds a horizon with a few events since the last one, or with a few rows left", () => {
		expect(run([9, 20, 20], [0, 0, 50])).toMatchObject({
			horizons: [{ time: 2.5, events: 29 }],
			withheld: { horizons: [1.5] },
		});
		expect(run([20, 9, 20], [0, 0, 50])).toMatchObject({
			horizons: [{ time: 1.5, events: 20 }],
			withheld: { horizons: [2.5] },
		});
		expect(run([20, 20, 0], [0, 20, 9]).withheld).toMatchObject({ horizons: [2.5] });
	});

	it("keeps the measures, but not the counts, if a few rows are censored or a few events are late", () => {
		const lost = run([20, 20, 20], [9, 20, 20]);
		expect(lost).toMatchObject({ events: 60, withheld: { eventFree: true } });
		expect(lost.horizons!.map((one) => ["eventFree" in one, "auc" in one.measures])).toEqual([
			[false, true],
			[false, true],
		]);

		const late = run([20, 20, 9], [20, 20, 20]);
		expect(late).not.toHaveProperty("events");
		expect(late).toMatchObject({ horizons: [{ events: 20 }, { events: 40 }], withheld: { events: true } });
		expect(String(late.measures.concordance!.interval[1]).length).toBeLessThan(7);
	});
});

it("a site shows its own row only without a small cell, and its counts only if the rest has none", () => {
	const all = drawBinary(900, 1);
	const run = (cases: number) => {
		const small = [...all.outcomes.keys()].filter((row) => all.outcomes[row] === 1).slice(0, cases);
		const findSite = (row: number) =>
			small.includes(row) || (row < 60 && all.outcomes[row] === 0) ? 2 : row % 2;
		const sites = [0, 1, 2].map((site) => filterRows(all, (row) => findSite(row) === site));
		const rows = sites.map((own) => Float64Array.from(runLocally(own, measureOwnSite(SETTINGS))));
		return { sites, rows, shown: readSiteRows(rows, pool(all, BINARY), SETTINGS) };
	};

	const { sites, shown } = run(10);
	for (const [at, own] of sites.entries()) {
		const { records, events, measures } = measure(own, { task: "classification", thresholds: [] });
		expect(shown[at]).toMatchObject({ records, events });
		expect(Object.keys(shown[at]!.measures)).toEqual(["auc", "calibrationIntercept", "calibrationSlope"]);
		expect(shown[at]!.measures.auc!.value).toBeCloseTo(measures.auc!.value, 3);
		expect(shown[at]!.measures.calibrationSlope!.value).toBeCloseTo(measures.calibrationSlope!.value, 6);
	}

	const few = run(9);
	expect(few.rows[2]!.every((value) => value === 0)).toBe(true);
	expect(few.shown.map((own) => own && Object.keys(own))).toEqual([
		["records", "measures"],
		["records", "measures"],
		undefined,
	]);
});

it.each([
	["two classes", drawBinary(200, 1), BINARY],
	["points", drawBinary(200, 1), { ...BINARY, ranksOnly: true }],
	["three classes", drawClasses(200, 1), { ...BINARY, outputs: 3 }],
	["a regression", drawRegression(200, 1), { task: "regression" }],
	["survival", drawSurvival(200, 1, { horizons: [2] }), { task: "survival", horizons: [2] }],
] as const)(
	"false totals for %s give finite numbers or a refusal, within the stated sums",
	(_, all, question) => {
		const rows = { ...all, groups: Int32Array.from(all.outcomes, (_, row) => row % 2) };
		const { uniform } = createDraws(1);
		const outcomes = new Set<string>();
		for (let falsified = 0; falsified < 16; falsified++) {
			const result = runPooled(
				rows,
				{ question, smallestCell: 10, groups: 2 },
				(totals, { spans }, index) => {
					if (index !== falsified && falsified % 4 !== 1) return;
					if (index === 0 && falsified > 0) return;
					const sign = falsified % 4 === 2 ? -1 : 1;
					for (let at = 0; at < totals.length; at++) totals[at] = sign * spans[at]! * uniform() ** 8;
				},
			);
			outcomes.add("refused" in result ? result.refused : "measured");
			expect(JSON.stringify(result)).not.toContain("null");
		}
		expect(outcomes).toContain("bad_totals");
	},
);
