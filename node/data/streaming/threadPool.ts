/** The threads of all tasks other than job rounds. A pass can take hours, so none queues behind another. */
import { passEnded } from "#src/data/cancellation.ts";
import type { MapExecutor } from "./mapExecutor.ts";
import { StreamThread } from "./streamThread.ts";

/** A thread that has read a small file is likely to be needed for the next one. */
export const IDLE_MS = 20_000;
/** With several tasks each, the threads finish at about the same time. */
const TASKS_PER_THREAD = 8;

export class ThreadPool {
	readonly #busy = new Set<StreamThread>();
	readonly #idle: { readonly thread: StreamThread; readonly timer: NodeJS.Timeout }[] = [];
	/** The threads that passes over folders use beyond their first. All passes share one limit. */
	#borrowed = 0;
	#maxIdle = 1;
	#isStopped = false;

	/**
	 * Lends a thread.
	 * @param signal ends the thread's tasks
	 * @throws AlthingError `data.pass_ended`
	 */
	async using<T>(use: (thread: StreamThread) => Promise<T>, signal?: AbortSignal): Promise<T> {
		if (this.#isStopped || signal?.aborted) throw passEnded("the dataset");
		const thread = this.#takeIdle() ?? new StreamThread();
		const close = () => thread.close();
		this.#busy.add(thread);
		signal?.addEventListener("abort", close);
		try {
			return await use(thread);
		} finally {
			signal?.removeEventListener("abort", close);
			if (signal?.aborted) await close();
			this.#busy.delete(thread);
			this.#keep(thread);
		}
	}

	/** Returns an executor on up to `threads` threads. If tasks fail, it throws the error of the first in their order. */
	executor(threads: number): MapExecutor {
		const minTasks = TASKS_PER_THREAD * threads;
		return {
			minTasks,
			map: async (tasks, onAnswer, signal) => {
				const failures = new Map<number, unknown>();
				const working: Promise<unknown>[] = [];
				/** By index, the oldest first. */
				const running = new Map<number, Promise<unknown>>();
				let started = 0;
				const hasWork = () => started < tasks.length && failures.size === 0 && !signal.aborted;
				const work = async (thread: StreamThread) => {
					while (hasWork()) {
						// Answers wait in memory for the oldest task, so the others must not run far ahead of it.
						const [oldest = started] = running.keys();
						if (started >= oldest + minTasks) {
							await running.get(oldest);
							continue;
						}
						const index = started++;
						const settled = thread
							.run(tasks[index]!)
							.then(
								(result) => onAnswer(index, result),
								(error: unknown) => failures.set(index, error),
							)
							.finally(() => running.delete(index));
						running.set(index, settled);
						// Another pass may have returned its threads meanwhile.
						if (hasWork() && this.#borrowed < threads - 1) {
							this.#borrowed++;
							working.push(start().finally(() => this.#borrowed--));
						}
						await settled;
					}
				};
				const start = () => this.using(work, signal).catch((error) => failures.set(tasks.length, error));
				// The next round needs them again, and one more to finish its sums.
				this.#maxIdle = Math.max(this.#maxIdle, Math.min(threads, tasks.length) + 1);
				await start();
				for (const other of working) await other;
				if (failures.size > 0) throw failures.get(Math.min(...failures.keys()));
			},
		};
	}

	/** Ends one idle thread, to free its memory. */
	shrink(): void {
		void this.#takeIdle()?.close();
	}

	async stop(): Promise<void> {
		this.#isStopped = true;
		const idle = [...this.#idle].map(() => this.#takeIdle()!);
		await Promise.all([...this.#busy, ...idle].map((thread) => thread.close()));
	}

	#takeIdle(): StreamThread | undefined {
		const idle = this.#idle.pop();
		clearTimeout(idle?.timer);
		return idle?.thread;
	}

	#keep(thread: StreamThread): void {
		if (this.#isStopped || this.#idle.length >= this.#maxIdle || thread.hasEnded) {
			void thread.close();
			return;
		}
		const timer = setTimeout(() => void this.#idle.shift()?.thread.close(), IDLE_MS).unref();
		this.#idle.push({ thread, timer });
	}
}
