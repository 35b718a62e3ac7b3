import { afterEach, describe, expect, it, vi } from "vitest";
import { padRound, padScan } from "#node/data/paddedScan.ts";
import type { RegisteredDataset } from "#node/data/registered.ts";
import { histogramPasses } from "#src/techniques/trees/job/opaque.ts";
import { PRIVATE, tablesOfEachTask, treeJob } from "#test/src/techniques/trees/training/treeJobs.ts";

const clock = vi.hoisted(() => ({ nowMs: 0 }));
vi.mock("node:timers/promises", () => ({
	setTimeout: async (ms: number) => {
		clock.nowMs += ms;
	},
}));
afterEach(() => void vi.restoreAllMocks());

const QUESTIONS = {
	count: () => ({ kind: "count" }),
	quantiles: () => ({ kind: "quantiles" }),
	"histogram of each column": (columns: string[]) => ({ kind: "columns", columns }),
	"release of four queries": () => ({ queries: Array(4).fill({ kind: "quantile" }) }),
};

/** The last figure is the processor time, in ms, that a node took on a CSV file when every row matched. */
it.each([
	["count", 200_000, 10, "record", 266],
	["count", 200_000, 10, "person", 1015],
	["quantiles", 20_000, 20, "person", 315],
	["quantiles", 100_000, 10, "person", 782],
	["histogram of each column", 2000, 20, "person", 197],
	["histogram of each column", 20_000, 20, "record", 372],
	["histogram of each column", 100_000, 10, "record", 609],
	["release of four queries", 2000, 20, "person", 429],
	["release of four queries", 20_000, 20, "person", 1359],
	["release of four queries", 100_000, 10, "record", 1550],
] as const)(
	"a %s on %i rows of %i columns, per %s, fits one slot",
	async (kind, rows, width, unit, fullMs) => {
		vi.spyOn(performance, "now").mockImplementation(() => clock.nowMs);
		const columns = Array.from({ length: width }, (_, i) => `c${i}`);
		const persons = unit === "person" ? { training: 0.2 * rows, heldOut: 0.05 * rows } : undefined;
		const dataset = { columns, persons, trainingRows: 0.8 * rows, heldOutRows: 0.2 * rows };

		async function timeScan(workMs: number): Promise<number> {
			clock.nowMs = 0;
			await padScan(dataset as unknown as RegisteredDataset, QUESTIONS[kind](columns) as never, async () => {
				clock.nowMs += workMs;
			});
			return clock.nowMs;
		}
		expect(await timeScan(fullMs)).toBeCloseTo(await timeScan(0));
	},
);

describe("a round on 50,000 rows", () => {
	const { description } = tablesOfEachTask(10).binary;
	const study = (mechanism: string) => ({
		kind: "study",
		spec: { privacy: { mechanism } },
		plan: { valuesPerRow: 20, length: 100 },
	});
	function trees(privacy: object, where?: string) {
		const spec = treeJob(description, { kind: "explainable_boosting" }, { privacy });
		const derivation = where && { where, columns: [], from: spec.data.description };
		const data = { ...spec.data, description: { ...spec.data.description, ...(where && { derivation }) } };
		return histogramPasses({ ...spec, data } as never);
	}
	async function timeRound(passes: object, workMs: number, readsSource = false): Promise<number> {
		vi.spyOn(performance, "now").mockImplementation(() => clock.nowMs);
		clock.nowMs = 0;
		const dataset = { columns: [..."abcdefghi"], trainingRows: 40_000, heldOutRows: 10_000 };
		await padRound(dataset as unknown as RegisteredDataset, passes as never, readsSource, async () => {
			clock.nowMs += workMs;
		});
		return clock.nowMs;
	}

	it.each([
		["a private study", study("distributed_gaussian"), 150],
		["private trees on a cohort", trees(PRIVATE, "age > 80"), 30],
		["private trees on a sample", trees({ ...PRIVATE, samplingRate: 0.5 }), 30],
	])("of %s takes as long for any number of matching rows", async (_, passes, fullMs) => {
		expect(await timeRound(passes, fullMs)).toBeCloseTo(await timeRound(passes, 0));
		expect(await timeRound(passes, fullMs + 400, true)).toBeCloseTo(await timeRound(passes, 200, true));
	});

	it("is not delayed without noise, or if trees read every row", async () => {
		for (const passes of [study("none"), trees({ mechanism: "none" }, "age > 80"), trees(PRIVATE)])
			expect(await timeRound(passes, 7)).toBe(7);
	});
});
