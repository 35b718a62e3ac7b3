/** Tracks each job's use of the worker threads, for the node's status and metrics. */
import type { TaskTimes } from "../../workers/workerPool.ts";

export interface JobUse {
	readonly job: string;
	/** The number of tasks that are queued or running. */
	readonly outstanding: number;
	/** The number of finished tasks, their total thread time, and their longest wait for a thread. */
	readonly tasks: number;
	readonly threadSeconds: number;
	readonly longestWaitSeconds: number;
}

type Counted = { -readonly [K in keyof Omit<JobUse, "job">]: JobUse[K] };

export class JobUses {
	readonly #uses = new Map<string, Counted>();

	/** Runs one task of a job and records its times. */
	async count<R>(job: string, run: (onMeasured: (times: TaskTimes) => void) => Promise<R>): Promise<R> {
		const use = this.#uses.getOrInsert(job, {
			outstanding: 0,
			tasks: 0,
			threadSeconds: 0,
			longestWaitSeconds: 0,
		});
		use.outstanding += 1;
		try {
			return await run(({ waitedMs, ranMs }) => {
				use.tasks += 1;
				use.threadSeconds += ranMs / 1000;
				use.longestWaitSeconds = Math.max(use.longestWaitSeconds, waitedMs / 1000);
			});
		} finally {
			use.outstanding -= 1;
		}
	}

	all(): JobUse[] {
		return [...this.#uses].map(([job, use]) => ({ job, ...use }));
	}

	/** Discards the counts of an ended job. */
	forget(job: string): void {
		this.#uses.delete(job);
	}
}
