/** Peak memory of a thread of the secagg bench, not counting garbage. */
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/** The number of memory samples taken while one message per participant arrives. */
const LOOKS = 3;

setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc") as () => void;

export class ThreadMemory {
	readonly #baseBytes = usedBytes();
	readonly #every: number;
	#peakBytes = 0;
	#events = 0;

	/**
	 * Sets the baseline. Memory that the thread already holds is not counted.
	 * @param participants the number of participants that send something in each stage
	 */
	constructor(participants: number) {
		this.#every = Math.ceil(participants / LOOKS);
	}

	/** Call this for every message and every task. */
	look(): void {
		if (this.#events++ % this.#every !== 0) return;
		const { used_heap_size, external_memory } = getHeapStatistics();
		// If usage including garbage is below the peak, there is no need to collect.
		if (used_heap_size + external_memory > this.#peakBytes)
			this.#peakBytes = Math.max(this.#peakBytes, usedBytes());
	}

	get peakMiB(): number {
		return Math.max(0, this.#peakBytes - this.#baseBytes) / 2 ** 20;
	}
}

/** Returns the heap and buffer memory of this thread. */
function usedBytes(): number {
	// Buffers that one collection finds unreachable are still counted until the next collection.
	collectGarbage();
	collectGarbage();
	const { heapUsed, external } = process.memoryUsage();
	return heapUsed + external;
}
