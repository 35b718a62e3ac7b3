/**
 * Handle of a streaming worker thread. The thread is never terminated, because interrupting DuckDB's native
 * calls would crash the process. On request it abandons its passes at the next chunk and exits.
 */

import { MessageChannel, Worker } from "node:worker_threads";
import { AlthingError } from "#crypto/error.ts";
import { builtScript } from "../../workers/builtScript.ts";
import { type ReplyMessage, restoreError, type TaskMessage } from "../../workers/messages.ts";
import { serveMaps } from "./executorPort.ts";
import type { MapExecutor } from "./mapExecutor.ts";
import type { StreamResult, StreamTask, ThreadTask } from "./streamTasks.ts";

/**
 * A small young generation is collected often, which promptly frees DuckDB's chunks of half a megabyte each.
 * This saves about 90 MiB per pass at no CPU cost.
 */
const YOUNG_GENERATION_MIB = 3;

interface Waiting {
	readonly resolve: (result: StreamResult) => void;
	readonly reject: (error: Error) => void;
}

export class StreamThread {
	readonly #worker: Worker;
	readonly #waiting = new Map<number, Waiting>();
	readonly #exit: Promise<void>;
	#executor: MapExecutor | undefined;
	#nextId = 1;
	#ended: AlthingError | undefined;

	constructor() {
		const script = builtScript(new URL("./streamWorker.ts", import.meta.url));
		const resourceLimits = { maxYoungGenerationSizeMb: YOUNG_GENERATION_MIB };
		const { port1, port2 } = new MessageChannel();
		serveMaps(port1, (...pass) => this.#executor!.map(...pass));
		this.#worker = new Worker(script, { resourceLimits, workerData: port2, transferList: [port2] });
		const exit = Promise.withResolvers<void>();
		this.#exit = exit.promise;
		this.#worker.on("message", (reply: ReplyMessage) => this.#reply(reply));
		// The error's text may quote a record, and a job shows this message as its reason.
		this.#worker.on("error", (cause) => this.#end(crashed("it threw outside a task", cause)));
		this.#worker.on("exit", (code) => {
			this.#end(crashed(`it exited with code ${code}`));
			exit.resolve();
		});
		this.#worker.unref();
	}

	/**
	 * Runs a task concurrently with any others. Rejects with the task's own error, `workers.crashed`, or
	 * `data.pass_ended` once the thread is asked to end.
	 * @param executor runs the thread's passes over folders from now on; a map task needs none
	 */
	run(task: StreamTask, executor = this.#executor): Promise<StreamResult> {
		if (this.#ended !== undefined) return Promise.reject(this.#ended);
		this.#executor = executor;
		const sent: ThreadTask = { task, minTasks: executor?.minTasks ?? 1 };
		return new Promise((resolve, reject) => {
			const id = this.#nextId++;
			this.#waiting.set(id, { resolve, reject });
			this.#worker.ref();
			this.#worker.postMessage({ id, task: sent } satisfies TaskMessage);
		});
	}

	get hasEnded(): boolean {
		return this.#ended !== undefined;
	}

	/** Cancels all tasks, and resolves when the thread has exited. */
	async close(): Promise<void> {
		if (this.#ended === undefined) await this.run({ kind: "close" }).catch(() => {});
		// A process with nothing else to do would exit before this resolves.
		this.#worker.ref();
		await this.#exit;
	}

	#reply(reply: ReplyMessage): void {
		const waiting = this.#waiting.get(reply.id);
		this.#waiting.delete(reply.id);
		if (this.#waiting.size === 0) this.#worker.unref();
		if ("error" in reply) waiting?.reject(restoreError(reply.error));
		else waiting?.resolve(reply.result as StreamResult);
	}

	#end(error: AlthingError): void {
		this.#ended ??= error;
		for (const { reject } of this.#waiting.values()) reject(this.#ended);
		this.#waiting.clear();
	}
}

function crashed(how: string, cause?: unknown): AlthingError {
	return new AlthingError(
		"workers.crashed",
		`The streaming thread has ended: ${how}. A new thread will replace it.`,
		{},
		{ cause },
	);
}
