import { expect, test } from "vitest";
import { ProcessorClock } from "#node/workers/processorClock.ts";

function machine() {
	const time = { processorMs: 500, elapsedMs: 9000 };
	const clock = new ProcessorClock({ processorMs: () => time.processorMs, elapsedMs: () => time.elapsedMs });
	const pass = (processorMs: number, elapsedMs: number) => {
		time.processorMs += processorMs;
		time.elapsedMs += elapsedMs;
	};
	return { clock, pass };
}

test.each([0, 90])(
	"counts padded work with its duration, whether it computes for %i ms or waits",
	async (busyMs) => {
		const { clock, pass } = machine();
		pass(7, 20);
		await clock.hide(async () => {
			pass(busyMs, 100);
			// Another job's round can end here.
			expect(clock.nowMs).toBe(107);
			await clock.hide(async () => pass(busyMs, 100));
			pass(busyMs, 100);
		});
		pass(3, 50);
		expect(clock.nowMs).toBe(310);
	},
);

test("counts processor time again after padded work fails", async () => {
	const { clock, pass } = machine();
	await expect(clock.hide(() => Promise.reject(new Error("failed")))).rejects.toThrow("failed");
	pass(3, 50);
	expect(clock.nowMs).toBe(3);
});
