/** Waits in an uninterrupted call until its thread is to end. `workerData` is 1 during the call, and then 2. */
import { once } from "node:events";
import { workerData } from "node:worker_threads";
import { serveTasks } from "#node/workers/serveTasks.ts";
import { uninterruptedUntilEnding } from "#src/uninterrupted.ts";

const stage = workerData as Int32Array;

serveTasks(() =>
	uninterruptedUntilEnding(async (ending) => {
		Atomics.store(stage, 0, 1);
		Atomics.notify(stage, 0);
		await once(ending, "abort");
		Atomics.store(stage, 0, 2);
		return { result: undefined };
	}),
);
