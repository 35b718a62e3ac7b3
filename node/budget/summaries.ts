/** Writes journal summaries on a worker thread, because a long ledger would block the event loop. */
import type { StoreOptions } from "../store/index.ts";
import { createWorkerPool } from "../workers/workerPool.ts";
import type { SummaryTask } from "./summaryWorker.ts";

/** A summary keeps most of what it allocates, which would grow V8's young generation to its default limit. */
const YOUNG_GENERATION_MIB = 6;

/** @param onFailed called if a summary cannot be written */
export function summariseInThread(
	onFailed: (error: unknown) => void,
): NonNullable<StoreOptions["summarise"]> {
	return async (journal, to) => {
		const script = new URL("./summaryWorker.ts", import.meta.url);
		// Stop the thread afterward. It has held a whole ledger, and the next summary is hundreds of rounds away.
		const pool = createWorkerPool<SummaryTask, undefined>({
			script,
			threads: 1,
			youngGenerationMiB: YOUNG_GENERATION_MIB,
		});
		try {
			await pool.run({ journal, to });
		} catch (error) {
			onFailed(error);
		} finally {
			await pool.stop();
		}
	};
}
