import { afterEach, expect, it, vi } from "vitest";
import { padScan } from "#node/data/paddedScan.ts";
import type { RegisteredDataset } from "#node/data/registered.ts";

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
