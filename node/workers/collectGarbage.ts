/**
 * Frees the large arrays that a thread has dropped. V8 collects only while a thread allocates, so an idle
 * worker would keep several copies of a large model until its next task.
 */
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/** A collection takes tens of milliseconds, which a task with this much garbage does not notice. */
const MIN_GROWTH_BYTES = 32 * 2 ** 20;

/** The least that this thread's arrays have taken since the last collection. */
let leastBytes = getHeapStatistics().external_memory;
let collector: typeof collect | undefined;

export function collectGarbageIfLarge(): void {
	const heldBytes = getHeapStatistics().external_memory;
	leastBytes = Math.min(leastBytes, heldBytes);
	if (heldBytes - leastBytes < MIN_GROWTH_BYTES) return;

	// The second collection waits until the arrays that the first has found are freed.
	collect();
	collectYoungGarbage();
	leastBytes = getHeapStatistics().external_memory;
}

/** Frees the arrays that were dropped soon after their allocation. It takes about a millisecond. */
export function collectYoungGarbage(): void {
	collect({ type: "minor" });
}

function collect(options?: { type: "minor" }): void {
	if (collector === undefined) {
		setFlagsFromString("--expose-gc");
		collector = runInNewContext("gc") as typeof collect;
	}
	if (options === undefined) collector();
	else collector(options);
}
