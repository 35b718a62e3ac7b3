/** Gives each pass over a folder its executor, and tracks its progress. */
import { availableParallelism } from "node:os";
import type { StreamSettings } from "../sources/location.ts";
import type { MapExecutor, PassProgress } from "./mapExecutor.ts";
import { filesOf } from "./shards.ts";
import type { MapTask, StreamResult } from "./streamTasks.ts";
import type { ThreadPool } from "./threadPool.ts";

export class FolderPasses {
	readonly #pool: ThreadPool;
	readonly #running = new Set<PassProgress>();
	#cluster: MapExecutor | undefined;

	constructor(pool: ThreadPool) {
		this.#pool = pool;
	}

	/** Sends all later passes to this executor instead of local threads. */
	useExecutor(executor: MapExecutor | undefined): void {
		this.#cluster = executor;
	}

	/** Lists the running passes, the oldest first. */
	progress(): PassProgress[] {
		return [...this.#running].map((pass) => ({ ...pass }));
	}

	executor({ parallelFiles = availableParallelism() }: StreamSettings, jobId?: string): MapExecutor {
		const executor = this.#cluster ?? this.#pool.executor(parallelFiles);
		return {
			minTasks: executor.minTasks,
			map: async (tasks, onAnswer, signal) => {
				const { kind, set } = tasks[0]!;
				const path = "path" in set.location ? set.location.path : "";
				const progress = { kind, path, jobId, ...sizeOf(tasks), filesDone: 0, bytesDone: 0 };
				const open = new Set(tasks.keys());
				const counting = (index: number, result: StreamResult) => {
					const { files, bytes } = sizeOf(open.delete(index) ? [tasks[index]!] : []);
					progress.filesDone += files;
					progress.bytesDone += bytes;
					onAnswer(index, result);
				};
				this.#running.add(progress);
				try {
					await executor.map(tasks, counting, signal);
				} finally {
					this.#running.delete(progress);
				}
			},
		};
	}
}

function sizeOf(tasks: readonly MapTask[]): Pick<PassProgress, "files" | "bytes"> {
	const files = tasks.flatMap(filesOf);
	return { files: files.length, bytes: files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) };
}
