import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it, vi } from "vitest";
import { ThreadPool } from "#node/data/streaming/threadPool.ts";

vi.mock("#node/data/streaming/streamThread.ts", () => ({
	StreamThread: class {
		run = (task: () => Promise<unknown>) => task();
		close = async () => {};
	},
}));

it.each([0, 1, 2])(
	"keeps few answers waiting behind slow task %i, and then uses all threads again",
	async (at) => {
		const executor = new ThreadPool().executor(3);
		const [slow, last] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
		const started: number[] = [];
		const tasks = Array.from({ length: 200 }, (_, i) => async () => {
			started.push(i);
			if (i === at) await slow.promise;
			if (i >= 100) await last.promise;
		});
		const onAnswer = vi.fn();
		const pass = executor.map(tasks as never, onAnswer, new AbortController().signal);
		await nextTurn();
		expect(started).toHaveLength(at + executor.minTasks);
		slow.resolve();
		await nextTurn();
		expect(started).toHaveLength(103);
		last.resolve();
		await pass;
		expect(onAnswer).toHaveBeenCalledTimes(200);
	},
);

it("ends a pass whose slow task fails while the other threads wait", async () => {
	const tasks = Array.from({ length: 200 }, (_, i) => async () => {
		if (i === 0) throw await nextTurn(new Error("unreadable"));
	});
	const pass = new ThreadPool().executor(3).map(tasks as never, () => {}, new AbortController().signal);
	await expect(pass).rejects.toThrow("unreadable");
});
