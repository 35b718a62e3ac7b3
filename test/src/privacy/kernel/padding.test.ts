import { afterEach, expect, it, vi } from "vitest";
import { Padding, padded, remainingMs } from "#src/privacy/kernel/padding.ts";

const clock = vi.hoisted(() => ({ nowMs: 0 }));
vi.mock("node:timers/promises", () => ({
	setTimeout: async (ms: number) => {
		clock.nowMs += ms;
	},
}));
afterEach(() => void vi.restoreAllMocks());

const taking = (ms: number) => async () => {
	clock.nowMs += ms;
};

async function durationOf(work: () => Promise<unknown>): Promise<number> {
	const startedMs = clock.nowMs;
	await padded(100, work, () => clock.nowMs).catch(() => {});
	return clock.nowMs - startedMs;
}

it("work ends with its slot, whether it is quick, slow or fails", async () => {
	const failing = () => taking(40)().then(() => Promise.reject(new Error("diverged")));
	for (const work of [taking(0), taking(1), taking(154), failing]) expect(await durationOf(work)).toBe(155);
});

it("an overrun takes whole slots", () => {
	expect([155, 200, 311].map((spentMs) => spentMs + remainingMs(100, spentMs))).toEqual([310, 310, 465]);
});

it("each kind of work is timed once, when it is warm", async () => {
	vi.spyOn(performance, "now").mockImplementation(() => clock.nowMs);
	const padding = new Padding();
	const rehearse = vi.fn(taking(10)).mockImplementationOnce(taking(500));
	expect([await padding.rehearsedMs("step", rehearse), await padding.rehearsedMs("step", rehearse)]).toEqual([
		10, 10,
	]);
	expect(rehearse).toHaveBeenCalledTimes(2);
	expect(await padding.rehearsedMs("long", taking(3000))).toBe(3000);
});
