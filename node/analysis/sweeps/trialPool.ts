/** Runs trials on a pool of worker threads, skipping those already in the trial log. */
import { createHash } from "node:crypto";
import { encodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { TrialResult } from "#src/analysis/sweeps/sweep.ts";
import type { TrialTask } from "#src/analysis/sweeps/trialMeter.ts";
import { sharedFloats } from "#src/data/collect.ts";
import type { Dataset } from "#src/data/dataset.ts";
import { disableTelemetry } from "#src/learning/engine/telemetry.ts";
import { VERSION } from "../../version.ts";
import { createWorkerPool } from "../../workers/workerPool.ts";
import type { TrialLog } from "./trialLog.ts";

export interface TrialPool {
	/**
	 * Returns the results in task order. Results missing from the log are computed and appended to it.
	 * @param onProgress called before the first missing trial and after each one
	 * @throws AlthingError `workers.*`, or a trial's error
	 */
	run(tasks: readonly TrialTask[], onProgress: (done: number, total: number) => void): Promise<TrialResult[]>;
	stop(): Promise<void>;
}

/** Generous, because sweeps are interactive and can be stopped. */
const TRIAL_TIMEOUT_MS = 24 * 3_600_000;

export function createTrialPool(records: Dataset, log: TrialLog, threads: number): TrialPool {
	const features = sharedFloats(records.features.length);
	features.set(records.features);
	disableTelemetry();
	const workers = createWorkerPool<TrialTask, TrialResult>({
		script: new URL("./trialWorker.ts", import.meta.url),
		threads,
		workerData: { ...records, features, keys: undefined },
	});
	// The key prevents reuse of a result across records, jobs or versions.
	const recordsHash = createHash("sha256").update(records.features).update(records.labels).digest();
	const keyOf = (task: TrialTask) =>
		toHex(hashFields("althing/trial-key/1", VERSION, recordsHash, encodeCanonical(task as never)));
	return {
		async run(tasks, onProgress) {
			const keyed = tasks.map((task) => [keyOf(task), task] as const);
			const missing = new Map(keyed.filter(([key]) => log.get(key) === undefined));
			const [queue, total] = [missing.entries(), missing.size];
			const failures: unknown[] = [];
			let done = 0;
			const work = async () => {
				for (const [key, task] of queue) {
					if (failures.length > 0) return;
					log.add(key, task, await workers.run(task, { timeoutMs: TRIAL_TIMEOUT_MS }));
					onProgress(++done, total);
				}
			};
			if (total > 0) onProgress(done, total);
			// After a failure, the other threads finish their trials. Terminating a thread in native code can crash
			// the process.
			await Promise.all(Array.from({ length: threads }, () => work().catch((error) => failures.push(error))));
			if (failures.length > 0) throw failures[0];
			return keyed.map(([key]) => log.get(key)!);
		},
		stop: () => workers.stop(),
	};
}
