import { getHeapStatistics } from "node:v8";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { idleMemory } from "../../../node/lifecycle/idleMemory.ts";

const MiB = 2 ** 20;

beforeEach(() => void vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] }));
afterEach(() => void vi.useRealTimers());

test("shrinks the heap of an idle node once, and again only after it has grown", async () => {
	let sizeMiB = 100;
	const shrink = vi.fn(() => {
		sizeMiB = 40;
	});
	await idleMemory(
		() => true,
		{ sizeBytes: () => sizeMiB * MiB, shrink },
		() => 0,
	).start();
	vi.advanceTimersByTime(60_000);
	sizeMiB = 45;
	vi.advanceTimersByTime(60_000);
	expect(shrink).toHaveBeenCalledTimes(1);
	sizeMiB = 60;
	vi.advanceTimersByTime(60_000);
	expect(shrink).toHaveBeenCalledTimes(2);
});

test("leaves a node alone that runs a job, or computes", async () => {
	const heap = { sizeBytes: () => 100 * MiB, shrink: vi.fn() };
	let looks = 0;
	await idleMemory(
		() => false,
		heap,
		() => 0,
	).start();
	await idleMemory(
		() => true,
		heap,
		() => 5000 * looks++,
	).start();
	vi.advanceTimersByTime(60_000);
	expect(heap.shrink).not.toHaveBeenCalled();
});

test("gives this process's garbage back", async () => {
	const held = [Array.from({ length: 1_000_000 }, (_, i) => ({ i }))];
	const before = getHeapStatistics().total_physical_size;
	held.pop();
	await idleMemory(
		() => true,
		undefined,
		() => 0,
	).start();
	vi.advanceTimersToNextTimer();
	await expect
		.poll(() => before - getHeapStatistics().total_physical_size, { timeout: 30_000 })
		.toBeGreaterThan(30 * MiB);
});
