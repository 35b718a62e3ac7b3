/** Runs work that is too rare to keep a pool of threads for. */
import { createWorkerPool } from "./workerPool.ts";

/** Runs one task in a thread of its own. The thread has ended when this settles, so the task's files can be removed. */
export async function runInThread<Task, Result>(
	options: { readonly script: URL; readonly maximumMemoryMiB?: number },
	task: Task,
	signal: AbortSignal,
): Promise<Result> {
	await using thread = createWorkerPool<Task, Result>({ ...options, threads: 1 });
	return await thread.run(task, { signal });
}
