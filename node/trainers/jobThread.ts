/** A dedicated thread per job, so that waiting for one trainer does not block other jobs. */
import { MessageChannel } from "node:worker_threads";
import { createWorkerPool, type WorkerPool } from "../workers/workerPool.ts";
import { type Answering, answerOver } from "./jobRequests.ts";
import type { AttachedTask } from "./jobWorker.ts";

/**
 * The maximum timer delay. Rounds have their own deadlines, and a silent process times out after a minute.
 */
const NO_LIMIT_MS = 2 ** 31 - 1;

export class JobThread {
	readonly #pool: WorkerPool<AttachedTask | undefined, unknown>;

	constructor(maximumMemoryMiB: number) {
		const script = new URL("./jobWorker.ts", import.meta.url);
		this.#pool = createWorkerPool({ script, threads: 1, maximumMemoryMiB });
	}

	/** Starts the thread, which takes a second or more. @throws AlthingError `workers.*` */
	async start(): Promise<void> {
		await this.#pool.run(undefined);
	}

	/**
	 * Runs one local training task.
	 * @param transfer the task's buffers, which are moved
	 * @throws AlthingError from the task; `workers.*`
	 */
	async run(
		{ isChecked, ...questioning }: Answering,
		task: Omit<AttachedTask, "port" | "isChecked">,
		transfer: readonly ArrayBuffer[],
	): Promise<unknown> {
		const { port1: here, port2: port } = new MessageChannel();
		answerOver(here, questioning);
		try {
			const options = { transfer: [port, ...transfer], timeoutMs: NO_LIMIT_MS };
			return await this.#pool.run({ ...task, port, isChecked }, options);
		} finally {
			here.close();
		}
	}

	stop(): Promise<void> {
		return this.#pool.stop();
	}
}
