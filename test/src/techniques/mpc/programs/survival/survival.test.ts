import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { simulatedTrial } from "#scripts/simulated-trial.ts";
import { survival } from "#src/techniques/mpc/programs/survival/survival.ts";
import { recordsOf } from "../../programJobs.ts";
import { runProgram } from "../clearProgram.ts";
import { shippedRecords } from "../shippedRecords.ts";

const { description, sites } = await shippedRecords("simulated-trial", 4);
const reference = JSON.parse(
	readFileSync(new URL("../../../../../vectors/lifelines/simulated-trial.json", import.meta.url), "utf8"),
) as { survival: Record<string, number[]>; logRank: { chiSquare: number; pValue: number } };
const arms = ["control", "treatment"];
const trial = {
	time: "months",
	until: 48,
	event: { column: "outcome", equals: "died" },
	by: { column: "arm", categories: arms },
};

interface Answer {
	readonly curve: readonly Readonly<Record<string, number | null>>[];
	readonly logRank: { readonly chiSquare: number; readonly pValue: number } | null;
}

describe("survival on shares", () => {
	it("has the curves and the test of lifelines, and shows no curve of few records", { tags: "slow" }, () => {
		const { result, rounds } = runProgram(survival, { ...trial, minimumRecords: 20 }, sites, description);
		const { curve, logRank } = result as Answer;
		const hidden = arms.map((arm) => {
			const shown = curve.map((at) => at[`arm = ${arm}`]!);
			for (const [month, value] of shown.entries())
				if (value !== null) expect(Math.abs(value - reference.survival[arm]![month]!)).toBeLessThan(0.0011);
			return shown.indexOf(null as never);
		});
		expect(Math.min(...hidden)).toBeGreaterThan(36);
		expect(logRank!.chiSquare).toBeCloseTo(reference.logRank.chiSquare, 1);
		expect(logRank!.pValue).toBeCloseTo(reference.logRank.pValue, 3);
		expect(rounds).toBeLessThanOrEqual(45);
	});

	it("tests nothing where a group is too small", { tags: "slow" }, () => {
		const where = [{ column: "age", between: [40, 44] }];
		const { result } = runProgram(survival, { ...trial, where, until: 4 }, sites, description);
		expect((result as Answer).logRank).toBeNull();
	});

	it("has curves from noised numbers where the job has a promise", () => {
		const { by: _, ...all } = trial;
		const { result } = runProgram(survival, all, sites, description, 1024);
		const { curve } = result as { curve: { survival: { value: number; standardError: number } | null }[] };
		const both = arms.reduce((sum, arm) => sum + reference.survival[arm]![6]! / 2, 0);
		const at = curve[6]!.survival!;
		expect(Math.abs(at.value - both)).toBeLessThan(4 * at.standardError);
		expect(at.standardError).toBeLessThan(0.05);
		expect(curve.at(-1)!.survival).toBeNull();
	});

	it("shows a curve that an earlier version stored, with a warning", () => {
		const choice = survival.schema.parse({ name: "survival", time: "t", until: 1, event: trial.event });
		const opened = {
			outputs: { curves: [1946n, 0n] },
			contributors: 3,
			organizations: [],
			deviation: () => 0,
		};
		expect(survival.result(choice, opened, description)).toMatchObject({
			curve: [{ survival: 0.9 }, { survival: null }],
			warnings: [{ code: "survival.few_at_risk" }, { code: "mpc.earlier_version" }],
		});
	});

	it("comes from a table that its script writes", () => {
		const file = readFileSync(new URL("../../../../../../data/simulated-trial.csv.gz", import.meta.url));
		expect(gunzipSync(file).toString()).toBe(simulatedTrial());
	});
});

