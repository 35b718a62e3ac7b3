import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { Padding, padded, paddedToEstimate, remainingMs } from "#src/privacy/kernel/padding.ts";

/** Each reading takes `tickMs`. As in Node.js, a timer counts whole milliseconds. */
const clock = vi.hoisted(() => ({ nowMs: 0, tickMs: 0 }));
vi.mock("node:timers/promises", () => ({
	setTimeout: async (ms: number) => {
		clock.nowMs += Math.trunc(ms);
	},
}));
beforeEach(() => {
	clock.tickMs = 0.001;
	vi.spyOn(performance, "now").mockImplementation(() => {
		clock.nowMs += clock.tickMs;
		return clock.nowMs;
	});
});
afterEach(() => void vi.restoreAllMocks());

const taking = (ms: number) => async () => {
	clock.nowMs += ms;
};

async function durationOf(work: () => Promise<unknown>): Promise<number> {
	const startedMs = clock.nowMs;
	await padded(100, work).catch(() => {});
	return clock.nowMs - startedMs;
}

it("work ends with its slot, whether it is quick, slow or fails", async () => {
	const failing = () => taking(40)().then(() => Promise.reject(new Error("diverged")));
	for (const work of [taking(0), taking(0.3), taking(1), taking(154.5), failing])
		expect(await durationOf(work)).toBeCloseTo(155, 2);
});

it("ends under a simulated clock, which stands still while it is read", async () => {
	clock.tickMs = 0;
	expect(await durationOf(taking(1))).toBeCloseTo(153);
});

it("pads only the time that another clock counts", async () => {
	const startedMs = clock.nowMs;
	let countedMs = 7;
	const work = async () => {
		clock.nowMs += 1000.3;
		countedMs += 0.3;
	};
	await padded(100, work, () => countedMs);
	expect(clock.nowMs - startedMs).toBeCloseTo(1155, 2);
});

it("limits the slot of an estimate", async () => {
	const startedMs = clock.nowMs;
	await paddedToEstimate(1e9, taking(4000));
	expect(clock.nowMs - startedMs).toBeCloseTo(6010, 2);
});

it("an overrun takes whole slots", () => {
	expect([155, 200, 311].map((spentMs) => spentMs + remainingMs(100, spentMs))).toEqual([310, 310, 465]);
});

it("each kind of work is timed once, when it is warm", async () => {
	clock.tickMs = 0;
	clock.nowMs = 0;
	const padding = new Padding();
	const rehearse = vi.fn(taking(10)).mockImplementationOnce(taking(500));
	expect([await padding.rehearsedMs("step", rehearse), await padding.rehearsedMs("step", rehearse)]).toEqual([
		10, 10,
	]);
	expect(rehearse).toHaveBeenCalledTimes(2);
	expect(await padding.rehearsedMs("long", taking(3000))).toBe(3000);
});
