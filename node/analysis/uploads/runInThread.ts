import { createWorkerPool } from "../../workers/workerPool.ts";

/** Runs one task in a thread of its own. The thread has ended when this settles, so the task's files can be removed. */
export async function runInThread<Task, Result>(
	script: URL,
	task: Task,
	signal: AbortSignal,
): Promise<Result> {
	const thread = createWorkerPool<Task, Result>({ script, threads: 1 });
	try {
		return await thread.run(task, { signal });
	} finally {
		await thread.stop();
	}
}
