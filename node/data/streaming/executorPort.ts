/**
 * Lends the main thread's executor to a streaming thread, over a message port. That thread then draws the seeds and
 * combines the answers of its passes, which would stall the main thread.
 */
import type { MessagePort } from "node:worker_threads";
import { describeError, restoreError, type TransferredError } from "../../workers/messages.ts";
import type { MapExecutor } from "./mapExecutor.ts";
import type { MapTask, StreamResult } from "./streamTasks.ts";

/** Starts a pass or, without tasks, ends it. */
interface Request {
	readonly pass: number;
	readonly tasks?: readonly MapTask[];
}

/** An answer, or the end of a pass. */
type Reply =
	| { readonly pass: number; readonly index: number; readonly result: StreamResult }
	| { readonly pass: number; readonly error?: TransferredError };

/** Runs the passes that the other end requests. They end when its thread does. */
export function serveMaps(port: MessagePort, map: MapExecutor["map"]): void {
	const running = new Map<number, AbortController>();
	const reply = (message: Reply) => port.postMessage(message);
	port.on("message", async ({ pass, tasks }: Request) => {
		if (tasks === undefined) return running.get(pass)?.abort();
		const ending = new AbortController();
		running.set(pass, ending);
		try {
			await map(tasks, (index, result) => reply({ pass, index, result }), ending.signal);
			reply({ pass });
		} catch (error) {
			reply({ pass, error: describeError(error) });
		} finally {
			running.delete(pass);
		}
	});
	port.on("close", () => {
		for (const ending of running.values()) ending.abort();
	});
	port.unref();
}

/** Returns the `map` that {@link serveMaps} offers at the other end. */
export function mapThrough(port: MessagePort): MapExecutor["map"] {
	const listeners = new Map<number, (reply: Reply) => void>();
	let passes = 0;
	port.on("message", (reply: Reply) => listeners.get(reply.pass)?.(reply));
	return (tasks, onAnswer, signal) =>
		new Promise((resolve, reject) => {
			const pass = passes++;
			const end = () => port.postMessage({ pass } satisfies Request);
			port.postMessage({ pass, tasks } satisfies Request);
			signal.addEventListener("abort", end);
			listeners.set(pass, (reply) => {
				if ("result" in reply) return onAnswer(reply.index, reply.result);
				listeners.delete(pass);
				signal.removeEventListener("abort", end);
				if (reply.error === undefined) resolve();
				else reject(restoreError(reply.error));
			});
		});
}
