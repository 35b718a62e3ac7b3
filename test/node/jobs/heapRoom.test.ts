import { cachedDataVersionTag } from "node:v8";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { HeapRoom, LONGEST_ROUND_MS } from "../../../node/jobs/runs/heapRoom.ts";

const QUICK = { seconds: 0.3, bytesReceived: 300_000 };

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] }));
afterEach(() => void vi.useRealTimers());

it("lasts while rounds go on, and V8 then takes its cached code again", () => {
	const usual = cachedDataVersionTag();
	const room = new HeapRoom([]);
	for (let round = 0; round < 2; round++) {
		room.roundEnded(QUICK);
		vi.advanceTimersByTime(LONGEST_ROUND_MS - 1);
		expect(cachedDataVersionTag()).not.toBe(usual);
	}
	vi.advanceTimersByTime(1);
	expect(cachedDataVersionTag()).toBe(usual);
});

it("is not for slow rounds or short vectors, nor against the operator's flag", () => {
	const setFlag = vi.fn();
	new HeapRoom([], setFlag).roundEnded({ ...QUICK, seconds: 4 });
	new HeapRoom([], setFlag).roundEnded({ ...QUICK, bytesReceived: 20_000 });
	new HeapRoom(["--heap_growing_percent=10"], setFlag).roundEnded(QUICK);
	expect(setFlag).not.toHaveBeenCalled();
});
