/** The threads that a training worker starts for a large sample. Each ends when it is idle, and then holds no records. */
import type { PartialSum, SampleHelpers, SharedSample } from "#src/jobs/kernel/sharedSums.ts";
import { uninterrupted } from "#src/uninterrupted.ts";
import { createWorkerPool } from "../../workers/workerPool.ts";

/** The `workerData` of a training worker. */
export interface WorkerSettings {
	/** The worker and its helpers together. */
	readonly sampleThreads: number;
}

/** As long as any task on the records may take. The worker's own time limit ends its helpers too. */
const TIMEOUT_MS = 86_400_000;

/** @param threads at least 1 */
export function createSampleHelpers(threads: number): SampleHelpers & { stop(): Promise<void> } {
	const pool = createWorkerPool<SharedSample, PartialSum>({
		script: new URL("./sampleWorker.ts", import.meta.url),
		threads,
		youngGenerationMiB: 6,
		mayEndIdle: () => true,
	});
	return {
		offer(sample, count) {
			// A running helper is still starting, or has yet to answer that it came too late for an earlier sample.
			const length = Math.min(count, threads) - pool.load().running;
			// Ending the worker ends its helpers, which is unsafe while they load their modules.
			return Array.from({ length }, () => uninterrupted(() => pool.run(sample, { timeoutMs: TIMEOUT_MS })));
		},
		stop: () => pool.stop(),
	};
}
