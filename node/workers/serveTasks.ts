/** The worker's side of the pool. */
import { parentPort, type Transferable } from "node:worker_threads";
import { AlthingError } from "../../crypto/error.ts";
import { collectGarbageIfLarge } from "./collectGarbage.ts";
import { describeError, NOTICE, type ReplyMessage, type TaskMessage } from "./messages.ts";

/** A task's result, and the buffers to transfer instead of copying. */
export interface TaskOutcome<Result> {
	readonly result: Result;
	readonly transfer?: readonly Transferable[];
}

/**
 * Handles the pool's tasks. Call it once, from the worker script. If `handle` throws, only that task is
 * rejected.
 */
export function serveTasks<Task, Result>(
	handle: (task: Task) => TaskOutcome<Result> | Promise<TaskOutcome<Result>>,
): void {
	const port = parentPort;
	if (port === null)
		throw new AlthingError("workers.not_a_worker", "serveTasks must be called in a worker thread.");
	port.on("message", async ({ id, task }: TaskMessage) => {
		try {
			const { result, transfer = [] } = await handle(task as Task);
			port.postMessage({ id, result } satisfies ReplyMessage, [...transfer]);
		} catch (error) {
			port.postMessage({ id, error: describeError(error) } satisfies ReplyMessage);
		}
		// The task's own arrays are still referenced here.
		setImmediate(collectGarbageIfLarge);
	});
	// Signals that the script has loaded, so the pool can safely terminate this thread.
	setImmediate(() => port.postMessage({ id: NOTICE, result: undefined } satisfies ReplyMessage));
}
