import { expect, test } from "vitest";
import { timeoutsOf } from "#node/jobs/runs/training/timeouts.ts";
import { DEFAULT_TIMING } from "#protocols/aggregation/index.ts";
import { digitsJob } from "#test/src/techniques/training/federation.ts";

const timeouts = (aggregation: object, participants?: number) =>
	timeoutsOf(digitsJob({ privacy: { mechanism: "none" }, aggregation }), DEFAULT_TIMING, participants);

test.each([
	[3, 5000, 0],
	[5, 5000, 0],
	[6, 6000, 600],
	[32, 32_000, 16_200],
	[60, 60_000, 33_000],
	[1000, 60_000, 33_000],
])("a phase among %i waits for %i ms", (participants, phaseMs, busyMs) => {
	expect(timeouts({ phaseTimeoutMs: 5000 }, participants)).toEqual({
		phaseTimeoutMs: phaseMs,
		contributionTimeoutMs: phaseMs,
		timing: { ...DEFAULT_TIMING, busyMs, stallMs: 12 * phaseMs },
	});
});

test("fixed deadlines do not grow", () => {
	expect(timeouts({ phaseTimeoutMs: 2000 })).toEqual({
		phaseTimeoutMs: 2000,
		contributionTimeoutMs: 2000,
		timing: { ...DEFAULT_TIMING, busyMs: 0 },
	});
});

test("a stated contribution timeout holds at any size", () => {
	expect(timeouts({ phaseTimeoutMs: 5000, contributionTimeoutMs: 9000 }, 32)).toMatchObject({
		phaseTimeoutMs: 9000,
		contributionTimeoutMs: 9000,
	});
});

test("a coordinator does not stall as long as the job's phases may last", () => {
	expect(timeouts({ phaseTimeoutMs: 600_000 }).timing.stallMs).toBe(12 * 600_000);
	expect(timeouts({ phaseTimeoutMs: 5000, contributionTimeoutMs: 7_200_000 }).timing.stallMs).toBe(7_255_000);
});