describe("the curve at a time", () => {
	/** @param ends how many records end at which time, and whether by the event */
	function estimate(
		keys: object,
		ends: readonly (readonly [count: number, time: number, event: 0 | 1])[],
		noise?: number,
	) {
		const site = recordsOf(ends.flatMap(([count, ...row]) => new Array(count).fill(row)));
		const asked = { time: "a", event: { column: "b", equals: 1 }, maximumRecordsPerSite: 100, ...keys };
		return runProgram(survival, asked, [site, site, site], description, noise).result as Answer;
	}
	const YEARLY = { until: 730, step: 365 };
	const valuesOf = ({ curve }: Answer) => curve.map((at) => at.survival);

	it("counts the events up to that time, exact and noised", () => {
		const ends = [
			[10, 300, 1],
			[20, 700, 1],
			[70, 1100, 0],
		] as const;
		expect(valuesOf(estimate(YEARLY, ends))).toEqual([1, 0.9, 0.7]);
		expect(valuesOf(estimate(YEARLY, ends, 1))).toMatchObject(
			[1, 0.9, 0.7].map((value) => ({ value: expect.closeTo(value, 3) })),
		);
	});

	it("includes events at time 0 and on a step, before the censorings there, and none beyond the horizon", () => {
		const result = estimate({ until: 0.3, step: 0.1 }, [
			[10, 0, 1],
			[18, 0.1, 1],
			[36, 0.1, 0],
			[18, 0.3, 1],
			[18, 0.31, 1],
		]);
		expect(result).toEqual({
			curve: [0.9, 0.72, 0.72, 0.36].map((value, i) => ({
				time: i / 10,
				survival: expect.closeTo(value, 2),
			})),
			median: { survival: 0.3 },
			fewerRecordsThan: 10,
		});
	});

	it("leaves out records that were censored earlier in the step, and warns where their order is unknown", {
		tags: "slow",
	}, () => {
		const censoredAt = (time: number) =>
			estimate(YEARLY, [
				[10, 300, 1],
				[50, time, 0],
				[40, 1100, 0],
			]);
		expect(censoredAt(100)).toEqual({
			curve: [1, 0.8, 0.8].map((value, i) => ({ time: 365 * i, survival: value })),
			median: { survival: null },
			fewerRecordsThan: 10,
		});
		expect(censoredAt(299.9)).toMatchObject({ warnings: [{ code: "survival.coarse_steps" }] });
	});

	it("is not biased by the noise of empty intervals", () => {
		const result = estimate({ until: 400 }, [[100, 500, 0]], 100);
		const { value, standardError } = valuesOf(result).at(-1) as unknown as {
			value: number;
			standardError: number;
		};
		expect(1 - value).toBeLessThan(3 * standardError);
	});

	it("says that the median of an empty or withheld curve is unknown, and not that it is not reached", {
		tags: "slow",
	}, () => {
		const result = estimate({ until: 3, by: { column: "a", categories: [5, 6] } }, [[20, 5, 0]]);
		expect(result).toMatchObject({
			median: { "a = 5": null, "a = 6": null },
			logRank: null,
			warnings: [{ code: "survival.few_at_risk", message: expect.stringContaining("curves: a = 6.") }],
		});
	});

	it("warns where the grid ties most events of the log-rank test", { tags: "slow" }, () => {
		// Half of each group has the event, all of the first group before any of the second.
		const ends = [0.25, 0.75].flatMap((time) => [[20, time, 1] as const, [20, time + 200, 0] as const]);
		const sites = [0, 1, 2].map(() => {
			const site = recordsOf(ends.flatMap(([count, ...row]) => new Array(count).fill(row)));
			site.dataset.labels.fill(0, 0, 40);
			return site;
		});
		const by = { column: "died", categories: ["no", "yes"] };
		const asked = {
			time: "a",
			event: { column: "b", equals: 1 },
			maximumRecordsPerSite: 100,
			by,
			until: 100,
		};
		expect(runProgram(survival, asked, sites, description).result).toMatchObject({
			logRank: { chiSquare: expect.closeTo(0, 3) },
			warnings: [{ code: "survival.coarse_test" }],
		});
	});

	it("has no log-rank test without events", () => {
		const by = { column: "a", categories: [5, 6] };
		expect(
			estimate({ until: 3, by }, [
				[20, 5, 0],
				[20, 6, 0],
			]).logRank,
		).toBeNull();
	});
});
