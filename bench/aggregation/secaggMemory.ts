/** Peak memory of a thread of the secagg bench, not counting garbage. */
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/** Looks at the memory in use in the time that as many messages arrive as there are participants. */
const LOOKS = 3;

setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc") as () => void;

export class ThreadMemory {
	readonly #baseBytes = usedBytes();
	readonly #every: number;
	#peakBytes = 0;
	#events = 0;

	/** From here on, what the thread held before is not counted. @param participants that send something in each stage */
	constructor(participants: number) {
		this.#every = Math.ceil(participants / LOOKS);
	}

	/** To be called for every message and every piece of work. */
	look(): void {
		if (this.#events++ % this.#every !== 0) return;
		const { used_heap_size, external_memory } = getHeapStatistics();
		// What is below the peak with its garbage is below it without.
		if (used_heap_size + external_memory > this.#peakBytes)
			this.#peakBytes = Math.max(this.#peakBytes, usedBytes());
	}

	get peakMiB(): number {
		return Math.max(0, this.#peakBytes - this.#baseBytes) / 2 ** 20;
	}
}

/** Heap and buffers of this thread. */
function usedBytes(): number {
	// Buffers that one collection finds dead are counted until the next.
	collectGarbage();
	collectGarbage();
	const { heapUsed, external } = process.memoryUsage();
	return heapUsed + external;
}
