/** Reads a bundled dataset with DuckDB for ever, and counts the passes in `workerData`. */
import { workerData } from "node:worker_threads";
import { loadCatalogDataset, SHIPPED_FOLDER } from "#node/data/catalogRecords.ts";
import { serveTasks } from "#node/workers/serveTasks.ts";

/** Enough that one of them nearly always waits for DuckDB. */
const READERS = 8;

async function read(): Promise<never> {
	for (;;) {
		await loadCatalogDataset("digits-8x8", SHIPPED_FOLDER);
		Atomics.add(workerData as Int32Array, 0, 1);
		Atomics.notify(workerData as Int32Array, 0);
	}
}

serveTasks(() => Promise.race(Array.from({ length: READERS }, read)));
