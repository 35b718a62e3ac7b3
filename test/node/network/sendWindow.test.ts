/** The window of a link, on a modeled line in simulated time. */
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { SendWindow } from "#node/network/libp2p/links/sendWindow.ts";
import { DEFAULT_LIMITS as limits } from "#node/network/libp2p/options.ts";

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

const pass = (seconds: number) => vi.advanceTimersByTimeAsync(seconds * 1000);

/** Sends for as long as the line is busy. `clock` is the receiver's. */
function line(bytesPerSecond: number, { backMs = 40, clock = (ms: number) => ms } = {}) {
	const window = new SendWindow({ limits, members: () => 32, nowMs: Date.now });
	const state = { window, bytesPerSecond, foreignMs: 0, isBusy: true, arrivedBytes: 0, freeMs: 0 };
	void (async () => {
		while (state.isBusy) {
			const sizeBytes = await window.room(new AbortController().signal);
			const confirm = window.add(sizeBytes);
			state.freeMs = Math.max(state.freeMs, Date.now()) + (1000 * sizeBytes) / state.bytesPerSecond;
			const arrivedMs = state.freeMs + 40 + state.foreignMs;
			setTimeout(() => {
				state.arrivedBytes += sizeBytes;
			}, arrivedMs - Date.now());
			setTimeout(() => confirm(clock(arrivedMs)), arrivedMs + backMs - Date.now());
		}
	})();
	return Object.assign(state, { queuedMs: () => state.freeMs - Date.now() });
}

it.each([20_000, 625_000, 12_500_000])("fills %i bytes a second, and queues about a second", async (rate) => {
	const sending = line(rate);
	await pass(20);
	expect(sending.arrivedBytes).toBeGreaterThan(0.94 * 20 * rate);
	expect(sending.queuedMs()).toBeLessThan(limits.queueMs + (1000 * 49_152) / rate + 100);
});

it("fills the line although its receipts queue behind the opposite direction", async () => {
	const sending = line(625_000, { backMs: 2000 });
	await pass(20);
	const before = sending.arrivedBytes;
	await pass(20);
	expect(sending.arrivedBytes - before).toBeGreaterThan(0.94 * 20 * 625_000);
});

it("does not yield for ever to a queue of other traffic", async () => {
	const sending = line(625_000);
	await pass(10);
	sending.foreignMs = 2000;
	await pass(90);
	const before = sending.arrivedBytes;
	await pass(20);
	expect(sending.arrivedBytes - before).toBeGreaterThan(0.94 * 20 * 625_000);
});

it("follows a line that slows down", async () => {
	const sending = line(625_000);
	await pass(10);
	sending.bytesPerSecond = 62_500;
	await pass(40);
	expect(sending.queuedMs()).toBeLessThan(2000);
});

it.each([
	["runs fast", (ms: number) => 1.01 * ms],
	["runs slow", (ms: number) => 0.99 * ms],
	["wraps around", (ms: number) => (ms + 2 ** 32 - 30_000) % 2 ** 32],
])("keeps the line full and its queue short if the receiver's clock %s", async (_, clock) => {
	const sending = line(625_000, { clock });
	await pass(60);
	expect(sending.arrivedBytes).toBeGreaterThan(0.94 * 60 * 625_000);
	expect(sending.queuedMs()).toBeLessThan(3000);
});

it("expects to share the node's link after a pause", async () => {
	const sending = line(6_250_000);
	await pass(5);
	sending.isBusy = false;
	await pass(1.5);
	const measured = sending.window.size();
	await pass(3);
	expect([sending.window.size(), sending.window.size()]).toEqual([measured / 31, measured / 31]);
});
